// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/clusters/upgrade"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

func TestNormalCreationPrintsShortLines(t *testing.T) {
	var out strings.Builder
	var tree clustertree.Tree
	now := time.Now()
	p := newProgress(&out, func() time.Time { return now })
	for _, name := range []string{"creating-infrastructure", "creating-control-plane", "creating-workers"} {
		tree, _ = readRecordedTree(t, "testdata/objects/"+name+".yaml")
		showSteps(p, creation.Steps(tree))
	}
	tree, _ = readRecordedTree(t, "testdata/objects/ready.yaml")
	show := func(after time.Duration, condition metav1.Condition) {
		now = now.Add(after)
		meta.SetStatusCondition(&tree.Cluster.Status.Conditions, condition)
		showSteps(p, creation.Steps(tree))
	}
	starting := func(ready int) metav1.Condition {
		return conditions.False(addons.ReadyCondition, addons.StartingReason, fmt.Sprintf("coredns has %d of 2 Pods ready; storage is rolling out", ready))
	}
	show(time.Second, conditions.False(clusterv1.AvailableCondition, "NotAvailable", "APIServerPodHealthy: the Pod does not exist"))
	show(time.Second, starting(0))
	show(time.Second, conditions.True(clusterv1.AvailableCondition, "Available", ""))
	show(time.Second, starting(1))
	if regexp.MustCompile(`.{61}|(?i)not|coredns`).MatchString(out.String()) || strings.Count(out.String(), "  Add-ons: ") != 1 {
		t.Errorf("a normal creation prints:\n%s", &out)
	}
	out.Reset()
	show(stallInterval, starting(1))
	show(stallInterval, starting(1))
	if strings.Count(out.String(), "coredns has 1 of 2") != 1 {
		t.Errorf("want the cause of a stall once in:\n%s", &out)
	}
}

// updatingTree is a healthy cluster whose control plane has an update in place.
func updatingTree(t *testing.T, record inplace.Record) (tree clustertree.Tree, machine string, now time.Time) {
	tree, now = readRecordedTree(t, "testdata/objects/ready.yaml")
	m := &tree.Machines[slices.IndexFunc(tree.Machines, func(m clusterv1.Machine) bool { return machines.IsControlPlane(&m) })]
	record.ID, record.Change, record.Fields, record.Since = "a1", "c1", "version", now
	m.Annotations = map[string]string{inplace.RecordAnnotation: records.Encode(record)}
	meta.SetStatusCondition(&m.Status.Conditions, conditions.True(clusterv1.UpdatingCondition, "InPlaceUpdating", record.Message(m)))
	rollout := "Rolling out 1 not up-to-date replica: Machine " + m.Name + ": " + record.Message(m)
	condition := map[string]any{"type": clusterv1.RollingOutCondition, "status": "True", "reason": clusterv1.RollingOutReason, "message": rollout}
	setField(t, tree.ControlPlane.Unstructured, []any{condition}, "status", "conditions")
	meta.SetStatusCondition(&tree.Cluster.Status.Conditions,
		conditions.True(clusterv1.RollingOutCondition, clusterv1.RollingOutReason, "KubeadmControlPlane demo-control-plane: "+rollout))
	return tree, m.Name, now
}

func TestUpgradePrintsOneLineForAMachine(t *testing.T) {
	var out strings.Builder
	p := newProgress(&out, func() time.Time { return time.Time{} })
	for _, record := range []inplace.Record{
		{Step: inplace.Preparing}, {Step: inplace.Updating, Detail: "waiting for etcd"}, {Step: inplace.Verifying}, {Step: inplace.RollingBack, Problem: "no disk"},
	} {
		tree, machine, _ := updatingTree(t, record)
		showSteps(p, []diagnosis.Step{upgrade.ControlPlaneStep(tree, "v1.99.0")})
		if got := out.String(); record.Problem == "" && strings.Count(got, machine) != 1 || !strings.Contains(got, record.Problem) {
			t.Errorf("after %s:\n%s", record.Step, got)
		}
	}
	tree, _ := readRecordedTree(t, "testdata/objects/creating-control-plane.yaml")
	if step := upgrade.ControlPlaneStep(tree, "v1.99.0"); strings.Contains(step.Detail, "bootstrap") || !strings.Contains(step.Cause, "bootstrap") {
		t.Errorf("a new Machine: %+v", step)
	}
}

func TestWhyDuringAnUpdate(t *testing.T) {
	const text = "waiting for kube-apiserver"
	for _, test := range []struct {
		record inplace.Record
		after  time.Duration
		want   string
	}{
		{inplace.Record{Step: inplace.Updating, Detail: text}, time.Minute, "In progress: "},
		{inplace.Record{Step: inplace.Updating, Detail: text}, time.Hour, "Root cause: "},
		{inplace.Record{Step: inplace.RollingBack, Problem: text}, 0, "Root cause: "},
		{inplace.Record{Step: inplace.RolledBack, Problem: text}, 0, "Root cause: "},
	} {
		tree, _, now := updatingTree(t, test.record)
		if got := explainObjects(t, tree, now.Add(test.after), "Cluster/demo"); !strings.Contains(got, test.want) || strings.Count(phrase.OneLine(got), text) != 1 {
			t.Errorf("%s after %s: want %q, and the cause once, in:\n%s", test.record.Step, test.after, test.want, got)
		}
	}
}

func TestWhyWaitsBrieflyForAController(t *testing.T) {
	tree, _ := readRecordedTree(t, "testdata/objects/ready.yaml")
	machine := &tree.Machines[0]
	machine.Status.Conditions = nil
	for after, want := range map[time.Duration]string{time.Second: "In progress: ", time.Minute: "Root cause: "} {
		if got := explainObjects(t, tree, machine.CreationTimestamp.Add(after), "Machine/"+machine.Name); !strings.Contains(got, want) {
			t.Errorf("after %s: want %q in:\n%s", after, want, got)
		}
	}
}
