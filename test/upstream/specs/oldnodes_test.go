// SPDX-License-Identifier: Apache-2.0

package specs

import (
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/gomega"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/cluster-api/test/e2e"
)

// TestKubeadmJoinOldNodes needs a host that allows privileged containers: the spec reads the files of a node with a privileged exec.
func TestKubeadmJoinOldNodes(t *testing.T) {
	const flavor, mounted = "topology-kubeadm-version", "/mnt/releases.sock"
	// Nodes may have no route to this machine. The spec's process has a temporary folder of its own.
	socket := filepath.Join(os.TempDir(), "releases.sock")
	downloadLocally := func(file string, object *unstructured.Unstructured) {
		if docker := mapAt(object.Object, "spec", "template", "spec", "backend", "docker"); docker != nil && object.GetKind() == "DevMachineTemplate" {
			docker["extraMounts"] = []any{map[string]any{"hostPath": socket, "containerPath": mounted}}
		}
		if object.GetKind() == "ClusterClass" {
			delete(mapAt(object.Object, "spec"), "upgrade") // the extension has no plan for the patch release of our node image
		}
		if file == "cluster-template-"+flavor && object.GetKind() == "Cluster" {
			text, err := object.MarshalJSON()
			local := strings.NewReplacer("https://dl.k8s.io", "http://localhost", "curl --retry", "curl --unix-socket "+mounted+" --retry",
				"apt-get update", "false").Replace(string(text))
			gomega.Expect(local).NotTo(gomega.ContainSubstring("https://"))
			must(t, err, object.UnmarshalJSON([]byte(local)))
		}
	}
	run(t, needs{containers: true, extension: true, edit: downloadLocally}, func(s *suite) {
		downloads := serveKubeadm(t, socket)
		// The spec only logs the version of the kubeadm that has joined.
		ginkgo.AfterEach(func() {
			gomega.Expect(downloads.Load()).To(gomega.BeNumerically(">", 0), "no node has downloaded kubeadm")
		})
		e2e.KubeadmJoinOldNodesSpec(s.ctx, func() e2e.KubeadmJoinOldNodesSpecInput {
			return e2e.KubeadmJoinOldNodesSpecInput{
				E2EConfig: s.config, ClusterctlConfigPath: s.clusterctl, BootstrapClusterProxy: s.proxy, ArtifactFolder: s.artifacts,
				Flavor: flavor, ExtensionServiceNamespace: extensionNamespace, ExtensionServiceName: extensionService,
			}
		})
	})
}

// serveKubeadm serves the kubeadm of the newer node image under the path of its release, and counts the downloads.
func serveKubeadm(t *testing.T, socket string) *atomic.Int32 {
	listener, err := new(net.ListenConfig).Listen(t.Context(), "unix", socket)
	must(t, err)
	downloads, routes := &atomic.Int32{}, http.NewServeMux()
	routes.HandleFunc("GET /release/"+version+"/bin/linux/{architecture}/kubeadm", func(response http.ResponseWriter, request *http.Request) {
		read := exec.CommandContext(request.Context(), "docker", "run", "--rm", "--pull=never", "--network=none", "--log-driver=none",
			"--entrypoint=cat", "slipway/node:"+version, "/usr/bin/kubeadm")
		read.Stdout, read.Stderr = response, os.Stderr
		if read.Run() != nil {
			panic(http.ErrAbortHandler)
		}
		downloads.Add(1)
	})
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: routes}}
	server.Start()
	t.Cleanup(server.Close)
	return downloads
}
