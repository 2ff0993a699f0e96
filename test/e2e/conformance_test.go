// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/internal/system/shell"
	"github.com/slipway-project/slipway/test/conformance"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/testimages"
)

// TestConformance runs Kubernetes' own tests on a cluster with the defaults of slipway create cluster. Each step has a shard.
func TestConformance(t *testing.T) {
	long.Case(t)
	m := startManagementCluster(t)
	suite, err := conformance.Build(t.Context(), repoRoot, version)
	m.must(err)
	m.mustSlipway("create", "cluster", "judged", "--kubernetes-version", version, "--worker-machine-count", "2", "--wait=9m")
	w := m.waitForCluster(keyOf("judged"), 1, 2)
	m.mustSlipway(append([]string{"image", "load", "--cluster", "judged"}, suite.Images...)...)
	w.mirrorImages(t, suite.Images)
	for _, part := range slices.Concat([]conformance.Part{conformance.Policies}, conformance.Parts) {
		m.step(part.Name, func(t *testing.T) {
			suite.Run(t, part, w.kubeconfig, filepath.Join(binariesDir, "kubectl"), filepath.Join(repoRoot, ".cache/conformance"))
		})
	}
	m.mustSlipway("delete", "cluster", "judged", "--wait=5m")
}

// mirrorImages serves the loaded images that some tests always pull.
func (w *workloadCluster) mirrorImages(t *testing.T, images []string) {
	node := w.nodes(t)[0]
	at := slices.IndexFunc(node.Status.Addresses, func(address corev1.NodeAddress) bool { return address.Type == corev1.NodeInternalIP })
	registry := testimages.StartRegistry(t, node.Status.Addresses[at].Address)
	for _, image := range images {
		if strings.Contains(image, "/agnhost:") || strings.Contains(image, "/kitten:") {
			w.mustExec(t, node.Name, fmt.Sprintf("ctr -n k8s.io images push --local --skip-verify --user %s %s %s",
				shell.Quote(testimages.User+":"+testimages.Password), strings.Replace(image, "registry.k8s.io", registry.Host, 1), image))
		}
	}
	file := fmt.Sprintf("mirrors: {'*': {endpoint: [%q]}}\nconfigs: {%s}\ndisable-default-registry-endpoint: true",
		registry.Host, registry.Config(testimages.Password))
	w.management.mustSlipway("registries", "set", testimages.File(t, file), "--cluster", w.key.Name)
}
