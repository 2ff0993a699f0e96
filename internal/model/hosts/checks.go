// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/version"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

const (
	// minFreeBytes has room for the upload, the programs, and etcd's first files. The kubelet evicts images below minFreePercent.
	minFreeBytes, minFreePercent = 4 << 30, 15
	// maxClockOffset leaves a margin to the five minutes by which certificates are backdated.
	maxClockOffset = 4 * time.Minute
	// noticeableClockOffset is above the precision of an inspection.
	noticeableClockOffset = 5 * time.Second
)

var minKernel = version.MajorMinor(5, 4)

// optionalModules maps the modules without which some clusters work to their users.
var optionalModules = map[string]string{
	"br_netfilter": "Pod networks with a bridge", "vxlan": "Pods in several subnets or in a cloud",
	wireGuardModule: "clusters with network.encrypt",
	"nft_ct":        "clusters with NetworkPolicies", "nft_fib_inet": "clusters with NetworkPolicies", "nf_conntrack_netlink": "clusters with NetworkPolicies",
}

// findings collects the results of checks. Messages have no figures that change all the time, because each change is a write.
type findings struct {
	ignored []hostsv1.Check
	list    []hostsv1.Finding
}

func (f *findings) fail(check hostsv1.Check, message, remedy string) {
	if slices.Contains(f.ignored, check) {
		f.warn(check, message+" (ignored)", remedy)
		return
	}
	if slices.Contains(hostsv1.IgnorableChecks(), check) {
		remedy += fmt.Sprintf(", or add %s to spec.ignoreChecks", check)
	}
	f.list = append(f.list, hostsv1.Finding{Check: check, Severity: hostsv1.SeverityError, Message: message, Remedy: remedy})
}

func (f *findings) warn(check hostsv1.Check, message, remedy string) {
	f.list = append(f.list, hostsv1.Finding{Check: check, Severity: hostsv1.SeverityWarning, Message: message, Remedy: remedy})
}

// CheckFree returns the findings of a host without a claim. others are the Hosts of its namespace, and may include it.
func CheckFree(host *hostsv1.Host, facts Facts, others []hostsv1.Host) []hostsv1.Finding {
	f := &findings{ignored: host.Spec.IgnoreChecks}
	f.checkSystem(facts)
	f.checkLeftovers(facts)
	others = AtSite(others, host.Spec.Site)
	f.checkIdentity(host, facts.System, others)
	f.checkNetwork(host, facts, others)
	f.checkPrivateNetwork(host, facts.System, others)
	f.checkOperation(facts)
	if facts.SELinux {
		f.warn(hostsv1.CheckSELinux, "SELinux is enforcing, and Pods will run without its separation", "use the host only for workloads that do not need it")
	}
	if small := tooSmallForControlPlane(facts.System); small != "" {
		f.warn(hostsv1.CheckSize, "the host has "+small, "use it as a worker, or enlarge it")
	}
	return f.list
}

// Errors describes the errors among findings with their remedies; empty if there are none.
func Errors(list []hostsv1.Finding) string {
	var texts []string
	for _, finding := range list {
		if finding.Severity == hostsv1.SeverityError {
			texts = append(texts, finding.Message+"; "+finding.Remedy)
		}
	}
	return strings.Join(texts, ". Also, ")
}

func (f *findings) checkSystem(facts Facts) {
	if facts.NoSystemd {
		f.fail(hostsv1.CheckSystem, "the host does not run systemd", "install a distribution with systemd")
	}
	if architecture := facts.System.Architecture; architecture != "amd64" && architecture != "arm64" {
		f.fail(hostsv1.CheckSystem, fmt.Sprintf("the architecture is %q", architecture), "use a host with amd64 or arm64")
	}
	if len(facts.MissingPrograms) > 0 {
		f.fail(hostsv1.CheckSystem, "programs are missing: "+strings.Join(facts.MissingPrograms, ", "), "install coreutils, util-linux, mount, grep and sed")
	}
	if kernel, err := version.ParseGeneric(facts.System.Kernel); err == nil && kernel.LessThan(minKernel) {
		f.fail(hostsv1.CheckKernel, fmt.Sprintf("Linux %s is older than %s", facts.System.Kernel, minKernel), "install a newer kernel")
	}
	if facts.CgroupV1 {
		f.fail(hostsv1.CheckCgroupV2, "the host has cgroup v1, which Kubernetes has deprecated", "boot it with systemd.unified_cgroup_hierarchy=1")
	}
}

func (f *findings) checkLeftovers(facts Facts) {
	if len(facts.Runtimes) > 0 {
		f.fail(hostsv1.CheckRuntime, "another container runtime is installed: "+strings.Join(facts.Runtimes, ", "),
			"uninstall it and remove its data, because the node brings its own containerd")
	}
	if len(facts.Leftovers) > 0 {
		f.fail(hostsv1.CheckOldCluster, "the host has files of another cluster: "+strings.Join(facts.Leftovers, ", "),
			"if that cluster is gone, remove it with its own tool, such as kubeadm reset or k3s-uninstall.sh, and delete these paths")
	}
	if len(facts.Ports) > 0 {
		f.fail(hostsv1.CheckPorts, "ports of Kubernetes are in use: "+strings.Trim(fmt.Sprint(facts.Ports), "[]"), "stop the programs that \"ss -ltnp\" shows there")
	}
}

// checkIdentity finds clones. Both get the error, unless one of them serves a machine already.
func (f *findings) checkIdentity(host *hostsv1.Host, system hostsv1.HostSystem, others []hostsv1.Host) {
	if name := system.Hostname; len(validation.IsDNS1123Subdomain(name)) > 0 || name == "localhost" || strings.HasPrefix(name, "localhost.") {
		f.fail(hostsv1.CheckSystem, fmt.Sprintf("the host name %q cannot be the name of a Node", name), "set another with hostnamectl set-hostname")
	}
	for _, identity := range []struct {
		what, remedy string
		of           func(hostsv1.HostSystem) string
		report       func(hostsv1.Check, string, string)
		// survives is true if a server can have it after a new installation. The Host with its former address then does not answer.
		survives bool
	}{
		{"machine ID", "if it is a clone, remove /etc/machine-id, run systemd-machine-id-setup and reboot; if it is the same machine, remove one Host",
			func(s hostsv1.HostSystem) string { return s.MachineID }, f.fail, false},
		{"host name", "set another with hostnamectl set-hostname", func(s hostsv1.HostSystem) string { return s.Hostname }, f.fail, true},
		{"MAC address", "give the machine another in its hypervisor", func(s hostsv1.HostSystem) string { return s.MACAddress }, f.fail, true},
		// Only cloud providers and some storage drivers use it, and cheap boards all have the same.
		{"product UUID", "give the machine another in its hypervisor", func(s hostsv1.HostSystem) string { return s.ProductUUID }, f.warn, true},
	} {
		value := identity.of(system)
		same := func(other hostsv1.Host) bool {
			return other.Name != host.Name && value != "" && identity.of(other.Status.System) == value
		}
		if at := slices.IndexFunc(others, func(other hostsv1.Host) bool { return same(other) && (!identity.survives || !Unreachable(&other)) }); at >= 0 {
			identity.report(hostsv1.CheckIdentity, fmt.Sprintf("Host %s has the same %s", others[at].Name, identity.what), identity.remedy)
		} else if at := slices.IndexFunc(others, same); at >= 0 {
			f.warn(hostsv1.CheckIdentity, fmt.Sprintf("Host %s, which does not answer, has the same %s", others[at].Name, identity.what),
				"if that host may return, "+identity.remedy)
		}
	}
}

func (f *findings) checkNetwork(host *hostsv1.Host, facts Facts, others []hostsv1.Host) {
	own := NodeAddress(facts.System)
	switch {
	case !own.IsValid() && host.Spec.NodeAddress != "":
		f.fail(hostsv1.CheckNetwork, "no interface has the address "+host.Spec.NodeAddress, "correct spec.nodeAddress with slipway host add --node-address")
	case !own.IsValid():
		f.fail(hostsv1.CheckNetwork, "the host has no IPv4 address", "give it one, and name it in spec.nodeAddress with slipway host add --node-address")
	}
	if at := slices.IndexFunc(others, func(other hostsv1.Host) bool {
		system := other.Status.System
		return other.Name != host.Name && own.Contains(NodeAddress(system).Addr()) && system.MTU != facts.System.MTU
	}); at >= 0 {
		f.warn(hostsv1.CheckNetwork, fmt.Sprintf("the MTU is %d, and %d on Host %s, so large packets may get lost", facts.System.MTU, others[at].Status.System.MTU,
			others[at].Name), "set the same MTU in the whole network")
	}
	if facts.NetworkManager {
		f.warn(hostsv1.CheckNetworkManager, "NetworkManager runs, and may take over the interfaces of other Pod networks than the default one",
			"list their interfaces in its setting unmanaged-devices")
	}
}

// checkOperation has the checks that matter as long as a node runs.
func (f *findings) checkOperation(facts Facts) {
	// Images and Pods fill the disk of a node, and its kubelet looks after that.
	if !facts.Installed && (facts.FreeBytes < minFreeBytes || facts.FreePercent < minFreePercent) {
		f.fail(hostsv1.CheckDisk, fmt.Sprintf("/var/lib or /opt has less than %d GiB or %d%% free", minFreeBytes>>30, minFreePercent), "free some space")
	}
	const synchronize = "synchronize it, for example with timedatectl set-ntp true"
	direction := "ahead of"
	if facts.ClockOffset < 0 {
		direction = "behind"
	}
	switch offset := facts.ClockOffset.Abs(); {
	case offset >= maxClockOffset:
		f.fail(hostsv1.CheckClock, fmt.Sprintf("the clock is more than %.0f minutes %s that of the management cluster, so certificates would be refused",
			maxClockOffset.Minutes(), direction), synchronize)
	case offset >= noticeableClockOffset:
		f.warn(hostsv1.CheckClock, fmt.Sprintf("the clock is more than %s %s that of the management cluster", noticeableClockOffset, direction), synchronize)
	}
	f.checkFirewall(facts)
	if facts.NoDefaultRoute {
		f.warn(hostsv1.CheckNetwork, "the host has no default route, so its own programs cannot reach the addresses of Services",
			"add one, even to a gateway that leads nowhere")
	}
	if facts.BadResolver != "" {
		f.warn(hostsv1.CheckNetwork, facts.BadResolver+" has no name server, or one on loopback, so CoreDNS may not start on this host",
			"configure only name servers at other addresses, even one that does not answer")
	}
	if facts.NoLogind {
		f.warn(hostsv1.CheckSystem, "D-Bus or systemd-logind is missing, so a shutdown does not wait for Pods",
			"leave it, or install dbus, unmask systemd-logind and reboot")
	}
	if facts.Swap {
		f.warn(hostsv1.CheckSwap, "swap is on; Pods do not use it, but the kubelet and containerd slow down when they are swapped out",
			"leave it, or run swapoff -a and remove it from /etc/fstab and zram")
	}
	if !facts.CertificateEnd.IsZero() {
		f.warn(hostsv1.CheckLogin, "the login ends with its certificate at "+facts.CertificateEnd.UTC().Format(time.RFC3339),
			"before that, renew the certificate and run slipway host add again")
	}
	f.checkKernel(facts)
	f.checkFolders(facts)
}

func (f *findings) checkKernel(facts Facts) {
	if missing := facts.MissingControllers; len(missing) > 0 {
		f.fail(hostsv1.CheckKernel, "the kubelet needs cgroup controllers that are off: "+strings.Join(missing, ", "),
			"remove cgroup_disable from the kernel's command line and reboot; on a Raspberry Pi, append cgroup_enable=memory to /boot/firmware/cmdline.txt")
	}
	// Without a version, a package manager installs the modules of its newest kernel.
	const install = `install the modules of the running kernel, with "dnf install kmod kernel-modules-extra-$(uname -r)" in the Red Hat family or ` +
		`"apt install kmod linux-modules-extra-$(uname -r)" on Ubuntu; if that version is gone, update the kernel with its modules and reboot; ` +
		"and allow them in /etc/modprobe.d"
	if slices.ContainsFunc(facts.MissingModules, func(name string) bool { return optionalModules[name] == "" }) {
		f.fail(hostsv1.CheckKernel, "the kernel cannot load modules that containers and Services need: "+strings.Join(facts.MissingModules, ", "), install)
		return
	}
	for _, name := range facts.MissingModules {
		f.warn(hostsv1.CheckKernel, cannotLoad(name), install)
	}
}

func cannotLoad(module string) string {
	return fmt.Sprintf("the kernel cannot load %s, which %s need", module, optionalModules[module])
}

func (f *findings) checkFolders(facts Facts) {
	if len(facts.ReadOnly) > 0 {
		f.fail(hostsv1.CheckSystem, "root cannot create files in "+strings.Join(facts.ReadOnly, ", "), "mount a writable file system there")
	}
	if len(facts.Full) > 0 {
		f.fail(hostsv1.CheckDisk, "no space or no inode is left in "+strings.Join(facts.Full, ", "), "free some space")
	}
	if len(facts.NoExec) > 0 {
		report := f.warn // below /var it affects only programs in volumes
		if slices.ContainsFunc(facts.NoExec, func(folder string) bool { return !strings.HasPrefix(folder, "/var") }) {
			report = f.fail
		}
		report(hostsv1.CheckSystem, "programs cannot run from "+strings.Join(facts.NoExec, ", "),
			"remount it with the option exec, and remove noexec from /etc/fstab")
	}
}
