// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/version"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/topology"
)

const alwaysFrozen = "freezes: [{from: '2020-01-01', to: '2099-01-01'}]"

func TestOnlyExpiringAuthoritiesAreRotatedBetweenWindows(t *testing.T) {
	s, secret := createDemo(t), &corev1.Secret{}
	if err := s.Store.Get(t.Context(), engine.Key{Namespace: "default", Name: "demo-ca"}, secret); err != nil {
		t.Fatal(err)
	}
	s.forceApply(t, policyWith(alwaysFrozen))
	s.forceApply(t, rotationRequest)
	for _, days := range []int{31, 29} {
		s.now = credentials.Expiry(secret, credentials.ClusterCA).AddDate(0, 0, -days)
		s.run(t)
		if progress, _ := authorities.ProgressOf(s.clusterObjects()[0]); progress.Step > 0 || (progress.Request != "") != (days == 29) {
			t.Errorf("%d days before the expiry: %+v, %v", days, progress, s.Report(false).Pending)
		}
	}
}

func TestLaterGroupScalesBetweenWindows(t *testing.T) {
	const next = "v1.38.0"
	s := topologySimulator(t)
	edit := func(change func(stated, first, second map[string]any)) {
		s.edit(t, "Cluster", "default", "one", func(spec map[string]any) {
			stated := spec["topology"].(map[string]any)
			groups := stated["workers"].(map[string]any)["machineDeployments"].([]any)
			change(stated, groups[0].(map[string]any), groups[1].(map[string]any))
		})
		s.run(t)
	}
	edit(func(_, first, second map[string]any) {
		first["replicas"], second["replicas"] = int64(1), int64(1)
	})
	edit(func(stated, first, _ map[string]any) {
		stated["version"], first["metadata"] = next, map[string]any{"annotations": map[string]any{topology.HoldUpgradeSequenceAnnotation: ""}}
	})
	s.forceApply(t, policyWith(alwaysFrozen))
	edit(func(_, first, _ map[string]any) { delete(first, "metadata") })
	before := len(s.hosts)
	edit(func(_, _, second map[string]any) { second["replicas"] = int64(2) })
	if created := s.hosts[before:]; len(created) != 1 || created[0].Version != next {
		t.Errorf("got %v, want one machine with %s; pending: %v", created, next, s.Report(false).Pending)
	}
}

func TestRepairsKeepTheVersionInAFreeze(t *testing.T) {
	for _, step := range []func(*version.Version) *version.Version{
		func(v *version.Version) *version.Version { return v.AddMinor(1).WithPatch(0) },
		func(v *version.Version) *version.Version { return v.WithPatch(v.Patch() + 1) },
	} {
		s := demoSimulator(t)
		count, running := len(s.machineObjects()), s.machineObjects()[0].Spec.Version
		next := "v" + step(version.MustParse(running)).String()
		expect := func(want string) {
			t.Helper()
			s.run(t)
			all := s.machineObjects()
			if len(all) != count || slices.ContainsFunc(all, func(m *clusterv1.Machine) bool { return m.Spec.Version != want || !m.Status.NodeRef.IsDefined() }) {
				t.Fatalf("want %d Nodes with %s:\n%s", count, want, s.Report(false).Text())
			}
		}
		s.forceApply(t, policyWith(alwaysFrozen))
		s.forceApply(t, controlPlaneWith(inplace.Replace, "version: "+next))
		s.edit(t, "MachineDeployment", "default", "demo-workers", func(spec map[string]any) {
			_ = unstructured.SetNestedField(spec, next, "template", "spec", "version")
		})
		for _, controlPlane := range []bool{true, false} {
			expect(running)
			all := s.machineObjects()
			lost := all[slices.IndexFunc(all, func(m *clusterv1.Machine) bool { return machines.IsControlPlane(m) == controlPlane })]
			if err := s.Store.Delete(t.Context(), lost.DeepCopy()); err != nil {
				t.Fatal(err)
			}
		}
		expect(running)
		s.forceApply(t, policyWith("timeZone: UTC"))
		expect(next)
	}
}

// The autoscaler removes no Node of a group in which a MachineSet of another revision has replicas.
func TestHeldRolloutHasOneRevision(t *testing.T) {
	s := demoSimulator(t)
	s.forceApply(t, policyWith(alwaysFrozen))
	s.edit(t, "MachineDeployment", "default", "demo-workers", func(spec map[string]any) {
		_ = unstructured.SetNestedField(spec, "other", "template", "spec", "failureDomain")
	})
	s.run(t)
	all, want := s.Store.All(s.firstOf("MachineSet").GroupVersionKind().GroupKind()), s.firstOf("MachineDeployment").GetAnnotations()[clusterv1.RevisionAnnotation]
	for _, set := range all {
		if got := set.GetAnnotations()[clusterv1.RevisionAnnotation]; got != want || len(all) != 2 {
			t.Errorf("one of %d MachineSets has the revision %s, want %s", len(all), got, want)
		}
	}
}
