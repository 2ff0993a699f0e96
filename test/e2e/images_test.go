// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/test/testimages"
)

// testImageLoad leaves its image in the cluster, for expectLoadedImages in later steps.
func (w *workloadCluster) testImageLoad(t *testing.T) {
	w.loadImage(t, "localhost:1/own:1")
}

func (w *workloadCluster) loadImage(t *testing.T, name string) {
	t.Helper()
	image := testimages.Image{Name: name, Content: name}
	w.management.mustSlipway("image", "load", testimages.File(t, testimages.Archive(image)), "--cluster", w.key.Name, "-n", w.key.Namespace, "--timeout=3m")
	for _, node := range w.nodes(t) {
		w.expectOnNode(t, node.Name, "crictl --timeout 1m inspecti "+image.Name, image.ID(), `"pinned": true`)
	}
}

// expectLoadedImages checks that all nodes have the listed images, also new and updated ones.
func (w *workloadCluster) expectLoadedImages(t *testing.T) {
	var listed []delivery.Image
	output := w.management.mustSlipway("image", "list", "--cluster", w.key.Name, "-n", w.key.Namespace, "-o", "json")
	w.management.must(json.Unmarshal([]byte(output), &listed))
	if len(listed) == 0 {
		t.Fatal("the Cluster lists no images")
	}
	for _, node := range w.nodes(t) {
		for _, image := range listed {
			w.expectOnNode(t, node.Name, "crictl --timeout 1m inspecti "+image.Name, `"pinned": true`)
		}
	}
}

// privatePod runs a program of the node, because its image has none. Its registry is on loopback, so only the mirror can serve it.
const privatePod = `
apiVersion: v1
kind: Pod
metadata: {name: private}
spec:
  restartPolicy: Never
  containers:
  - {name: plugin, image: "localhost:2/team/app:1", command: [/cni/macvlan], volumeMounts: [{name: cni, mountPath: /cni, readOnly: true}]}
  volumes: [{name: cni, hostPath: {path: /opt/cni/bin}}]
`

// testRegistries gives a running cluster a mirror with TLS and a password. The settings stay, for later machines and the release of hosts.
func (w *workloadCluster) testRegistries(t *testing.T) {
	m, nodes, before := w.management, w.nodes(t), slices.Concat(w.machineNames(t, true), w.machineNames(t, false))
	addresses := nodes[0].Status.Addresses
	at := slices.IndexFunc(addresses, func(address corev1.NodeAddress) bool { return address.Type == corev1.NodeInternalIP })
	registry := testimages.StartRegistry(t, addresses[at].Address, testimages.Image{Name: "team/app:1", Content: "pulled"})
	set := func(password string) {
		file := fmt.Sprintf("mirrors: {'localhost:2': {endpoint: [%q]}}\nconfigs: {%s}\ndisable-default-registry-endpoint: true",
			registry.Host, registry.Config(password))
		m.mustSlipway("registries", "set", testimages.File(t, file), "--cluster", w.key.Name, "-n", w.key.Namespace, "--timeout=3m")
	}
	set("wrong")
	w.expectOnNode(t, nodes[0].Name, "! crictl --timeout 1m pull localhost:2/team/app:1 2>&1", "401")
	set(testimages.Password)
	w.mustKubectl(t, privatePod+"  nodeName: "+nodes[0].Name, "apply", "-f", "-")
	w.mustKubectl(t, "", "wait", "pod/private", "--for=jsonpath={.status.phase}=Succeeded", "--timeout=3m")
	w.mustKubectl(t, "", "delete", "pod/private")
	for _, node := range nodes {
		w.expectOnNode(t, node.Name, `[ "$(grep -rl `+testimages.Secret+` /etc/containerd | xargs stat -c %a | sort -u)" = 600 ]`)
	}
	shown := m.kubectl("", "get", "clusters,machines,kubeadmconfigs,events", "-n", w.key.Namespace, "-o", "yaml")
	if strings.Contains(shown.stdout+tail(m.logPath(), 100000), testimages.Secret) {
		t.Error("an object or the log has the password")
	}
	if after := slices.Concat(w.machineNames(t, true), w.machineNames(t, false)); !slices.Equal(before, after) {
		t.Errorf("the Machines %v became %v", before, after)
	}
}
