// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/model/topology/filecopies"
)

// nodesCluster has each variable for nodes. It has no update strategy, so each change that passes replaces Machines.
const nodesCluster = `apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {namespace: default, name: a}
spec:
  topology:
    classRef: {name: slipway-hosts-v2}
    version: v1.37.3
    controlPlane: {replicas: 1}
    workers:
      machineDeployments:
      - class: worker
        name: a
        replicas: 1
        variables:
          overrides:
          - name: groupFiles
            value:
            - path: /etc/shop/token
              secret:
                name: shop
                key: token
    variables:
    - {name: endpoint, value: 192.0.2.100}
    - name: files
      value:
      - path: /etc/motd
        content: Welcome
        permissions: "0444"
      - path: /etc/shop/login
        secret: {name: shop, key: login}
      - path: /etc/kubernetes/control-plane/audit.yaml
        content: |
          apiVersion: audit.k8s.io/v1
          kind: Policy
          rules:
          - level: Metadata
    - name: apiServerFlags
      value:
        audit-policy-file: /etc/kubernetes/control-plane/audit.yaml
        audit-log-path: "-"
    - name: etcdFlags
      value:
        heartbeat-interval: 200
    - name: etcdQuota
      value: 8Gi
    - name: kubeletConfig
      value:
        maxPods: 64
        shutdownGracePeriod: 30s
        evictionHard:
          memory.available: 5%
    - name: sysctls
      value:
        net.core.somaxconn: 1024
    - name: kernelModules
      value: [nfs]
    - name: certificateRenewalDays
      value: 60
    - name: kubeProxy
      value: true`

const secretLogin, secretToken = secretMarker + "1", secretMarker + "2"

// nodeSlips have a text of nodesCluster, its replacement, and a pattern for the refusal.
var nodeSlips = [][3]string{
	// wrong types
	{`"0444"`, "0444", "permissions"}, {`"0444"`, `"0999"`, "permissions|0999"}, {`"0444"`, "r--r--r--", "permissions|r--"},
	{"content: Welcome", "content: {text: Welcome}", "content"}, {"secret: {name: shop, key: login}", "secret: shop", "secret"},
	{"- path: /etc/shop/token", "  path: /etc/shop/token", "groupFiles"},
	{"interval: 200", "interval: [200]", "etcdFlags"}, {"interval: 200", "interval: 200ms", "heartbeat-interval"},
	{"8Gi", "8", "etcdQuota"}, {"8Gi", "8GB", "etcdQuota"}, {"8Gi", "1.5Gi", "etcdQuota"}, {"8Gi", "8Mi", "etcdQuota"},
	{"maxPods: 64", `maxPods: "64"`, "maxPods"}, {"maxPods: 64", "maxPods: -64", "(?i)maxPods"}, {"30s", "30", "kubeletConfig"},
	{"somaxconn: 1024", "somaxconn: {value: 1024}", "sysctls"}, {"somaxconn: 1024", "somaxconn:", "sysctls"}, {"[nfs]", "nfs", "kernelModules"},
	{"value: 60", "value: 60d", "certificateRenewalDays"}, {"value: 60", "value: 0", "certificateRenewalDays"},
	{"value: 60", "value: 600", "certificateRenewalDays"}, {"value: true", `value: "false"`, "kubeProxy"}, {"value: true", "value: false", "kubeProxy"},
	// paths
	{"/etc/motd", "etc/motd", "etc/motd"}, {"/etc/motd", "~/motd", "~/motd"}, {"/etc/motd", "/etc/motd/", "/etc/motd/"},
	{"/etc/motd", "/etc/shop/login", "/etc/shop/login"}, {"/etc/motd", "/etc/shop", "/etc/shop"},
	{"/etc/motd", "/etc/kubernetes/pki/ca.crt", "pki"}, {"/etc/motd", "/etc/kubernetes/manifests/etcd.yaml", "manifests"},
	{"/etc/motd", "/etc/shop/../kubernetes/admin.conf", "admin.conf"}, {"/etc/motd", "/var/lib/kubelet/config.yaml", "/var/lib/kubelet"},
	{"/etc/motd", "/etc/sysctl.d/zz-slipway-cluster.conf", "zz-slipway"}, {"/etc/shop/token", "/etc/kubernetes/control-plane/token", "control-plane"},
	{"path: /etc/kubernetes/control-plane/audit.yaml", "path: /etc/kubernetes/control-plane/audit.yml", "audit-policy-file"},
	{"file: /etc/kubernetes/control-plane/audit.yaml", "file: /etc/motd", "audit-policy-file"},
	// white space
	{"path: /etc/motd", `path: "/etc/motd\t"`, "/etc/motd"}, {"path: /etc/motd", `path: "/etc/motd "`, "/etc/motd"},
	{"          - level", "          \t- level", "audit"}, {"net.core.somaxconn: 1024", `"net.core.somaxconn\t": 1024`, "sysctls"},
	{"somaxconn: 1024", `somaxconn: "1024\nvm.swappiness = 1"`, "sysctls"}, {"net.core.somaxconn: 1024", "net.core.somaxconn=1024: ''", "sysctls"},
	{"[nfs]", "[nfs dm_crypt]", "kernelModules"},
	// contents
	{"level: Metadata", "level: metadata", "audit"}, {"kind: Policy", "kind: AuditPolicy", "audit"}, {"audit.k8s.io/v1", "audit.k8s.io/v1beta1", "audit"},
	{"          - level: Metadata\n", "", "audit"}, {"        content: Welcome\n", "", "/etc/motd"},
	{"content: Welcome", "content: Welcome\n        secret: {name: shop, key: login}", "/etc/motd"},
	// Secrets
	{"name: shop, key", "name: shops, key", "shops"}, {"key: login", "key: Login", "Login"}, {"name: shop, key: login", "name: shop", "key"},
	{"name: shop\n", "name: shops\n", "shops"}, {"key: token", "key: tokens", "tokens"}, {"name: shop, key: login", "name: a-ca, key: tls.key", "label"},
}

// TestOneSlipInNodeSettings expects that the plan stops each slip, and that a tool which applies it without a plan changes no machine.
func TestOneSlipInNodeSettings(t *testing.T) {
	running := newRepositoryOnHosts(t, files{"Cluster/a": nodesCluster, "Secret/shop": fileSecret(secretLogin, secretToken)}, true)
	try := func(name string, slip func(*repository) files, refusal string) {
		t.Run(name, func(t *testing.T) {
			r := &repository{Simulator: newSimulatorWith(t, Options{Controllers: settingsControllers()}), t: t, applied: running.applied}
			r.copyFrom(t, running.Simulator)
			r.expectStopped(slip(r), refusal)
		})
	}
	for i, slip := range slices.Concat(nodeSlips, mistypedNames()) {
		if strings.Count(nodesCluster, slip[0]) != 1 {
			t.Fatalf("the Cluster must have %q once", slip[0])
		}
		if testing.Short() && i%10 > 0 {
			continue
		}
		name := strings.TrimSpace(slip[1]) + " for " + strings.TrimSpace(slip[0])
		try(strings.ReplaceAll(name, "/", "|"), func(r *repository) files { return r.applied.edited(slip[0], slip[1]) }, slip[2])
	}
	for refusal, edit := range map[string][2]string{"lacks the label": {filecopies.SourceLabel, "slipway.dev/node-file"}, "no key token": {"token:", "tokn:"}} {
		try("Secret with "+edit[1], func(r *repository) files {
			return r.applied.with("Secret/shop", "edited", strings.Replace(r.applied["Secret/shop"], edit[0], edit[1], 1))
		}, refusal)
	}
	try("pruned Secret", func(r *repository) files { return r.applied.with("Secret/shop", "", "") }, "shop")
	for name, next := range map[string]files{
		"file": running.applied.edited("Welcome", "Hello"), "groupFiles": running.applied.edited("/etc/shop/token", "/etc/shop/key"),
		"sysctl": running.applied.edited("1024", "2048"), "module": running.applied.edited("[nfs]", "[nfs, dm_crypt]"),
		"Secret": running.applied.with("Secret/shop", "edited", fileSecret(secretToken, secretLogin)),
	} {
		try("another "+name+" without the permission of Hosts", func(r *repository) files {
			r.allowFiles(false, r.hostNames()...)
			return next
		}, "slipway host allow-files")
	}
}

// mistypedNames mistypes each name of a variable, and each field in the values. Only the kernel knows the names of sysctls and modules.
func mistypedNames() (slips [][3]string) {
	random, names := rand.New(rand.NewPCG(89, 1)), regexp.MustCompile(`(?m)^ *- name: (\w+)$|^ {6,}(?:- )?([a-zA-Z-]+|memory.available):.*$`)
	start := strings.Index(nodesCluster, "          - name: groupFiles")
	for _, at := range names.FindAllStringSubmatchIndex(nodesCluster[start:], -1) {
		from, to := start+max(at[2], at[4]), start+max(at[3], at[5])
		name := nodesCluster[from:to]
		if name == "value" { // a field of the Cluster, which the API server checks
			continue
		}
		begin := start + at[0]
		for strings.Count(nodesCluster, nodesCluster[begin:start+at[1]]) > 1 {
			begin--
		}
		wrong := mistype(random, name, random.IntN(3) == 0)
		slips = append(slips, [3]string{nodesCluster[begin : start+at[1]], nodesCluster[begin:from] + wrong + nodesCluster[to:start+at[1]], wrong + "|" + name})
	}
	return slips
}

// expectStopped plans and applies a slip, and then takes it back.
func (r *repository) expectStopped(next files, refusal string) {
	good, machines, state := r.applied, r.machineNames(), r.nodeState()
	forecast := r.plan(next)
	if !slices.ContainsFunc(forecast.Pending, func(object PendingObject) bool {
		return object.Outcome == "Blocked" && regexp.MustCompile(refusal).MatchString(object.Message)
	}) || len(forecast.Actions) > 0 {
		r.t.Fatalf("want a plan without actions that is blocked by %q, got:\n%s", refusal, forecast.Text())
	}
	r.t.Log(forecast.Pending[0].Message)
	r.expectNoContents(forecast, forecast.Text())
	for _, commit := range []files{next, good} {
		r.commit(commit)
		if difference := cmp.Diff(state, r.nodeState()); difference != "" || !slices.Equal(machines, r.machineNames()) {
			r.t.Fatalf("the Machines %v are now %v, with these changes:\n%s", machines, r.machineNames(), difference)
		}
	}
	r.expectSettled()
}
