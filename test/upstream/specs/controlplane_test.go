// SPDX-License-Identifier: Apache-2.0

package specs

import (
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/gomega"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/cluster-api/test/e2e"
	"sigs.k8s.io/cluster-api/test/framework"
)

func TestKCPAdoption(t *testing.T) {
	run(t, needs{containers: true}, func(s *suite) {
		e2e.KCPAdoptionSpec(s.ctx, func() e2e.KCPAdoptionSpecInput {
			return e2e.KCPAdoptionSpecInput{E2EConfig: s.config, ClusterctlConfigPath: s.clusterctl, BootstrapClusterProxy: s.proxy, ArtifactFolder: s.artifacts}
		})
	})
}

func TestKCPInfraAdoption(t *testing.T) {
	run(t, needs{containers: true, extension: true}, func(s *suite) {
		e2e.KCPInfraAdoptionSpec(s.ctx, func() e2e.KCPInfraAdoptionSpecInput {
			return e2e.KCPInfraAdoptionSpecInput{
				E2EConfig: s.config, ClusterctlConfigPath: s.clusterctl, BootstrapClusterProxy: s.proxy, ArtifactFolder: s.artifacts,
				Flavor: new("upgrades-runtimesdk"), ExtensionServiceNamespace: extensionNamespace, ExtensionServiceName: extensionService,
			}
		})
	})
}

// TestKCPRemediation needs the switch: the spec counts Machines while the second one joins, and by default the third exists by then.
func TestKCPRemediation(t *testing.T) {
	run(t, needs{containers: true, likeClusterAPI: true}, func(s *suite) {
		ginkgo.BeforeEach(s.publishAPIToNodes)
		e2e.KCPRemediationSpec(s.ctx, func() e2e.KCPRemediationSpecInput {
			return e2e.KCPRemediationSpecInput{E2EConfig: s.config, ClusterctlConfigPath: s.clusterctl, BootstrapClusterProxy: s.proxy, ArtifactFolder: s.artifacts}
		})
	})
}

// publishAPIToNodes forwards a port on the nodes' network to the management cluster, which listens on loopback. The spec reads the
// address from a ConfigMap that clusters of kubeadm have.
func (s *suite) publishAPIToNodes() {
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: s.addressOnNodeNetwork()})
	gomega.Expect(err).NotTo(gomega.HaveOccurred())
	ginkgo.DeferCleanup(listener.Close)
	server := strings.TrimPrefix(s.proxy.GetRESTConfig().Host, "https://")
	go func() {
		for {
			connection, err := listener.Accept()
			if err != nil {
				return
			}
			go forwardConnection(connection, server)
		}
	}()
	gomega.Expect(s.proxy.GetClient().Create(s.ctx, &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespacePublic, Name: "cluster-info"},
		Data:       map[string]string{"kubeconfig": fmt.Sprintf(`clusters: [{name: "", cluster: {server: "https://%s"}}]`, listener.Addr())},
	})).To(gomega.Succeed())
}

func forwardConnection(from net.Conn, address string) {
	defer from.Close()
	to, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	defer to.Close()
	go func() { _, _ = io.Copy(from, to) }()
	_, _ = io.Copy(to, from)
}

const clusterWithoutMachines = `
apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
kind: DevCluster
metadata: {namespace: default, name: network}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {namespace: default, name: network}
spec:
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: DevCluster, name: network}
`

// addressOnNodeNetwork creates a load balancer, because the network exists only while it has a container.
func (s *suite) addressOnNodeNetwork() net.IP {
	gomega.Expect(s.proxy.CreateOrUpdate(s.ctx, []byte(clusterWithoutMachines))).To(gomega.Succeed())
	var connection net.Conn
	gomega.Eventually(func(g gomega.Gomega) (err error) {
		cluster := framework.GetClusterByName(s.ctx, framework.GetClusterByNameInput{Getter: s.proxy.GetClient(), Namespace: "default", Name: "network"})
		g.Expect(cluster.Spec.ControlPlaneEndpoint.Host).NotTo(gomega.BeEmpty())
		connection, err = net.Dial("tcp", cluster.Spec.ControlPlaneEndpoint.String())
		return err
	}, s.config.GetIntervals("default", "wait-cluster")...).Should(gomega.Succeed())
	defer connection.Close()
	return connection.LocalAddr().(*net.TCPAddr).IP
}
