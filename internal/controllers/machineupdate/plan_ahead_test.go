// SPDX-License-Identifier: Apache-2.0

package machineupdate

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func outdated(name, key, value string) *clusterv1.Machine {
	machine := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Name: name, Annotations: map[string]string{key: value}}}
	machine.Spec.Version, machine.Status.NodeRef.Name = "v1", name
	machine.Status.Conditions = []metav1.Condition{{Type: clusterv1.UpToDateCondition, Status: "False"}, {Type: clusterv1.AvailableCondition, Status: "True"}}
	machine.OwnerReferences = []metav1.OwnerReference{{UID: "one", Controller: new(true)}}
	return machine
}

func TestNextInLine(t *testing.T) {
	const staged = `{"version":"v2","ended":true}`
	done, down, undone := outdated("a", inplace.StagingAnnotation, staged), outdated("b", "", ""), outdated("c", inplace.StagingAnnotation, staged)
	down.Status.Conditions[1].Status, undone.Status.Conditions[0].Status = "False", "True"
	never := func(*clusterv1.Machine) bool { return false }
	if l := newLine(nil, never); l.hasUnusedStaging(done) || !l.hasUnusedStaging(undone) {
		t.Error("programs must stay exactly while the Machine is outdated")
	}
	for record, want := range map[string]string{
		`"step":"Preparing","version":"v2"`:                  "e f",
		`"step":"Updating","version":"v3"`:                   "a e",
		`"step":"Starting","version":"v2"`:                   "",
		`"step":"Updating","version":"v1"`:                   "",
		`"step":"Updating","version":"v2","extension":true`:  "",
		`"step":"RollingBack","version":"v2","problem":"no"`: "",
	} {
		next := newLine([]*clusterv1.Machine{
			outdated("g", "", ""), outdated("f", "", ""), outdated("e", inplace.StagingAnnotation, "{"), outdated("d", clusterv1.PausedAnnotation, ""),
			done, down, undone, outdated("0", inplace.RecordAnnotation, `{"id":"a","change":"b",`+record+"}"),
		}, never).next()
		if got := strings.Join(next, " "); got != want {
			t.Errorf("with %s: got %q; want %q", record, got, want)
		}
	}
}

func TestWorkersFollowTheControlPlane(t *testing.T) {
	first, second := outdated("x", inplace.RecordAnnotation, `{"id":"a","change":"b","step":"Updating","version":"v2"}`), outdated("y", "", "")
	for _, machine := range []*clusterv1.Machine{first, second} {
		machine.Labels, machine.OwnerReferences[0].UID = map[string]string{clusterv1.MachineControlPlaneLabel: ""}, "other"
	}
	replaced, foreign, worker := outdated("a", "", ""), outdated("b", "", ""), outdated("c", inplace.StagingAnnotation, `{"version":"v2"}`)
	foreign.Spec.InfrastructureRef.Kind, worker.Status.Conditions[0].Status = "AWSMachine", "True"
	l := newLine([]*clusterv1.Machine{first, second, replaced, foreign, worker}, func(m *clusterv1.Machine) bool { return m == worker || m == foreign })
	if got := strings.Join(l.next(), " "); got != "y c" || l.hasUnusedStaging(worker) {
		t.Errorf("the next ones are %q, and unused is %t", got, l.hasUnusedStaging(worker))
	}
	if first.Annotations = nil; !l.hasUnusedStaging(worker) {
		t.Error("the programs stay after the upgrade was undone")
	}
	if first.Spec.Version = "v2"; l.hasUnusedStaging(worker) {
		t.Error("the programs are removed before the workers get their new version")
	}
}

func TestFailuresAheadAreGivenUp(t *testing.T) {
	for version, want := range map[string]string{"v2": "the disk is full", "": "remove /metadata"} {
		s := Snapshot{Machine: outdated("a", inplace.StagingAnnotation, `{"version":"v2"}`), Cluster: &clusterv1.Cluster{}, Ahead: &Ahead{Version: version}}
		s.LastFailure = &plan.Failure{Key: plan.KeyOf(stageAhead(s).Actions[0]), Message: "the disk is full", Count: maxRemovals}
		if got := stageAhead(s).Actions[0].String(); !strings.Contains(got, want) {
			t.Errorf("got %s; want %q in it", got, want)
		}
	}
}
