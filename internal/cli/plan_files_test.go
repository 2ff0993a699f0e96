// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

func TestFileFlags(t *testing.T) {
	folder, object := t.TempDir(), "{apiVersion: v1, kind: ConfigMap, metadata: {name: %s}}"
	if err := os.CopyFS(folder, fstest.MapFS{
		"all/a.yaml": {Data: fmt.Appendf(nil, object, "a")}, "all/sub/b.yaml": {Data: fmt.Appendf(nil, object, "b")},
		"all/.git/c.yaml":    {Data: fmt.Appendf(nil, object, "c, annotations: {size: 1}")},
		"kustomization.yaml": {Data: []byte("namePrefix: k-\nresources: [all/sub/b.yaml]")},
	}); err != nil {
		t.Fatal(err)
	}
	for want, flags := range map[string]fileFlags{
		"[a]": {files: []string{folder + "/all"}}, "[a b]": {files: []string{folder + "/all"}, recursive: true}, "[k-b]": {kustomization: folder},
		"omit them": {kustomization: folder, recursive: true}, `"size" is no text; put it in quotes`: {files: []string{folder + "/all/.git"}},
	} {
		var names []string
		objects, _, err := flags.read(nil)
		for _, write := range objects {
			names = append(names, write.Object.GetName())
		}
		if got := fmt.Sprint(names, err); !strings.Contains(got, want) {
			t.Errorf("%+v: got %s, want %s", flags, got, want)
		}
	}
}

func TestPlanWithBase(t *testing.T) {
	running, m := useManagementCluster(t)
	c, folder := commandLine{t, m, running.KubeconfigPath()}, t.TempDir()
	const cluster = "{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {namespace: default, name: %s, annotations: {%s}}, " +
		"spec: {controlPlaneRef: {apiGroup: a.b, kind: C, name: d}}}"
	plain, protected := fmt.Appendf(nil, cluster, "plain", ""), fmt.Appendf(nil, cluster, "safe", "slipway.dev/deletion-protection: 'true'")
	if err := os.CopyFS(folder, fstest.MapFS{
		"old/a/plain.yaml": {Data: plain}, "old/a/safe.yaml": {Data: protected}, "old/kustomization.yml": {Data: []byte("resources: [a/plain.yaml]")},
		"moved/b/c.yaml":  {Data: slices.Concat(protected, []byte("\n---\n"), plain)},
		"empty/README.md": {}, "none/kustomization.yaml": {Data: []byte("resources: []")},
		"deep/a/plain.yaml": {Data: plain},
	}); err != nil {
		t.Fatal(err)
	}
	t.Chdir(folder)
	applyManifests(t, m, "old/a")
	c.expect("plan -R -f moved --base old/a", 0, "plain: unchanged", "!: deleted")
	c.expect("plan -R -f empty --base deep", 0, "Losses:\n  Cluster default/plain is deleted", "plain: deleted")
	c.expect("plan -k none --base old", 0, "plain: deleted", "!safe: del")
	c.expect("plan -f empty --base old/a -o json --fail-if-blocked", exitBlocked, `"deleted": true`, `"refused": true`, "blocked at Cluster default/safe")
	c.expect("plan -f old/a --base deep", 0, "The base has no objects")
	c.expect("plan -f empty --base deep", 1, "no objects found")
	c.expect("plan -f empty --base missing", 1, "--base: missing: no such file")
	for _, wrong := range []string{"plan -f - --base -", "plan -f empty --base=", "plan -k none --base old,old", "plan -f empty --base old --prune-fields",
		"apply -f empty --base old"} {
		c.expect(wrong, 2, "--base")
	}
}
