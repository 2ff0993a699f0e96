// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	"github.com/slipway-project/slipway/test/messages/verdicts"
)

func TestReplacementOfServerIsProgress(t *testing.T) {
	for _, c := range []struct {
		controlPlanes int32
		label         string
	}{{1, clusterv1.MachineSetNameLabel}, {1, clusterv1.MachineControlPlaneLabel}, {3, clusterv1.MachineControlPlaneLabel}} {
		s := createdOnHosts(t, c.controlPlanes, 1)
		s.addHosts(t, 9)
		s.wait(t, day)
		all := s.machineObjects()
		old := all[slices.IndexFunc(all, func(machine *clusterv1.Machine) bool { return metav1.HasLabel(machine.ObjectMeta, c.label) })]
		if err := s.Store.Delete(t.Context(), old.DeepCopy()); err != nil {
			t.Fatal(err)
		}
		for round, done := 0, false; !done; round++ {
			tree := s.tree(t)
			tree.Now = s.now
			why := verdicts.Explain(t, remedy.Advisor{Tree: tree}, clustertree.OfCluster(tree.Cluster))
			part := &why
			for part.Child != nil {
				part = part.Child
			}
			if !why.Ready && !part.InProgress(s.now) || why.NeedsAction || len(why.Warnings) > 0 {
				t.Errorf("%v, round %d: %+v", c, round, why.Findings)
			}
			if round > 200 {
				t.Fatalf("%v: the Machine is not replaced", c)
			}
			now := s.machineObjects()
			done = why.Ready && len(now) == len(all) && !slices.Contains(machines.Names(now), old.Name)
			s.rounds(t, 1)
		}
	}
}

// slipway apply does not know the providers of a new cluster when its wait begins.
func TestFailedFirstBootstrapEndsTheWait(t *testing.T) {
	s := appliedOnHosts(t, 1, 1, hostsv1.HostClusterSpec{ControlPlaneEndpoint: clusterv1.APIEndpoint{Host: "192.0.2.100", Port: 6443}})
	var first *unstructured.Unstructured
	for first == nil {
		s.rounds(t, 1)
		if planes := s.tree(t).ControlPlaneMachines(); len(planes) > 0 {
			first = s.Store.Find(hosts.MachineKind.GroupKind(), client.ObjectKey{Namespace: "default", Name: planes[0].Spec.InfrastructureRef.Name})
		}
	}
	failed := conditions.Update(nil, first.GetGeneration(), s.now,
		conditions.False(clusterv1.ReadyCondition, clusterv1.NotReadyReason, ""),
		conditions.False(infrav1.BootstrapCompletedCondition, infrav1.FailedReason, "exit 1"),
		outcomes.New("hostmachine", outcomes.Blocked, facts.Subject{}, "BootstrapFailed", "exit 1").Condition)
	s.Store.MustModify(first, statusSubresource, func(content map[string]any) {
		setProvisioned(content, contract.V1Beta2)
		_ = unstructured.SetNestedField(content, toJSONValue(failed), "status", "conditions")
	})
	s.wait(t, time.Minute)

	var tree clustertree.Tree
	var kinds []schema.GroupKind
	for more := clustertree.Kinds(); len(more) > 0; more = tree.KindsBesides(kinds) {
		kinds = append(kinds, more...)
		var objects []*unstructured.Unstructured
		for _, kind := range kinds {
			objects = append(objects, s.Store.All(kind)...)
		}
		tree, _ = clustertree.New(objects, "demo")
	}
	tree.Now = s.now
	problems := diagnosis.WithoutOutdated(tree, creation.Problems(tree), nil)
	if len(problems) == 0 || !problems[0].NeedsAction || problems[0].String() != "HostMachine/"+first.GetName() {
		t.Errorf("the wait continues, with %v", problems)
	}
}
