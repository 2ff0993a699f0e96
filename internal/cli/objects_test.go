// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"bytes"
	"errors"
	"flag"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"

	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

var update = flag.Bool("update", false, "update golden files")

func checkGolden(t *testing.T, path, got string) {
	t.Helper()
	path = filepath.Join("testdata", path)
	if *update {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatalf("%v; create it with: make test PACKAGES=./internal/cli UPDATE=1", err)
	}
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("%s (-want +got); update it with: make test PACKAGES=./internal/cli UPDATE=1\n%s", path, diff)
	}
}

// readRecorded reads the objects of a file and the time at which they were recorded.
func readRecorded(t *testing.T, path string) ([]*unstructured.Unstructured, time.Time) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	first, _, _ := strings.Cut(string(text), "\n")
	now, err := time.Parse(time.RFC3339, strings.TrimPrefix(first, "# Read at "))
	if err != nil {
		t.Fatalf("%s: the first line must have the time of the recording: %v", path, err)
	}
	return decodeObjects(t, text), now
}

func decodeObjects(t *testing.T, text []byte) []*unstructured.Unstructured {
	t.Helper()
	var objects []*unstructured.Unstructured
	reader := utilyaml.NewYAMLOrJSONDecoder(bytes.NewReader(text), 4096)
	for {
		object := &unstructured.Unstructured{}
		err := reader.Decode(object)
		if errors.Is(err, io.EOF) {
			return objects
		}
		if err != nil {
			t.Fatal(err)
		}
		if len(object.Object) > 0 {
			objects = append(objects, object)
		}
	}
}

// forEachRecordedTree runs a test for every recorded cluster.
func forEachRecordedTree(t *testing.T, test func(t *testing.T, name string, tree clustertree.Tree, now time.Time)) {
	t.Helper()
	paths, err := filepath.Glob("testdata/objects/*.yaml")
	if err != nil || len(paths) == 0 {
		t.Fatalf("no recorded objects (%v)", err)
	}
	for _, path := range paths {
		name := strings.TrimSuffix(filepath.Base(path), ".yaml")
		t.Run(name, func(t *testing.T) {
			objects, now := readRecorded(t, path)
			cluster := "demo"
			if name == "image-missing" {
				cluster = "bad"
			}
			tree, err := clustertree.New(objects, cluster)
			if err != nil {
				t.Fatal(err)
			}
			test(t, name, tree, now)
		})
	}
}

func setField(t *testing.T, object *unstructured.Unstructured, value any, path ...string) {
	t.Helper()
	if err := unstructured.SetNestedField(object.Object, value, path...); err != nil {
		t.Fatal(err)
	}
}
