// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"crypto/sha256"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// configureContainerd names only the test's registry, so a node asks no other server.
const configureContainerd = `mkdir -p /etc/containerd/conf.d /etc/containerd/certs.d/localhost:1
echo 'server = "%s"' >/etc/containerd/certs.d/localhost:1/hosts.toml
cat >/etc/containerd/conf.d/test.toml <<END
version = 3
[plugins."io.containerd.cri.v1.runtime"]
max_container_log_line_size = 54321
END
systemctl restart containerd`

// mirroredPod runs a CNI plugin from a mount, as Multus does, in an empty image from the mirror. Then it serves a host port.
const mirroredPod = `
apiVersion: v1
kind: ConfigMap
metadata: {name: mirrored}
data: {Corefile: ".:5353 {\n health :8080\n}\n"}
---
apiVersion: v1
kind: Pod
metadata: {name: mirrored}
spec:
  nodeName: "%s"
  terminationGracePeriodSeconds: 1
  initContainers:
  - {name: plugin, image: "localhost:1/empty:1", command: [/cni/macvlan], volumeMounts: [{name: cni, mountPath: /cni, readOnly: true}]}
  containers:
  - name: server
    image: "%s"
    args: [-conf, /etc/coredns/Corefile]
    ports: [{containerPort: 8080, hostPort: 18080}]
    volumeMounts: [{name: config, mountPath: /etc/coredns}]
  volumes: [{name: cni, hostPath: {path: /opt/cni/bin}}, {name: config, configMap: {name: mirrored}}]
`

// serveEmptyImage starts a registry at this machine's address in the network of a node, and returns its URL.
func (m *managementCluster) serveEmptyImage(node string) string {
	blobs := map[string]string{}
	digest := func(content string) string { return fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(content))) }
	add := func(kind, content string) string {
		blobs[digest(content)] = content
		return fmt.Sprintf(`{"mediaType": "application/vnd.oci.image.%s", "digest": %q, "size": %d}`, kind, digest(content), len(content))
	}
	layer := string(make([]byte, 1024))
	config := fmt.Sprintf(`{"os": "linux", "architecture": %q, "rootfs": {"type": "layers", "diff_ids": [%q]}}`, runtime.GOARCH, digest(layer))
	manifest := fmt.Sprintf(`{"schemaVersion": 2, "config": %s, "layers": [%s]}`, add("config.v1+json", config), add("layer.v1.tar", layer))
	blobs["1"], blobs[digest(manifest)] = manifest, manifest

	route, err := net.Dial("udp", net.JoinHostPort(node, "1")) // sends nothing
	m.must(err)
	defer route.Close()
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: route.LocalAddr().(*net.UDPAddr).IP})
	m.must(err)
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		content, found := blobs[path.Base(r.URL.Path)]
		if !found {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/vnd.oci.image.manifest.v1+json")
		http.ServeContent(w, r, "", time.Time{}, strings.NewReader(content))
	})}}
	server.Start()
	m.t.Cleanup(server.Close)
	return server.URL
}

// expectOnNode runs a script, all of whose commands must succeed.
func (w *workloadCluster) expectOnNode(t *testing.T, node, script string, words ...string) {
	t.Helper()
	if output, err := w.exec(t, node, "set -e\n"+script); err != nil || !containsAll(output, words) {
		t.Fatalf("%s on %s: %v; want %q in:\n%s", script, node, err, words, output)
	}
}

// testRuntime checks the user's configuration of containerd, the CNI plugins and host ports on a node.
func (w *workloadCluster) testRuntime(t *testing.T, node corev1.Node) {
	var address string
	for _, one := range node.Status.Addresses {
		if one.Type == corev1.NodeInternalIP {
			address = one.Address
		}
	}
	w.expectOnNode(t, node.Name, fmt.Sprintf(configureContainerd, w.management.serveEmptyImage(address)))
	w.expectOnNode(t, node.Name, "crictl --timeout 1m info", "54321", `"SystemdCgroup": true`)
	w.mustKubectl(t, fmt.Sprintf(mirroredPod, node.Name, w.newestImage(t, "registry.k8s.io/coredns/coredns:")), "apply", "-f", "-")
	eventually(t, creationTimeout, "the Pod serves its host port", func() string {
		connection, err := net.DialTimeout("tcp", net.JoinHostPort(address, "18080"), time.Second)
		if err != nil {
			return fmt.Sprint(err, w.kubectl("", "events", "--for=pod/mirrored"))
		}
		connection.Close()
		return ""
	})
	w.mustKubectl(t, "", "delete", "pod/mirrored", "configmap/mirrored", "--timeout=4m")
}

// testEtcdTools runs the manual's commands for a full etcd on the control plane, and the tools in etcd's image.
func (w *workloadCluster) testEtcdTools(t *testing.T) {
	page, err := os.ReadFile(filepath.Join(repoRoot, "docs/guides/etcd-maintenance.md"))
	w.management.must(err)
	advice, node := regexp.MustCompile("export ETCDCTL[^`]+").Find(page), w.nodes(t)[0].Name
	w.expectOnNode(t, node, string(advice)+`etcdctl snapshot save /run/test.db; etcdutl snapshot status /run/test.db --write-out table; rm /run/test.db`,
		"compacted revision", "Finished defragmenting", "REVISION")
	w.expectOnNode(t, node, `for tool in etcdctl etcdutl; do crictl --timeout 1m exec "$(crictl --timeout 1m ps --quiet --name '^etcd$')" $tool version; done`,
		"etcdctl version", "etcdutl version")
}

// testBareHost checks that a host without nft and iptables has host ports and the kubelet's chains.
func (w *workloadCluster) testBareHost(t *testing.T, name string) {
	var node corev1.Node
	w.management.must(w.api.Get(t.Context(), keyOf(name), &node))
	w.expectOnNode(t, name, "command -v nft || command -v iptables || echo neither", "neither")
	w.testRuntime(t, node)
	w.expectOnNode(t, name, "/opt/slipway-host/tools/kubelet/iptables -t mangle -S", "KUBE-IPTABLES-HINT")
}
