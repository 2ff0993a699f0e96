// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/model/addons/registries"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/programs"
	"github.com/slipway-project/slipway/test/testhosts"
)

// TestFromGit applies only manifests, with Flux's library, on a management cluster without bundles.
func TestFromGit(t *testing.T) {
	long.Case(t)
	cache, err := bundles.CacheDir("")
	own := t.TempDir()
	for _, part := range []string{"binaries", "debian", "debs"} {
		err = cmp.Or(err, exec.Command("cp", "-a", filepath.Join(cache, part), own).Run())
	}
	example, unread := os.ReadFile(repoRoot + "/examples/production.yaml")
	if err = cmp.Or(err, unread); err != nil || bytes.Count(example, []byte("\n")) > 32 {
		t.Fatalf("the example has more than 32 lines, or: %v", err)
	}
	t.Setenv("SLIPWAY_CACHE", own)
	hosts := []*testhosts.Host{{Name: "a"}, {Name: "b"}, {Name: "c"}, {Name: "d"}}
	p := newHostPool(t, hosts...)
	flux, text := filepath.Join(t.TempDir(), "flux"), p.hostManifests(hosts)+string(example)
	p.must(programs.Build(flux, repoRoot+"/test/upstream/flux", "."))
	commit := func(edits ...string) {
		text = strings.NewReplacer(edits...).Replace(text)
		if got := p.run(nil, text, flux, filepath.Join(p.home, "kubeconfig")); got.exitCode != 0 || len(edits) == 0 && strings.Contains(got.stdout, "configured") {
			t.Fatalf("a failure or drift: %s", got)
		}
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
	commit()
	w.expectVersions(t, true, talkTo, talkTo, talkTo)
	w.expectVersions(t, false, talkTo)
	described := p.slipway("describe", "cluster", "prod").stdout
	logf(t, "%s", described)
	if after := p.kubectl("", "get", "machines", "-o=name").stdout; after != before || after == "" ||
		!strings.Contains(described, "storage, load-balancer, metrics") {
		t.Errorf("an add-on is missing, or the Machines have changed from %s to %s", before, after)
	}
	p.stage("HTTPS", func(*testing.T) { // its folder ends with it
		folder := p.followHTTPS("10.0.0.200", p.network.SecondVirtualIP())
		p.stage("Gateway API", func(*testing.T) { p.followGatewayAPI(folder, p.network.SecondVirtualIP()) })
	})
}

func (p *hostPool) hostManifests(hosts []*testhosts.Host) string {
	key, err := os.ReadFile(p.network.KeyFile)
	p.must(err)
	text := fmt.Sprintf("---\n{apiVersion: v1, kind: Secret, type: kubernetes.io/ssh-auth, metadata: {name: ssh}, stringData: {ssh-privatekey: %q}}\n---\n", key)
	for _, host := range hosts {
		text += fmt.Sprintf(`{apiVersion: infrastructure.slipway.dev/v1alpha1, kind: Host, metadata: {name: %s},
  spec: {address: %s, user: admin, keySecret: ssh, hostKey: %q, ignoreChecks: [CgroupV2, Disk]}}
---
`, host.Name, host.Address, p.on(host, "cat /etc/ssh/ssh_host_ed25519_key.pub"))
	}
	return text
}
