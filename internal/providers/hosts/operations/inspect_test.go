// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"k8s.io/apimachinery/pkg/api/resource"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

const (
	routeHead    = "Iface\tDestination\tGateway\tFlags\tRefCnt\tUse\tMetric\tMask\tMTU\tWindow\tIRTT\n"
	defaultRoute = "eth0\t00000000\t0100000A\t0003\t0\t0\t0\t00000000\t0\t0\t0\n"
	directRoutes = "eth0\t0000000A\t00000000\t0001\t0\t0\t0\t00FFFFFF\t0\t0\t0\neth1\t00000009\t00000000\t0001\t0\t0\t0\t0000FFFF\t0\t0\t0\n"
	inspectedAt  = 1_800_000_000
	// fixedTools makes the answer independent of this machine.
	fixedTools = `SSH_CONNECTION="10.0.0.9 50000 10.0.0.5 22"
date() { echo $((1800000000 + ${offset:-0})); }; uname() { echo aarch64; }; nproc() { echo 4; }
stat() { echo "space=4096 26214400 13107200"; echo "space=512 99999999 ${opt:-99999999}"; }
`
)

func localAddresses(addresses ...string) (trie string) {
	for _, address := range addresses {
		trie += fmt.Sprintf("     |-- %s\n        /32 host LOCAL\n     |-- 10.0.0.255\n        /32 link BROADCAST\n", address)
	}
	return trie
}

type files = map[string]string

// An empty content removes a file. Names with a leading "!" steer the stand-ins.
var plainRoot = files{
	"proc/sys/kernel/hostname": "Node-1\n", "proc/sys/kernel/osrelease": "6.1.0-13-arm64\n", "etc/machine-id": "abc", "sys/class/dmi/id/product_uuid": "u-1\n",
	"etc/os-release": "NAME=Debian\nPRETTY_NAME=\"Debian 12\"", "proc/meminfo": "MemTotal:        8388700 kB\nMemFree: 1 kB\n", "proc/swaps": "Filename Type\n",
	"run/systemd/system/a": "a", "sys/fs/cgroup/cgroup.controllers": "cpuset cpu io memory pids\n",
	"etc/ufw/ufw.conf": "ENABLED=no\n", "var/lib/containerd/lost+found/a": "a",
	"sys/block/vda/device": "a", "sys/block/vda/size": "2097152\n", "sys/block/loop0/size": "8\n", "sys/block/sr0/device": "a", "sys/block/sr0/size": "0\n",
	"proc/net/route": routeHead + defaultRoute + directRoutes, "proc/net/fib_trie": localAddresses("9.0.1.1", "10.0.0.5", "127.0.0.1"),
	"sys/class/net/eth0/address": "02:00\n", "sys/class/net/eth0/mtu": "1500\n", "sys/class/net/eth1/address": "02:01\n", "sys/class/net/eth1/mtu": "9000\n",
	"proc/net/tcp": "   0: 00000000:0016 00000000:0000 0A 0:0\n   1: 0500000A:192B 0900000A:C350 01 0:0\n",
}

func plainFacts() hosts.Facts {
	return hosts.Facts{FreeBytes: 99999999 * 512, FreePercent: 50, System: hostsv1.HostSystem{
		Hostname: "node-1", OperatingSystem: "Debian 12", Kernel: "6.1.0-13-arm64", Architecture: "arm64", MachineID: "abc", ProductUUID: "u-1", CPUs: 4,
		Memory: resource.MustParse("8Gi"), Storage: resource.MustParse("100Gi"), Disks: []hostsv1.Disk{{Name: "vda", Size: resource.MustParse("1Gi")}},
		NodeAddress: "10.0.0.5/24", MACAddress: "02:00", MTU: 1500, OtherAddresses: []string{"9.0.1.1/16"},
	}}
}

func onSecondInterface(f *hosts.Facts) {
	f.System.NodeAddress, f.System.MACAddress, f.System.MTU = "9.0.1.1/16", "02:01", 9000
	f.System.OtherAddresses = []string{"10.0.0.5/24"}
}

func kubeletCertificate(node string) string {
	public, private, _ := ed25519.GenerateKey(nil)
	template := &x509.Certificate{Subject: pkix.Name{CommonName: "system:node:" + node}}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: must(x509.CreateCertificate(rand.Reader, template, template, public, private))}))
}

var bootedAt1050 = files{"proc/stat": "cpu 1\nbtime 1000\n", "proc/1/stat": "1 (a) b) S 0 1 1 0 -1 4 5 6 7 8 9 1 2 3 20 0 1 0 5000 7 8\n"}

func installedAt(times string) string {
	return `timeout() { shift; "$@"; }; rpm() { echo package kernel-rt is not installed; printf '%s\n' ` + times + `; return 1; }`
}

var inspections = map[string]struct {
	files            files
	preamble, wanted string
	want             func(*hosts.Facts)
}{
	"plain":      {},
	"swap":       {files: files{"proc/swaps": "Filename Type\n/dev/zram0 partition\n"}, want: func(f *hosts.Facts) { f.Swap = true }},
	"cgroup v1":  {files: files{"sys/fs/cgroup/cgroup.controllers": ""}, want: func(f *hosts.Facts) { f.CgroupV1 = true }},
	"container":  {files: files{"!container": "a"}, want: func(f *hosts.Facts) { f.System.Container, f.System.Disks = true, nil }},
	"full /opt":  {preamble: "opt=2", want: func(f *hosts.Facts) { f.FreeBytes = 1024 }},
	"fast clock": {preamble: "offset=602", want: func(f *hosts.Facts) { f.ClockOffset = 10 * time.Minute }},
	"slow clock": {preamble: "offset=-601", want: func(f *hosts.Facts) { f.ClockOffset = -10 * time.Minute }},
	"no systemd": {
		files: files{"run/systemd/system/a": "", "!bin/systemctl": ""},
		want:  func(f *hosts.Facts) { f.NoSystemd, f.MissingPrograms = true, []string{"systemctl"} },
	},
	"Red Hat": {
		files: files{"!unit-firewalld": "active\n", "!unit-NetworkManager": "active\n", "sys/fs/selinux/enforce": "1"},
		want:  func(f *hosts.Facts) { f.System.Firewall, f.NetworkManager, f.SELinux = "firewalld", true, true },
	},
	"Debian asks for a reboot":  {files: files{"run/reboot-required": "a"}, want: func(f *hosts.Facts) { f.System.RebootRequired = true }},
	"Red Hat asks for a reboot": {files: bootedAt1050, preamble: installedAt("900 1051"), want: func(f *hosts.Facts) { f.System.RebootRequired = true }},
	"Red Hat has rebooted":      {files: bootedAt1050, preamble: installedAt("900 1049")},
	"package from the future":   {files: bootedAt1050, preamble: installedAt("1900000000")},
	"ufw and nftables": {
		files:    files{"etc/ufw/ufw.conf": "ENABLED=yes\n"},
		preamble: `nft() { printf 'table %s filter {\nchain %s {\ntype filter hook input priority 0; policy drop;\n }\n}\n' ip INPUT inet in; }`,
		want: func(f *hosts.Facts) {
			f.System.Firewall, f.Chains = "ufw", []hosts.Chain{{Table: "inet filter", Name: "in"}}
		},
	},
	"local name server": {files: files{"etc/resolv.conf": "nameserver 127.0.0.1"}, want: func(f *hosts.Facts) { f.BadResolver = "/etc/resolv.conf" }},
	"open nftables":     {preamble: `nft() { echo "type filter hook input priority filter; policy accept;"; }`},
	"Oracle Cloud": {
		files: files{"!bin/iptables-save": "#!/bin/sh\necho '-A FORWARD -j REJECT --reject-with icmp-host-prohibited'"},
		want: func(f *hosts.Facts) {
			f.Chains = []hosts.Chain{{Name: "FORWARD", Forward: true}}
		},
	},
	"without D-Bus": {
		preamble: `systemctl() { case "$*" in *dbus*) echo LoadState=not-found ;; *) command systemctl "$@" ;; esac; }`,
		want:     func(f *hosts.Facts) { f.NoLogind = true },
	},
	"one banned client": {files: files{"!bin/iptables-save": "#!/bin/sh\necho '-A INPUT -s 192.0.2.1/32 -j DROP'"}},
	"Raspberry Pi": {
		files: files{"sys/fs/cgroup/cgroup.controllers": "cpuset cpu io pids\n"}, want: func(f *hosts.Facts) { f.MissingControllers = []string{"memory"} },
	},
	"cgroup v1 without memory": {
		files: files{"sys/fs/cgroup/cgroup.controllers": "", "proc/cgroups": "cpu\t0\t1\t1\nmemory\t0\t1\t0\n"},
		want:  func(f *hosts.Facts) { f.CgroupV1, f.MissingControllers = true, []string{"memory"} },
	},
	"missing and forbidden modules": {
		files: files{"proc/modules": "a", "sys/module/veth/a": "a"},
		preamble: `modprobe() { case $3 in veth | nft_compat | vxlan) return 1 ;; overlay) echo "install /bin/false " ;;
nf_conntrack) echo "install /sbin/modprobe --ignore-install $3" ;; *) echo "insmod $3.ko" ;; esac; }`,
		want: func(f *hosts.Facts) { f.MissingModules = []string{"overlay", "nft_compat", "vxlan"} },
	},
	"no WireGuard": {
		files:    files{"proc/modules": "a"},
		preamble: `modprobe() { [ "$3" != wireguard ]; }`,
		want:     func(f *hosts.Facts) { f.MissingModules = []string{"wireguard"} },
	},
	"no WireGuard in a container": {
		files:    files{"proc/self/a": "a"},
		preamble: `unshare() { echo "Error: Unknown device type." >&2; }`,
		want:     func(f *hosts.Facts) { f.MissingModules = []string{"wireguard"} },
	},
	"wireguard-go": {
		files:    files{"proc/modules": "a", "run/wireguard/slipway-wg.sock": "a"},
		preamble: `modprobe() { [ "$3" != wireguard ]; }`,
		want:     func(*hosts.Facts) {},
	},
	"routes of a VPN": {
		files: files{"proc/net/route": routeHead + defaultRoute + directRoutes +
			"tun0 0000F40A 0100000A 3 0 0 0 0000FFFF\ntun0 00000000 0100000A 3 0 0 0 00000080\n"},
		want: func(f *hosts.Facts) { f.System.Routes = []string{"10.244.0.0/16"} },
	},
	"node with another name and address": {
		files: files{
			"var/lib/slipway/host/done/install": "a", "var/lib/slipway/host/settings.json": `{"nodeAddress":"10.0.0.4"}`, "!unit-containerd": "active\n",
			"var/lib/kubelet/pki/kubelet-client-current.pem": kubeletCertificate("old"), "etc/default/kubelet": "A=--hostname-override=old",
			"proc/sys/net/ipv4/ip_forward": "0\n",
		},
		want: func(f *hosts.Facts) {
			f.System.NodeAddress, f.System.OtherAddresses, f.Leftovers = "10.0.0.4/24", nil, []string{"/var/lib/kubelet/pki"}
			f.Installed, f.NodeName, f.NamePinned, f.AddressLost, f.NoForwarding = true, "old", true, true, true
			f.Move.Reached = netip.MustParsePrefix("10.0.0.5/24")
		},
	},
	"control plane whose address changes again": {
		files: files{
			"var/lib/slipway/host/settings.json": `{"nodeAddress":"10.0.0.4","endpoint":{"address":"10.0.0.2"}}`, "var/lib/slipway/host/address/former": "a",
		},
		wanted: "9.0.1.1",
		want: func(f *hosts.Facts) {
			f.System.NodeAddress, f.AddressLost = "10.0.0.4/24", true
			f.Move = hosts.Move{
				Begun: true, Reached: netip.MustParsePrefix("10.0.0.5/24"), Chosen: netip.MustParsePrefix("9.0.1.1/16"), VirtualIP: netip.MustParseAddr("10.0.0.2"),
			}
		},
	},
	"node that forwards on each link": {
		files: files{
			"var/lib/slipway/host/done/install": "a", "!unit-containerd": "active\n",
			"proc/sys/net/ipv4/ip_forward": "0\n", "proc/sys/net/ipv4/conf/lo/forwarding": "1\n",
		},
		want: func(f *hosts.Facts) { f.Installed, f.System.OtherAddresses = true, nil },
	},
	"Docker": {
		files: files{"!bin/dockerd": "a", "!bin/containerd": "a", "var/lib/containerd/meta.db": "a"},
		want: func(f *hosts.Facts) {
			f.Runtimes, f.Leftovers = []string{"containerd", "dockerd"}, []string{"/var/lib/containerd/meta.db"}
		},
	},
	"k3s": {
		files: files{"var/lib/rancher/k3s/a": "a", "proc/net/tcp6": "  10: 00000000000000000000000000000000:192B 00000000000000000000000000000000:0000 0A 0:0\n"},
		want:  func(f *hosts.Facts) { f.Leftovers, f.Ports = []string{"/var/lib/rancher/k3s"}, []int{6443} },
	},
	"after kubeadm reset": {
		files: files{"etc/cni/net.d/10 old.conf": "a", "usr/bin/kubelet": "a"},
		want:  func(f *hosts.Facts) { f.Leftovers = []string{"/usr/bin/kubelet", "/etc/cni/net.d/10 old.conf"} },
	},
	"no default route":         {files: files{"proc/net/route": routeHead + directRoutes}, want: func(f *hosts.Facts) { f.NoDefaultRoute = true }},
	"address of the user":      {wanted: "9.0.1.1", want: onSecondInterface},
	"SSH to another interface": {preamble: `SSH_CONNECTION="9.0.0.9 50000 9.0.1.1 22"`, want: onSecondInterface},
	"SSH by IPv6":              {preamble: `SSH_CONNECTION="fd00::9 50000 fd00::5 22"`},
	"SSH by a tunnel":          {preamble: `SSH_CONNECTION="127.0.0.1 50000 127.0.0.1 22"`},
	"wrong address of the user": {
		wanted: "10.0.0.6", want: func(f *hosts.Facts) {
			f.System.NodeAddress, f.System.MACAddress, f.System.MTU, f.System.OtherAddresses = "", "", 0, []string{"9.0.1.1/16", "10.0.0.5/24"}
		},
	},
	"node with the virtual IP and stopped services": {
		files: files{
			"proc/net/fib_trie": localAddresses("10.0.0.2", "10.0.0.5"), "var/lib/slipway/host/claim": "id.1\nMachine a=b\n", "var/lib/slipway/host/done/install": "a",
			"var/lib/slipway/host/settings.json": `{"nodeAddress":"10.0.0.5","endpoint":{"address":"10.0.0.2"}}`, "!unit-containerd": "failed\n",
		},
		preamble: "SSH_CONNECTION=",
		want: func(f *hosts.Facts) {
			f.System.OtherAddresses = nil
			f.ClaimID, f.ClaimOwner, f.Installed, f.StoppedServices = "id.1", "Machine a=b", true, []string{"containerd", "slipway-endpoint"}
		},
	},
}

func TestInspection(t *testing.T) {
	for name, test := range inspections {
		t.Run(name, func(t *testing.T) {
			h := newHost(t)
			for path, content := range plainRoot {
				if _, replaced := test.files[path]; !replaced {
					h.write(h.root+"/"+path, content)
				}
			}
			for path, content := range test.files {
				full := h.root + "/" + path
				if path[0] == '!' {
					full = h.control + "/" + path[1:]
				}
				if h.check(os.RemoveAll(full)); content != "" {
					h.write(full, content)
				}
			}
			h.preamble = fixedTools + test.preamble
			before, want := h.tree(), plainFacts()
			if test.want != nil {
				test.want(&want)
			}
			got := must(factsOf(must(read(t.Context(), h, inspectScript)), test.wanted, time.Unix(inspectedAt, 0), time.Unix(inspectedAt+2, 0)))
			if diff := cmp.Diff(want, got, cmpopts.EquateEmpty(), cmpopts.EquateComparable(hosts.Move{})); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
			if h.tree() != before {
				t.Error("the inspection changed the host")
			}
		})
	}
}

func TestDamagedClaimFile(t *testing.T) {
	h := newHost(t)
	for _, content := range []string{"", "\x00\x00", "an id\n"} {
		h.write(h.state("claim"), content)
		if _, err := h.client().Inspect(t.Context(), theHost); err == nil || !strings.Contains(err.Error(), "claim on the host is damaged") {
			t.Errorf("%q: got %v", content, err)
		}
	}
}

func FuzzFacts(f *testing.F) {
	f.Add("hostname=a\r\x1b\nmemory=99999999999999999999 kB\ncpus=-1\ntime=9999999999999\nspace=9223372036854775807 3 -1\ndisk a=999999999999999999\nend=", "")
	f.Add("route="+defaultRoute+"route="+directRoutes+"address=10.0.0.5\naddress=fd00::1%a\nconnection=a b fd00::1%a\nclaim=a\nend=\n", "")
	f.Add(strings.Repeat("leftover=é\xff\n", 100)+"end=", "10.0.0.5")
	f.Add("done=install\nkubelet-certificate=-----BEGIN CERTIFICATE-----\nmodule=a missing\nnftables=log drop\ncgroup2=cpu\nnoexec=/\nend=", "")
	f.Fuzz(func(t *testing.T, text, wanted string) {
		found, err := parseReport(text)
		if err != nil {
			return
		}
		facts, _ := factsOf(found, wanted, time.Unix(inspectedAt, 0), time.Unix(inspectedAt, 0))
		system := facts.System
		if system.CPUs < 0 || system.MTU < 0 || system.Memory.Sign() < 0 || system.Storage.Sign() < 0 ||
			system.NodeAddress != "" && !hosts.NodeAddress(system).Addr().Is4() {
			t.Errorf("the system is %+v", system)
		}
		for _, finding := range hosts.CheckFree(theHost, facts, nil) {
			if text := finding.Message; len(text) > 11_000 || !utf8.ValidString(text) || strings.ContainsAny(text, "\x00\x1b\r\n") {
				t.Errorf("a finding has the message %q", text)
			}
		}
	})
}
