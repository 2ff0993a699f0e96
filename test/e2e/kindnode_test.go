// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"os/exec"
	"testing"

	manifests "github.com/slipway-project/slipway/deploy/addons"
	"github.com/slipway-project/slipway/test/long"
)

// TestKindNodeImage creates a cluster from a node image like kind's (kindest/node), which has neither Slipway's files nor the
// image of the Pod network.
func TestKindNodeImage(t *testing.T) {
	long.Case(t)
	m := startManagementCluster(t)
	before := m.mustListObjects()
	image := "localhost/kindest/node:" + version
	t.Cleanup(func() { _ = exec.Command("docker", "rmi", image).Run() })
	build := exec.CommandContext(t.Context(), "../upstream/kindnode/build", "slipway/node:"+version, image)
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build %s: %v\n%s", image, err, output)
	}
	m.mustSlipway("create", "cluster", "kindy", "--worker-machine-count", "1", "--kubernetes-version", version, "--image", image)
	w := m.waitForCluster(keyOf("kindy"), 1, 1)
	m.step("pods", func(t *testing.T) { w.testPods(t, 1) })
	m.step("add-ons", w.testAddonsCommand)
	m.step("images from the control plane", func(t *testing.T) {
		m.mustSlipway("image", "forget", manifests.LoadBalancerImage, "--cluster", "kindy")
		w.scaleWorkers(2)
		for _, node := range w.nodes(t) {
			w.mustExec(t, node.Name, "crictl --timeout 1m inspecti "+manifests.LoadBalancerImage)
		}
		w.expectAddonsManaged(t)
	})
	m.mustSlipway("delete", "cluster", "kindy", "--wait=2m")
	m.expectNothingLeft(append(before, defaultResourceSet))
}
