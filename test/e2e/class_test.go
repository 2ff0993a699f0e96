// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/testimages"
)

const dockerClass = "../../examples/class/docker.yaml"

func (m *managementCluster) createClusterOfClass(key client.ObjectKey) *workloadCluster {
	m.mustKubectl("", "create", "namespace", key.Namespace)
	m.mustSlipway("apply", "--yes", "-n", key.Namespace, "-f", dockerClass)
	m.mustSlipway("create", "cluster", key.Name, "-n", key.Namespace, "--class", "small", "--kubernetes-version", version, "--worker-machine-count", "1", "--wait")
	m.connectWorkload(key).expectAddonsRunNow(m.t, version)
	return m.waitForCluster(key, 1, 1)
}

// testClassVariable changes a variable, which replaces only the worker.
func (w *workloadCluster) testClassVariable(t *testing.T) {
	controlPlane, worker := w.machineNames(t, true)[0], w.machineNames(t, false)[0]
	m := w.management
	manifest := strings.Replace(m.mustSlipway("get", "manifest", w.key.Name, "-n", w.key.Namespace), "value: 110", "value: 50", 1)
	got := m.run(nil, manifest, slipwayPath, "apply", "-f", "-", "--yes", "--wait")
	if !strings.Contains(got.stdout, "110 -> 50") || !strings.Contains(got.stderr, "is complete") || slices.Contains(w.machineNames(t, false), worker) {
		t.Fatalf("apply has not waited for the replacement of %s: %s", worker, got)
	}
	w.waitForReplacement(t, 1, 1, worker)
	if got := w.machineNames(t, true)[0]; got != controlPlane {
		t.Errorf("the control plane was replaced: %s instead of %s", got, controlPlane)
	}
}

// TestUpgradeClass upgrades a cluster of a class by one edit, while its API has to answer.
func TestUpgradeClass(t *testing.T) {
	long.Case(t)
	m := startManagementCluster(t)
	m.mustKubectl("", "apply", "--server-side", "-f", dockerClass)
	key := keyOf("large")
	m.mustSlipway("create", "cluster", key.Name, "--class", "small", "--kubernetes-version", talkFrom, "--control-plane-machine-count", "3",
		"--worker-machine-count", "3", "--registries", testimages.File(t, "mirrors: {'localhost:2': {endpoint: ['localhost:3']}}"), "--wait")
	w := m.waitForCluster(key, 3, 3)
	w.testImageLoad(t)
	old := w.machineNames(t, false)
	probe := w.probeAPI(t)
	m.mustKubectl("", "patch", "cluster", key.Name, "--type=merge", "-p", fmt.Sprintf(`{"spec":{"topology":{"version":%q}}}`, talkTo))
	w.waitForRollout(t, talkTo, nil)
	w.waitForReplacement(t, 3, 3, old...)
	probe.expectAvailable()
	w.expectLoadedImages(t)
	for _, node := range w.nodes(t) {
		w.expectOnNode(t, node.Name, "cat /etc/containerd/slipway-registries/current/localhost:2/hosts.toml", "localhost:3")
	}
	m.mustSlipway("delete", "cluster", key.Name, "--wait=3m")
}
