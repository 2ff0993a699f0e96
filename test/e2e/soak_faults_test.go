// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/model/machines/repair"
	"github.com/slipway-project/slipway/test/testhosts"
)

// soakFaults are the faults by their subject. The rows of a subject go to different seeds.
var soakFaults = map[string][]soakStep{
	"power": {
		{name: "power@", do: (*soak).powerOff, end: (*soak).powerOn, cause: "HOST", harmlessElsewhere: true},
		{name: "power-cut", do: everywhere((*soak).powerOff), end: everywhere((*soak).powerOn), cause: `Host server-\d`},
		{name: "silence@", since: 181, only: rentedServers, do: (*soak).silenceHost, end: (*soak).endSilence, cause: "HOST", harmlessElsewhere: true},
	},
	"links": {
		{name: "link@", do: script(linkDown), end: script(linkUp), cause: "HOST", harmlessElsewhere: true},
		{name: "jump-host", only: privateSite, do: (*soak).loseGate, end: (*soak).restoreGate, cause: "^HostMachine.*jump host", harmless: true},
		{name: "address@", since: 361, only: rentedServers, do: (*soak).changeAddress, end: (*soak).tellAddress, cause: "HOST"},
		{name: "link-flap@", do: script(linkDown + "; sleep 3; " + linkUp), cause: "HOST"},
	},
	"rules": {
		{name: "rules@", do: script("systemctl restart nftables"), cause: "HOST"},
		{name: "firewall-reload", do: everywhere(script(reloadFirewall)), cause: "rules|Service", harmless: true},
		{name: "rules-everywhere", do: everywhere(script("nft flush ruleset")), cause: "rules|Service"},
		{name: "api-name@", since: 181, only: rentedServers, do: script(deleteAPIName), cause: "HOST", harmless: true},
	},
	"routes": {
		{name: "routes@", do: script("ip route flush proto 83"), cause: "HOST"},
		{name: "network-restart@", do: script("systemctl try-restart NetworkManager systemd-networkd systemd-resolved"), cause: "HOST", harmless: true},
		{name: "pod-routes@", do: script("ip route flush scope host"), cause: "HOST"},
		{name: "forwarding@", do: script("echo 0 >/proc/sys/net/ipv4/ip_forward"), cause: "forward"},
		{name: "api-table@", since: 181, only: rentedServers, do: script(deleteAPITable), cause: "HOST", harmless: true},
	},
	"disks": {
		{name: "etcd-database@", do: zeroEtcd("snap/db"), cause: etcdOfHost, harmless: true},
		{name: "etcd-log@", do: zeroEtcd("wal/*.wal"), cause: etcdOfHost, harmless: true},
		{name: "etcd-disk-full@", do: withoutEtcd(fillEtcdDisk), end: withoutEtcd(enlargeEtcdDisk), cause: "space|full", harmless: true},
		{name: "volume-disk-fills", since: 361, do: (*soak).fillVolumeDisk, changesMachines: true},
	},
	"files": {
		{name: "etcd-folder@", do: withoutEtcd("rm -r /var/lib/etcd/member"), cause: etcdOfHost, harmless: true},
		{name: "manifest@", do: script("rm /etc/kubernetes/manifests/kube-apiserver.yaml; " + kill("kube-apiserver")), cause: "api.?server", harmless: true},
		{name: "cni-file@", do: script("rm /etc/cni/net.d/*.conflist"), cause: "HOST"},
		{name: "installed-files@", since: 361, do: (*soak).damageInstallation, harmless: true},
		{name: "volume-folder", since: 61, do: (*soak).loseFolder, end: (*soak).restoreMissing, cause: shopClaim},
	},
	"processes": {
		killed("etcd"), killed("kube-apiserver"), killed("kube-controller-manager"), killed("kube-scheduler"), killed("kube-proxy"),
		killed("kubelet"), killed("containerd"), killed("slipway-host"), killed("slipway-network"), killed("metallb-speaker").onlyOn(privateSite),
		{name: "kill-postgres", do: func(s *soak, _ *testhosts.Host) { s.on(s.hostAs("db"), kill("postgres")) }, cause: "db-0"},
		{name: "wireguard-device@", since: 181, only: rentedServers, do: script("ip link delete slipway-wg"), cause: "HOST", harmless: true},
		stopped("kubelet"), stopped("containerd"), stopped("slipway-endpoint").onlyOn(privateSite),
	},
	"add-ons": {
		{name: "no-dns", do: inCluster("scale -n kube-system deployment/coredns --replicas=0"), cause: "DNS"},
		{name: "no-dns-pods", do: inCluster("delete -n kube-system pods -l k8s-app=kube-dns"), cause: "DNS"},
		{name: "dead-webhook", do: both((*soak).addDeadWebhook, inCluster("delete -n kube-system pods -l k8s-app=kube-dns")), cause: "dead.example.com"},
		{name: "no-kube-proxy", do: inCluster("delete -n kube-system daemonset/kube-proxy"), cause: "kube-proxy"},
		{name: "no-network", do: inCluster("delete -n kube-system daemonset/slipway-network"), cause: "network"},
		{name: "no-load-balancer", do: inCluster("delete -n slipway-load-balancer daemonsets,deployments --all"), cause: "load.balancer|metallb"},
		{name: "no-storage", do: inCluster("scale -n slipway-storage deployment/slipway-local-path --replicas=0"), cause: "storage|local-path"},
		{name: "no-metrics", do: inCluster("delete -n kube-system deployment/slipway-metrics-server"), cause: "metrics"},
	},
	"management cluster": {
		{name: "management-off", do: (*soak).killManagement, end: (*soak).startManagement, cause: "slipway up", harmless: true},
		{name: "management-lost", do: (*soak).loseManagement, end: (*soak).restoreManagement, cause: "slipway up", harmless: true},
		{
			name: "management-and-power@", cause: "slipway up", harmlessElsewhere: true,
			do: both((*soak).killManagement, (*soak).powerOff), end: both((*soak).powerOn, (*soak).startManagement),
		},
	},
}

const (
	etcdOfHost     = "etcd.*HOST|HOST.*etcd"
	linkDown       = "ip link set eth0 down"
	linkUp         = "ip link set eth0 up"
	deleteAPITable = "nft delete $(nft list tables | grep ' slipway-api$')"
	// The engine mounts /etc/hosts, so the file cannot be replaced.
	deleteAPIName = `grep -qF ` + rentedEndpoint + ` /etc/hosts; rest=$(grep -vF ` + rentedEndpoint + ` /etc/hosts); echo "$rest" >/etc/hosts`
	// All hosts share one disk, so etcd gets a small one of its own for this fault.
	fillEtcdDisk = `mv /var/lib/etcd/member /var/tmp; mount -t tmpfs -o size=512m,mode=700 disk /var/lib/etcd; mv /var/tmp/member /var/lib/etcd
rm -f /var/lib/etcd/member/wal/*.tmp; cat /dev/zero >/var/lib/etcd/filler || true`
	enlargeEtcdDisk = "cp -a /var/lib/etcd/member /var/tmp; umount --lazy /var/lib/etcd; mv /var/tmp/member /var/lib/etcd"
)

func script(text string) soakAction { return func(s *soak, host *testhosts.Host) { s.on(host, text) } }

func inCluster(arguments string) soakAction {
	return func(s *soak, _ *testhosts.Host) { s.w.mustKubectl(s.t, "", strings.Fields(arguments)...) }
}

func both(first, second soakAction) soakAction {
	return func(s *soak, host *testhosts.Host) {
		first(s, host)
		second(s, host)
	}
}

// loseGate outlasts the grace period of Nodes, with a health check that has no patience.
func (s *soak) loseGate(*testhosts.Host) {
	s.mustKubectl(`{apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineHealthCheck, metadata: {name: eager}, spec: {clusterName: prod,
  selector: {matchLabels: {cluster.x-k8s.io/cluster-name: prod}}, checks: {unhealthyNodeConditions: [{type: Ready, status: Unknown, timeoutSeconds: 1}]}}}`,
		"apply", "-f", "-")
	s.powerOff(s.gate)
	time.Sleep(nodeGrace)
}

func (s *soak) restoreGate(*testhosts.Host) {
	s.powerOn(s.gate)
	s.expectRecovery()
	if got := s.mustShell("kubectl get machines -o yaml; kubectl delete machinehealthcheck eager"); strings.Contains(got, repair.AttemptAnnotation) {
		s.t.Errorf("a repair has begun: %s", got)
	}
}

func everywhere(action soakAction) soakAction {
	return func(s *soak, _ *testhosts.Host) {
		for _, host := range s.hosts {
			action(s, host)
		}
	}
}

// kill returns a script that fails if the program does not run.
func kill(program string) string {
	return fmt.Sprintf("kill -KILL $(grep -lsx %.15s /proc/[0-9]*/comm | cut -d / -f 3)", program)
}

func killed(program string) soakStep {
	return soakStep{name: "kill-" + program + "@", do: script(kill(program)), cause: "HOST", harmless: true}
}

func stopped(service string) soakStep {
	return soakStep{name: "stop-" + service + "@", do: script("systemctl stop " + service), cause: service}
}

// withoutEtcd changes files that a running member would overwrite.
func withoutEtcd(change string) soakAction {
	return script("systemctl stop kubelet; " + kill("etcd") + " || true; sleep 1\n" + change + "\nsystemctl start kubelet")
}

func zeroEtcd(files string) soakAction {
	return withoutEtcd("for file in /var/lib/etcd/member/" + files + "; do dd if=/dev/zero of=$file bs=16k count=1 conv=notrunc,nocreat; done")
}

// addDeadWebhook is left by an application that was removed without it.
func (s *soak) addDeadWebhook(*testhosts.Host) {
	s.w.mustKubectl(s.t, `{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration, metadata: {name: dead}, webhooks: [{
  name: dead.example.com, failurePolicy: Fail, sideEffects: None, admissionReviewVersions: [v1], clientConfig: {service: {namespace: default, name: gone}},
  rules: [{operations: [CREATE], apiGroups: [""], apiVersions: [v1], resources: [pods]}]}]}`, "apply", "-f", "-")
}

func (s *soak) powerOff(host *testhosts.Host)    { s.must(host.PowerOff(s.t.Context())) }
func (s *soak) powerOn(host *testhosts.Host)     { s.must(host.PowerOn(s.t.Context())) }
func (s *soak) silenceHost(host *testhosts.Host) { s.must(host.Silence(s.t.Context())) }
func (s *soak) endSilence(host *testhosts.Host)  { s.must(host.EndSilence(s.t.Context())) }
func (s *soak) killManagement(*testhosts.Host)   { s.kill() }

func (s *soak) startManagement(*testhosts.Host) {
	s.startForeground()
	s.waitUntilReady()
}

func (s *soak) saveManagement(*testhosts.Host) {
	s.mustShell("rm -f last.age; slipway backup last.age")
}

func (s *soak) loseManagement(*testhosts.Host) {
	s.saveManagement(nil)
	s.kill()
	s.must(os.RemoveAll(s.home))
}

func (s *soak) restoreManagement(*testhosts.Host) {
	expectParts(s.t, s.mustShell("slipway restore last.age --key slipway.key 2>&1"), strings.Join(s.upFlags, " "))
	s.startManagement(nil)
}
