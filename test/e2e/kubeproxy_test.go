// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/testimages"
)

const withoutKubeProxy = `apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: demo}
spec:
  topology:
    classRef: {name: slipway-containers-v2}
    version: %s
    controlPlane: {replicas: 1}
    workers: {machineDeployments: [{name: workers, class: worker, replicas: 1}]}
    variables:
    - {name: kubeProxy, value: false}
    - {name: files, value: [{path: /etc/shop/name, content: shop}]}
    - {name: sysctls, value: {net.ipv4.tcp_keepalive_time: 600}}
    - {name: kubeletConfig, value: {maxPods: 77}}
---
{apiVersion: config.slipway.dev/v1alpha1, kind: ClusterSettings, metadata: {name: demo},
  spec: {clusterName: demo, addons: [], network: {provider: None}}}
`

// TestWithoutKubeProxy creates a cluster of containers whose variables apply from kubeadm init on. Slipway's manifest serves as the
// user's Pod network. It does not replace kube-proxy, so the cluster has no Services.
func TestWithoutKubeProxy(t *testing.T) {
	long.Case(t)
	m := startManagementCluster(t)
	logf(t, "%s", m.mustSlipway("apply", "--yes", "-f", testimages.File(t, fmt.Sprintf(withoutKubeProxy, version))))
	m.mustKubectl("", "wait", "cluster/demo", "--for=condition=ControlPlaneInitialized", "--timeout=5m")
	w := m.connectWorkload(keyOf("demo"))
	w.mustKubectl(t, network.Manifest(), "apply", "-f", "-")
	m.waitForCluster(w.key, 1, 1)
	w.waitForRollout(t, version, nil)
	objects := w.kubectl("", "get", "daemonsets,configmaps,pods", "-n", "kube-system", "-o=name")
	if !strings.Contains(objects.stdout, "configmap/coredns") || strings.Contains(objects.stdout, "kube-proxy") {
		t.Errorf("want CoreDNS and no kube-proxy: %s", objects)
	}
	for _, node := range w.nodes(t) {
		const script = "echo $(cat /etc/shop/name) $(cat /proc/sys/net/ipv4/tcp_keepalive_time) $(grep -lsx kube-proxy /proc/[0-9]*/comm)"
		if got := w.mustExec(t, node.Name, script); got != "shop 600" {
			t.Errorf("%s has %q; want the file, the sysctl and no process of kube-proxy", node.Name, got)
		}
	}
	w.expectKubeletSettings(t, `"maxPods":77,`, `"enableProfilingHandler":false`)
	m.recordVolumes()
	m.mustSlipway("delete", "cluster", "demo", "--wait")
}
