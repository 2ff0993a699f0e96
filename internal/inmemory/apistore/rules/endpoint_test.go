// SPDX-License-Identifier: Apache-2.0

package rules

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/deploy"
)

// A host that kubeadm would refuse is invalid. Stored Clusters with such a host can still be changed.
func TestControlPlaneEndpointHost(t *testing.T) {
	crds, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	judges, err := New(crds)
	if err != nil {
		t.Fatal(err)
	}
	cluster := func(host, controlPlane string) *unstructured.Unstructured {
		return &unstructured.Unstructured{Object: map[string]any{
			"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "Cluster", "metadata": map[string]any{"namespace": "default", "name": "a"},
			"spec": map[string]any{
				"controlPlaneEndpoint": map[string]any{"host": host, "port": int64(6443)},
				"controlPlaneRef":      map[string]any{"apiGroup": "controlplane.cluster.x-k8s.io", "kind": controlPlane, "name": "a"},
			},
		}}
	}
	const kubeadm = "KubeadmControlPlane"
	for _, test := range []struct {
		host, controlPlane string
		refused            bool
	}{
		{"api.example.com", kubeadm, false},
		{"API_1.example.com.", kubeadm, false},
		{"192.0.2.10", kubeadm, false},
		{"fd00::1", kubeadm, false},
		{"https://api.example.com", kubeadm, true},
		{"api.example.com:6443", kubeadm, true},
		{"[fd00::1]", kubeadm, true},
		{"api.example.com/x", kubeadm, true},
		{"https://api.example.com", "ManagedControlPlane", false},
	} {
		err := judges.Validate(nil, cluster(test.host, test.controlPlane), "")
		if (err != nil) != test.refused || err != nil && !strings.Contains(err.Error(), "controlPlaneEndpoint.host has to be a DNS name or an IP address alone") {
			t.Errorf("%s of a %s: %v", test.host, test.controlPlane, err)
		}
	}
	stored := cluster("https://api.example.com", kubeadm)
	stored.SetResourceVersion("1")
	for _, test := range []struct {
		name    string
		change  func(object *unstructured.Unstructured)
		refused bool
	}{
		{"a label", func(object *unstructured.Unstructured) { object.SetLabels(map[string]string{"a": "b"}) }, false},
		{"a field of the spec", setField(true, "spec", "paused"), false},
		{"another port", setField(int64(443), "spec", "controlPlaneEndpoint", "port"), false},
		{"a correct host", setField("api.example.com", "spec", "controlPlaneEndpoint", "host"), false},
		{"another host with a scheme", setField("https://b.example.com", "spec", "controlPlaneEndpoint", "host"), true},
	} {
		changed := stored.DeepCopy()
		test.change(changed)
		if err := judges.Validate(stored, changed, ""); (err != nil) != test.refused {
			t.Errorf("stored Cluster with %s: %v; want an error: %t", test.name, err, test.refused)
		}
	}
}

func setField(value any, path ...string) func(*unstructured.Unstructured) {
	return func(object *unstructured.Unstructured) {
		if err := unstructured.SetNestedField(object.Object, value, path...); err != nil {
			panic(err)
		}
	}
}

// An expiry window as long as the validity of the certificates is invalid. Stored control planes with
// such a window can still be changed.
func TestStoredCertificateExpiryWindow(t *testing.T) {
	crds, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	judges, err := New(crds)
	if err != nil {
		t.Fatal(err)
	}
	stored := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "controlplane.cluster.x-k8s.io/v1beta2", "kind": "KubeadmControlPlane", "metadata": map[string]any{"namespace": "default", "name": "a", "resourceVersion": "1"},
		"spec": map[string]any{
			"version": "v1.37.1", "replicas": int64(1), "rollout": map[string]any{"before": map[string]any{"certificatesExpiryDays": int64(400)}},
			"machineTemplate": map[string]any{"spec": map[string]any{"infrastructureRef": map[string]any{"apiGroup": "infrastructure.cluster.x-k8s.io", "kind": "DockerMachineTemplate", "name": "a"}}},
		},
	}}
	created := stored.DeepCopy()
	created.SetResourceVersion("")
	if err := judges.Validate(nil, created, ""); err == nil {
		t.Error("a new control plane with such a window is valid")
	}
	days := []string{"spec", "rollout", "before", "certificatesExpiryDays"}
	for _, test := range []struct {
		name    string
		change  func(object *unstructured.Unstructured)
		refused bool
	}{
		{"another version", setField("v1.37.2", "spec", "version"), false},
		{"three machines", setField(int64(3), "spec", "replicas"), false},
		{"a shorter window", setField(int64(30), days...), false},
		{"certificates that are valid for longer", setField(map[string]any{"certificateValidityPeriodDays": int64(500)}, "spec", "kubeadmConfigSpec", "clusterConfiguration"), false},
		{"another window that is too long", setField(int64(500), days...), true},
		{"certificates that are valid for too short", setField(map[string]any{"certificateValidityPeriodDays": int64(300)}, "spec", "kubeadmConfigSpec", "clusterConfiguration"), true},
	} {
		changed := stored.DeepCopy()
		test.change(changed)
		if err := judges.Validate(stored, changed, ""); (err != nil) != test.refused {
			t.Errorf("stored control plane with %s: %v; want an error: %t", test.name, err, test.refused)
		}
	}
}
