// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// siteCRD is a kind of a provider with two API versions, of which the labels list the first or both.
const siteCRD = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: %[2]ss.infrastructure.cluster.x-k8s.io, labels: {cluster.x-k8s.io/v1beta1: v1beta1%[3]s}}
spec:
  group: infrastructure.cluster.x-k8s.io
  scope: Namespaced
  names: {kind: %[1]s, plural: %[2]ss}
  versions:
  - {name: v1beta1, served: true, storage: false, schema: &any {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
  - {name: v1beta2, served: true, storage: true, schema: *any}`

const siteClass = `
apiVersion: cluster.x-k8s.io/v1beta2
kind: ClusterClass
metadata: {name: site}
spec:
  infrastructure: {templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta1, kind: SiteClusterTemplate, name: site}, naming: {template: site}}
  controlPlane:
    templateRef: {apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlaneTemplate, name: memory}
    machineInfrastructure: {templateRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DevMachineTemplate, name: memory}}
  variables: [{name: site, required: false, schema: {openAPIV3Schema: {type: string, default: north}}}]
  patches:
  - name: site
    definitions:
    - selector: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta1, kind: SiteClusterTemplate, matchResources: {infrastructureCluster: true}}
      jsonPatches: [{op: add, path: /spec, valueFrom: {template: "template: {spec: {site: {{ .site }}}}"}}]`

// testClassOfOtherProvider keeps a default, lets a user replace it without a conflict, and survives an upgrade of the provider.
func testClassOfOtherProvider(f *testManagement) {
	const cluster = `{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {name: site}, spec: {topology: {classRef: {name: site}, version: 1.37.1%s}}}`
	install := func(moreLabels string) {
		for _, kind := range []string{"SiteCluster", "SiteClusterTemplate"} {
			f.applyWhenAccepted(fmt.Sprintf(siteCRD, kind, strings.ToLower(kind), moreLabels))
		}
	}
	install("")
	f.applyWhenAccepted(`{apiVersion: infrastructure.cluster.x-k8s.io/v1beta1, kind: SiteClusterTemplate, metadata: {name: site}}`)
	f.applyWhenAccepted(siteClass)
	f.applyWhenAccepted(fmt.Sprintf(cluster, ""))
	f.waitUntil("created with the default", func() string { return f.siteProblem("north") })

	install(", cluster.x-k8s.io/v1beta2: v1beta2")
	f.applyWhenAccepted(strings.Replace(siteClass, "north", "south", 1))
	f.waitUntil("the class notices the provider's new version", func() string {
		class := &clusterv1.ClusterClass{}
		err := f.client.Get(f.Context(), f.key("site"), class)
		if err != nil || !conditions.HasStatus(class.Status.Conditions, clusterv1.RefVersionsUpToDateCondition, metav1.ConditionFalse) || len(topology.RecordedRevisions(class)) != 1 {
			return fmt.Sprint(err, class.Status.Conditions)
		}
		return f.siteProblem("north")
	})
	f.applyWhenAccepted(fmt.Sprintf(cluster, ", variables: [{name: site, value: west}]"))
	f.waitUntil("changed by the user", func() string { return f.siteProblem("west") })
}

// applyWhenAccepted repeats a server-side apply without force, which needs the kind and no conflict.
func (f *testManagement) applyWhenAccepted(text string) {
	f.Helper()
	object := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(text), object); err != nil {
		f.Fatal(err)
	}
	if object.GetKind() != "CustomResourceDefinition" {
		object.SetNamespace(f.namespace)
	}
	f.waitUntil("applied "+object.GetKind(), func() string {
		if err := f.client.Apply(f.Context(), client.ApplyConfigurationFromUnstructured(object.DeepCopy()), client.FieldOwner("test")); err != nil {
			return err.Error()
		}
		return ""
	})
}

func (f *testManagement) siteProblem(want string) string {
	key, cluster, infrastructure := f.key("site"), &clusterv1.Cluster{}, &unstructured.Unstructured{}
	infrastructure.SetAPIVersion("infrastructure.cluster.x-k8s.io/v1beta2")
	infrastructure.SetKind("SiteCluster")
	err := f.client.Get(f.Context(), key, cluster)
	if err == nil {
		err = f.client.Get(f.Context(), key, infrastructure)
	}
	site, _, _ := unstructured.NestedString(infrastructure.Object, "spec", "site")
	variables, reconciled := cluster.Spec.Topology.Variables, conditions.Find(cluster.Status.Conditions, clusterv1.TopologyReconciledCondition)
	if err != nil || site != want || len(variables) != 1 || string(variables[0].Value.Raw) != `"`+want+`"` || reconciled == nil || reconciled.Status != metav1.ConditionTrue {
		return fmt.Sprintf("site is %q, want %q; variables: %s; %+v; %v", site, want, variables, reconciled, err)
	}
	return ""
}
