// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"bytes"
	"fmt"
	"net/http"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/client-go/util/keyutil"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/testhosts"
	"github.com/slipway-project/slipway/test/testimages"
)

// quickHealthCheck replaces the 20 minutes of the class.
const quickHealthCheck = `      healthCheck:
        checks:
          nodeStartupTimeoutSeconds: 0
          unhealthyNodeConditions: [{type: Ready, status: Unknown, timeoutSeconds: 15}, {type: Ready, status: "False", timeoutSeconds: 300}]
`

// hostsPivot is the cluster of examples/production.yaml with a database and one spare host.
type hostsPivot struct {
	*pivotTest
	pool *hostPool
	// file is applied to the cluster itself.
	file *clusterFile
	shop shop
	// spare is no Host until addSpare.
	spare *testhosts.Host
}

func newHostsPivot(t *testing.T, kubernetesVersion string, workers int) hostsPivot {
	hosts := []*testhosts.Host{{Name: "a"}, {Name: "b", Bare: true}, {Name: "c"}, {Name: "d", Bare: true}, {Name: "e"}}[:3+workers+1]
	pool := newHostPool(t, hosts...)
	pool.add(nil, hosts[:len(hosts)-1]...)
	file := pool.productionFile(kubernetesVersion)
	if workers > 0 {
		const next = "    variables:\n"
		file.replace(next, fmt.Sprintf("    workers:\n      machineDeployments: [{class: worker, name: general, replicas: %d}]\n%s", workers, next))
	}
	file.apply("--wait=9m")
	p := newPivotTest(t, pool.managementCluster, "prod", 3, workers)
	file.management = p.own
	return hostsPivot{pivotTest: p, pool: pool, file: file, shop: startShop(t, p.home), spare: hosts[len(hosts)-1]}
}

func (p hostsPivot) addSpare() {
	p.own.t.Helper()
	p.own.mustSlipway(p.pool.addArguments(nil, p.spare)...)
}

// spareAddress follows the second virtual IP, which the application has.
func (p hostsPivot) spareAddress() string {
	return netip.MustParseAddr(p.pool.network.SecondVirtualIP()).Next().String()
}

// TestPivotOnHosts follows a cluster that manages itself through an upgrade in place without a spare Host, and the loss of a server.
// In the end the clusters move back, and the hosts are as before.
func TestPivotOnHosts(t *testing.T) {
	long.Case(t)
	p := newHostsPivot(t, talkFrom, 1)
	pool, expectUndisturbed := p.pool, p.shop.watch(t)
	p.pivotWithKills()
	expectUndisturbed(t)

	p.file.setVersion(talkFrom, talkTo)
	p.home.expectUpgradeInPlace(t, func() { logf(t, "%s", p.file.apply("--wait=15m")) })
	p.own.waitForControllers()
	p.shop.expectRows(t)
	p.updateControllers() // only now, because it would deliver the bundle that apply has to send
	p.expectNoDeletion()

	p.addSpare()
	p.home.loadImage(t, "localhost:1/after-pivot:1")
	p.file.replace("    controlPlane:\n", "    controlPlane:\n"+quickHealthCheck)
	p.file.apply("--wait=3m")
	var lost *testhosts.Host
	p.loseMachine(func(_, node string) { lost = pool.hosts[node]; pool.must(lost.PowerOff(t.Context())) })
	p.home.expectVersions(t, true, talkTo, talkTo, talkTo)
	p.expectImages()
	p.shop.expectRows(t)

	pool.must(lost.PowerOn(t.Context()))
	name := p.own.object(lost).Name
	p.own.mustKubectl("", "wait", "host/"+name, "--for=condition=Reachable", "--timeout=3m")
	p.own.mustSlipway("host", "release", name)
	p.own.waitForHost(lost, hostsv1.HostAvailable)
	p.own.mustSlipway("create", "cluster", "other", "--kubernetes-version", talkTo, "--provider", "hosts", "--endpoint", p.spareAddress(),
		"--worker-machine-count", "0", "--wait")
	p.own.waitForCluster(keyOf("other"), 1, 0)

	pool.mustSlipway("up", "--detach", "--kubernetes-version", version)
	t.Log(p.own.mustSlipway("move", "--to", filepath.Join(pool.home, "kubeconfig")))
	pool.waitForCluster(p.home.key, 3, 1)
	p.shop.expectRows(t)
	pool.mustSlipway("delete", "cluster", "other")
	pool.deleteAndCompare("prod")
}

// TestPivotRotation rotates the CAs of a cluster that manages itself. That replaces each machine under the controllers and the database
// three times.
func TestPivotRotation(t *testing.T) {
	long.Case(t)
	p := newHostsPivot(t, version, 0)
	p.pivot()
	p.addSpare()
	p.home.loadImage(t, "localhost:1/after-pivot:1")
	p.home.expectKeysOfClass(t)
	oldConfig, oldPairs := p.home.restConfig(t), p.home.trustedPairs(t)
	oldToken := strings.TrimSpace(p.home.kubectl("", "create", "token", "default", "--duration=2h").stdout)
	expectStatus := func(want int) {
		t.Helper()
		if certificate, token := p.home.tryCredentials(t, oldConfig, oldToken); certificate != want || token != want {
			t.Errorf("the first certificate gets the status %d and the first token %d; want %d", certificate, token, want)
		}
	}
	expectStatus(http.StatusOK)

	p.own.expectRefusal(p.own.slipway("rotate", "authorities", "prod"), shopClaim, "moveWithRollouts")
	p.file.replace("  updateStrategy:", "  volumes: {moveWithRollouts: true, allowOutage: true}\n  updateStrategy:")
	taken := p.pool.network.SecondVirtualIP()
	p.file.replace(taken, taken+"-"+p.spareAddress()) // for the Service of slipway check
	p.file.apply("--wait=3m")
	expectParts(t, p.own.slipway("rotate", "authorities", "prod").String(), "exit code 0", "manages itself", "slipway get kubeconfig prod --output-file",
		"cannot be undone", "Workers drop the old CAs")
	p.renewKubeconfig(oldConfig.CAData)
	p.replaceAll(p.awaitRotation)

	expectStatus(http.StatusUnauthorized)
	p.home.expectUntrusted(t, oldPairs)
	p.home.expectKeysOfClass(t)
	p.shop.expectRows(t)
	p.home.expectFolders(t, 1)
	p.home.testAllChecksPass(t) // metrics-server verifies the kubelets with the new CA
	p.home.expectAddonsManaged(t)
	// An administrator who has missed the renewal gets access again in this way.
	admin := testimages.File(t, p.home.mustExec(t, p.home.nodes(t)[0].Name, "cat /etc/kubernetes/admin.conf"))
	p.own.mustSlipway("get", "kubeconfig", "prod", "--kubeconfig", admin, "--output-file", p.kubeconfig())
	p.own.mustSlipway("why", "cluster", "prod")
}

// renewKubeconfig replaces the administrator's file by one that lasts through the rotation.
func (p hostsPivot) renewKubeconfig(oldAuthority []byte) {
	eventually(p.t, reportTimeout, "the kubeconfig has both CAs", func() string {
		p.home = p.own.connectWorkload(p.home.key)
		if bytes.Equal(p.home.restConfig(p.t).CAData, oldAuthority) {
			return "it is unchanged"
		}
		return ""
	})
	p.own.mustSlipway("get", "kubeconfig", "prod", "--output-file", p.kubeconfig())
	p.own.api = newClient(p.t, p.kubeconfig())
}

// awaitRotation waits for each step by itself, because all of them may take longer than the tests allow one command.
func (p hostsPivot) awaitRotation() {
	for step := 2; step <= len(authorities.Steps()); step++ {
		eventually(p.t, 2*rolloutTimeout, fmt.Sprintf("step %d begins", step), func() string {
			cluster := &clusterv1.Cluster{}
			if err := p.own.api.Get(p.t.Context(), p.home.key, cluster); err != nil {
				return err.Error()
			}
			if progress, err := authorities.ProgressOf(cluster); progress.Step < step {
				return fmt.Sprint(formatConditions(cluster.Status.Conditions), err)
			}
			return ""
		})
	}
	got := p.own.slipway("rotate", "authorities", "prod", "--wait=16m")
	logf(p.t, "%s", got)
	if got.exitCode != 0 {
		p.t.Fatal("the rotation has not ended")
	}
}

// expectKeysOfClass checks the algorithms on each control plane. Only tokens are signed with RSA.
func (w *workloadCluster) expectKeysOfClass(t *testing.T) {
	t.Helper()
	const ecdsa, rsa = "*ecdsa.PublicKey", "*rsa.PublicKey"
	for _, node := range w.nodes(t)[:3] {
		for file, want := range map[string]string{"ca.crt": ecdsa, "etcd/ca.crt": ecdsa, "front-proxy-ca.crt": ecdsa, "apiserver.crt": ecdsa, "sa.pub": rsa} {
			keys, err := keyutil.ParsePublicKeysPEM([]byte(w.mustExec(t, node.Name, "cat /etc/kubernetes/pki/"+file)))
			w.management.must(err)
			if got := fmt.Sprintf("%T", keys[0]); got != want || len(keys) != 1 {
				t.Errorf("%s on %s has %d keys, and the first is a %s; want one %s", file, node.Name, len(keys), got, want)
			}
		}
	}
}
