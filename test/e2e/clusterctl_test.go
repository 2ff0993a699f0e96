// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/management/components"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/programs"
)

// upstreamRelease has the objects of a release of Cluster API that would do harm. The variable is the provider's label.
const upstreamRelease = `
apiVersion: v1
kind: Namespace
metadata: {name: capi-system}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: %s-controller-manager, namespace: capi-system}
spec:
  selector: {matchLabels: {app: upstream}}
  template:
    metadata: {labels: {app: upstream}}
    spec: {containers: [{name: manager, image: "example.com/upstream:v1"}]}
`

const releaseMetadata = `
apiVersion: clusterctl.cluster.x-k8s.io/v1alpha3
kind: Metadata
releaseSeries: [{major: 1, minor: 14, contract: v1beta2}]
`

// clusterctl runs upstream's program. Its repositories are folders, so that it needs no network.
type clusterctl struct {
	*managementCluster
	program, config string
}

func newClusterctl(m *managementCluster, template string) clusterctl {
	t := m.t
	t.Helper()
	dir := t.TempDir()
	c := clusterctl{m, filepath.Join(dir, "clusterctl"), filepath.Join(dir, "clusterctl.yaml")}
	const variable = " -X sigs.k8s.io/cluster-api/version."
	flags := "-ldflags=" + variable + "gitMajor=1" + variable + "gitMinor=14" + variable + "gitVersion=" + components.ClusterAPIVersion
	m.must(programs.Build(c.program, filepath.Join(repoRoot, "test/upstream/clusterctl"), flags, "sigs.k8s.io/cluster-api/cmd/clusterctl"))
	write := func(path, text string) {
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	config := "providers:\n"
	for label, provider := range map[string]string{
		"cluster-api": "name: cluster-api, type: CoreProvider", "infrastructure-docker": "name: docker, type: InfrastructureProvider",
		"bootstrap-kubeadm": "name: kubeadm, type: BootstrapProvider", "control-plane-kubeadm": "name: kubeadm, type: ControlPlaneProvider",
	} {
		for _, release := range []string{components.ClusterAPIVersion, "v1.14.99"} {
			write(filepath.Join(dir, label, release, "components.yaml"), fmt.Sprintf(upstreamRelease, label))
			write(filepath.Join(dir, label, release, "metadata.yaml"), releaseMetadata)
			write(filepath.Join(dir, label, release, "cluster-template.yaml"), template)
		}
		config += fmt.Sprintf("- {%s, url: %q}\n", provider, filepath.Join(dir, label, "latest", "components.yaml"))
	}
	write(c.config, config)
	return c
}

func (c clusterctl) call(arguments string) result {
	c.t.Helper()
	environment := []string{"CLUSTERCTL_DISABLE_VERSIONCHECK=true", "KUBECONFIG=" + filepath.Join(c.home, "kubeconfig"), "HOME=" + filepath.Dir(c.config), "XDG_CONFIG_HOME="}
	return c.run(environment, "", c.program, append(strings.Fields(arguments), "--config", c.config)...)
}

func (c clusterctl) expect(arguments string, parts ...string) string {
	c.t.Helper()
	got := c.call(arguments)
	if got.exitCode != 0 || !containsAll(strings.Join(strings.Fields(got.stdout), " "), parts) {
		c.t.Errorf("clusterctl %s: want %q, got %s", arguments, parts, got)
	}
	return got.stdout
}

// TestClusterctl uses the unmodified clusterctl on clusters in memory, with a class and without.
func TestClusterctl(t *testing.T) {
	long.Case(t)
	m := startManagementCluster(t)
	template := m.mustSlipway("create", "cluster", "placeholder", "--provider", "memory", "--kubernetes-version", version, "--worker-machine-count", "1", "--dry-run", "-o", "yaml")
	c := newClusterctl(m, strings.ReplaceAll(template, "placeholder", "${CLUSTER_NAME}"))

	if got := m.run(nil, c.expect("generate cluster plain", "name: plain-workers"), slipwayPath, "create", "-f", "-", "--wait"); got.exitCode != 0 {
		t.Fatal(got)
	}
	m.mustKubectl("", "apply", "--server-side", "-f", "../../examples/class/memory.yaml")
	m.mustSlipway("create", "cluster", "classy", "--class", "memory", "--kubernetes-version", version, "--worker-machine-count", "2", "--wait")
	m.mustKubectl("", "wait", "--for=condition=Available", "clusters", "--all")
	c.expect("describe cluster plain --show-conditions all --show-templates --show-resourcesets --show-machinesets", "Cluster default/plain 2/2", "MachineSet default/plain-workers")
	c.expect("describe cluster classy", "Cluster default/classy", "3/3", "2 Machines")
	if got, want := c.expect("get kubeconfig plain"), m.mustSlipway("get", "kubeconfig", "plain"); strings.TrimSpace(got) != strings.TrimSpace(want) {
		t.Error("the kubeconfigs of clusterctl and slipway differ")
	}

	worker := m.kubectl("", "get", "machines", "-l", "cluster.x-k8s.io/deployment-name=plain-workers", "-o", "name").stdout
	c.expect("alpha rollout pause machinedeployment/plain-workers")
	m.expectOutput("describe cluster plain", "plain-workers (paused)")
	c.expect("alpha rollout resume machinedeployment/plain-workers")
	c.expect("alpha rollout restart machinedeployment/plain-workers")
	m.mustKubectl("", "wait", "--for=delete", strings.TrimSpace(worker), "--timeout=4m")

	c.expect("upgrade plan", "cluster-api kube-system CoreProvider "+components.ClusterAPIVersion+" v1.14.99")
	before := m.mustSlipway("provider", "list")
	// clusterctl retries for more than two minutes.
	m.expectRefusal(c.call("upgrade apply --contract v1beta2"), "Slipway is this provider")
	if got := m.kubectl("", "get", "deployments", "--all-namespaces"); got.stdout != "" || m.mustSlipway("provider", "list") != before {
		t.Errorf("upgrade apply has changed the providers: %s", got)
	}
	m.mustKubectl("", "scale", "machinedeployments.v1beta1.cluster.x-k8s.io/plain-workers", "--replicas=2")
	m.waitForMachines(map[string]int{"plain": 3}, version)
}
