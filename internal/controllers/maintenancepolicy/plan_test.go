// SPDX-License-Identifier: Apache-2.0

package maintenancepolicy

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/intstr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
)

// clusterOf reads a name and words for its differences from a healthy Cluster of a class at v1.37.1.
func clusterOf(line string) Cluster {
	words := strings.Fields(line)
	choose := func(word, with, without string) string {
		if slices.Contains(words, word) {
			return with
		}
		return without
	}
	running := choose("done", "v1.37.3", "v1.37.1")
	c := Cluster{Cluster: &clusterv1.Cluster{}, Target: "v1.37.3", Version: choose("written", "v1.37.3", choose("stuck", "v1.37.2", running))}
	c.Name, c.Labels, c.Spec.Topology.Version = words[0], map[string]string{"stage": choose("canary", "canary", "")}, c.Version
	c.Spec.Topology.ClassRef.Name, c.Spec.Paused = "class", new(slices.Contains(words, "paused"))
	c.Annotations = map[string]string{
		choose("moving", clusterv1.MoveAnnotation, "none"): "", maintenancev1.OpenUntilAnnotation: choose("override", "2030-01-01T00:00:00Z", ""),
	}
	c.Status.ControlPlane = &clusterv1.ClusterControlPlaneStatus{Versions: []clusterv1.StatusVersion{{Version: running}}}
	c.Status.Conditions = []metav1.Condition{
		{Type: clusterv1.AvailableCondition, Status: metav1.ConditionStatus(choose("down", "False", "True"))},
		{Type: clusterv1.ReconcilingCondition, Status: metav1.ConditionStatus(choose("busy", "True", "False"))},
	}
	if c.Edits = c.neededEdits(); slices.Contains(words, "workers") {
		c.Edits = []Edit{{Kind: deploymentKind, Object: c.Cluster}}
	}
	if slices.Contains(words, "git") {
		c.Obstacle = obstacle(gitOpsReason, "change it there")
	}
	return c
}

func snapshotOf(hour int, clusters string) Snapshot {
	s := Snapshot{Now: time.Date(2027, 1, 4, hour, 0, 0, 0, time.UTC), Policies: make([]maintenancev1.MaintenancePolicy, 1)}
	s.Policy = &s.Policies[0]
	s.Policy.Name, s.Policy.UID = "policy", "1"
	s.Policy.Spec.Windows = []maintenancev1.Window{{Start: "22:00", End: "04:00"}}
	s.Policy.Spec.PatchVersions = &maintenancev1.PatchVersions{MaxChangingClusters: new(intstr.FromInt32(2)), ChangeFirst: "stage=canary"}
	for line := range strings.SplitSeq(clusters, ",") {
		s.Clusters = append(s.Clusters, clusterOf(line))
	}
	return s
}

func TestWaves(t *testing.T) {
	for hour, cases := range map[int]map[string]string{
		23: {
			"a, b, c": "Upgrading a b", "a, b, c canary": "Upgrading c", "a done, b": "Upgrading b", "a done busy": "UpToDate",
			"a written, b": "Upgrading", "a stuck, b": "Upgrading", "a, b done workers": "Upgrading b",
			"a done down, b": unhealthyReason, "a done busy, b": unhealthyReason, "a down, b": unhealthyReason,
			"a busy, b": "Upgrading b", "a busy canary, b": busyReason, "a git, b": "Upgrading b", "a git canary, b": gitOpsReason,
			"a paused down canary, b": "Upgrading b", "a paused moving done, b": movingReason,
		},
		12: {"a": maintenancev1.WaitingForWindowReason, "a override": maintenancev1.WaitingForWindowReason, "a done workers override": "Upgrading a"},
	} {
		for clusters, want := range cases {
			p := Plan(snapshotOf(hour, clusters))
			got := p.Outcome.Reason
			for _, action := range p.Actions {
				if action.Target().Name != "policy" {
					got += " " + action.Target().Name
				}
			}
			if got != want || len(plan.Validate(p)) > 0 {
				t.Errorf("%s at %d:00: got %s %v, want %s", clusters, hour, got, plan.Validate(p), want)
			}
			if hour == 12 && (p.Recheck.Hour() != 22 || !p.Recheck.Equal(p.Status.NextOpening.Time)) {
				t.Errorf("%s: the recheck is at %s, and the opening at %s", clusters, p.Recheck, p.Status.NextOpening)
			}
		}
	}
}

func TestOnlyObstaclesBlock(t *testing.T) {
	for clusters, want := range map[string]string{
		"a git": "Blocked false a", "a paused": "Blocked false a", "a paused moving done, b": "Waiting true a", "a, b done down": "Waiting true b",
	} {
		outcome := Plan(snapshotOf(23, clusters)).Outcome
		if got := fmt.Sprintf("%s %t %s", outcome.Kind, outcome.Planned, outcome.Awaited.Name); got != want {
			t.Errorf("%s: got %q, want %q", clusters, got, want)
		}
	}
}

func TestInvalidOrPausedPolicyWritesNothing(t *testing.T) {
	for want, change := range map[string]func(*maintenancev1.MaintenancePolicy){
		"timeZone":       func(p *maintenancev1.MaintenancePolicy) { p.Spec.TimeZone = "Berlin" },
		"size of a wave": func(p *maintenancev1.MaintenancePolicy) { p.Spec.PatchVersions.MaxChangingClusters.IntVal = 0 },
		"first Clusters": func(p *maintenancev1.MaintenancePolicy) { p.Spec.PatchVersions.ChangeFirst = "a b" },
		"paused": func(p *maintenancev1.MaintenancePolicy) {
			p.Annotations = map[string]string{clusterv1.PausedAnnotation: ""}
		},
	} {
		s := snapshotOf(23, "a")
		change(s.Policy)
		if p := Plan(s); len(p.Actions) > 0 || !strings.Contains(fmt.Sprint(p.Status.Conditions), want) {
			t.Errorf("%s: got %+v", want, p)
		}
	}
}

func TestOnlyNewerPatches(t *testing.T) {
	listed := []string{"v1.36.10", "v1.36.9", "v1.36.11-rc.0", "v1.36.9+rke2r2", "v1.38.0"}
	for version, want := range map[string]string{
		"v1.36.2": "v1.36.10", "v1.36.9+rke2r1": "v1.36.9+rke2r2", "v1.36.12": "", "v1.36": "", "v1.37.0": "", "v1.36.2+k3s1": "", "": "",
	} {
		c := clusterOf("a")
		if c.Version, c.Target = version, targetOf(listed, version); len(c.neededEdits()) == 0 {
			c.Target = ""
		}
		if c.Target != want {
			t.Errorf("%s: got %q, want %q", version, c.Target, want)
		}
	}
}

func TestFitsVersion(t *testing.T) {
	for image, want := range map[string]bool{"ubuntu-kube-v1.36.8": false, "ubuntu-kube-v1.36.9": true, "ubuntu-{{.K8sVersion}}": true} {
		template := &unstructured.Unstructured{Object: map[string]any{"kind": "OtherMachineTemplate", "spec": map[string]any{"image": image}}}
		if fitsVersion(template, "v1.36.8", "v1.36.9") != want {
			t.Errorf("%s: want %t", image, want)
		}
	}
}

func TestAWaveMustStayHealthy(t *testing.T) {
	s := snapshotOf(23, "a done canary, b")
	s.Policy.Spec.PatchVersions.Versions, s.Policy.Spec.PatchVersions.MinHealthySeconds = []string{"v1.37.3"}, 600
	s.Policy.Annotations = map[string]string{waves.RecordAnnotation: "a@v1.37.3"}
	s.Policy.Annotations = Plan(s).Actions[0].(plan.Apply).Object.GetAnnotations()
	p := Plan(s)
	if p.Outcome.Reason != waves.ProvingReason || len(p.Actions) > 0 || p.Recheck.Sub(s.Now) != 10*time.Minute {
		t.Fatalf("got %s %v until %s", p.Outcome, p.Actions, p.Recheck)
	}
	s.Now = p.Recheck
	if p := Plan(s); p.Outcome.Reason != upgradingReason {
		t.Errorf("afterwards: %s", p.Outcome)
	}
}

func TestFailureOutlastsItsCluster(t *testing.T) {
	s := snapshotOf(23, "a canary, b")
	s.Policy.Spec.PatchVersions.Versions = []string{s.Clusters[0].Target}
	s.Policy.Annotations, s.Clusters = Plan(s).Actions[0].(plan.Apply).Object.GetAnnotations(), s.Clusters[1:]
	if p := Plan(s); p.Outcome.Reason != waves.StoppedReason || len(p.Actions) > 0 {
		t.Errorf("without the canary: %s %v", p.Outcome, p.Actions)
	}
	s.Policy.Annotations[waves.ContinueAnnotation] = s.Policy.Annotations[waves.RecordAnnotation]
	if p := Plan(s); p.Outcome.Reason != upgradingReason {
		t.Errorf("after the consent: %s", p.Outcome)
	}
}
