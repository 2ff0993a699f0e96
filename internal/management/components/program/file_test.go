// SPDX-License-Identifier: Apache-2.0

package program

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/yaml"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func expectError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

func writeFile(t *testing.T, content string, mode os.FileMode) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "manager")
	must(t, os.WriteFile(path, []byte(content), mode))
	return path
}

// inspect returns a program that prints this help, as Go's package flag does.
func inspect(t *testing.T, help string) *File {
	t.Helper()
	file, err := Inspect(t.Context(), writeFile(t, "#!/bin/sh\ncat >&2 <<END\n"+help+"\nEND\nexit 2\n", 0o700))
	must(t, err)
	return file
}

// deploymentWith returns a Deployment with the spec of a Pod.
func deploymentWith(t *testing.T, pod string) *appsv1.Deployment {
	t.Helper()
	d := &appsv1.Deployment{}
	must(t, yaml.Unmarshal([]byte("metadata: {namespace: racks, name: rack, labels: {cluster.x-k8s.io/provider: infrastructure-rack}}"), d))
	must(t, yaml.UnmarshalStrict([]byte(pod), &d.Spec.Template.Spec))
	return d
}

func TestInspectRefusals(t *testing.T) {
	for path, want := range map[string]string{
		t.TempDir():                        "is not a file",
		filepath.Join(t.TempDir(), "none"): "no such file",
		writeFile(t, "", 0o700):            "not a program for Linux",
		writeFile(t, "MZ\x90", 0o700):      "not a program for Linux",
		writeFile(t, "#!/bin/sh\n", 0o600): "chmod +x",
	} {
		_, err := Inspect(t.Context(), path)
		expectError(t, err, want)
	}
}

func TestInspectReadsFlagsWithoutCredentials(t *testing.T) {
	t.Setenv("RACK_TOKEN", "leaked")
	file := inspect(t, "Usage:\n  -webhook-port int\n  -v, --verbosity Level\n      --health-addr string   like --other\n  --token-$RACK_TOKEN")
	if diff := cmp.Diff([]string{"webhook-port", "verbosity", "health-addr", "token-"}, file.flags); diff != "" {
		t.Error(diff)
	}
}

func TestAdapt(t *testing.T) {
	const published = `
containers:
- {name: proxy}
- name: manager
  args: [--leader-elect]
  ports: [{name: metrics, containerPort: 8443}]
  readinessProbe: {httpGet: {path: /readyz, port: 9440}}
  livenessProbe: {exec: {command: [check]}}`
	ports, d := Ports{Webhook: 1001, Health: 1002}, deploymentWith(t, published)
	must(t, inspect(t, " -webhook-port\n -leader-elect\n -metrics-addr\n -health-probe-bind-address").Adapt(d, ports, true))
	want := deploymentWith(t, `
containers:
- name: manager
  args: [--leader-elect, --webhook-port=1001, --leader-elect=false, --metrics-addr=0, "--health-probe-bind-address=127.0.0.1:1002"]
  ports: [{name: webhook-server, containerPort: 1001}, {name: healthz, containerPort: 1002}]
  readinessProbe: {httpGet: {path: /readyz, port: healthz}}`)
	if diff := cmp.Diff(want.Spec.Template.Spec, d.Spec.Template.Spec); diff != "" || !IsProgram(d) {
		t.Errorf("is a program: %t\n%s", IsProgram(d), diff)
	}

	plain, d := inspect(t, ""), deploymentWith(t, published)
	must(t, plain.Adapt(d, ports, false))
	if diff := cmp.Diff(deploymentWith(t, "containers: [{name: manager, args: [--leader-elect]}]").Spec.Template.Spec, d.Spec.Template.Spec); diff != "" {
		t.Errorf("a program without flags: %s", diff)
	}
	expectError(t, plain.Adapt(deploymentWith(t, published), ports, true), "no flag --webhook-port")
	expectError(t, plain.Adapt(deploymentWith(t, published+"\ninitContainers: [{name: first}]"), ports, false), "has init containers")
}
