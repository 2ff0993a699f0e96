// SPDX-License-Identifier: Apache-2.0

package specs

import (
	"testing"

	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/net"
	"sigs.k8s.io/cluster-api/test/e2e"
	"sigs.k8s.io/cluster-api/test/framework"
)

func TestQuickStartIPv6(t *testing.T) { quickStartWithFamilies(t, "ipv6", net.IPv6) }

func TestQuickStartDualStackIPv4(t *testing.T) {
	quickStartWithFamilies(t, "topology-dualstack-ipv4-primary", net.IPv4, net.IPv6)
}

func TestQuickStartDualStackIPv6(t *testing.T) {
	quickStartWithFamilies(t, "topology-dualstack-ipv6-primary", net.IPv6, net.IPv4)
}

// quickStartWithFamilies runs slipway check where Cluster API runs tests from the conformance image.
func quickStartWithFamilies(t *testing.T, flavor string, families ...net.IPFamily) {
	run(t, needs{containers: true}, func(s *suite) {
		check := func(proxy framework.ClusterProxy, namespace, name string) {
			framework.VerifyMachinesReady(s.ctx, framework.VerifyMachinesReadyInput{Lister: proxy.GetClient(), Namespace: namespace, Name: name})
			nodes := &corev1.NodeList{}
			gomega.Expect(proxy.GetWorkloadCluster(s.ctx, namespace, name).GetClient().List(s.ctx, nodes)).To(gomega.Succeed())
			gomega.Expect(len(nodes.Items)).To(gomega.BeNumerically(">", 1))
			for _, node := range nodes.Items {
				var found []net.IPFamily
				for _, address := range node.Status.Addresses {
					if address.Type == corev1.NodeInternalIP {
						found = append(found, net.IPFamilyOfString(address.Address))
					}
				}
				gomega.Expect(found).To(gomega.Equal(families), "the addresses of Node %s", node.Name)
				gomega.Expect(node.Spec.PodCIDRs).To(gomega.HaveLen(len(families)))
			}
			ginkgo.By(s.slipway("check", "cluster", name, "-n", namespace))
		}
		e2e.QuickStartSpec(s.ctx, func() e2e.QuickStartSpecInput {
			return e2e.QuickStartSpecInput{
				E2EConfig: s.config, ClusterctlConfigPath: s.clusterctl, BootstrapClusterProxy: s.proxy, ArtifactFolder: s.artifacts,
				Flavor: &flavor, PostMachinesProvisioned: check,
			}
		})
	})
}
