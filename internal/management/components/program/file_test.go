// SPDX-License-Identifier: Apache-2.0

package program

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/management/components/image"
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
	file, err := Open(writeFile(t, "#!/bin/sh\ncat >&2 <<END\n"+help+"\nEND\nexit 2\n", 0o700))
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

func TestOpenRefusals(t *testing.T) {
	for path, want := range map[string]string{
		t.TempDir():                        "is not a file",
		filepath.Join(t.TempDir(), "none"): "no such file",
		writeFile(t, "", 0o700):            "not a program for Linux",
		writeFile(t, "MZ\x90", 0o700):      "not a program for Linux",
		writeFile(t, "#!/bin/sh\n", 0o600): "chmod +x",
	} {
		_, err := Open(path)
		expectError(t, err, want)
	}
}

func TestHelpRunsWithoutCredentials(t *testing.T) {
	t.Setenv("RACK_TOKEN", "leaked")
	file := inspect(t, "Usage:\n  -webhook-port int\n  -v, --verbosity Level\n      --health-addr string   like --other\n  --token-$RACK_TOKEN")
	flags, err := file.readFlags(t.Context())
	must(t, err)
	if diff := cmp.Diff(flagNames{"webhook-port", "verbosity", "health-addr", "token-"}, flags); diff != "" {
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
	must(t, adapt(t, inspect(t, " -webhook-port\n -leader-elect\n -metrics-addr\n -health-probe-bind-address"), d, ports, true))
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
	must(t, adapt(t, plain, d, ports, false))
	if diff := cmp.Diff(deploymentWith(t, "containers: [{name: manager, args: [--leader-elect]}]").Spec.Template.Spec, d.Spec.Template.Spec); diff != "" {
		t.Errorf("a program without flags: %s", diff)
	}
	expectError(t, adapt(t, plain, deploymentWith(t, published), ports, true), "no flag --webhook-port")
	expectError(t, Check(deploymentWith(t, published+"\ninitContainers: [{name: first, restartPolicy: Always}]")), "has the sidecar first")
	foreign, err := Open(writeFile(t, "#!/no/such/shell\n", 0o700))
	must(t, err)
	expectError(t, adapt(t, foreign, d, ports, false), "an interpreter that this machine lacks")
}

func adapt(t *testing.T, file *File, d *appsv1.Deployment, ports Ports, withWebhooks bool) error {
	return Adapt(t.Context(), d, Process{Files: []*File{file}, Ports: ports, WithWebhooks: withWebhooks})
}

func TestCommandOfImage(t *testing.T) {
	both, onlyCmd := image.Image{Entrypoint: []string{"/entry", "run"}, Cmd: []string{"default"}}, image.Image{Cmd: []string{"/cmd", "a"}}
	for _, test := range []struct {
		image           image.Image
		container, want string
	}{
		{both, "{}", "/entry [/entry run] [default]"}, {both, "{args: [own]}", "/entry [/entry run] [own]"}, {both, "{command: [/own]}", "/own [/own] []"},
		{onlyCmd, "{}", "/cmd [/cmd] [a]"}, {onlyCmd, "{args: [/own, b]}", "/own [/own] [b]"},
	} {
		c := Containers(deploymentWith(t, "containers: ["+test.container+"]"))[0]
		file, err := FromImage(test.image, c)
		must(t, err)
		if got := fmt.Sprintf("%s %v %v", file.Origin.Program, c.Command, c.Args); got != test.want {
			t.Errorf("%s: got %s, want %s", test.container, got, test.want)
		}
	}
	_, err := FromImage(image.Image{}, Containers(deploymentWith(t, "containers: [{}]"))[0])
	expectError(t, err, "has no entrypoint")
}
