// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"fmt"
	"slices"
	"strings"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

// CheckInUse returns the findings of a host that serves a machine. They do not affect the readiness of that machine.
func CheckInUse(host *hostsv1.Host, facts Facts) []hostsv1.Finding {
	f := &findings{ignored: host.Spec.IgnoreChecks}
	if len(facts.StoppedServices) > 0 {
		units := strings.Join(facts.StoppedServices, " ")
		f.fail(hostsv1.CheckServices, "services of the node do not run: "+units, fmt.Sprintf("run \"systemctl start %s\" on the host", units))
	}
	if facts.EndpointUser != "" {
		f.fail(hostsv1.CheckNetwork, fmt.Sprintf("the machine with the MAC address %s has the cluster's virtual IP", facts.EndpointUser),
			"create the cluster again with a free address, or remove it from that machine and run \"systemctl restart slipway-endpoint\" on the host")
	}
	f.checkInstallation(host, facts)
	f.checkDisks(host, facts)
	f.checkAddress(host, facts)
	f.checkChanges(facts)
	f.checkOperation(facts)
	return f.list
}

// checkChanges compares a host with the node that was installed on it.
func (f *findings) checkChanges(facts Facts) {
	if facts.NodeName != "" && facts.NodeName != facts.System.Hostname {
		message := fmt.Sprintf("the host name is %s, and its Node is %s", facts.System.Hostname, facts.NodeName)
		rename := fmt.Sprintf("run \"hostnamectl set-hostname %s && systemctl restart kubelet\" on the host", facts.NodeName)
		if facts.NamePinned {
			f.warn(hostsv1.CheckIdentity, message, "leave it, because the Node keeps its name, or "+rename)
		} else {
			f.fail(hostsv1.CheckIdentity, message+", which the kubelet loses when it restarts", rename)
		}
	}
	if facts.NoForwarding {
		f.fail(hostsv1.CheckNetwork, "the host does not forward the packets of Pods",
			"run \"echo 1 > /proc/sys/net/ipv4/ip_forward\" on the host, and delete the lines that set it to 0 in /etc/sysctl.conf and "+
				"/etc/sysctl.d; keep Slipway's own files there")
	}
	if facts.CgroupV1 && !slices.Contains(f.ignored, hostsv1.CheckCgroupV2) {
		f.fail(hostsv1.CheckCgroupV2, "the host now has cgroup v1, which its kubelet refuses", "boot it with systemd.unified_cgroup_hierarchy=1")
	}
}

// SystemOf returns the description for the status of a Host. A renamed host keeps the name of its Node there, because updates and restores
// use it. A name that the bootstrap data has given to the Node does not count.
func SystemOf(host *hostsv1.Host, facts Facts) hostsv1.HostSystem {
	system := facts.System
	short, _, _ := strings.Cut(system.Hostname, ".")
	if name := facts.NodeName; name != "" && (name == host.Status.System.Hostname || name == short) {
		system.Hostname = name
	}
	return system
}
