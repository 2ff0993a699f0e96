// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/testhosts"
)

// hostFaults are faults of a free host, with scripts that cause and repair them.
var hostFaults = []struct {
	name, cause, repair string
	// reboot ends the connection that the controllers have.
	reboot          bool
	message, remedy string
}{
	{
		name: "sudo wants a password", cause: "sed -i 's/NOPASSWD:/PASSWD:/' /etc/sudoers.d/admin", repair: "sed -i 's/PASSWD:/NOPASSWD:/' /etc/sudoers.d/admin",
		message: "sudo wants a password from admin", remedy: "NOPASSWD: ALL",
	},
	{
		name: "another host key", reboot: true, message: "has the key SHA256:", remedy: "accept the new key with slipway host add",
		cause:  "cp -a /etc/ssh /root/ssh; rm /etc/ssh/ssh_host_*; ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key",
		repair: "rm -r /etc/ssh; mv /root/ssh /etc/ssh",
	},
	{
		name: "old cluster", cause: "mkdir -p /etc/kubernetes/pki /var/lib/etcd/member", repair: "rm -r /etc/kubernetes /var/lib/etcd",
		message: "files of another cluster: /etc/kubernetes/pki, /var/lib/etcd/member", remedy: "kubeadm reset",
	},
	{
		name: "another runtime", cause: "cp /usr/bin/true /usr/bin/dockerd", repair: "rm /usr/bin/dockerd",
		message: "another container runtime is installed: dockerd", remedy: "uninstall it",
	},
	{
		name: "firewall", repair: "nft delete table inet wall", message: "a firewall", remedy: "nft insert rule inet wall input",
		cause: "nft 'table inet wall { chain input { type filter hook input priority 0; policy drop; tcp dport 22 accept; }; }'",
	},
}

// TestHostsFaults gives a host real faults, first while it is free, then on its way to a node.
func TestHostsFaults(t *testing.T) {
	long.Case(t)
	host, clone := &testhosts.Host{Name: "faulty"}, &testhosts.Host{Name: "clone"}
	p := newHostPool(t, host, clone)
	p.add(nil, host)
	for _, fault := range hostFaults {
		p.step(fault.name, func(*testing.T) {
			change := func(script string) {
				if p.on(host, script); fault.reboot {
					p.reboot(host)
				}
			}
			change(fault.cause)
			p.expectFinding(host, fault.message, fault.remedy)
			change(fault.repair)
			p.mustSlipway("host", "check", p.object(host).Name)
		})
	}
	p.step("off", func(t *testing.T) {
		p.must(host.PowerOff(t.Context()))
		p.expectFinding(host, host.Address, "check that the host is on")
		p.must(host.PowerOn(t.Context()))
		p.waitForHost(host, hostsv1.HostAvailable)
	})
	p.step("cloned machine id", func(*testing.T) {
		p.on(clone, "echo "+p.on(host, "cat /etc/machine-id")+" >/etc/machine-id")
		p.slipway(p.addArguments(nil, clone)...)
		p.expectFinding(clone, "has the same machine ID", "systemd-machine-id-setup")
		p.waitForHost(host, hostsv1.HostUnfit)
		p.mustSlipway("host", "remove", p.object(clone).Name)
		p.waitForHost(host, hostsv1.HostAvailable)
	})
	delete(p.hosts, clone.Name)

	p.step("installation", func(*testing.T) { p.testInstallationFaults(host) })
	if t.Failed() {
		return
	}
	p.step("second management cluster", func(t *testing.T) {
		second := startManagementCluster(t)
		second.slipway(p.addArguments(nil, host)...)
		second.waitForHost(host, hostsv1.HostForeign)
		second.expectFinding(host, "of Cluster demo", "delete that machine in its management cluster")
	})
	p.step("reboot during the bootstrap", func(t *testing.T) {
		p.reboot(host)
		p.waitForHostMachine("bootstrap was interrupted", "delete Machine")
		p.kill()
		p.startForeground()
		p.waitUntilReady()
		p.mustSlipway("host", "check", p.object(host).Name)
		p.waitForHostMachine("bootstrap was interrupted", "delete Machine")
		if got := p.on(host, "cat /etc/motd"); got != "runs\nrun" {
			t.Errorf("the runs of the bootstrap have left %q; want one", got)
		}
	})
	p.deleteAndCompare("demo")
}

// expectFinding expects slipway host check to fail with a message and its remedy.
func (m *managementCluster) expectFinding(host *testhosts.Host, message, remedy string) {
	m.t.Helper()
	got := m.slipway("host", "check", m.object(host).Name)
	if text := strings.Join(strings.Fields(got.stdout+got.stderr), " "); got.exitCode == 0 || !containsAll(text, []string{message, remedy}) {
		m.t.Errorf("want an error with %q and %q, got %s", message, remedy, got)
		return
	}
	logf(m.t, "%s", got)
}

// waitForHostMachine waits until the conditions of the only HostMachine contain all parts.
func (p *hostPool) waitForHostMachine(parts ...string) {
	p.t.Helper()
	eventually(p.t, hostTimeout, fmt.Sprintf("the HostMachine reports %q", parts), func() string {
		list := &hostsv1.HostMachineList{}
		if err := p.api.List(p.t.Context(), list); err != nil || len(list.Items) != 1 {
			return fmt.Sprintf("%d HostMachines, %v", len(list.Items), err)
		}
		text := formatConditions(list.Items[0].Status.Conditions)
		if !containsAll(text, parts) {
			return text
		}
		logf(p.t, "%s", text)
		return ""
	})
}

// freezeScript stops the processes whose command line matches a pattern as soon as a condition holds, so that a reboot hits their middle.
const freezeScript = `systemd-run --quiet --unit=freeze --property=Nice=-20 bash -c 'until %s; do sleep 0.01; done
kill -STOP $$(grep -las "^%s" /proc/[0-9]*/cmdline | cut -d / -f 3) && touch /run/frozen'`

func (p *hostPool) rebootWhenFrozen(host *testhosts.Host) {
	p.t.Helper()
	eventually(p.t, hostTimeout, "the work on the host is stopped in its middle", func() string {
		if _, err := host.Run(p.t.Context(), "test -e /run/frozen -a ! -e /var/lib/slipway/host/done/install"); err != nil {
			return err.Error()
		}
		return ""
	})
	p.reboot(host)
}

// testInstallationFaults leads a host through a reboot during the upload, a full disk, and a reboot during the installation, to a
// bootstrap that does not end.
func (p *hostPool) testInstallationFaults(host *testhosts.Host) {
	p.on(host, "cp /etc/fstab /root; echo 'tmpfs /opt tmpfs size=32m,mode=755' >>/etc/fstab; mount /opt")
	name := p.object(host).Name
	p.mustKubectl("", "patch", "host", name, "--type=json", "--patch", `[{"op": "add", "path": "/spec/ignoreChecks", "value": ["CgroupV2"]}]`)
	p.expectFinding(host, "/opt has less than", "free some space")
	p.mustKubectl("", "patch", "host", name, "--type=json", "--patch", `[{"op": "add", "path": "/spec/ignoreChecks/-", "value": "Disk"}]`)
	p.waitForHost(host, hostsv1.HostAvailable)

	p.on(host, fmt.Sprintf(freezeScript, "find /var/lib/slipway/host/incoming -size +20M | grep -q .", "dd"))
	p.applyCluster("demo", 0, `{files: [{path: /etc/motd, content: "runs\n"}], preKubeadmCommands: ["echo run >>/etc/motd; sleep 3600"]}`)
	p.rebootWhenFrozen(host)
	p.waitForHostMachine("InstallationFailed", "/opt/slipway-host", "Free ")
	log, err := os.ReadFile(p.foregroundLog())
	p.must(err)
	if !regexp.MustCompile(`send the binaries of \S+ to Host \S+ from byte [1-9]`).Match(log) {
		p.t.Error("the upload did not continue where it was interrupted")
	}

	p.on(host, fmt.Sprintf(freezeScript, "test -d /opt/slipway-host/unverified/bin", "/opt/slipway-host/slipway-host")+"\nmv /root/fstab /etc; umount --lazy /opt")
	p.rebootWhenFrozen(host)
	p.waitForHostMachine("sleep 3600")
}
