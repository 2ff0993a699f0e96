// SPDX-License-Identifier: Apache-2.0

package api_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/dynamic"
)

// testRatcheting stores values that an earlier version accepted and this one rejects. Users and controllers must still be able
// to change other fields of such objects, and to delete them.
func testRatcheting(t *testing.T, s *server) {
	for _, test := range []struct {
		kind    string
		stored  string // an invalid value
		other   string // a change of another field
		invalid string // another invalid value
		valid   string
	}{
		{"MachineDeployment", "spec.replicas=2000000000", "spec.template.spec.version=v1.37.2", "spec.replicas=20000", "spec.replicas=3"},
		{"MachineDeployment", `spec.rollout={strategy: {rollingUpdate: {maxSurge: "5000%"}}}`, "spec.template.spec.version=v1.37.2", `spec.rollout.strategy.rollingUpdate.maxSurge="5001%"`, "spec.rollout.strategy.rollingUpdate.maxSurge=1"},
		{"MachineSet", "spec.replicas=2000000000", "spec.template.spec.version=v1.37.2", "spec.replicas=20000", "spec.replicas=3"},
		{"KubeadmControlPlane", "spec.replicas=2000000001", "spec.version=v1.37.2", "spec.replicas=11", "spec.replicas=3"},
		{"Cluster", "spec.topology={classRef: {name: c}, version: v1.37.1, controlPlane: {replicas: 11}}", "spec.paused=true", "spec.topology.controlPlane.replicas=13", "spec.topology.controlPlane.replicas=3"},
		{"Cluster", `spec.controlPlaneEndpoint={host: "https://api.example.com", port: 6443}`, "spec.paused=true", `spec.controlPlaneEndpoint.host="https://b.example.com"`, "spec.controlPlaneEndpoint.host=api.example.com"},
		{"Cluster", "spec.clusterNetwork={serviceDomain: cluster.local.}", "spec.paused=true", "spec.clusterNetwork.serviceDomain=other.", "spec.clusterNetwork.serviceDomain=cluster.local"},
		{"KubeadmControlPlane", `spec.kubeadmConfigSpec.clusterConfiguration.apiServer={certSANs: ["https://a"]}`, "spec.version=v1.37.2", `spec.kubeadmConfigSpec.clusterConfiguration.apiServer={certSANs: ["https://b"]}`, "spec.kubeadmConfigSpec.clusterConfiguration.apiServer={certSANs: [b]}"},
		{"MachineHealthCheck", "spec.selector={matchLabels: {cluster.x-k8s.io/cluster-name: other}}", "spec.checks.nodeStartupTimeoutSeconds=60", "spec.selector={matchLabels: {cluster.x-k8s.io/cluster-name: third}}", "spec.selector={matchLabels: {a: b}}"},
		{"KubeadmControlPlane", "spec.rollout={before: {certificatesExpiryDays: 400}}", "spec.version=v1.37.2", "spec.rollout.before.certificatesExpiryDays=500", "spec.rollout.before.certificatesExpiryDays=30"},
	} {
		t.Run(fmt.Sprintf("%s %s", test.kind, test.stored), func(t *testing.T) {
			object := baseObject(t, test.kind)
			setFields(t, object, []string{test.stored})
			client := s.clientFor(t, object, "default")
			object = createWithoutRules(t, s, client, object)
			update := func(change string, wantInvalid bool) {
				t.Helper()
				next := object.DeepCopy()
				setFields(t, next, []string{change})
				updated, err := client.Update(t.Context(), next, metav1.UpdateOptions{})
				if apierrors.IsInvalid(err) != wantInvalid || !wantInvalid && err != nil {
					t.Errorf("set %s: %v; want an invalid object: %t", change, err, wantInvalid)
				}
				if err == nil {
					object = updated
				}
			}
			update(test.other, false)
			update("metadata.labels={a: b}", false)
			update(test.invalid, true)
			withStatus := object.DeepCopy()
			withStatus.Object["status"] = map[string]any{"observedGeneration": int64(1)}
			updated, err := client.UpdateStatus(t.Context(), withStatus, metav1.UpdateOptions{})
			if err != nil {
				t.Fatalf("update the status: %v", err)
			}
			object = updated
			update("metadata.finalizers=[example.com/test]", false)
			if err := client.Delete(t.Context(), object.GetName(), metav1.DeleteOptions{}); err != nil {
				t.Errorf("delete: %v", err)
			}
			if object, err = client.Get(t.Context(), object.GetName(), metav1.GetOptions{}); err != nil {
				t.Fatal(err)
			}
			update(test.valid, false)
			if _, err := client.Patch(t.Context(), object.GetName(), types.MergePatchType, []byte(`{"metadata": {"finalizers": null}}`), metav1.PatchOptions{}); err != nil {
				t.Errorf("remove the finalizer: %v", err)
			}
			if _, err := client.Get(t.Context(), object.GetName(), metav1.GetOptions{}); !apierrors.IsNotFound(err) {
				t.Errorf("the object still exists: %v", err)
			}
		})
	}
}

// createWithoutRules creates an object while the CRD has neither CEL rules nor maximums.
func createWithoutRules(t *testing.T, s *server, client dynamic.ResourceInterface, object *unstructured.Unstructured) *unstructured.Unstructured {
	t.Helper()
	resource := s.resources[object.GetKind()]
	crds := s.extensions.ApiextensionsV1().CustomResourceDefinitions()
	name := resource.Resource + "." + resource.Group
	original, err := crds.Get(t.Context(), name, metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	withoutRules := original.DeepCopy()
	for i := range withoutRules.Spec.Versions {
		removeRules(withoutRules.Spec.Versions[i].Schema.OpenAPIV3Schema)
	}
	// serve changes the CRD, and waits until the API server accepts the object or rejects it again.
	serve := func(crd *apiextensionsv1.CustomResourceDefinition, wantAccepted bool) {
		t.Helper()
		current, err := crds.Get(t.Context(), name, metav1.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		current.Spec = *crd.Spec.DeepCopy()
		if _, err := crds.Update(t.Context(), current, metav1.UpdateOptions{}); err != nil {
			t.Fatal(err)
		}
		sample := object.DeepCopy()
		sample.SetName("sample")
		err = wait.PollUntilContextTimeout(t.Context(), 100*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
			_, err := client.Create(ctx, sample.DeepCopy(), metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
			return wantAccepted == (err == nil), nil
		})
		if err != nil {
			t.Fatalf("the API server does not use the changed CRD (object accepted: want %t): %v", wantAccepted, err)
		}
	}
	serve(withoutRules, true)
	created, err := client.Create(t.Context(), object, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	serve(original, false)
	return created
}

func removeRules(schema *apiextensionsv1.JSONSchemaProps) {
	if schema == nil {
		return
	}
	schema.XValidations, schema.Maximum = nil, nil
	for name, property := range schema.Properties {
		removeRules(&property)
		schema.Properties[name] = property
	}
	if schema.Items != nil {
		removeRules(schema.Items.Schema)
	}
	if schema.AdditionalProperties != nil {
		removeRules(schema.AdditionalProperties.Schema)
	}
}
