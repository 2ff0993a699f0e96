// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// testLogs reads the logs of the first control-plane machine, on which kubeadm has printed a token.
func (w *workloadCluster) testLogs(t *testing.T) {
	const planted = "planted-4711"
	m, node, name := w.management, w.nodes(t)[0].Name, ""
	for _, machine := range m.machinesOf(w.key.Name) {
		if machine.Status.NodeRef.Name == node {
			name = machine.Name
		}
	}
	m.mustKubectl("", "create", "secret", "generic", "license", "-n", w.key.Namespace, "--from-literal=key="+planted)
	defer m.mustKubectl("", "delete", "secret", "license", "-n", w.key.Namespace)
	w.expectOnNode(t, node, "echo license "+planted+" abcdef.0123456789abcdef >>/var/lib/slipway/bootstrap/output")

	logs := m.mustSlipway("logs", name, "-n", w.key.Namespace, "--tail=20")
	if !regexp.MustCompile(`(?s)the bootstrap is done\nbootstrap \| license ` + planted + ` \[redacted\]\n.*kubelet \| 2\S+ \S+\[\d+\]: `).MatchString(logs) {
		t.Errorf("slipway logs:\n%s", logs)
	}

	file := filepath.Join(t.TempDir(), "bundle.tar.gz")
	report := m.mustSlipway("support-bundle", w.key.Name, "-n", w.key.Namespace, "--output-file", file, "--tail=100")
	content, err := exec.CommandContext(t.Context(), "tar", "-xzOf", file).Output()
	m.must(err)
	for _, want := range []string{"license (not shown) [redacted]", "kind: KubeadmControlPlane", "level=info", "\nmanagement cluster: Kubernetes v1."} {
		if !strings.Contains(string(content), want) || strings.Contains(report, "machines/") {
			t.Errorf("the bundle lacks %q or a machine:\n%s", want, report)
		}
	}
	if found := regexp.MustCompile(planted + `|PRIVATE KEY|LS0tLS1CRUdJTi|\b[a-z0-9]{6}\.[a-z0-9]{16}\b`).Find(content); found != nil {
		t.Errorf("the bundle has %q", found)
	}
	eventually(t, reportTimeout, "the requests for logs are gone", func() string {
		return m.kubectl("", "get", "secrets,configmaps", "-A", "-l", "slipway.dev/log-request", "-o", "name").stdout
	})
}
