// SPDX-License-Identifier: Apache-2.0

package rollout

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// treeOf reads the objects of the Cluster demo, one a line. Their apiVersion follows from the kind.
func treeOf(t *testing.T, text string) clustertree.Tree {
	t.Helper()
	var objects []*unstructured.Unstructured
	for line := range strings.SplitSeq(strings.ReplaceAll(text, "\n\t", " "), "\n") {
		object, group := &unstructured.Unstructured{}, "cluster"
		if strings.HasPrefix(line, "KubeadmControlPlane") {
			group = "controlplane.cluster"
		}
		if err := yaml.Unmarshal(fmt.Appendf(nil, "{apiVersion: %s.x-k8s.io/v1beta2, kind: %s}", group, line), object); err != nil {
			t.Fatal(line, err)
		}
		object.SetNamespace("default")
		objects = append(objects, object)
	}
	tree, err := clustertree.New(objects, "demo")
	if err != nil {
		t.Fatal(err)
	}
	return tree
}

const completeCluster = `Cluster, metadata: {name: demo, generation: 5}, spec: {paused: false, topology: {classRef: {name: c}, version: v1.37.1}},
	status: {conditions: [{type: TopologyReconciled, status: 'True', observedGeneration: 5}]}
MachineDeployment, metadata: {name: a, uid: d, generation: 2}, spec: {clusterName: demo, replicas: 1},
	status: {observedGeneration: 2, replicas: 1, upToDateReplicas: 1, availableReplicas: 1}
MachineSet, metadata: {name: s, uid: s, ownerReferences: [{uid: d, controller: true}]}, spec: {clusterName: demo}
Machine, metadata: {name: m, ownerReferences: [{uid: s, controller: true}]}, spec: {clusterName: demo},
	status: {conditions: [{type: Available, status: 'True'}, {type: UpToDate, status: 'True'}]}`

func TestSteps(t *testing.T) {
	for _, test := range []struct{ old, changed, want string }{
		{"", "", "Workers a true ;Topology true ;[]"},
		{"5}]", "5}, {type: Available, status: Unknown}]", "Topology true ;Availability false"},
		{"5}]", "5}, {type: Available, status: 'True'}]", "Topology true ;[]"},
		{"generation: 5", "generation: 6", "Topology false its controller"},
		{"generation: 2", "generation: 3", "Workers a false its controller"},
		{"demo, replicas: 1", "demo, replicas: 3", "1 of 3 machines"},
		{"demo, replicas: 1", "demo, replicas: 0", "1 to delete"},
		{"UpToDate, status: 'True'", "UpToDate, status: 'False'", "0 of 1 machine"},
		{"name: m,", "name: m, deletionTimestamp: '2026-01-01T00:00:00Z',", "0 of 1 machine"},
		{"Reconciled, status: 'True'", "Reconciled, status: 'False', reason: ReconcileFailed, message: typo", "[typo]"},
		{"1},\n\tstatus: {", "1, paused: true}, status: {conditions: [{type: RollingOut, status: 'True'}], ", "slipway rollout resume machinedeployment/a"},
	} {
		tree := treeOf(t, strings.Replace(completeCluster, test.old, test.changed, 1))
		var stops []string
		for _, problem := range (Status{}).Problems(tree) {
			if problem.NeedsAction {
				stops = append(stops, problem.Condition.Message)
			}
		}
		got := ""
		for _, step := range (Status{}).Steps(tree) {
			got += fmt.Sprintf("%s %v %s;", step.Title, step.Done, step.Detail)
		}
		if got += fmt.Sprint(stops); !strings.Contains(got, test.want) {
			t.Errorf("%s: got %s, want %s", test.changed, got, test.want)
		}
	}
}

func TestAwaitDoesNotTrustStaleStatuses(t *testing.T) {
	scaling, events := strings.Replace(completeCluster, "demo, replicas: 1", "demo, replicas: 2", 1), ""
	states := []string{completeCluster, scaling, scaling, completeCluster}
	plans := []forecast.ControllerPlan{{Object: "MachineDeployment default/a", Actions: []forecast.PlannedAction{{Action: "scale"}}}}
	a := Await{Status: Status{Only: []string{"MachineDeployment/a"}}, Report: func(string) { events += "report " }}
	a.Watch = func(context.Context) error { events += "watch "; return nil }
	a.Read = func(ctx context.Context) (string, clustertree.Tree, error) {
		tree := treeOf(t, states[0])
		next := a.NotStarted(ctx, nil, tree.Cluster, plans)
		states, plans[0].Object = states[1:], "MachineDeployment default/other"
		return next, tree, nil
	}
	if _, err := a.Run(t.Context(), time.Now().Add(time.Hour)); err != nil || events != "report watch watch " {
		t.Errorf("got %q, %v", events, err)
	}
	for want, edit := range map[string][2]string{"is paused": {"paused: false", "paused: true"}, "was deleted": {"name: a,", "name: b,"}} {
		states = []string{strings.Replace(completeCluster, edit[0], edit[1], 1)}
		if _, err := a.Run(t.Context(), time.Now()); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
