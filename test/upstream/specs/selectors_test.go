// SPDX-License-Identifier: Apache-2.0

package specs

import (
	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	clusterv1 "sigs.k8s.io/cluster-api/api/core/v1beta2"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
)

// emptySelector belongs to no existing Cluster, so it gets no Machines.
const emptySelector = `{apiVersion: cluster.x-k8s.io/v1beta2, metadata: {namespace: default}, spec: {clusterName: none, selector: {},
  template: {spec: {clusterName: none, bootstrap: {dataSecretName: none},
    infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DevMachineTemplate, name: none}}}}}`

// expectFilledSelectors checks the webhook, for a spec that lists Machines by the selector of a MachineDeployment.
func (s *suite) expectFilledSelectors() {
	ginkgo.BeforeEach(func() {
		api := s.proxy.GetClient()
		apply := func(kind, name string) (map[string]any, error) {
			object := &unstructured.Unstructured{}
			gomega.Expect(yaml.Unmarshal([]byte(emptySelector), &object.Object)).To(gomega.Succeed())
			object.SetKind(kind)
			object.SetName(name)
			err := api.Apply(s.ctx, client.ApplyConfigurationFromUnstructured(object), client.FieldOwner("user"))
			return mapAt(object.Object, "spec", "selector", "matchLabels"), err
		}
		for kind, label := range map[string]string{"MachineDeployment": clusterv1.MachineDeploymentNameLabel, "MachineSet": clusterv1.MachineSetNameLabel} {
			filled := gomega.Equal(map[string]any{clusterv1.ClusterNameLabel: "none", label: "later"})
			gomega.Expect(apply(kind, "later")).To(filled)
			gomega.Expect(apply(kind, "later")).To(filled, "applied again")
		}
	})
}
