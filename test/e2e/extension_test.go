// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
)

const externalPatch = `[{"op": "add", "path": "/spec/patches/-", "value": {"name": "greeting", "external": {"generatePatchesExtension": "generatepatches.test",
	"validateTopologyExtension": "validatetopology.test", "discoverVariablesExtension": "discovervariables.test"}}}]`

// greetedCluster returns a Cluster whose creation the extension delays.
func greetedCluster(greeting string) string {
	return fmt.Sprintf(`
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: greeted, annotations: {test/block: BeforeClusterCreate}}
spec:
  topology: {classRef: {name: small}, version: %s, controlPlane: {replicas: 1}, variables: [{name: greeting, value: %s}]}
`, version, greeting)
}

// useExtensionAsPod installs test/upstream/manager. The controllers reach it through its Service, and a plan through the API server.
func (m *managementCluster) useExtensionAsPod(node string) {
	m.t.Setenv("EXTENSION_LOG", "/dev/stdout")
	m.importManager(buildPinned(m.t, "manager", "test/upstream/manager", "."), "registry.invalid/test:v0.1.0", node)
	m.mustSlipway("provider", "install", "../upstream/classes/testdata/extension.yaml", "--arg=--webhook-host=")
	if got := m.kubectl("", "wait", "extensionconfig/test", "--for=condition=Discovered", "--timeout=90s"); got.exitCode != 0 {
		m.t.Fatalf("%s%s%s", got, m.kubectl("", "get", "extensionconfig/test", "-o", "yaml").stdout, m.kubectl("", "get", "pods", "-A").stdout)
	}
	m.mustKubectl("", "apply", "-f", filepath.Join(repoRoot, "examples/class/docker.yaml"))
	m.mustKubectl("", "patch", "clusterclass/small", "--type=json", "-p", externalPatch)
	m.expectOutput("describe class small", "greeting")

	file := filepath.Join(m.t.TempDir(), "cluster.yaml")
	for greeting, want := range map[string]string{"hi": "generatepatches.test was called", "rude": "be polite"} {
		if err := os.WriteFile(file, []byte(greetedCluster(greeting)), 0o600); err != nil {
			m.t.Fatal(err)
		}
		m.expectOutput("plan -f "+file, want)
	}

	m.mustKubectl(greetedCluster("hi"), "apply", "-f", "-")
	m.expectOutput("why cluster/greeted", "beforeclustercreate.test: the backup is running")
	m.mustKubectl("", "delete", "cluster/greeted", "--timeout=60s")
	if got := m.kubectl("", "logs", "--namespace", "test-system", "deployment/test"); !containsAll(got.stdout, []string{"BeforeClusterDelete greeted"}) {
		m.t.Errorf("the deletion has not called its hook: %s", got)
	}
	m.mustKubectl("", "delete", "clusterclass/small")
	m.mustSlipway("provider", "remove", "runtime-extension-test")
	m.expectRefusal(m.kubectl("", "get", "extensionconfig/test"), "NotFound")
}
