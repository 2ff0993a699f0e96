// SPDX-License-Identifier: Apache-2.0

package host

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
	"github.com/slipway-project/slipway/internal/providers/hosts/remote"
	"github.com/slipway-project/slipway/test/testhosts"
)

type keyFile struct {
	client.Reader
	path string
}

func (k keyFile) Get(_ context.Context, _ client.ObjectKey, object client.Object, _ ...client.GetOption) error {
	key, err := os.ReadFile(k.path)
	*object.(*corev1.Secret) = corev1.Secret{Type: corev1.SecretTypeSSHAuth, Data: map[string][]byte{corev1.SSHAuthPrivateKey: key}}
	return err
}

const (
	hideNft    = "; mv /usr/sbin/nft /root"
	removeWall = "[ ! -e /root/nft ] || mv /root/nft /usr/sbin; nft delete table inet wall"
	onlySSH    = "iif lo accept; ct state established accept; tcp dport 22 accept; counter reject"
)

func wall(hook, rules string) string {
	return fmt.Sprintf("nft 'table inet wall { chain c { type filter hook %s priority 0; policy accept; %s; }; }'", hook, rules)
}

// realFaults are faults of the host a. PEER is the address of b. Without want, a has no error.
var realFaults = []struct {
	name, cause, repair, want string
	alone, node               bool
}{
	{name: "healthy"},
	{name: "healthy and alone", alone: true},
	{name: "harmless rule", cause: wall("input", "tcp dport 23 reject"), repair: removeWall},
	{name: "last rule", cause: wall("input", onlySSH) + hideNft, repair: removeWall, want: "Error a firewall blocks the ports 2379 2380 6443 10250"},
	{name: "last rule, alone", alone: true, cause: wall("input", onlySSH) + hideNft, repair: removeWall, want: "Error a firewall blocks the ports 2379"},
	{name: "one port", cause: wall("input", "ip saddr PEER tcp dport 2380 reject with tcp reset"), repair: removeWall, want: "the ports 2380 of"},
	{name: "forwarding", cause: wall("forward", "counter reject"), repair: removeWall, want: "nft insert rule inet wall c ip daddr"},
	{name: "own rules", cause: wall("input", onlySSH), repair: removeWall, want: "2379 2380 6443 7947 10250 10280 UDP 7947 8483"},
	{name: "no answer", cause: wall("input", "ip saddr PEER reject with tcp reset"), repair: removeWall, want: "Error no connection arrives from Host b"},
	{name: "noexec", cause: "mount -o bind,noexec /opt /opt", repair: "umount /opt", want: "Error programs cannot run from /opt"},
	{name: "read-only", cause: "mount -o bind,ro /usr/local /usr/local", repair: "umount /usr/local", want: "Error root cannot create files in /usr/local/bin"},
	{
		name: "full", cause: "mkdir /var/lib/etcd; mount -t tmpfs -o nr_inodes=1 none /var/lib/etcd", repair: "umount /var/lib/etcd; rmdir /var/lib/etcd",
		want: "no inode is left in /var/lib/etcd",
	},
	{name: "node", node: true, cause: `echo 1 >/proc/sys/net/ipv4/ip_forward; mkdir -p /var/lib/slipway/host/done; cd /var/lib/slipway/host; echo c >claim
touch done/install; systemd-run --unit=containerd sleep 1h; systemd-run --unit=kubelet --socket-property=ListenStream=10250 sleep 1h`},
	{name: "node behind a firewall", node: true, cause: wall("input", onlySSH) + hideNft, repair: removeWall, want: "Error a firewall blocks the ports 10250 of"},
	{name: "read-only node", node: true, cause: "mount -o bind,ro /var/lib /var/lib", want: "Error root cannot create files in /var/lib"},
}

func TestFaultsOfRealHosts(t *testing.T) {
	a, b := &testhosts.Host{Name: "a"}, &testhosts.Host{Name: "b", Bare: true}
	network, pool := testhosts.StartForTest(t, "../../../..", a, b), remote.NewPool()
	defer pool.Close()
	check := func(s Snapshot) hostsv1.HostStatus {
		s.Inspection = (&observer{remote: operations.NewClient(pool, keyFile{path: network.KeyFile})}).inspect(t.Context(), s)
		return status(s, findings(s), decide(s, nil).Outcome)
	}
	var all []hostsv1.Host
	for _, h := range []*testhosts.Host{a, b} {
		host := hostsv1.Host{ObjectMeta: metav1.ObjectMeta{Name: h.Name}}
		host.Spec.SSHServer = hostsv1.SSHServer{Address: h.Address, Port: 22, User: testhosts.User, HostKey: h.MustRun(t, "cat /etc/ssh/ssh_host_ed25519_key.pub")}
		host.Spec.IgnoreChecks = []hostsv1.Check{hostsv1.CheckCgroupV2, hostsv1.CheckDisk}
		host.Status = check(Snapshot{Host: &host})
		all = append(all, host)
	}
	for _, fault := range realFaults {
		s := Snapshot{Host: &all[0], Others: all}
		if fault.alone {
			s.Others = nil
		}
		if claim := (&hostsv1.HostClaim{ID: "c", Phase: hostsv1.ClaimActive}); fault.node {
			all[0].Spec.Claim, all[1].Spec.Claim, s.Machine = claim, claim, &hostsv1.HostMachine{}
		}
		a.MustRun(t, strings.ReplaceAll(fault.cause, "PEER", b.Address))
		got := fmt.Sprint(check(s).Findings)
		if !strings.Contains(got, fault.want) || fault.want == "" && (strings.Contains(got, "Error") || strings.Contains(got, "Firewall")) {
			t.Errorf("%s: got %s, want %q", fault.name, got, fault.want)
		}
		if rules := regexp.MustCompile(`nft insert[^"]*`).FindAllString(got, -1); rules != nil {
			a.MustRun(t, strings.Join(rules, "\n"))
			if got := fmt.Sprint(check(s).Findings); strings.Contains(got, "Firewall") {
				t.Errorf("%s: after %q: %s", fault.name, rules, got)
			}
		}
		a.MustRun(t, fault.repair)
	}
	if left := b.MustRun(t, "find /etc /opt /run /usr/local /var -name '.slipway*'; grep ':192B 00000000:0000 0A' /proc/net/tcp || true"); left != "" {
		t.Errorf("the trials have left %s", left)
	}
}
