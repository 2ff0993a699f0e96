// SPDX-License-Identifier: Apache-2.0

package move

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func jobFor(root *object, state State, problem error) *job {
	return &job{unit: &unit{root: root, members: []*object{root}}, original: root, state: state, problem: problem}
}

func TestSpareHostsStayWithTheirCluster(t *testing.T) {
	onHosts := named(clusterKind, "a", "one")
	onHosts.Object["spec"] = map[string]any{"infrastructureRef": map[string]any{"apiGroup": hostKind.Group}}
	spare, elsewhere := jobFor(named(hostKind, "a", "h"), Stayed, nil), jobFor(named(hostKind, "b", "h"), Stayed, nil)
	m := &mover{jobs: []*job{jobFor(onHosts, Stayed, refusal("no")), jobFor(named(clusterKind, "b", "two"), Stayed, refusal("no")), spare, elsewhere}}
	if m.keepSpareHosts(); spare.problem == nil || elsewhere.problem != nil {
		t.Errorf("the spare Host has the problem %v, and one that no cluster needs %v", spare.problem, elsewhere.problem)
	}
}

func TestForceConcernsOneOtherSide(t *testing.T) {
	marked := func(m mark) *job {
		root := named(clusterKind, "a", "one")
		annotate(root, clusterv1.MoveAnnotation, m.String())
		return jobFor(root, Interrupted, nil)
	}
	for target, refused := range map[string]int{"lost": 0, "running": 2} {
		jobs := []*job{marked(mark{Phase: arriving, From: "lost"}), marked(mark{Phase: committed, To: target}), marked(mark{Phase: copying, To: "other"})}
		if refuseSeveralLosses(jobs); len(jobs)-len(healthy(jobs)) != refused {
			t.Errorf("with a cluster in the %s side, %d of 3 are rolled back", target, len(healthy(jobs)))
		}
	}
}

func TestOnlyOwnStatusOfTemplatesStaysBehind(t *testing.T) {
	objects := graphOf(t, "InfraTemplate t\nMachine m").objects
	for manager, own := range map[string]bool{plan.FieldManager("devmachinetemplate"): true, "kubectl": false, FieldManager: false} {
		for _, o := range objects {
			o.SetManagedFields([]metav1.ManagedFieldsEntry{{Manager: "user"}, {Manager: manager, Subresource: "status"}})
			if got := hasDerivedStatus(o); got != (own && o.GetName() == "t") {
				t.Errorf("%s by %s: got %t", refTo(o), manager, got)
			}
		}
	}
}
