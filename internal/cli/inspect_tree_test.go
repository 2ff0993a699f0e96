// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/outline"
)

func TestTree(t *testing.T) {
	forEachRecordedTree(t, func(t *testing.T, name string, tree clustertree.Tree, now time.Time) {
		var out strings.Builder
		if err := writeTable(&out, treeRows(outline.New(tree, outline.Options{Grouping: true}), now)); err != nil {
			t.Fatal(err)
		}
		checkGolden(t, "tree/"+name+".txt", out.String())
	})
}

func TestTreeWithAllConditions(t *testing.T) {
	objects, now := readRecorded(t, "testdata/objects/ready.yaml")
	tree, err := clustertree.New(objects, "demo")
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	if err := writeTable(&out, treeRows(outline.New(tree, outline.Options{MachineSets: true, Conditions: []string{"all"}, Grouping: true}), now)); err != nil {
		t.Fatal(err)
	}
	checkGolden(t, "tree/ready-in-full.txt", out.String())
	if strings.Contains(out.String(), "Machines...") {
		t.Error("Machines are grouped although their conditions were requested")
	}
}

// The tree shows references to objects that do not exist.
func TestTreeShowsMissingReferences(t *testing.T) {
	objects, now := readRecorded(t, "testdata/objects/creating-infrastructure.yaml")
	alone := objects[:0]
	for _, object := range objects {
		if object.GetKind() == "Cluster" {
			alone = append(alone, object)
		}
	}
	tree, err := clustertree.New(alone, "demo")
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	if err := writeTable(&out, treeRows(outline.New(tree, outline.Options{}), now)); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"DockerCluster/demo (does not exist)", "KubeadmControlPlane/demo-control-plane (does not exist)"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%q is missing in the tree:\n%s", want, out.String())
		}
	}
}
