// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/operations/creation"
)

// Creating a cluster again completes an interrupted creation. It does not add repairs to a cluster of an earlier version, or to one
// whose user has removed them.
func TestCreateAgainKeepsRepairs(t *testing.T) {
	_, m := useManagementCluster(t)
	create := func(name string) {
		t.Helper()
		tool, _, output := newTool()
		spec := newClusterSpec(t, func(r *creation.Request) { r.Name = name })
		if err := tool.applyCluster(t.Context(), m, spec, createFlags{}); err != nil || !strings.Contains(output.String(), "already exists") {
			t.Fatalf("create %s again: %s %v", name, output, err)
		}
	}
	expect := func(name string, days int32, checks ...string) {
		t.Helper()
		controlPlane, list := &controlplanev1.KubeadmControlPlane{}, &clusterv1.MachineHealthCheckList{}
		if err := m.client.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: name + "-control-plane"}, controlPlane); err != nil {
			t.Fatal(err)
		}
		if err := m.client.List(t.Context(), list); err != nil {
			t.Fatal(err)
		}
		var found []string
		for _, check := range list.Items {
			if check.Spec.ClusterName == name {
				found = append(found, check.Name)
			}
		}
		if got := controlPlane.Spec.Rollout.Before.CertificatesExpiryDays; got != days || !slices.Equal(found, checks) {
			t.Errorf("%s: certificatesExpiryDays is %d and there are %q; want %d and %q", name, got, found, days, checks)
		}
	}
	// manifests returns the objects of a cluster without its MachineHealthChecks.
	manifests := func(name string) []*unstructured.Unstructured {
		return creation.Manifests(newClusterSpec(t, func(r *creation.Request) { r.Name, r.HealthChecks = name, false }))
	}

	earlier := manifests("earlier")
	for _, object := range earlier {
		if object.GroupVersionKind() == clustertree.KubeadmControlPlaneKind {
			unstructured.RemoveNestedField(object.Object, "spec", "rollout")
		}
	}
	if _, err := creation.Write(t.Context(), m.client, earlier); err != nil {
		t.Fatal(err)
	}
	create("earlier")
	expect("earlier", 0)

	interrupted := manifests("interrupted")
	if _, err := creation.Write(t.Context(), m.client, interrupted[:len(interrupted)-1]); err != nil {
		t.Fatal(err)
	}
	create("interrupted")
	expect("interrupted", creation.CertificatesExpiryDays, "interrupted-control-plane-health", "interrupted-workers-health")

	removed := &clusterv1.MachineHealthCheck{}
	removed.Namespace, removed.Name = "default", "interrupted-workers-health"
	if err := m.client.Delete(t.Context(), removed); err != nil {
		t.Fatal(err)
	}
	create("interrupted")
	expect("interrupted", creation.CertificatesExpiryDays, "interrupted-control-plane-health")
}
