// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Errors of commands reach logs, so they must not contain the password of a proxy.
func TestKubeconfigWithInvalidProxy(t *testing.T) {
	path := filepath.Join(t.TempDir(), "kubeconfig")
	const text = `{apiVersion: v1, kind: Config, current-context: x, contexts: [{name: x, context: {cluster: remote, user: u}}], users: [{name: u, user: {token: t}}],
clusters: [{name: remote, cluster: {server: "https://cluster.invalid:6443", proxy-url: "http://user:secret/1@proxy:3128"}}]}`
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := kubeconfigSource{paths: []string{path}, origin: "--kubeconfig"}.loadConfig("")
	if err == nil || strings.Contains(err.Error(), "secret") || !strings.Contains(err.Error(), `proxy-url of cluster "remote"`) {
		t.Errorf("error is %v", err)
	}
}

func TestKubeconfigWithInvalidProxyOfAnotherCluster(t *testing.T) {
	path := filepath.Join(t.TempDir(), "kubeconfig")
	const text = `{apiVersion: v1, kind: Config, current-context: x, users: [{name: u, user: {token: t}}],
contexts: [{name: x, context: {cluster: used, user: u}}, {name: second, context: {cluster: other, user: u}}],
clusters: [{name: used, cluster: {server: "https://used.invalid:6443"}}, {name: other, cluster: {server: "https://other.invalid:6443", proxy-url: "localhost:3128"}}]}`
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	source := kubeconfigSource{paths: []string{path}, origin: "--kubeconfig"}
	if config, err := source.loadConfig(""); err != nil || config.Host != "https://used.invalid:6443" {
		t.Errorf("the current context: %+v, %v", config, err)
	}
	if _, err := source.loadConfig("second"); err == nil || !strings.Contains(err.Error(), `proxy-url of cluster "other"`) {
		t.Errorf("the context with the invalid proxy: %v", err)
	}
}
