// SPDX-License-Identifier: Apache-2.0

package submit

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/test/servers"
)

// The cases share one API server, whose field managers and dry runs they depend on.
func TestOnServer(t *testing.T) {
	scheme := runtime.NewScheme()
	if err := errors.Join(clusterv1.AddToScheme(scheme), controlplanev1.AddToScheme(scheme), addonsv1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	config := servers.StartManagement(t, servers.CRDs(t, "Cluster", "DockerCluster", "DockerMachineTemplate", "DevCluster", "DevMachineTemplate",
		"KubeadmControlPlane", "KubeadmConfigTemplate", "MachineDeployment", "MachineHealthCheck", "ClusterResourceSet", "MaintenancePolicy")...).AdminConfig()
	config.QPS = -1
	c, err := client.New(config, client.Options{Scheme: scheme})
	if err != nil {
		t.Fatal(err)
	}
	t.Run("labels", func(t *testing.T) { testLabels(t, c) }) // first, while the namespace has no Pod network
	t.Run("repairs", func(t *testing.T) { testRepairsAreKept(t, c) })
	t.Run("earlier controllers", func(t *testing.T) {
		spec := newClusterSpec(t, func(r *creation.Request) { r.Name = "encrypted" })
		if _, err := CheckedManifests(t.Context(), withoutNewerKinds{c}, &spec); !strings.Contains(fmt.Sprint(err), "too old to encrypt") {
			t.Errorf("got %v", err)
		}
	})
	t.Run("twins", func(t *testing.T) { testTwins(t, c) })
}

type withoutNewerKinds struct{ client.Client }

func (withoutNewerKinds) RESTMapper() meta.RESTMapper { return meta.NewDefaultRESTMapper(nil) }

func newClusterSpec(t *testing.T, change func(*creation.Request)) creation.Spec {
	t.Helper()
	request := creation.Request{
		Namespace: "default", Name: "demo", Version: operations.DefaultVersion, ControlPlanes: 1, Workers: 2,
		PodCIDR: creation.DefaultPodCIDR, ServiceCIDR: creation.DefaultServiceCIDR, HealthChecks: true,
	}
	change(&request)
	spec, err := request.Validate()
	if err != nil {
		t.Fatal(err)
	}
	return spec
}

func create(t *testing.T, c client.Client, spec creation.Spec) ([]*unstructured.Unstructured, bool) {
	t.Helper()
	applied, created, err := Create(t.Context(), c, spec, Options{}, func() ([]*unstructured.Unstructured, error) {
		return CheckedManifests(t.Context(), c, &spec)
	})
	if err != nil {
		t.Fatal(err)
	}
	return applied, created
}

func testLabels(t *testing.T, c client.Client) {
	with := func(labels ...string) creation.Spec {
		return newClusterSpec(t, func(r *creation.Request) { r.Labels = labels })
	}
	monitoring := builtin.NetworkSet(with().Namespace, network.ConfigMapName)
	monitoring.Name, monitoring.Spec.ClusterSelector.MatchLabels = "monitoring", map[string]string{"env": "prod"}
	if err := c.Create(t.Context(), monitoring); err != nil {
		t.Fatal(err)
	}
	create(t, c, with("env=prod"))
	if network := builtin.NetworkSet(with().Namespace, network.ConfigMapName); c.Get(t.Context(), client.ObjectKeyFromObject(network), network) != nil {
		t.Error("the set that the label selects has displaced the Pod network")
	}
	for team, again := range map[string]creation.Spec{"a": with(), "b": with("env=test,new=1"), "c": with("team=c")} {
		labelled := &unstructured.Unstructured{Object: map[string]any{
			"metadata": map[string]any{"namespace": "default", "name": "demo", "labels": map[string]any{"team": team}},
		}}
		labelled.SetGroupVersionKind(clustertree.ClusterKind)
		if err := applyAsKubectl(t.Context(), c, labelled); err != nil {
			t.Fatalf("another writer changes its label: %v", err)
		}
		want := map[string]string{"env": "prod", "team": team, creation.NetworkLabel: creation.NetworkDefault}
		if applied, _ := create(t, c, again); !maps.Equal(applied[0].GetLabels(), want) {
			t.Errorf("again with %v: got %v, want %v", again.Labels, applied[0].GetLabels(), want)
		}
	}
}

// Creating a cluster again completes an interrupted creation. It does not add repairs to a cluster of an earlier version, or to one
// whose user has removed them.
func testRepairsAreKept(t *testing.T, c client.Client) {
	repeat := func(name string) {
		t.Helper()
		if _, created := create(t, c, newClusterSpec(t, func(r *creation.Request) { r.Name = name })); created {
			t.Errorf("%s counts as new", name)
		}
	}
	expect := func(name string, days int32, checks ...string) {
		t.Helper()
		controlPlane, list := &controlplanev1.KubeadmControlPlane{}, &clusterv1.MachineHealthCheckList{}
		if err := c.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: name + "-control-plane"}, controlPlane); err != nil {
			t.Fatal(err)
		}
		if err := c.List(t.Context(), list); err != nil {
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
	if _, err := creation.Write(t.Context(), c, earlier); err != nil {
		t.Fatal(err)
	}
	repeat("earlier")
	expect("earlier", 0)

	interrupted := manifests("interrupted")
	if _, err := creation.Write(t.Context(), c, interrupted[:len(interrupted)-1]); err != nil {
		t.Fatal(err)
	}
	repeat("interrupted")
	expect("interrupted", creation.CertificatesExpiryDays, "interrupted-control-plane-health", "interrupted-workers-health")

	removed := &clusterv1.MachineHealthCheck{}
	removed.Namespace, removed.Name = "default", "interrupted-workers-health"
	if err := c.Delete(t.Context(), removed); err != nil {
		t.Fatal(err)
	}
	repeat("interrupted")
	expect("interrupted", creation.CertificatesExpiryDays, "interrupted-control-plane-health")
}

func testTwins(t *testing.T, c client.Client) {
	// The other command writes its first objects between the check and the writes of this one.
	for _, written := range []int{1, 4, 100} {
		request := func(controlPlanes, workers int) creation.Spec {
			return newClusterSpec(t, func(r *creation.Request) {
				r.Name, r.Provider, r.ControlPlanes, r.Workers = fmt.Sprint("late-", written), creation.ProviderMemory, controlPlanes, workers
			})
		}
		other, spec, checks := creation.Manifests(request(1, 2)), request(1, 5), 0
		_, created, err := Create(t.Context(), c, spec, Options{IsNew: true}, func() ([]*unstructured.Unstructured, error) {
			objects, err := CheckedManifests(t.Context(), c, &spec)
			if checks++; checks == 1 && err == nil {
				_, err = creation.Write(t.Context(), c, other[:min(written, len(other))])
			}
			return objects, err
		})
		if complete := written >= len(other); checks != 2 || created == complete || (err != nil) != complete {
			t.Errorf("after %d objects of another command: %d checks, created %t, %v", written, checks, created, err)
		}
	}

	for i, want := range []struct {
		value          string
		created, fails bool
	}{{"first", true, false}, {"first", false, false}, {"second", false, true}} {
		object := &unstructured.Unstructured{Object: map[string]any{
			"apiVersion": "v1", "kind": "Secret", "metadata": map[string]any{"namespace": "default", "name": "twin"}, "stringData": map[string]any{"a": want.value},
		}}
		if created, err := CreateFromFile(t.Context(), c, object); created != want.created || (err != nil) != want.fails {
			t.Errorf("file %d: created %t, %v", i, created, err)
		}
	}
}
