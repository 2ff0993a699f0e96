// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/outline"
)

// During a rollout, the tree shows the MachineSets, the progress, and the MachineHealthChecks.
func TestTreeDuringRollout(t *testing.T) {
	for _, name := range []string{"drain-blocked", "etcd-member-unhealthy", "paused"} {
		tree, now := readRecordedTree(t, "testdata/chains/"+name+".yaml")
		var out strings.Builder
		if err := writeTable(&out, treeRows(outline.New(tree, outline.Options{Grouping: true}), now)); err != nil {
			t.Fatal(err)
		}
		checkGolden(t, "tree/"+name+".txt", out.String())
	}
}

// Without a terminal, the tree is followed by a line for each change.
func TestWatchPrintsChanges(t *testing.T) {
	objects, now := readRecorded(t, "testdata/chains/drain-blocked.yaml")
	var out bytes.Buffer
	s := &treePrinter{tool: &tool{out: &out, now: func() time.Time { return now }}}
	show := func() {
		t.Helper()
		tree, err := clustertree.New(objects, "demo")
		if err != nil {
			t.Fatal(err)
		}
		if err := s.print(tree); err != nil {
			t.Fatal(err)
		}
	}
	show()
	first := out.Len()
	show()
	if out.Len() != first {
		t.Errorf("output without a change: %s", out.String()[first:])
	}
	var left []*unstructured.Unstructured
	for _, object := range objects {
		switch object.GetName() {
		case "demo-workers-old-a":
			continue // the drain is finished
		case "demo-workers-old-b":
			if object.GetKind() == "Machine" {
				at := object.GetCreationTimestamp()
				object.SetDeletionTimestamp(&at)
			}
		case "demo-workers":
			setField(t, object, int64(2), "status", "replicas")
			setField(t, object, int64(1), "status", "upToDateReplicas")
		case "demo-workers-new-a":
			if object.GetKind() == "Machine" {
				another := object.DeepCopy()
				another.SetName("demo-workers-new-b")
				left = append(left, another)
			}
		}
		left = append(left, object)
	}
	objects = left
	show()
	checkGolden(t, "watch-changes.txt", out.String()[first:])
}

// The screen never exceeds the terminal.
func TestRenderScreen(t *testing.T) {
	text := strings.Repeat("a line that is wider than the terminal\n", 9)
	for height := 3; height < 14; height++ {
		screen := renderScreen("heading", text, 20, height)
		lines := strings.Split(strings.TrimSuffix(strings.TrimPrefix(screen, "\x1b[H"), "\r\n\x1b[J"), "\r\n")
		if len(lines) >= height {
			t.Errorf("%d lines on a terminal of %d", len(lines), height)
		}
		for _, line := range lines {
			if width := len([]rune(strings.TrimSuffix(line, "\x1b[K"))); width > 20 {
				t.Errorf("a line of %d characters: %q", width, line)
			}
		}
		shown := strings.Count(screen, "a line")
		if counted := strings.Contains(screen, "more line"); counted != (shown < 9) {
			t.Errorf("height %d: %d lines, and the remaining lines are counted: %t", height, shown, counted)
		}
	}
}
