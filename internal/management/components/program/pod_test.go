// SPDX-License-Identifier: Apache-2.0

package program

import (
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
)

func newPod(t *testing.T, spec string) pod {
	t.Helper()
	return pod{root: t.TempDir(), deployment: deploymentWith(t, spec), client: fake.NewFakeClient(
		&corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "racks", Name: "keys"}, Data: map[string][]byte{"a": []byte("1"), "b": []byte("$(REGION)")}},
		&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "racks", Name: "settings"}, Data: map[string]string{"REGION": "east"}},
	)}
}

func TestVolumes(t *testing.T) {
	p := newPod(t, `
containers:
- name: manager
  volumeMounts:
  - {name: all, mountPath: /etc/keys}
  - {name: some, mountPath: /../etc/some}
  - {name: settings, mountPath: /etc/region, subPath: REGION}
  - {name: optional, mountPath: /etc/optional}
volumes:
- {name: all, secret: {secretName: keys}}
- {name: some, secret: {secretName: keys, items: [{key: a, path: in/first}]}}
- {name: settings, configMap: {name: settings}}
- {name: optional, secret: {secretName: none, optional: true}}`)
	must(t, p.writeVolumes(t.Context()))
	got := map[string]string{}
	must(t, fs.WalkDir(os.DirFS(p.root), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		if info, err := entry.Info(); err != nil || info.Mode() != 0o600 {
			t.Errorf("others can read %s: %v", path, err)
		}
		content, err := os.ReadFile(p.local(path))
		got[path] = string(content)
		return err
	}))
	if diff := cmp.Diff(map[string]string{"etc/keys/a": "1", "etc/keys/b": "$(REGION)", "etc/some/in/first": "1", "etc/region": "east"}, got); diff != "" {
		t.Error(diff)
	}
	p.deployment.Spec.Template.Spec.Volumes[3].Secret.Optional = nil
	expectError(t, p.writeVolumes(t.Context()), "volume optional")
}

func TestCommand(t *testing.T) {
	t.Setenv("RACK_TOKEN", "of the user")
	t.Setenv("NO_PROXY", "localhost")
	p := newPod(t, `
containers:
- name: manager
  command: [/manager, run]
  args: ["--region=$(REGION)", "$$(REGION) $(UNKNOWN)", --keys=/etc/keys/a, /etc/keys2]
  envFrom: [{configMapRef: {name: settings}}]
  env:
  - {name: FILE, value: "/etc/keys/$(REGION)"}
  - {name: SECRET, valueFrom: {secretKeyRef: {name: keys, key: b}}}
  - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
  volumeMounts: [{name: keys, mountPath: /etc/keys/}]`)
	arguments, environment, err := p.command(t.Context())
	must(t, err)
	if diff := cmp.Diff([]string{"run", "--region=east", "$(REGION) $(UNKNOWN)", "--keys=" + p.root + "/etc/keys/a", "/etc/keys2"}, arguments); diff != "" {
		t.Error(diff)
	}
	for _, want := range []string{"FILE=" + p.root + "/etc/keys/east", "SECRET=$(REGION)", "NAMESPACE=racks", "NO_PROXY=localhost", "HOME=" + p.root, "KUBECONFIG=" + p.root + "/kubeconfig"} {
		if !slices.Contains(environment, want) {
			t.Errorf("the environment lacks %s", want)
		}
	}
	if strings.Contains(strings.Join(environment, " "), "RACK_TOKEN") {
		t.Error("the program gets the variables of the user")
	}
	p.container().Env[1].ValueFrom.SecretKeyRef.Key = "c"
	_, _, err = p.command(t.Context())
	expectError(t, err, "variable SECRET: keys has no key c")
}
