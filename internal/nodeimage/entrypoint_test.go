// SPDX-License-Identifier: Apache-2.0

package nodeimage

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/nodeimage/gobuild"
	"github.com/slipway-project/slipway/test/buildtest"
)

func entrypointScript(t *testing.T) string {
	t.Helper()
	script, err := files.ReadFile("files/entrypoint")
	if err != nil {
		t.Fatal(err)
	}
	return string(script)
}

func TestEntrypointIsShell(t *testing.T) {
	shell, err := exec.LookPath("bash")
	if err != nil {
		t.Skip(err)
	}
	if _, err := (gobuild.Command{Program: shell, Args: []string{"-n"}, Stdin: strings.NewReader(entrypointScript(t))}).Run(t.Context()); err != nil {
		t.Error(err)
	}
}

// entrypointSteps are the lines of the entry point that call its functions.
var entrypointSteps = regexp.MustCompile(`(?m)^restore_owners / /var\n(.*\n)*`)

// absolutePaths are the paths of a node that the functions read and write.
var absolutePaths = strings.NewReplacer(
	"/proc/sys/net/", "$ROOT/proc/sys/net/", "/proc/sys/kernel/", "$ROOT/proc/sys/kernel/", "/etc/", "$ROOT/etc/",
	"/kind/", "$ROOT/kind/", "/var/", "$ROOT/var/", "/sys/class/", "$ROOT/sys/class/", "/proc/self/", "$ROOT/proc/self/",
	"/sys/fs/", "$ROOT/sys/fs/",
)

// entrypointNode is a directory that the functions of the entry point use as the node's root, with
// stubs for the node's programs. Each stub appends its arguments to "calls".
type entrypointNode struct {
	t    *testing.T
	root string
}

func newEntrypointNode(t *testing.T, files, stubs map[string]string) entrypointNode {
	t.Helper()
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip(err)
	}
	n := entrypointNode{t, buildtest.WriteTree(t, files)}
	for name, script := range stubs {
		text := "#!/bin/bash\necho \"" + name + " $*\" >> \"$ROOT/calls\"\n" + script + "\n"
		if err := filetree.WriteFile(n.root, "stubs/"+name, []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return n
}

// run calls a function of the entry point and returns the stubs' calls.
func (n entrypointNode) run(function string) []string {
	n.t.Helper()
	script := entrypointScript(n.t)
	if !entrypointSteps.MatchString(script) {
		n.t.Fatal("the entry point does not end with its steps")
	}
	script = absolutePaths.Replace(entrypointSteps.ReplaceAllString(script, "")) + function + "\n"
	_ = os.Remove(filepath.Join(n.root, "calls"))
	_, err := gobuild.Command{
		Program: "bash", Stdin: strings.NewReader(script),
		Env: []string{"ROOT=" + n.root, "PATH=" + filepath.Join(n.root, "stubs") + ":" + os.Getenv("PATH")},
	}.Run(n.t.Context())
	if err != nil {
		n.t.Fatal(err)
	}
	calls, err := os.ReadFile(filepath.Join(n.root, "calls"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		n.t.Fatal(err)
	}
	return strings.Split(strings.TrimSpace(string(calls)), "\n")
}

func (n entrypointNode) expectFile(path, want string) {
	n.t.Helper()
	got, err := os.ReadFile(filepath.Join(n.root, path))
	if err != nil {
		n.t.Error(err)
	} else if diff := cmp.Diff(want, string(got)); diff != "" {
		n.t.Errorf("%s: %s", path, diff)
	}
}

// The kernel refuses controllers while the group has processes. Here a directory in place of the file does that, until a process
// that arrived late has been moved too.
func TestEntrypointDelegatesCgroups(t *testing.T) {
	const group = "sys/fs/cgroup/"
	n := newEntrypointNode(t, map[string]string{
		group + "cgroup.controllers": "cpu memory pids\n", group + "cgroup.procs": "1\n7\n", group + "cgroup.subtree_control/busy": "",
	}, map[string]string{"sleep": `cd "$ROOT/` + group + `"
if grep -qx 9 init.scope/cgroup.procs; then rm -r cgroup.subtree_control; : > cgroup.procs; else echo 9 > cgroup.procs; fi`})
	n.run("delegate_cgroups")
	n.expectFile(group+"init.scope/cgroup.procs", "1\n7\n9\n")
	n.expectFile(group+"cgroup.subtree_control", "+cpu +memory +pids\n")

	steps := strings.Fields(entrypointSteps.FindString(entrypointScript(t)))
	if slices.Index(steps, "delegate_cgroups") != slices.Index(steps, "make_mounts_writable")+1 {
		t.Errorf("the groups are not prepared as soon as they are writable: %v", steps)
	}
}

func TestEntrypointLeavesCgroupV1(t *testing.T) {
	n := newEntrypointNode(t, map[string]string{"sys/fs/cgroup/memory/cgroup.procs": "1\n"}, nil)
	n.run("delegate_cgroups")
	if entries, err := os.ReadDir(filepath.Join(n.root, "sys/fs/cgroup")); err != nil || len(entries) != 1 {
		t.Errorf("the hierarchies are %v, %v", entries, err)
	}
}

// engineRules are the rules that Docker adds to a container's network namespace for its DNS server.
const engineRules = `*nat
:DOCKER_OUTPUT - [0:0]
:DOCKER_POSTROUTING - [0:0]
-A OUTPUT -d 127.0.0.11/32 -j DOCKER_OUTPUT
-A POSTROUTING -d 127.0.0.11/32 -j DOCKER_POSTROUTING
-A DOCKER_OUTPUT -d 127.0.0.11/32 -p udp -m udp --dport 53 -j DNAT --to-destination 127.0.0.11:40000
-A DOCKER_POSTROUTING -s 127.0.0.11/32 -p udp -m udp --sport 40000 -j SNAT --to-source :53
COMMIT
`

func TestEntrypointMovesEngineDNS(t *testing.T) {
	files := map[string]string{
		"rules": engineRules, "route": "default via 172.18.0.1 dev eth0\n",
		"etc/resolv.conf": "nameserver 127.0.0.11\noptions ndots:0\n", "proc/sys/net/ipv4/conf/all/route_localnet": "0", "kind/x": "",
	}
	stubs := map[string]string{
		"iptables-save": `cat "$ROOT/rules"`, "iptables-restore": `cat > "$ROOT/restored"`,
		"ip": `[[ "$*" != "-4 route show default" ]] || cat "$ROOT/route"`, "nft": "exit 1",
	}
	moved := func(gateway string) string {
		return `*nat
:DOCKER_OUTPUT - [0:0]
:DOCKER_POSTROUTING - [0:0]
-A OUTPUT -d ` + gateway + `/32 -j DOCKER_OUTPUT
-A PREROUTING -d ` + gateway + `/32 -j DOCKER_OUTPUT
-A POSTROUTING -d ` + gateway + `/32 -j DOCKER_POSTROUTING
-A DOCKER_OUTPUT -d ` + gateway + `/32 -p udp -m udp --dport 53 -j DNAT --to-destination 127.0.0.11:40000
-A DOCKER_POSTROUTING -s 127.0.0.11/32 -p udp -m udp --sport 40000 -j SNAT --to-source ` + gateway + `:53
COMMIT
`
	}
	n := newEntrypointNode(t, files, stubs)
	// The second run simulates a restart: the engine has recreated its rules, but not the file.
	for range 2 {
		n.run("move_engine_dns")
		n.expectFile("restored", moved("172.18.0.1"))
		n.expectFile("etc/resolv.conf", "nameserver 172.18.0.1\noptions ndots:0\n")
		n.expectFile("proc/sys/net/ipv4/conf/all/route_localnet", "1\n")
	}

	files["route"] = ""
	n = newEntrypointNode(t, files, stubs)
	calls := n.run("move_engine_dns")
	n.expectFile("restored", moved("172.31.255.254"))
	if !strings.Contains(strings.Join(calls, "\n"), "ip route replace 172.31.255.254/32 dev lo") {
		t.Errorf("no gateway: %q", calls)
	}

	files["rules"] = "*nat\nCOMMIT\n" // an engine's default network has no DNS server of its own
	n = newEntrypointNode(t, files, stubs)
	if diff := cmp.Diff([]string{"iptables-save -t nat", "nft --numeric list table ip docker-dns"}, n.run("move_engine_dns")); diff != "" {
		t.Error(diff)
	}
	n.expectFile("etc/resolv.conf", files["etc/resolv.conf"])
}

// TestEntrypointMovesEngineDNSWithNftables has the table that Docker Engine 29 creates with --firewall-backend=nftables, as nft
// prints it.
func TestEntrypointMovesEngineDNSWithNftables(t *testing.T) {
	n := newEntrypointNode(t, map[string]string{
		"table": `table ip docker-dns {
	chain dns-dnat {
		type nat hook output priority -100; policy accept;
		ip daddr 127.0.0.11 udp dport 53 counter packets 0 bytes 0 dnat to 127.0.0.11:57793
		ip daddr 127.0.0.11 tcp dport 53 counter packets 0 bytes 0 dnat to 127.0.0.11:51063
	}

	chain dns-snat {
		type nat hook postrouting priority 100; policy accept;
		ip saddr 127.0.0.11 udp sport 57793 counter packets 0 bytes 0 snat to :53
		ip saddr 127.0.0.11 tcp sport 51063 counter packets 0 bytes 0 snat to :53
	}
}
`,
		"etc/resolv.conf": "nameserver 127.0.0.11\n", "proc/sys/net/ipv4/conf/all/route_localnet": "0", "kind/x": "",
	}, map[string]string{
		"iptables-save": "", "ip": "echo default via 172.18.0.1 dev eth0",
		"nft": `if [[ "$1" = --file ]]; then cat > "$ROOT/loaded"; else cat "$ROOT/table"; fi`,
	})
	n.run("move_engine_dns")
	n.expectFile("loaded", `table ip slipway-dns
delete table ip slipway-dns
table ip slipway-dns {
  chain prerouting {
    type nat hook prerouting priority -100
    ip daddr 172.18.0.1 udp dport 53 dnat to 127.0.0.11:57793
    ip daddr 172.18.0.1 tcp dport 53 dnat to 127.0.0.11:51063
  }
  chain output {
    type nat hook output priority -100
    ip daddr 172.18.0.1 udp dport 53 dnat to 127.0.0.11:57793
    ip daddr 172.18.0.1 tcp dport 53 dnat to 127.0.0.11:51063
  }
}
`)
	n.expectFile("etc/resolv.conf", "nameserver 172.18.0.1\n")
	n.expectFile("proc/sys/net/ipv4/conf/all/route_localnet", "1\n")
}

// TestEntrypointRestoresOwners has files as an engine with userns-remap creates them.
func TestEntrypointRestoresOwners(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root, which can change owners")
	}
	n := newEntrypointNode(t, map[string]string{
		"etc/passwd": "", "usr/bin/mount": "", "usr/bin/chage": "", "usr/lib/library": "", "var/own": "", "opt/program": "",
		"var/host [1] files/file": "", "etc/hostname": "",
	}, nil)
	mounts := ""
	for _, point := range []string{"", `/var/host\040[1]\040files`, "/etc/hostname"} {
		mounts += "36 35 98:0 / " + n.root + point + " rw,noatime - ext4 /dev/sda1 rw\n"
	}
	if err := filetree.WriteFile(n.root, "proc/self/mountinfo", []byte(mounts), 0o644); err != nil {
		t.Fatal(err)
	}
	const uids, gids = 100000, 200000
	err := filepath.WalkDir(n.root, func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Lchown(path, uids, gids))
	})
	for _, step := range []error{
		err, os.Chown(filepath.Join(n.root, "usr/bin/chage"), uids, gids+42), os.Chown(filepath.Join(n.root, "var/own"), 7, 8),
		os.Chmod(filepath.Join(n.root, "usr/bin/mount"), 0o755|os.ModeSetuid), os.Chmod(filepath.Join(n.root, "usr/bin/chage"), 0o755|os.ModeSetgid),
	} {
		if step != nil {
			t.Fatal(step)
		}
	}
	const list = `; cd "$ROOT" && find . '(' -path ./stubs -o -path ./proc ')' -prune -o ! -name calls -printf '%p %U:%G %m\n' | sort > "$ROOT/calls"`
	want := []string{
		". 0:0 755", "./etc 0:0 755", "./etc/hostname 100000:200000 644", "./etc/passwd 0:0 644", "./opt 0:0 755", "./opt/program 100000:200000 644", "./usr 0:0 755", "./usr/bin 0:0 755", "./usr/bin/chage 0:42 2755", "./usr/bin/mount 0:0 4755",
		"./usr/lib 0:0 755", "./usr/lib/library 100000:200000 644", "./var 0:0 755",
		"./var/host [1] files 100000:200000 755", "./var/host [1] files/file 100000:200000 644", "./var/own 7:8 644",
	}
	for range 2 { // the second run simulates a restart
		if diff := cmp.Diff(want, n.run(`restore_owners "$ROOT"`+list)); diff != "" {
			t.Error(diff)
		}
	}
}

func TestEntrypointSelectsIptables(t *testing.T) {
	for name, test := range map[string]struct {
		nft, legacy string // behavior of the stubs for both backends
		want        string
	}{
		"no rules":                     {"true", "true", "nft"},
		"the engine's rules in legacy": {"true", "echo '-A DOCKER_OUTPUT -d x'", "legacy"},
		"the engine's rules in nft":    {"echo '-A DOCKER_OUTPUT -d x'", "echo '-A DOCKER_OUTPUT -d x'", "nft"},
		"no nf_tables in the kernel":   {"false", "true", "legacy"},
	} {
		t.Run(name, func(t *testing.T) {
			other := map[string]string{"nft": "legacy", "legacy": "nft"}[test.want]
			n := newEntrypointNode(t, nil, map[string]string{
				"iptables-nft": test.nft, "iptables-nft-save": test.nft, "iptables-legacy-save": test.legacy,
				"readlink": "echo /usr/sbin/xtables-" + other, "update-alternatives": "",
			})
			var set []string
			for _, call := range n.run("select_iptables") {
				if strings.HasPrefix(call, "update-alternatives") {
					set = append(set, call)
				}
			}
			want := []string{
				"update-alternatives --quiet --set iptables /usr/sbin/iptables-" + test.want,
				"update-alternatives --quiet --set ip6tables /usr/sbin/ip6tables-" + test.want,
			}
			if diff := cmp.Diff(want, set); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestEntrypointCreatesIdentityOnce(t *testing.T) {
	n := newEntrypointNode(t, map[string]string{
		"proc/sys/kernel/random/uuid": "7f9c0a52-0000-4000-8000-1234567890ab\n", "kind/x": "", "etc/machine-id": "",
		"sys/class/dmi/id/product_uuid": "the host's",
	}, map[string]string{"mount": ""})
	first := n.run("make_identity")
	n.expectFile("etc/machine-id", "7f9c0a520000400080001234567890ab\n")
	n.expectFile("kind/product_uuid", "7f9c0a52-0000-4000-8000-1234567890ab\n")
	hidden := "mount -o ro,bind " + n.root + "/kind/product_uuid " + n.root + "/sys/class/dmi/id/product_uuid"
	if diff := cmp.Diff([]string{hidden}, first); diff != "" {
		t.Error(diff)
	}
	// A restart keeps the identity.
	if err := os.WriteFile(filepath.Join(n.root, "proc/sys/kernel/random/uuid"), []byte("another\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	n.run("make_identity")
	n.expectFile("etc/machine-id", "7f9c0a520000400080001234567890ab\n")
}
