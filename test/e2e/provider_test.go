// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/test/programs"
)

const rackComponents = "../provider/infrastructure-components.yaml"

const foreignDeployment = `
apiVersion: apps/v1
kind: Deployment
metadata:
  name: foreign
  labels: {cluster.x-k8s.io/provider: infrastructure-rack, clusterctl.cluster.x-k8s.io: ""}
  annotations: {slipway.dev/overrides: '{"arguments": ["--unknown"]}'}
spec:
  replicas: 0
  selector: {matchLabels: {a: b}}
  template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: a}]}}
`

// buildRackProvider builds test/provider as manager in a folder of its own.
func buildRackProvider(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "manager")
	if err := programs.Build(path, ".", "../provider"); err != nil {
		t.Fatal(err)
	}
	return path
}

// rackCluster returns a Cluster without machines. Its rack has the same name, which may select a fault of the provider.
func rackCluster(name string) string {
	return fmt.Sprintf(`
apiVersion: infrastructure.cluster.x-k8s.io/v1beta1
kind: RackCluster
metadata: {name: %[1]s}
spec: {rack: "%[1]s", controlPlaneEndpoint: {host: 127.0.0.1, port: 1}}
---
apiVersion: cluster.x-k8s.io/v1beta1
kind: Cluster
metadata: {name: %[1]s}
spec:
  infrastructureRef: {apiVersion: infrastructure.cluster.x-k8s.io/v1beta1, kind: RackCluster, name: %[1]s}
`, name)
}

func (m *managementCluster) expectRefusal(got result, parts ...string) {
	m.t.Helper()
	if got.exitCode == 0 || !containsAll(got.stderr, parts) {
		m.t.Errorf("want a refusal with %q, got %s", parts, got)
	}
}

// expectOutput repeats a command until it prints the parts, with any white space between their words.
func (m *managementCluster) expectOutput(command string, parts ...string) {
	m.t.Helper()
	eventually(m.t, reportTimeout, fmt.Sprintf("slipway %s prints %q", command, parts), func() string {
		if got := m.slipway(strings.Fields(command)...); !containsAll(strings.Join(strings.Fields(got.stdout), " "), parts) {
			return got.String()
		}
		return ""
	})
}

func (m *managementCluster) expectProvisionedRack(name string) {
	m.t.Helper()
	m.mustKubectl(rackCluster(name), "apply", "-f", "-")
	m.expectCondition("Cluster", keyOf(name), "InfrastructureReady=True")
}

// TestProvider takes a provider beside slipway up from its installation through its faults to its removal.
func TestProvider(t *testing.T) {
	t.Parallel()
	m := startManagementCluster(t)
	program := buildRackProvider(t)
	m.step("refusals", func(t *testing.T) { m.refuseProviders(program) })

	m.env = append(m.env, "RACK_TOKEN=wrong")
	m.expectRefusal(m.slipway("provider", "install", rackComponents, "--program", program), "is installed, but not ready", "the racks refuse RACK_TOKEN")
	m.env = append(m.env, "RACK_TOKEN=valid")
	m.mustSlipway("provider", "upgrade", rackComponents)
	// The objects of a user with the provider's label affect nothing, and stay.
	m.mustKubectl(foreignDeployment, "apply", "-f", "-")
	m.env = append(m.env, "RACK_SECRET=renamed")
	server := httptest.NewServer(http.StripPrefix("/v0.2.0/", http.FileServer(http.Dir(filepath.Dir(rackComponents)))))
	defer server.Close()
	m.mustSlipway("provider", "upgrade", server.URL+"/v0.2.0/"+filepath.Base(rackComponents), "--program", program)
	m.expectOutput("provider list", "infrastructure-rack v0.2.0 v1beta1 rack-system Ready", "cluster-api v1.14.2 v1beta2 kube-system BuiltIn")
	m.expectRefusal(m.kubectl("", "get", "secret", "--namespace", "rack-system", "credentials"), "NotFound")
	m.expectRefusal(m.kubectl(strings.Replace(rackCluster("none"), `rack: "none", `, "", 1), "apply", "--dry-run=server", "-f", "-"), "spec.rack is required")
	m.expectRefusal(m.slipway("provider", "install", rackComponents, "--name", "other", "--program", program), "belongs to provider infrastructure-rack")
	m.expectProvisionedRack("first")
	m.mustKubectl(foreignDeployment, "delete", "-f", "-")

	m.step("templates", func(t *testing.T) { m.createFromTemplate() })
	m.step("habits", func(t *testing.T) { m.playProviderHabits() })
	m.step("faults", func(t *testing.T) { m.reportProviderFaults() })
	m.step("restart", func(t *testing.T) {
		m.mustSlipway("down")
		if err := os.Remove(program); err != nil {
			t.Fatal(err)
		}
		m.mustSlipway("up", "--detach", "--disable=docker,memory")
		m.expectOutput("provider list", "kube-system BuiltIn infrastructure-rack v0.2.0 v1beta1 rack-system Ready")
		if list := m.mustSlipway("provider", "list"); strings.Contains(list, "infrastructure-docker") {
			t.Errorf("a disabled provider is listed:\n%s", list)
		}
		m.expectRefusal(m.slipway("create", "cluster", "off", "--provider", "memory"), "provider memory is switched off", "--disable=docker")
		m.mustKubectl(m.mustSlipway("create", "cluster", "off", "--provider", "memory", "--dry-run"), "apply", "-f", "-")
		m.expectCondition("Cluster", keyOf("off"), "InfrastructureReady=False", "switched off by --disable")
		m.expectProvisionedRack("second")
	})
	m.step("removal", func(t *testing.T) {
		m.expectRefusal(m.slipway("provider", "remove", "rack"), "manages RackCluster default/first", "--force")
		expectParts(t, m.slipway("provider", "remove", "rack", "--force").String(), "exit code 0", "default/first", "cannot change or be deleted")
		m.mustKubectl(rackCluster("third"), "apply", "-f", "-")
		m.expectOutput("why cluster/third", "provider infrastructure-rack was removed")
		if got := m.kubectl("", "get", "deployments,secrets,services,clusterroles,validatingwebhookconfigurations,providers", "-A", "-l", "cluster.x-k8s.io/provider=infrastructure-rack"); got.exitCode != 0 || got.stdout != "" {
			t.Errorf("left of the provider: %s", got)
		}
	})
}

func (m *managementCluster) refuseProviders(program string) {
	m.expectRefusal(m.slipway("provider", "install", rackComponents, "--program", program), "no value: RACK_TOKEN")
	m.env = append(m.env, "RACK_TOKEN=valid")

	content, err := os.ReadFile(program)
	if err != nil {
		m.t.Fatal(err)
	}
	const machineOffset, s390x = 18, 22
	content[machineOffset] = s390x
	foreign := filepath.Join(m.t.TempDir(), "manager")
	if err := os.WriteFile(foreign, content, 0o700); err != nil {
		m.t.Fatal(err)
	}
	m.expectRefusal(m.slipway("provider", "install", rackComponents, "--program", foreign), "is built for s390x", "linux/"+runtime.GOARCH)
	m.expectRefusal(m.kubectl("", "get", "namespace", "rack-system"), "NotFound")

	text, err := os.ReadFile(rackComponents)
	if err != nil {
		m.t.Fatal(err)
	}
	second := strings.NewReplacer("rackclusters", "dockerclusters", "RackCluster", "DockerCluster").Replace(string(text))
	m.expectRefusal(m.run(nil, second, slipwayPath, "provider", "install", "-", "--program", program), "belongs to provider infrastructure-docker", "--disable=docker,memory")
	const upstream = `{"spec":{"conversion":{"webhook":{"clientConfig":{"url":null,"service":{"namespace":"capi-system","name":"capi-webhook-service"}}}}}}`
	m.expectRefusal(m.kubectl("", "patch", "crd", "machines.cluster.x-k8s.io", "--type=merge", "-p", upstream), "Slipway is this provider")
}

// reportProviderFaults checks that why names each fault, and that a cluster of another provider is not affected.
func (m *managementCluster) reportProviderFaults() {
	for _, fault := range []string{"full", "hot", "silent"} {
		m.mustKubectl(rackCluster(fault), "apply", "-f", "-")
	}
	m.expectOutput("why cluster/full", "InsufficientResources: the rack is full", "the provider does not retry")
	m.expectOutput("why cluster/hot", "TooHot", "the rack cools down")
	m.expectOutput("why cluster/silent", `failed calling webhook "racks.slipway.dev"`, "slipway provider list")
	m.mustKubectl("", "delete", "rackcluster/silent", "cluster/silent")

	m.mustKubectl(rackCluster("crash"), "apply", "-f", "-")
	m.expectOutput("provider list", "rack-system Failed", "cannot continue with crash")
	m.expectOutput("why cluster/crash", "provider infrastructure-rack is not available", "exit status 3", "slipway provider list")
	m.mustSlipway("create", "cluster", "unaffected", "--provider", "memory", "--kubernetes-version", version, "--wait=4m")
	m.mustKubectl("", "delete", "rackcluster/crash", "cluster/crash", "cluster/unaffected")
}
