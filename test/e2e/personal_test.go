// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

// personalKubectl returns kubectl with only a personal kubeconfig in $KUBECONFIG. It checks parts of the output.
func (w *workloadCluster) personalKubectl(t *testing.T, cache string, flags ...string) func(arguments string, parts ...string) {
	t.Helper()
	m, path, env := w.management, filepath.Join(t.TempDir(), "personal"), "XDG_CACHE_HOME="+cache
	// New rights take a moment.
	eventually(t, reportTimeout, "the user gets a personal kubeconfig", func() string {
		arguments := append([]string{"get", "kubeconfig", w.key.Name, "-n", w.key.Namespace, "--personal", "--output-file", path}, flags...)
		if got := m.run([]string{env}, "", slipwayPath, arguments...); got.exitCode != 0 {
			return got.String()
		}
		return ""
	})
	return func(arguments string, parts ...string) {
		t.Helper()
		got := m.run([]string{env, "KUBECONFIG=" + path}, "", filepath.Join(binariesDir, "kubectl"), strings.Fields(arguments)...)
		if !containsAll(got.String(), parts) {
			t.Errorf("kubectl %s: want %q, got %s", arguments, parts, got)
		}
	}
}

// testPersonal needs a cluster of create cluster with one control plane.
func (w *workloadCluster) testPersonal(t *testing.T) {
	const name = `"slipway:teammate:vera"`
	m, node, cache, granted := w.management, w.nodes(t)[0], t.TempDir(), filepath.Join(t.TempDir(), "granted")
	m.mustSlipway("access", "grant", "vera", "--view", w.key.Namespace, "--output-file", granted)
	kubectl := w.personalKubectl(t, cache, "--kubeconfig", granted)
	kubectl("get nodes,pods -A", "exit code 0", node.Name, "kube-apiserver")
	kubectl("get secrets", name+" cannot list")
	kubectl("create configmap note", name+" cannot create")
	kubectl("get --raw /api --as kubernetes-admin", name+" cannot impersonate")
	for _, address := range node.Status.Addresses {
		if address.Type == corev1.NodeInternalIP { // the kubelet trusts the same CA
			kubectl("get --raw /pods --insecure-skip-tls-verify --server https://"+net.JoinHostPort(address.Address, "10250"), "Forbidden", "vera")
		}
	}
	eventually(t, reportTimeout, "the audit log names the viewer", func() string {
		if output, err := w.exec(t, node.Name, "grep '"+name+"' /var/log/slipway-audit/audit.log | grep configmaps"); err != nil {
			return fmt.Sprint(output, err)
		}
		return ""
	})
	m.mustSlipway("access", "revoke", "vera")
	eventually(t, reportTimeout, "the API server has seen the revocation", func() string {
		if got := m.slipway("get", "clusters", "--kubeconfig", granted); got.exitCode == 0 {
			return got.String()
		}
		return ""
	})
	if err := os.RemoveAll(cache); err != nil {
		t.Fatal(err)
	}
	kubectl("get --raw /api", "exit code 1", "no new certificate")
}
