// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

func TestAddonsCondition(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Snapshot)
		reason string
	}{
		"ready":       {func(*Snapshot) {}, clusterv1.ReadyReason},
		"no DNS":      {func(s *Snapshot) { s.Addons.Addons[1].Desired = 2 }, addons.StartingReason},
		"deleted DNS": {func(s *Snapshot) { s.Addons.Addons = s.Addons.Addons[:1] }, addons.StartingReason},
		"skipped DNS": {func(s *Snapshot) {
			s.Addons.Addons = s.Addons.Addons[:1]
			_ = unstructured.SetNestedStringSlice(s.ControlPlane.Object.Object, []string{"addon/coredns"},
				"spec", "kubeadmConfigSpec", "initConfiguration", "skipPhases")
		}, clusterv1.ReadyReason},
		"in memory":      {func(s *Snapshot) { s.Machines[0].Spec.ProviderID = "in-memory://a" }, ""},
		"no nodes":       {func(s *Snapshot) { s.Machines = nil }, ""},
		"restart":        {func(s *Snapshot) { s.Addons.Read, s.Connection.Connected = false, true }, "Last"},
		"unreachable":    {func(s *Snapshot) { s.Addons.Read = false }, clusterv1.InspectionFailedReason},
		"old kube-proxy": {func(s *Snapshot) { s.Addons.Addons[0].Image = "r:5000/kube-proxy:v1.36.1" }, addons.UpgradePendingReason},
		"old CoreDNS":    {func(s *Snapshot) { s.Addons.Addons[1].Image = "coredns:v1.9.0" }, addons.UpgradePendingReason},
		"the user's own": {func(s *Snapshot) {
			s.Addons.Addons[0].Image, s.Addons.Addons[1].Image = "own:v1.0.0", "own:v1.0.0"
			s.ControlPlane.Object.SetAnnotations(map[string]string{controlplanev1.SkipKubeProxyAnnotation: "", controlplanev1.SkipCoreDNSAnnotation: ""})
		}, clusterv1.ReadyReason},
	} {
		s := Snapshot{
			Cluster: &clusterv1.Cluster{}, Machines: []*clusterv1.Machine{{Spec: clusterv1.MachineSpec{ProviderID: "docker:////a"}}},
			Addons: &addons.View{Read: true, Addons: []addons.Addon{{Name: addons.KubeProxy, Image: "p:v1.37.1_a"}, {Name: addons.CoreDNS, Image: "c:v9.0.0"}}},
		}
		s.Cluster.Status.Conditions = []metav1.Condition{
			conditions.True(addons.ReadyCondition, "Last", ""), conditions.True("slipway.dev/AddonPod.Pod.coredns-a", "Exits", ""),
		}
		s.ControlPlane.Object = &contract.Object{Contract: contract.V1Beta2, Unstructured: &unstructured.Unstructured{
			Object: map[string]any{"kind": "KubeadmControlPlane", "spec": map[string]any{"version": "v1.37.1+a"}},
		}}
		c.change(&s)
		all := Plan(s).Status.Conditions
		if got := ptr.Deref(conditions.Find(all, addons.ReadyCondition), metav1.Condition{}); got.Reason != c.reason {
			t.Errorf("%s: %+v; want %s", name, got, c.reason)
		}
		if kept := addons.FindingIn(all).Pod != ""; kept != (c.reason == "Last") {
			t.Errorf("%s: the last facts are kept: %t", name, kept)
		}
		if s.Addons = nil; *conditions.Find(Plan(s).Status.Conditions, clusterv1.AvailableCondition) != *conditions.Find(all, clusterv1.AvailableCondition) {
			t.Errorf("%s: the add-ons change Available", name)
		}
	}
}
