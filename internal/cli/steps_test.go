// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/clusters/deletion"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// The golden files have the creation steps and the first problems.
func TestCreationSteps(t *testing.T) {
	forEachRecordedTree(t, func(t *testing.T, name string, tree clustertree.Tree, _ time.Time) {
		var out strings.Builder
		for _, s := range creation.Steps(tree) {
			fmt.Fprintf(&out, "%s done=%t %s\n", s.Title, s.Done, s.Detail+s.Cause)
		}
		out.WriteString("\nproblems:\n")
		// Users see only the first problem; the others show the order.
		list := diagnosis.Problems(tree)
		for _, found := range list[:min(4, len(list))] {
			fmt.Fprintf(&out, "needsAction=%t %s\n", found.NeedsAction, diagnosis.ProblemDetails(found))
		}
		checkGolden(t, "steps/"+name+".txt", out.String())
		if diagnosis.AllDone(creation.Steps(tree)) != (name == "ready") {
			t.Errorf("allDone is %t", diagnosis.AllDone(creation.Steps(tree)))
		}
	})
}

func TestCreationStepsWithoutCluster(t *testing.T) {
	if diagnosis.AllDone(creation.Steps(clustertree.Tree{})) {
		t.Error("a missing Cluster is ready")
	}
}

// A wait ends when a problem has persisted for the grace period. Problems that disappear or need no action do not end
// it.
func TestPersistentProblem(t *testing.T) {
	start := time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)
	machine := func(name string) clustertree.Object {
		return clustertree.Object{Kind: "DockerMachine", Object: &metav1.ObjectMeta{Name: name}}
	}
	image := diagnosis.Problem{Object: machine("a"), NeedsAction: true, Condition: metav1.Condition{Type: "ContainerProvisioned", Reason: "ImageNotAvailable"}}
	waiting := diagnosis.Problem{Object: machine("b"), Condition: metav1.Condition{Type: "ContainerProvisioned", Reason: "WaitingForBootstrapData"}}
	c := &problemTracker{gracePeriod: 3 * time.Second, firstSeen: map[string]time.Time{}}
	look := func(after time.Duration, list ...diagnosis.Problem) (bool, time.Duration) {
		found, next := c.persistentProblem(list, start.Add(after))
		return found != nil, next
	}
	for _, step := range []struct {
		what  string
		after time.Duration
		list  []diagnosis.Problem
		stuck bool
		next  time.Duration
	}{
		{"first seen", 0, []diagnosis.Problem{image, waiting}, false, 3 * time.Second},
		{"still present", 2 * time.Second, []diagnosis.Problem{image}, false, time.Second},
		{"gone", 2500 * time.Millisecond, []diagnosis.Problem{waiting}, false, 0},
		{"back", 4 * time.Second, []diagnosis.Problem{image}, false, 3 * time.Second},
		{"persistent", 7 * time.Second, []diagnosis.Problem{waiting, image}, true, 0},
		{"only waiting", time.Hour, []diagnosis.Problem{waiting}, false, 0},
	} {
		stuck, next := look(step.after, step.list...)
		if stuck != step.stuck || next != step.next {
			t.Errorf("%s: got %t, %s; want %t, %s", step.what, stuck, next, step.stuck, step.next)
		}
	}
}

// A wait reports once how a failed Machine is replaced, and continues.
func TestWaitContinuesDuringReplacement(t *testing.T) {
	tree, now := readRecordedTree(t, "testdata/chains/health-check-replaces.yaml")
	var out strings.Builder
	c := &problemTracker{gracePeriod: problemGracePeriod, firstSeen: map[string]time.Time{}, replaced: map[string]bool{}}
	p := newProgress(&out, func() time.Time { return now })
	for _, after := range []time.Duration{0, time.Minute, time.Hour} {
		problems := diagnosis.Problems(tree)
		c.reportReplacements(p, problems)
		if stuck, _ := c.persistentProblem(problems, now.Add(after)); stuck != nil {
			t.Errorf("the wait ends after %s because of %s", after, diagnosis.ProblemDetails(*stuck))
		}
	}
	checkGolden(t, "replacements.txt", out.String())

	// A replacement after the end of the wait does not help it.
	late := clusterWait{problems: diagnosis.Problems}.lastingProblems(tree, now)
	c.persistentProblem(late, now)
	if stuck, _ := c.persistentProblem(late, now.Add(problemGracePeriod)); stuck == nil || !strings.Contains(diagnosis.ProblemDetails(*stuck), "delete Machine") {
		t.Errorf("the wait continues although no Machine is replaced before its end: %v", stuck)
	} else if text := (clusterWait{}).stuckError(*stuck).Error(); !strings.Contains(text, "before this wait ends") {
		t.Errorf("slipway why needs no action, but the wait ends with: %s", text)
	}

	tree.HealthChecks = nil
	c.persistentProblem(diagnosis.Problems(tree), now)
	if stuck, _ := c.persistentProblem(diagnosis.Problems(tree), now.Add(problemGracePeriod)); stuck == nil {
		t.Error("without a MachineHealthCheck the wait continues")
	}
}

func TestDeletedObjects(t *testing.T) {
	objects, _ := readRecorded(t, "testdata/objects/ready.yaml")
	before, err := clustertree.New(objects, "demo")
	if err != nil {
		t.Fatal(err)
	}
	var left []string
	after := before
	after.Machines = before.Machines[:1]
	for _, gone := range deletion.Gone(before, after) {
		kind, _, _ := strings.Cut(gone, "/")
		left = append(left, kind)
	}
	want := []string{"DockerMachine", "DockerMachine", "KubeadmConfig", "KubeadmConfig", "Machine", "Machine"}
	if diff := cmp.Diff(want, left); diff != "" {
		t.Errorf("deleted objects (-want +got):\n%s", diff)
	}
	if gone := deletion.Gone(after, before); len(gone) > 0 {
		t.Errorf("new objects are listed as deleted: %v", gone)
	}
}

func TestDropRepeatedCauses(t *testing.T) {
	for text, want := range map[string]string{
		"": "", "one": "one", "a: x; b: y": "a: x; b: y",
		"APIServerPodHealthy: no Node; SchedulerPodHealthy: no Node; EtcdPodHealthy: no Node; Member x: silent": "APIServerPodHealthy: no Node; Member x: silent",
	} {
		if got := foreign.DropRepeatedCauses(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestCompleteChangeWarnsOfABlock(t *testing.T) {
	tree, _ := readRecordedTree(t, "testdata/objects/ready.yaml")
	var out strings.Builder
	tool := &tool{err: &out}
	if tool.warnOfBlock(tree); out.Len() > 0 {
		t.Errorf("a ready cluster has the warning %q", out.String())
	}
	blocked := outcomes.New("machine", outcomes.Blocked, facts.Subject{}, "NoTableKnowsThis", "restore it")
	meta.SetStatusCondition(&tree.Machines[0].Status.Conditions, blocked.Condition)
	tool.warnOfBlock(tree)
	if tool.warnOfBlock(tree); strings.Count(out.String(), "restore it; see: slipway why cluster/demo") != 1 {
		t.Errorf("want one warning, got %q", out.String())
	}
}
