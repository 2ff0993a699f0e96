// SPDX-License-Identifier: Apache-2.0

package vm_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/slipway-project/slipway/test/programs"
	"github.com/slipway-project/slipway/test/testhosts"
	"github.com/slipway-project/slipway/test/vm"
)

const (
	// versionVariable contains the version of Kubernetes.
	versionVariable   = "SLIPWAY_TEST_VM_VERSION"
	kubectl           = "./kubectl --kubeconfig one.kubeconfig --request-timeout 1m"
	managementKubectl = "./kubectl --kubeconfig home/kubeconfig"
)

// server is a machine that a management cluster on this host uses as a Host.
type server struct {
	*management
	machine *vm.Machine
	version string
}

// administer makes the machine a usual server. Timers would change files, and the default timeout would make the reboot slow.
const administer = `set -e
useradd --create-home --shell /bin/bash admin
cp -r /root/.ssh /home/admin && chown -R admin: /home/admin/.ssh
echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin
echo nameserver ` + vm.Nowhere + ` >/etc/resolv.conf
fallocate --length 256M /swap && chmod 0600 /swap && mkswap --quiet /swap
echo '/swap none swap sw 0 0' >>/etc/fstab
echo DefaultTimeoutStopSec=5s >>/etc/systemd/system.conf
systemctl mask timers.target && systemctl stop '*.timer'
systemctl start swap.swap`

func TestHost(t *testing.T) {
	program, version := os.Getenv(programs.SlipwayVariable), os.Getenv(versionVariable)
	if version == "" {
		t.Skip("runs an emulated machine: run make e2e-long SHARD=vm-host")
	}
	s := server{management: startManagement(t, program, version), version: version}
	s.machine = vm.Start(t, vm.Options{Packages: []string{"nftables"}, Tap: true})
	t.Cleanup(s.explainFailure)
	s.machine.Run(administer)
	before := s.state()

	s.add()
	s.createCluster()
	s.awaitNode()

	const identities = managementKubectl + " get machines -o jsonpath='{.items[0].metadata.uid} {.items[*].metadata.name} {.items[*].metadata.deletionTimestamp}'"
	machines := s.run(identities)
	s.reboot()
	s.awaitNode()
	s.testPod("probe")
	if s.run(identities) != machines {
		t.Error("the reboot has replaced the Machine")
	}

	s.run("slipway delete cluster one")
	s.await(`slipway host list | grep Available && [ -z "$(` + managementKubectl + ` get clusters -o name)" ]`)
	if changes := before.Changes(s.state()); len(changes) > 0 {
		t.Errorf("the host differs after the deletion:\n%s", strings.Join(changes, "\n"))
	}
}

// await keeps the machine's slow clock right while it waits for a command, because the machine must accept new certificates.
func (s server) await(command string) string {
	s.t.Helper()
	return s.waitFor(patience, command, s.machine.SetClock)
}

func (s server) add() {
	s.machine.SetClock()
	s.run("slipway host add admin@" + s.machine.Address + " --key " + s.machine.KeyFile() + " --host-key " + ssh.FingerprintSHA256(s.machine.HostKey))
	// The clock may be some seconds behind again.
	const findings = `{range .items[0].status.findings[?(@.check!="Clock")]}{.check}:{.severity} {end}`
	got := s.run(managementKubectl + " get hosts -o jsonpath='" + findings + "{.items[0].status.state}{.items[0].status.system.container}'")
	if want := "Swap:Warning Available"; got != want {
		s.t.Fatalf("the Host reports %q; want %q", got, want)
	}
}

func (s server) createCluster() {
	// Under emulation, the optional add-ons would take processor time from the control plane.
	s.write("one.yaml", forEmulation(s.run("slipway create cluster one --addons none --provider hosts --endpoint "+vm.FreeAddress+
		" --control-plane-machine-count 1 --worker-machine-count 0 --dry-run -o yaml --kubernetes-version "+s.version)))
	s.run("slipway create -f one.yaml")
	s.await("slipway get kubeconfig one --output-file one.kubeconfig")
	expect(s.t, s.run("grep server: one.kubeconfig"), "https://"+vm.FreeAddress+":6443")
}

// rebootScript repeats only the wait for the node, which emulation can make longer than the controllers allow.
const rebootScript = `slipway rollout reboot one --allow-outage --patch-command 'cat /proc/sys/kernel/random/boot_id' --wait=24m >reboot.log 2>&1 ||
  { grep -q 'has rebooted, but' reboot.log && slipway rollout reboot one --retry --wait=10m >>reboot.log 2>&1; }
echo "exit code $?" >>reboot.log`

// reboot runs the command in the background, because the machine's clock needs care meanwhile.
func (s server) reboot() {
	before := s.machine.Run("cat /proc/sys/kernel/random/boot_id")
	s.write("reboot.sh", rebootScript)
	s.run("sh reboot.sh >/dev/null 2>&1 &")
	if output := s.await("grep -q '^exit code' reboot.log; ended=$?; cat reboot.log; exit $ended"); !strings.HasSuffix(output, "exit code 0") {
		s.t.Fatal("slipway rollout reboot has failed")
	}
	patched := s.machine.WaitFor(time.Minute, "cat /var/lib/slipway/host/patch/*/output") // the test's connection may be from the last boot
	if after := s.machine.Run("cat /proc/sys/kernel/random/boot_id"); patched != before || after == before {
		s.t.Errorf("the boot ID was %s, then %s for the patch command, and is %s", before, patched, after)
	}
}

// awaitNode waits for the Node of the current boot, and for the cluster.
func (s server) awaitNode() {
	boot := s.machine.Run("cat /proc/sys/kernel/random/boot_id")
	s.await(kubectl + ` get node debian -o jsonpath='{.status.nodeInfo.bootID} {.status.conditions[?(@.type=="Ready")].status}' | grep '` + boot + " True'")
	s.await(`slipway why cluster/one -o json | grep '"done": true'`)
}

// testPod runs a Pod that resolves the name of a Service and finds its limits in effect.
func (s server) testPod(pod string) {
	s.await(kubectl + " taint node debian node-role.kubernetes.io/control-plane:NoSchedule- 2>&1 | grep -e untainted -e 'not found'")
	image := s.machine.Run("cat /opt/slipway-host/pause-image")
	s.write("pod.yaml", fmt.Sprintf(podManifest, pod, image, "memory.swap.max /proc/self/attr/current"))
	s.await(kubectl + " apply --validate=false -f pod.yaml")
	s.await(kubectl + " get pod " + pod + " | grep Completed")
	expect(s.t, s.await(kubectl+" logs "+pod), "10.96.0.1", "kubernetes.default.svc.cluster.local",
		"memory.max:67108864", "cpu.max:50000 100000", "memory.swap.max:0", "cri-containerd.apparmor.d (enforce)")
	// The values of the kubelet and of kube-proxy show that the deletion has something to undo.
	const kernel = "cat /proc/swaps; cut -d ' ' -f 1 /proc/modules | xargs; ip -brief address; " +
		"sysctl kernel.panic net.netfilter.nf_conntrack_tcp_timeout_established"
	expect(s.t, s.machine.Run(kernel), "/swap", "br_netfilter", vm.FreeAddress+"/32", "kernel.panic = 10", "established = 86400")
}

func (s server) explainFailure() {
	if !s.t.Failed() {
		return
	}
	for _, command := range []string{"slipway why cluster/one", "slipway host list", kubectl + " get pods -A -o wide", "tail -n 30 home/logs/slipway.log"} {
		output, _ := s.try(command)
		s.t.Logf("# %s\n%s", command, output)
	}
	output, _ := s.machine.Try("tail /var/lib/slipway/bootstrap/output; journalctl --lines 30 --unit kubelet --unit 'slipway-*'")
	s.t.Log(output)
}

// stateParts are the commands that describe a host. They leave out logs, sudo's record of a first use, counters and random values.
var stateParts = []struct{ name, command string }{
	{"files", `find / -xdev \( -path /var/log/journal -o -path '*/tmp/systemd-private-*' -o -name .sudo_as_admin_successful \) -prune ` +
		`-o \( -type d -o -path '/var/log/*tmp' -o -path /var/log/lastlog \) -printf '%p %M %U:%G\n' -o -printf '%p %M %U:%G %s %l\n'; ` +
		`find /run -maxdepth 1; find /etc -type f -exec md5sum {} +`},
	{"units", `systemctl list-unit-files --no-legend | awk '!/^session-/ { print $1, $2 }'; ` +
		`systemctl list-units --no-legend --plain --type service,slice,scope --state running,failed | awk '!/^(session-|user[@-])/ { print $1, $4 }'`},
	{"cgroups", "find /sys/fs/cgroup -maxdepth 1 -type d"},
	{"rules", "nft list ruleset; ip rule"},
	{"addresses and routes", "ip -brief address; ip route show table all; ip netns"},
	{"mounts", "findmnt --raw --output TARGET,SOURCE,FSTYPE | grep -v -e ^/run/user/ -e '^/proc/sys/fs/binfmt_misc binfmt_misc'; cut -d ' ' -f 1 /proc/swaps"},
	// The kernel loads others by itself, as for a veth pair.
	{"modules", "cut -d ' ' -f 1 /proc/modules | sed -En '/^(overlay|br_netfilter|bridge|stp|llc|nf_conntrack|nf_defrag_ipv[46])$/p'"},
	{"AppArmor profiles", "cat /sys/kernel/security/apparmor/profiles"},
	{"sysctls", `sysctl --all | grep -Ev '^(fs\.(dentry-state|file-nr|inode-|quota\.)|kernel\.(random\.|ns_last_pid|pty\.nr)|net\.core\.netdev_rss_key)'`},
}

func (s server) state() (state testhosts.State) {
	for _, part := range stateParts {
		output, err := s.machine.Try(part.command)
		if err != nil {
			s.t.Fatalf("read %s: %v\n%s", part.name, err, output)
		}
		lines := strings.Split(output, "\n")
		s.t.Logf("%s: %d lines", part.name, len(lines))
		for _, line := range lines {
			state = append(state, part.name+": "+line)
		}
	}
	slices.Sort(state)
	return state
}
