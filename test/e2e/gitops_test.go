// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"bytes"
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/model/registries"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/test/testhosts"
)

// TestFromGit applies only manifests, on a management cluster without bundles.
func TestFromGit(t *testing.T) {
	skipUnlessLongEnabled(t)
	cache, err := bundles.CacheDir("")
	own := t.TempDir()
	for _, part := range []string{"binaries", "debian", "debs"} {
		err = cmp.Or(err, exec.Command("cp", "-a", filepath.Join(cache, part), own).Run())
	}
	example, unread := os.ReadFile(repoRoot + "/examples/production.yaml")
	if err = cmp.Or(err, unread); err != nil || bytes.Count(example, []byte("\n")) > 30 {
		t.Fatalf("the example has more than 30 lines, or: %v", err)
	}
	t.Setenv("SLIPWAY_CACHE", own)
	hosts := []*testhosts.Host{{Name: "a"}, {Name: "b"}, {Name: "c"}, {Name: "d"}}
	p := newHostPool(t, hosts...)
	p.add(nil, hosts...)
	text := string(example)
	commit := func(edits ...string) {
		text = strings.NewReplacer(edits...).Replace(text)
		p.mustKubectl(text, "apply", "--server-side", "--field-manager=kustomize-controller", "-f", "-")
	}
	await := func(condition, object string) {
		eventually(t, 20*time.Minute, object+" has "+condition, func() string {
			if got := p.kubectl("", "wait", object, "--for=condition="+condition, "--timeout=30s"); got.exitCode != 0 {
				return p.slipway("why", "cluster/prod").String()
			}
			return ""
		})
	}
	commit("10.0.0.100", p.network.VirtualIP(), "10.0.0.200-10.0.0.220", p.network.SecondVirtualIP(), talkTo, talkFrom)
	await("ProgramsAvailable=False", "cluster/prod")
	logf(t, "%s", p.slipway("why", "cluster/prod"))
	await("Reconciling=False", "cluster/prod")

	text += `---
{apiVersion: v1, kind: Secret, metadata: {name: mirror}, stringData: {registries.yaml: "mirrors: {shop.example: {endpoint: [mirror.example]}}"}}`
	commit("    variables:", "    workers: {machineDeployments: [{class: worker, name: a, replicas: 1}]}\n    variables:",
		"  addons:", "  registries: {secretName: mirror}\n  addons:")
	w := p.waitForCluster(keyOf("prod"), 3, 1)
	await("SettingsApplied", "clustersettings/prod")
	for _, host := range hosts {
		p.on(host, "grep -rq mirror.example "+registries.Folder+"/current/")
	}
	await("SafeDefaults", "kubeadmcontrolplane/"+p.kubectl("", "get", "cluster", "prod", "-o=jsonpath={.spec.controlPlaneRef.name}").stdout)
	before := p.kubectl("", "get", "machines", "-o=name").stdout

	commit(talkFrom, talkTo)
	await("ProgramsAvailable=False", "cluster/prod")
	await("Reconciling=False", "cluster/prod")
	w.expectVersions(t, true, talkTo, talkTo, talkTo)
	w.expectVersions(t, false, talkTo)
	described := p.slipway("describe", "cluster", "prod").stdout
	logf(t, "%s", described)
	if after := p.kubectl("", "get", "machines", "-o=name").stdout; after != before || after == "" ||
		!strings.Contains(described, "storage, load-balancer, metrics") {
		t.Errorf("an add-on is missing, or the Machines have changed from %s to %s", before, after)
	}
}
