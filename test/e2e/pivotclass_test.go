// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/test/long"
)

const homeOfClass = `
apiVersion: config.slipway.dev/v1alpha1
kind: ClusterSettings
metadata: {name: home}
spec: {clusterName: home, addons: []}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: home}
spec:
  topology:
    classRef: {name: slipway-containers-v2}
    version: %s
    controlPlane: {replicas: 1}
    workers: {machineDeployments: [{name: general, class: worker, replicas: %d}]}
%s`

const withoutMounts = `---
{apiVersion: v1, kind: ConfigMap, metadata: {name: slipway-docker-policy, namespace: kube-system}, data: {hostPaths: /srv/cache}}`

// TestPivotIntoClass follows the advice of a refused pivot, lets the cluster add a worker to itself, and moves it back.
func TestPivotIntoClass(t *testing.T) {
	long.Case(t)
	t.Cleanup(func() { removeControllersImages(t) })
	first, file, variables := startManagementCluster(t), filepath.Join(t.TempDir(), "home.yaml"), ""
	apply := func(m *managementCluster, workers int) {
		t.Helper()
		if err := os.WriteFile(file, fmt.Appendf(nil, homeOfClass, version, workers, variables), 0o600); err != nil {
			t.Fatal(err)
		}
		m.mustSlipway("apply", "-f", file, "--yes", "--wait=9m")
	}
	apply(first, 0)

	first.mustKubectl(withoutMounts, "apply", "--server-side", "-f", "-")
	eventually(t, creationTimeout, "the policy forbids the socket", func() string {
		if got := first.slipway("pivot", "home", "--dry-run"); got.exitCode == 0 || !containsAll(got.stderr, []string{"may not mount the host path"}) {
			return got.String()
		}
		return ""
	})
	first.mustKubectl("", "patch", "configmap", "-n", "kube-system", "slipway-docker-policy", "--type=merge", "-p", `{"data":null}`)
	eventually(t, creationTimeout, "the refusal names the variable", func() string {
		got := first.slipway("pivot", "home", "--dry-run")
		advised := regexp.MustCompile(`\{name: engineSocket, value: "[^"]+"\}`).FindString(got.stderr)
		if advised == "" {
			return got.String()
		}
		variables = "    variables: [" + advised + "]\n"
		return ""
	})
	apply(first, 0)

	p := newPivotTest(t, first, "home", 1, 0)
	before := p.nodeUIDs()
	p.pivot()
	p.expectNodes(before)
	p.workers = 1
	apply(p.own, p.workers)
	p.awaitWhole()
	for _, node := range p.home.nodes(t) {
		script := "test ! -e /docker.sock"
		if _, isControlPlane := node.Labels["node-role.kubernetes.io/control-plane"]; isControlPlane {
			script = "test -S /docker.sock"
		}
		p.home.expectOnNode(t, node.Name, script)
	}

	before = p.nodeUIDs()
	first.mustSlipway("up", "--detach", "--kubernetes-version", version)
	t.Log(p.own.mustSlipway("move", "--to", filepath.Join(first.home, "kubeconfig")))
	p.home = first.waitForCluster(p.home.key, 1, 1)
	p.expectNodes(before)
	first.mustKubectl("", "annotate", "cluster", "home", clusterv1.DeletionProtectionAnnotation+"-")
	first.mustSlipway("delete", "cluster", "home", "--wait")
}
