// SPDX-License-Identifier: Apache-2.0

package governor

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/tools/txtar"
	"sigs.k8s.io/yaml"
)

var update = flag.Bool("update", false, "write the current decisions to the golden files")

// Each file starts with a sentence that describes the case, followed by input.yaml and decision.txt.
func TestGoldenDecisions(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txtar")
	if err != nil || len(files) == 0 {
		t.Fatalf("no golden files: %v", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txtar"), func(t *testing.T) {
			archive, err := txtar.ParseFile(file)
			if err != nil || len(archive.Files) == 0 || archive.Files[0].Name != "input.yaml" {
				t.Fatalf("the file must start with input.yaml: %v", err)
			}
			if strings.TrimSpace(string(archive.Comment)) == "" {
				t.Error("the file must start with a sentence that describes the case")
			}
			var input LimitInput
			if err := yaml.UnmarshalStrict(archive.Files[0].Data, &input); err != nil {
				t.Fatal(err)
			}
			got := "admitted\n"
			if decision := Decide(input); decision != (Decision{}) {
				got = fmt.Sprintf("%s: %s\n", decision.Reason, decision.Message)
			}
			if *update {
				archive.Files = append(archive.Files[:1], txtar.File{Name: "decision.txt", Data: []byte(got)})
				if err := os.WriteFile(file, txtar.Format(archive), 0o644); err != nil {
					t.Fatal(err)
				}
				return
			}
			if len(archive.Files) != 2 {
				t.Fatal("the file has no decision; run with -update")
			}
			if diff := cmp.Diff(string(archive.Files[1].Data), got); diff != "" {
				t.Errorf("the decision differs (-recorded +current):\n%s", diff)
			}
		})
	}
}

func TestDeviations(t *testing.T) {
	for _, test := range []struct {
		name                              string
		desired, existing, create, remove int
		want                              Deviations
	}{
		{"creating a cluster", 1000, 0, 1000, 0, Deviations{}},
		{"one too many", 3, 3, 1, 0, Deviations{Surplus: 1}},
		{"some too many", 3, 2, 4, 0, Deviations{Surplus: 3}},
		{"scaling down", 0, 1000, 0, 1000, Deviations{}},
		{"deleting a desired one", 3, 3, 0, 1, Deviations{Missing: 1}},
		{"deleting a surplus and a desired one", 3, 4, 0, 2, Deviations{Missing: 1}},
		{"replacing one", 3, 3, 1, 1, Deviations{Surplus: 1}},
	} {
		if got := deviationsOf(test.desired, test.existing, test.create, test.remove); got != test.want {
			t.Errorf("%s: deviations %+v, want %+v", test.name, got, test.want)
		}
	}
}

// The controllers create no machines for replicas above the maximum, which must not lift a limit.
func TestReplicasAboveMaximum(t *testing.T) {
	many := int32(2_000_000_000)
	if got := replicasOrDefault(&many, 9); got != 9 {
		t.Errorf("%d replicas count as %d machines, want 9", many, got)
	}
}
