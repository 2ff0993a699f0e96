// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// The command runs in a shell, with a kubeadm that prints its arguments.
func TestBundleJoinCommand(t *testing.T) {
	root := t.TempDir()
	in := Input{Step: JoinControlPlane, RotatingAuthorities: true}
	in.Spec.ClusterConfiguration.CertificatesDir = root + "/it's $pki"
	in.Spec.JoinConfiguration.SkipPhases = []string{"a; b"}
	for name, content := range map[string]string{
		"it's $pki/ca.crt": "both", "admin.conf": "  certificate-authority-data: b25l\n",
		"manifests/kube-controller-manager.yaml": "- --cluster-signing-cert-file=/pki/ca.crt\n- --root-ca-file=/pki/ca.crt\n",
	} {
		name = filepath.Join(root, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(content), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	script := `kubeadm() { echo "$@"; }; ` + bundleJoinCommand(in, "kubeadm join") + " && cat /etc/kubernetes/admin.conf /etc/kubernetes/manifests/*"
	output, err := exec.CommandContext(t.Context(), "sh", "-c", strings.ReplaceAll(script, "/etc/kubernetes", root)).CombinedOutput()
	for _, want := range []string{
		"join --skip-phases=control-plane-prepare,a; b --ignore", "certificate-authority-data: Ym90aA==\n", "signing-cert-file=/pki/ca-signer.crt\n", "root-ca-file=/pki/ca.crt\n",
	} {
		if err != nil || !strings.Contains(string(output), want) {
			t.Errorf("error %v, want %q in:\n%s", err, want, output)
		}
	}
}
