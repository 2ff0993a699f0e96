// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"cmp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// startWorkloadAPI gives the site a workload cluster that always answers, and has only Nodes.
func (s *site) startWorkloadAPI() {
	c := s.Workload
	c.InitInstance, c.Etcd.Leader, c.Connected = &core.Instance{}, 1, true
	s.Cloud.Instances["api"] = c.InitInstance // a fork copies it from there
	c.Store.OnChange = func(before, after *unstructured.Unstructured) {
		node := c.Store.Typed(cmp.Or(after, before)).(*corev1.Node)
		if one := s.center.server(node.Name); after == nil && s.Actor.Process != nil && one.providerID == node.Spec.ProviderID {
			s.center.checkRelease(one)
		}
		c.Broadcast(engine.WorkloadEvent{Cluster: core.ClusterKey, Node: node})
	}
}

func (s *site) nodes() []*corev1.Node {
	return apistore.TypedObjects[corev1.Node](s.Workload.Store, core.NodeKind)
}

func (s *site) node(name string) *unstructured.Unstructured {
	return s.Workload.Store.Find(core.NodeKind.GroupKind(), types.NamespacedName{Name: name})
}

func (s *server) runsKubelet() bool {
	return s.bootstrap == cloudconfig.Succeeded && !s.nodeSince.IsZero() && !s.has(switchedOff)
}

// registerNode is the start of a kubelet, which cannot change the provider ID of an existing Node.
func (s *server) registerNode() {
	for _, owner := range s.center.sites {
		if !s.runsKubelet() || !strings.HasPrefix(s.owner, owner.name) {
			continue
		}
		if existing := owner.node(s.name); existing == nil {
			owner.Workload.Create(plan.Intent(core.NodeKind, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: s.name}, Spec: corev1.NodeSpec{ProviderID: s.providerID}}))
		} else if id, _, _ := unstructured.NestedString(existing.Object, "spec", "providerID"); id != s.providerID {
			owner.ReportViolation(invariantOneBootstrap, "the kubelet of %s finds the Node of %s", s.owner, id)
		}
	}
}

// noticeSilentNodes plays Kubernetes' controller for Nodes.
func (s *site) noticeSilentNodes() {
	for _, node := range s.nodes() {
		ready := corev1.ConditionUnknown
		if one := s.center.server(node.Name); one.runsKubelet() && one.providerID == node.Spec.ProviderID {
			ready = corev1.ConditionTrue
		}
		s.Workload.Store.MustModify(s.node(node.Name), "status", func(content map[string]any) {
			content["status"] = map[string]any{"conditions": []any{map[string]any{"type": string(corev1.NodeReady), "status": string(ready)}}}
		})
	}
}

func (s *site) annotateNode(name, machine string) {
	if node := s.node(name); node != nil {
		s.Workload.Store.MustModify(node, "", func(content map[string]any) {
			_ = unstructured.SetNestedField(content, machine, "metadata", "annotations", clusterv1.MachineAnnotation)
		})
	}
}

func (s *site) deleteNodeOf(machine string) {
	for _, node := range s.nodes() {
		if node.Annotations[clusterv1.MachineAnnotation] == machine {
			s.Workload.Store.Remove(s.node(node.Name))
		}
	}
}

// setFailed plays the health check and the owner of a Machine that fails, or has recovered.
func (s *site) setFailed(name string, failed bool) {
	status := ""
	if failed {
		status = "False"
		s.NoteFault()
	}
	s.setCondition(name, clusterv1.HealthCheckSucceededCondition, status, clusterv1.UnhealthyNodeReason)
	s.setCondition(name, clusterv1.OwnerRemediatedCondition, status, repair.WaitingReason)
}

// setCondition removes the condition of a Machine if the status is empty.
func (s *site) setCondition(name, conditionType, status, reason string) {
	machine := s.Find(core.MachineKind, name)
	if machine == nil {
		return
	}
	list, _, _ := unstructured.NestedSlice(machine.Object, "status", "conditions")
	list = slices.DeleteFunc(list, func(one any) bool { return one.(map[string]any)["type"] == conditionType })
	if status != "" {
		list = append(list, map[string]any{
			"type": conditionType, "status": status, "reason": reason, "message": "", "lastTransitionTime": s.Now.Format(time.RFC3339),
		})
	}
	s.setStatus(machine, "conditions", append([]any{}, list...))
}

func (s *site) failWithHost(step core.Step) {
	one := s.chooseServer(step)
	one.suffer(switchedOff, step)
	if name, ours := strings.CutPrefix(one.owner, s.name+"/"); ours {
		s.During(step, func() { s.setFailed(name, true) }, func() { s.setFailed(name, false) })
	}
}
