// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/test/long"
)

// ownUsersManifest is a Pod with its own user namespace and a volume.
const ownUsersManifest = `
apiVersion: v1
kind: ConfigMap
metadata: {name: own-users}
data:
  Corefile: |
    .:5353 {
      health :8080
    }
---
apiVersion: v1
kind: Pod
metadata: {name: own-users, labels: {app: own-users}}
spec:
  hostUsers: false
  terminationGracePeriodSeconds: 1
  containers:
  - name: coredns
    image: "%s"
    args: [-conf, /etc/coredns/Corefile]
    readinessProbe: {httpGet: {path: /health, port: 8080}, periodSeconds: 1}
    volumeMounts:
    - {name: config, mountPath: /etc/coredns}
  volumes:
  - {name: config, configMap: {name: own-users}}
`

// TestHostUsers creates a cluster by the command, with Pods in the node's and in their own user namespace. Its shard runs it on
// engines with other settings.
func TestHostUsers(t *testing.T) {
	long.Case(t)
	m := startManagementCluster(t)
	before := m.mustListObjects()
	m.mustSlipway("create", "cluster", "users", "--worker-machine-count", "1", "--kubernetes-version", version)
	w := m.waitForCluster(keyOf("users"), 1, 1)
	m.step("pods", func(t *testing.T) { w.testPods(t, 1) })
	m.step("own user namespace", w.testHostUsers)
	m.mustSlipway("delete", "cluster", "users", "--wait=2m")
	m.expectNothingLeft(append(before, defaultResourceSet))
}

// testHostUsers checks that a Pod with hostUsers: false runs in a user namespace of its own, and resolves names. In the node, a
// file of /sys is hidden, as on hosts with a product UUID.
func (w *workloadCluster) testHostUsers(t *testing.T) {
	for _, node := range w.nodes(t) {
		if _, err := w.exec(t, node.Name, "mount --bind /kind/product_name /sys/kernel/profiling"); err != nil {
			t.Fatal(err)
		}
	}
	w.mustKubectl(t, fmt.Sprintf(ownUsersManifest, w.imageInNodes(t, "registry.k8s.io/coredns/coredns:")), "apply", "-f", "-")
	if got := w.kubectl("", "wait", "--for=condition=Ready", "pod/own-users", "--timeout=4m"); got.exitCode != 0 {
		t.Fatalf("%s\n%s", got, w.kubectl("", "describe", "pod/own-users"))
	}
	pod := w.runningPods(t, "own-users")[0]
	id := strings.TrimPrefix(pod.Status.ContainerStatuses[0].ContainerID, "containerd://")
	mapping, err := w.exec(t, pod.Spec.NodeName, fmt.Sprintf(`cat "/proc/$(ctr -n k8s.io tasks ls | awk '$1 == "%s" { print $2 }')/uid_map"`, id))
	if fields := strings.Fields(mapping); err != nil || len(fields) != 3 || fields[1] == "0" {
		t.Errorf("user IDs of the Pod: %q, %v", mapping, err)
	}
	services := map[string]netip.Addr{}
	for _, key := range []client.ObjectKey{{Namespace: "kube-system", Name: "kube-dns"}, keyOf("kubernetes")} {
		service := &corev1.Service{}
		if err := w.api.Get(t.Context(), key, service); err != nil {
			t.Fatal(err)
		}
		services[key.Name] = netip.MustParseAddr(service.Spec.ClusterIP)
	}
	eventually(t, reportTimeout, "the Pod resolves kubernetes.default", func() string {
		found, err := w.resolveFromPod(t, pod, services["kube-dns"], "kubernetes.default.svc.cluster.local.")
		if err != nil || found != services["kubernetes"] {
			return fmt.Sprintf("found %s, %v; want %s", found, err, services["kubernetes"])
		}
		return ""
	})
	w.mustKubectl(t, "", "delete", "pod/own-users", "configmap/own-users", "--timeout=4m")
}
