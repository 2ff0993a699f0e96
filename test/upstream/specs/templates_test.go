// SPDX-License-Identifier: Apache-2.0

package specs

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/gomega"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	clusterv1 "sigs.k8s.io/cluster-api/api/core/v1beta2"
	"sigs.k8s.io/cluster-api/cmd/clusterctl/client/cluster"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
)

// Unlike Slipway's own, the templates of other providers have no label that makes clusterctl move them all.
const (
	rackDefinition = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: rackmachinetemplates.infrastructure.cluster.x-k8s.io
  labels: {cluster.x-k8s.io/v1beta2: v1, clusterctl.cluster.x-k8s.io: ""}
spec:
  group: infrastructure.cluster.x-k8s.io
  scope: Namespaced
  names: {kind: RackMachineTemplate, plural: rackmachinetemplates}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]`
	rackTemplate = `{apiVersion: infrastructure.cluster.x-k8s.io/v1, kind: RackMachineTemplate, metadata: {name: %s}, spec: {template: {spec: {}}}}`
	rackWorkers  = `
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineDeployment
metadata: {name: %[1]s-racks}
spec:
  clusterName: %[1]s
  replicas: 0
  selector: {}
  template:
    spec:
      clusterName: %[1]s
      bootstrap: {dataSecretName: none}
      infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: RackMachineTemplate, name: used}`
)

// TestTemplatesOfProviders is no spec of Cluster API. It needs clusterctl's mover and a real garbage collector.
func TestTemplatesOfProviders(t *testing.T) {
	run(t, needs{}, func(s *suite) {
		c := s.proxy.GetClient()
		create := func(text string) *unstructured.Unstructured {
			object := &unstructured.Unstructured{}
			gomega.Expect(yaml.Unmarshal([]byte(text), object)).To(gomega.Succeed())
			object.SetNamespace("default")
			gomega.Eventually(func() error { return c.Create(s.ctx, object) }, "1m", "1s").Should(gomega.Succeed())
			return object
		}
		ginkgo.It("moves a template with its Cluster, and keeps it for a paused one", func() {
			create(rackDefinition)
			s.slipway("create", "cluster", "first", "--provider", "memory", "--kubernetes-version", version, "--wait=4m")
			create(fmt.Sprintf(rackWorkers, "first"))
			create(fmt.Sprintf(rackTemplate, "unused"))
			template := create(fmt.Sprintf(rackTemplate, "used"))
			expectOwners := func(want ...string) {
				gomega.Eventually(func() (names []string, err error) {
					err = c.Get(s.ctx, client.ObjectKeyFromObject(template), template)
					for _, owner := range template.GetOwnerReferences() {
						names = append(names, owner.Name)
					}
					return names, err
				}, "2m", "1s").Should(gomega.Equal(want))
			}
			expectOwners("first")

			moved := ginkgo.GinkgoT().TempDir()
			gomega.Expect(cluster.New(cluster.Kubeconfig{Path: s.kubeconfig()}, nil).ObjectMover().ToDirectory(s.ctx, "default", moved)).To(gomega.Succeed())
			gomega.Expect(filepath.Glob(filepath.Join(moved, "Rack*"))).To(gomega.ConsistOf(gomega.HaveSuffix("_default_used.yaml")))

			create(`{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {name: second},
				spec: {paused: true, controlPlaneRef: {apiGroup: controlplane.cluster.x-k8s.io, kind: KubeadmControlPlane, name: second}}}`)
			create(fmt.Sprintf(rackWorkers, "second"))
			expectOwners("first", "second")
			first := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "first"}}
			gomega.Expect(c.Delete(s.ctx, first, client.PropagationPolicy(metav1.DeletePropagationForeground))).To(gomega.Succeed())
			expectOwners("second")
		})
	})
}
