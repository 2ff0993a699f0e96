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

	"github.com/slipway-project/slipway/test/manual"
	"github.com/slipway-project/slipway/test/programs"
	"github.com/slipway-project/slipway/test/testhosts"
	"github.com/slipway-project/slipway/test/vm"
)

const (
	// versionVariable contains the version of Kubernetes.
	versionVariable   = "SLIPWAY_TEST_VM_VERSION"
	managementKubectl = "./kubectl --kubeconfig home/kubeconfig"
	readBootID        = "cat /proc/sys/kernel/random/boot_id"
)

// server is a machine that a management cluster on this host uses as a Host.
type server struct {
	*management
	machine *vm.Machine
	// cluster is the one that has the Host now, and kubectl the command for it.
	cluster, kubectl string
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

// TestHost takes a German server through the life of the cluster for rented servers, and then of one with a virtual IP.
func TestHost(t *testing.T) {
	program, version := os.Getenv(programs.SlipwayVariable), os.Getenv(versionVariable)
	if version == "" {
		t.Skip("runs an emulated machine: run make e2e-long SHARD=vm-host")
	}
	s := &server{management: startManagement(t, program, version)}
	s.machine = vm.Start(t, vm.Options{Packages: []string{"nftables", "locales", "util-linux-locales"}, Locale: "de_DE.UTF-8", Tap: true})
	// The machine's clock is slow, and it must accept new certificates.
	s.meanwhile = s.machine.SetClock
	t.Cleanup(func() {
		s.explainFailure()
		s.meanwhile = func() {} // the machine ends before the management cluster
	})
	s.machine.Run(administer)
	expect(t, s.machine.Run("systemd-run --quiet --wait --pipe --collect locale --keyword-name decimal_point"), `decimal_point=","`)
	before := s.state()
	s.add()

	s.testRentedCluster()
	s.deleteCluster(before)
	s.testVirtualIP(version)
	s.deleteCluster(before)
}

func (s *server) await(command string) string {
	s.t.Helper()
	return s.waitFor(patience, command)
}

func (s *server) add() {
	s.machine.SetClock()
	s.run("slipway host add admin@" + s.machine.Address + " --key " + s.machine.KeyFile() + " --host-key " + ssh.FingerprintSHA256(s.machine.HostKey))
	// The clock may be some seconds behind again.
	const findings = `{range .items[0].status.findings[?(@.check!="Clock")]}{.check}:{.severity} {end}`
	got := s.run(managementKubectl + " get hosts -o jsonpath='" + findings + "{.items[0].status.state}{.items[0].status.system.container}'")
	if want := "Swap:Warning Available"; got != want {
		s.t.Fatalf("the Host reports %q; want %q", got, want)
	}
}

func (s *server) testRentedCluster() {
	// The tunnel asks no name server for the name of the API.
	s.cluster, s.kubectl = "prod", "slipway tunnel prod -- ./kubectl --request-timeout 1m"
	s.write("prod.yaml", s.rentedFile())
	s.run("slipway apply -f prod.yaml --yes --wait=" + patience.String())
	s.awaitNode()
	s.startApplication()
	s.testRestore(s.testFrozenBackup())
	s.run(managementKubectl + " delete -f volumes.yaml") // its rule would match no claim of the next cluster

	rows := s.awaitRowsAfter("")
	s.reboot()
	if found := s.awaitStart(); !strings.HasPrefix(found, rows) {
		s.t.Errorf("the application had written\n%s\nbefore the reboot, and has found\n%s", rows, found)
	}
	s.testPod()
	s.testAddons()
	// The values of the kubelet and of kube-proxy show that the deletion has something to undo.
	const kernel = "cat /proc/swaps; cut -d ' ' -f 1 /proc/modules | xargs; sysctl kernel.panic net.netfilter.nf_conntrack_tcp_timeout_established"
	expect(s.t, s.machine.Run(kernel), "/swap", "br_netfilter", "kernel.panic = 10", "established = 86400")
	expect(s.t, s.machine.Run("ip -brief link show up type wireguard"), "slipway-wg")
	expect(s.t, s.machine.Run("xargs --null </proc/$(systemctl show --property MainPID --value kubelet)/environ"), "LANG=de_DE.UTF-8", "LC_ALL=C")
}

// rentedFile returns the file of the guide, for one server.
func (s *server) rentedFile() string {
	page, err := os.ReadFile("../../docs/guides/rented-servers.md")
	if err != nil {
		s.t.Fatal(err)
	}
	blocks, _ := manual.Parse(string(page))
	at := slices.IndexFunc(blocks, func(block manual.Block) bool { return block.File() == "prod.yaml" })
	if at < 0 || strings.Count(blocks[at].Text, "replicas: 3") != 1 {
		s.t.Fatal("the guide has no prod.yaml with three control planes")
	}
	return strings.Replace(blocks[at].Text, "replicas: 3", "replicas: 1", 1)
}

// testVirtualIP has no add-ons, which would only take time.
func (s *server) testVirtualIP(version string) {
	s.cluster, s.kubectl = "one", "./kubectl --kubeconfig one.kubeconfig --request-timeout 1m"
	s.write("one.yaml", forEmulation(s.run("slipway create cluster one --addons none --provider hosts --endpoint "+vm.FreeAddress+
		" --control-plane-machine-count 1 --worker-machine-count 0 --dry-run -o yaml --kubernetes-version "+version)))
	s.run("slipway create -f one.yaml")
	s.await("slipway get kubeconfig one --output-file one.kubeconfig")
	expect(s.t, s.run("grep server: one.kubeconfig"), "https://"+vm.FreeAddress+":6443")
	s.awaitNode()
	s.reboot()
	expect(s.t, s.machine.Run("ip -brief address"), vm.FreeAddress+"/32")
}

func (s *server) deleteCluster(before testhosts.State) {
	s.run("slipway delete cluster " + s.cluster)
	s.await(`slipway host list | grep Available && [ -z "$(` + managementKubectl + ` get clusters -o name)" ]`)
	if changes := before.Changes(s.state()); len(changes) > 0 {
		s.t.Errorf("the host differs after the deletion of %s:\n%s", s.cluster, strings.Join(changes, "\n"))
	}
}

// rebootScript repeats only the wait for the node, which emulation can make longer than the controllers allow.
const rebootScript = `slipway rollout reboot %[1]s --allow-outage --patch-command '` + readBootID + `' --wait=24m >reboot.log 2>&1 ||
  { grep -q 'has rebooted, but' reboot.log && slipway rollout reboot %[1]s --retry --wait=10m >>reboot.log 2>&1; }
code=$?; cat reboot.log; exit $code`

// reboot returns when the cluster is back.
func (s *server) reboot() {
	const identities = managementKubectl + " get machines -o jsonpath='{.items[0].metadata.uid} {.items[*].metadata.name} {.items[*].metadata.deletionTimestamp}'"
	machines, before := s.run(identities), s.machine.Run(readBootID)
	s.run(fmt.Sprintf(rebootScript, s.cluster))
	patched := s.machine.WaitFor(time.Minute, "cat /var/lib/slipway/host/patch/*/output") // the test's connection may be from the last boot
	if after := s.machine.Run(readBootID); patched != before || after == before {
		s.t.Errorf("the boot ID was %s, then %s for the patch command, and is %s", before, patched, after)
	}
	s.awaitNode()
	if s.run(identities) != machines {
		s.t.Error("the reboot has replaced the Machine")
	}
}

// awaitNode waits for the Node of the current boot, and for the cluster.
func (s *server) awaitNode() {
	boot := s.machine.Run(readBootID)
	s.await(s.kubectl + ` get node debian -o jsonpath='{.status.nodeInfo.bootID} {.status.conditions[?(@.type=="Ready")].status}' | grep '` + boot + " True'")
	s.await("slipway why cluster/" + s.cluster + ` -o json | grep '"done": true'`)
}

// testPod runs a Pod that resolves the name of a Service and finds its limits in effect.
func (s *server) testPod() {
	image := s.machine.Run("cat /opt/slipway-host/pause-image")
	s.write("pod.yaml", fmt.Sprintf(podManifest, "probe", image, "memory.swap.max /proc/self/attr/current"))
	s.await(s.kubectl + " apply --validate=false -f pod.yaml")
	s.await(s.kubectl + " get pod probe | grep Completed")
	expect(s.t, s.await(s.kubectl+" logs probe"), "10.96.0.1", "kubernetes.default.svc.cluster.local",
		"memory.max:67108864", "cpu.max:50000 100000", "memory.swap.max:0", "cri-containerd.apparmor.d (enforce)")
}

// testAddons looks at each result, because the command skips the check of a missing add-on.
func (s *server) testAddons() {
	output, err := s.try("slipway check cluster prod --timeout 10m")
	s.t.Log(output)
	if err != nil {
		s.t.Errorf("slipway check cluster: %v", err)
	}
	expect(s.t, strings.Join(strings.Fields(output), " "), "policy passed", "volume passed", "load-balancer passed", "metrics passed", "encryption passed")
}

func (s *server) explainFailure() {
	if !s.t.Failed() {
		return
	}
	for _, command := range []string{
		"slipway why cluster/" + s.cluster, "slipway host list", s.kubectl + " get pods -A -o wide",
		s.kubectl + " get events -A --field-selector type=Warning", "tail -n 30 home/logs/slipway.log",
	} {
		output, _ := s.try(command)
		s.t.Logf("# %s\n%s", command, output)
	}
	output, _ := s.machine.Try("tail /var/lib/slipway/bootstrap/output; journalctl --lines 30 --unit kubelet --unit 'slipway-*'")
	s.t.Log(output)
}
