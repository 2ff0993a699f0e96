// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/version"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
	"github.com/slipway-project/slipway/internal/model/versions"
)

// runsPods reports whether a cluster has a node on which add-ons can become ready.
func runsPods(s Snapshot) bool {
	return slices.ContainsFunc(s.Machines, func(m *clusterv1.Machine) bool { return addons.RunsPods(m.Spec.ProviderID) }) ||
		slices.ContainsFunc(s.Pools, func(p *clusterv1.MachinePool) bool {
			return slices.ContainsFunc(p.Spec.ProviderIDList, addons.RunsPods)
		})
}

// addonsConditions returns AddonsReady with its facts; nil for a cluster without the condition.
func addonsConditions(s state) (_ []metav1.Condition, recheck time.Time) {
	last := conditions.Find(s.Cluster.Status.Conditions, addons.ReadyCondition)
	switch {
	case s.deleting || !runsPods(s.Snapshot), s.Addons == nil && last == nil:
		return nil, recheck
	case s.Addons == nil, !s.Addons.Read && last != nil && (s.Connection.Connected || !s.connectionGraceEnd.IsZero()):
		return append([]metav1.Condition{*last}, addons.FactsIn(s.Cluster.Status.Conditions)...), recheck // a restart of the controllers costs no write
	}
	c := addons.Circumstances{Now: s.Now, NotReadySince: s.Now, Report: addons.ReportOf(s.Cluster), Expected: expectedAddons(s)}
	if last != nil && last.Status == metav1.ConditionFalse {
		c.NotReadySince = last.LastTransitionTime.Time
	}
	c.NodesPending = slices.ContainsFunc(s.Machines, func(m *clusterv1.Machine) bool {
		// A Node that has stopped reporting brings no more room or network.
		return !m.Status.NodeRef.IsDefined() || conditions.HasStatus(m.Status.Conditions, clusterv1.NodeReadyCondition, metav1.ConditionFalse)
	})
	for _, addon := range s.Addons.Addons {
		if isBehind(addon, s.controlPlane) {
			c.Behind = append(c.Behind, addon.Name)
		}
	}
	return s.Addons.Conditions(c)
}

// expectedAddons returns the add-ons whose absence is a fault.
func expectedAddons(s state) (names []string) {
	if fixed.Labels(s.Cluster)[hosts.NetworkLabel] == hosts.DefaultNetwork {
		names = append(names, addons.Network)
	}
	if s.controlPlane == nil || s.controlPlane.GetKind() != "KubeadmControlPlane" {
		return names
	}
	phases, _, _ := unstructured.NestedStringSlice(s.controlPlane.Object, "spec", "kubeadmConfigSpec", "initConfiguration", "skipPhases")
	expect := func(name, annotation string) {
		if _, skipped := s.controlPlane.GetAnnotations()[annotation]; !skipped && !slices.Contains(phases, "addon") && !slices.Contains(phases, "addon/"+name) {
			names = append(names, name)
		}
	}
	expect(addons.KubeProxy, controlplanev1.SkipKubeProxyAnnotation)
	expect(addons.CoreDNS, controlplanev1.SkipCoreDNSAnnotation)
	return names
}

// isBehind reports whether a KubeadmControlPlane will give an add-on another version. That is known from the start of an upgrade, so a
// command cannot take the readiness of the old Pods for that of the new ones.
func isBehind(addon addons.Addon, controlPlane *contract.Object) bool {
	if controlPlane == nil || controlPlane.GetKind() != "KubeadmControlPlane" || addon.Image == "" {
		return false
	}
	annotations, tag, desired := controlPlane.GetAnnotations(), addons.TagOf(addon.Image), versions.Full(controlPlane.DesiredVersion())
	if addon.Name == addons.KubeProxy {
		_, skipped := annotations[controlplanev1.SkipKubeProxyAnnotation]
		return !skipped && tag != addons.ProxyTag(desired)
	}
	if _, skipped := annotations[controlplanev1.SkipCoreDNSAnnotation]; skipped || addon.Name != addons.CoreDNS {
		return false
	}
	if pinned, _, _ := unstructured.NestedString(controlPlane.Object, "spec", "kubeadmConfigSpec", "clusterConfiguration", "dns", "imageTag"); pinned != "" {
		return tag != pinned
	}
	kubernetes, err := version.ParseSemantic(desired)
	return err == nil && versions.IsOlder(tag, bootstrap.CoreDNSVersions[kubernetes.Minor()])
}
