// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

// available returns the smallest Host that can be a control plane.
func available(name, domain string) hostsv1.Host {
	return hostsv1.Host{
		ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"pool": "a"}}, Spec: hostsv1.HostSpec{FailureDomain: domain},
		Status: hostsv1.HostStatus{State: hostsv1.HostAvailable, System: hostsv1.HostSystem{
			Hostname: name, Kernel: "5.4.0-1-generic", Architecture: "amd64", MachineID: "id-" + name, MACAddress: "mac-" + name, CPUs: 2,
			Memory: resource.MustParse("1700Mi"), Storage: resource.MustParse("20Gi"), NodeAddress: "10.0.0.5/24", MTU: 1500,
		}},
	}
}

func barelyFit(host hostsv1.Host) Facts {
	return Facts{System: host.Status.System, FreeBytes: 4 << 30, FreePercent: 15, ClockOffset: 4 * time.Second}
}

// Each case has one finding, which begins with its check and severity. The other Host is "b".
var findingCases = []struct {
	fault                 func(*Facts)
	head, message, remedy string
}{
	{func(f *Facts) { f.NoSystemd = true }, "System Error", "does not run systemd", "distribution with systemd"},
	{func(f *Facts) { f.System.Architecture = "riscv64" }, "System Error", `"riscv64"`, "amd64 or arm64"},
	{func(f *Facts) { f.MissingPrograms = []string{"dd", "flock"} }, "System Error", "dd, flock", "util-linux"},
	{func(f *Facts) { f.System.Hostname = "localhost.localdomain" }, "System Error", "name of a Node", "hostnamectl"},
	{func(f *Facts) { f.System.Hostname = "my_host" }, "System Error", `"my_host"`, "hostnamectl"},
	{func(f *Facts) { f.System.Kernel = "4.18.0-553.el8_10.x86_64" }, "Kernel Error", "older than 5.4", "newer kernel"},
	{func(f *Facts) { f.CgroupV1 = true }, "CgroupV2 Error", "cgroup v1", "unified_cgroup_hierarchy=1"},
	{func(f *Facts) { f.Runtimes = []string{"dockerd"} }, "Runtime Error", "dockerd", "uninstall it"},
	{func(f *Facts) { f.Leftovers = []string{"/var/lib/k0s"} }, "OldCluster Error", "/var/lib/k0s", "kubeadm reset"},
	{func(f *Facts) { f.Ports = []int{2379, 6443} }, "Ports Error", "2379 6443", "ss -ltnp"},
	{func(f *Facts) { f.System.MachineID = "id-b" }, "Identity Error", "Host b has the same machine ID", "systemd-machine-id-setup"},
	{func(f *Facts) { f.System.Hostname = "b" }, "Identity Error", "Host b has the same host name", "hostnamectl"},
	{func(f *Facts) { f.System.MACAddress = "mac-b" }, "Identity Error", "Host b has the same MAC address", "hypervisor"},
	{func(f *Facts) { f.System.ProductUUID = "uuid-b" }, "Identity Warning", "Host b has the same product UUID", "hypervisor"},
	{func(f *Facts) { f.System.NodeAddress = "" }, "Network Error", "no IPv4 address", "spec.nodeAddress"},
	{func(f *Facts) { f.NoDefaultRoute = true }, "Network Warning", "no default route", "add one"},
	{func(f *Facts) { f.BadResolver = "/etc/resolv.conf" }, "Network Warning", "/etc/resolv.conf", "name servers"},
	{func(f *Facts) { f.System.MTU = 9000 }, "Network Warning", "9000, and 1500 on Host b", "same MTU"},
	{func(f *Facts) { f.NetworkManager = true }, "NetworkManager Warning", "take over", "unmanaged-devices"},
	{func(f *Facts) { f.FreeBytes-- }, "Disk Error", "4 GiB", "free some space"},
	{func(f *Facts) { f.FreePercent-- }, "Disk Error", "15%", "free some space"},
	{func(f *Facts) { f.ClockOffset = -4 * time.Minute }, "Clock Error", "4 minutes behind", "timedatectl"},
	{func(f *Facts) { f.ClockOffset = 5 * time.Second }, "Clock Warning", "5s ahead of", "timedatectl"},
	{func(f *Facts) { f.Firewalls = []string{"firewalld"} }, "Firewall Error", "firewalld", "outgoing"},
	{func(f *Facts) { f.MissingControllers = []string{"memory"} }, "Kernel Error", "memory", "cgroup_enable=memory"},
	{func(f *Facts) { f.MissingModules = []string{"br_netfilter", "xt_nat"} }, "Kernel Error", "xt_nat", "kernel-modules-extra-$(uname -r)"},
	{func(f *Facts) { f.MissingModules = []string{"br_netfilter"} }, "Kernel Warning", "bridge", "kernel-modules-extra"},
	{func(f *Facts) { f.MissingModules = []string{"vxlan"} }, "Kernel Warning", "several subnets", "kernel-modules-extra"},
	{func(f *Facts) { f.MissingModules = []string{"nft_fib_inet"} }, "Kernel Warning", "NetworkPolicies", "kernel-modules-extra"},
	{func(f *Facts) { f.ReadOnly = []string{"/opt"} }, "System Error", "/opt", "writable"},
	{func(f *Facts) { f.Full = []string{"/etc"} }, "Disk Error", "/etc", "free some space"},
	{func(f *Facts) { f.NoExec = []string{"/opt", "/var/lib"} }, "System Error", "/opt", "noexec"},
	{func(f *Facts) { f.NoExec = []string{"/var/lib"} }, "System Warning", "/var/lib", "noexec"},
	{func(f *Facts) { f.CertificateEnd = time.Unix(86400, 0) }, "Login Warning", "1970-01-02", "renew"},
	{func(f *Facts) { f.NoLogind = true }, "System Warning", "does not wait for Pods", "install dbus"},
	{func(f *Facts) { f.Swap = true }, "Swap Warning", "swap is on", "swapoff -a"},
	{func(f *Facts) { f.SELinux = true }, "SELinux Warning", "enforcing", "workloads"},
	{func(f *Facts) { f.System.CPUs = 1 }, "Size Warning", "2 CPUs and 1700 MiB", "as a worker"},
}

func TestChecksOfAFreeHost(t *testing.T) {
	host, other := available("a", ""), available("b", "")
	other.Status.System.ProductUUID = "uuid-b"
	all := []hostsv1.Host{host, other, {ObjectMeta: metav1.ObjectMeta{Name: "never-answered"}}}
	if found := CheckFree(&host, barelyFit(host), all); len(found) > 0 {
		t.Fatalf("a fit host has the findings %v", found)
	}
	for _, test := range findingCases {
		facts := barelyFit(host)
		test.fault(&facts)
		found := CheckFree(&host, facts, all)
		if len(found) != 1 || string(found[0].Check)+" "+string(found[0].Severity) != test.head ||
			!strings.Contains(found[0].Message, test.message) || !strings.Contains(found[0].Remedy, test.remedy) {
			t.Errorf("got %v, want %s with %q and %q", found, test.head, test.message, test.remedy)
			continue
		}
		ignoring := host
		ignoring.Spec.IgnoreChecks = hostsv1.IgnorableChecks()
		isError, ignorable := found[0].Severity == hostsv1.SeverityError, slices.Contains(hostsv1.IgnorableChecks(), found[0].Check)
		if offered := strings.Contains(Errors(found), "spec.ignoreChecks"); offered != (isError && ignorable) {
			t.Errorf("%s: the remedy is %q", test.head, found[0].Remedy)
		}
		if rest := CheckFree(&ignoring, facts, all); len(rest) != 1 || (Errors(rest) != "") != (isError && !ignorable) {
			t.Errorf("%s: with all checks ignored, the findings are %v", test.head, rest)
		}
	}
}

func TestChecksOfANode(t *testing.T) {
	host := available("a", "")
	facts := Facts{System: host.Status.System, Installed: true, Ports: []int{6443}, Runtimes: []string{"containerd"}, Leftovers: []string{"/etc/kubernetes/pki"}}
	if found := CheckInUse(&host, facts); len(found) > 0 {
		t.Errorf("the node's own programs and its full disk cause %v", found)
	}
	facts.StoppedServices, facts.Firewalls, facts.ClockOffset = []string{"containerd", "kubelet"}, []string{"ufw"}, time.Hour
	for _, want := range []string{`"systemctl start containerd kubelet"`, "ufw", "4 minutes ahead of"} {
		if got := Errors(CheckInUse(&host, facts)); !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}

func TestChangesAfterTheJoin(t *testing.T) {
	host := available("a", "")
	for want, change := range map[string]func(*Facts){
		"Error the host name is a.example, and its Node is a": func(f *Facts) { f.System.Hostname = "a.example" },
		"Warning the host name is b":                          func(f *Facts) { f.System.Hostname, f.NamePinned = "b", true },
		"Error no interface has the Node's address 10.0.0.5":  func(f *Facts) { f.AddressLost = true },
		"Error the host does not forward":                     func(f *Facts) { f.NoForwarding = true },
		"Error the host now has cgroup v1":                    func(f *Facts) { f.CgroupV1 = true },
		"Warning swap":                                        func(f *Facts) { f.Swap = true },
		"Warning the host has no default route":               func(f *Facts) { f.NoDefaultRoute = true },
		"the node's: dockerd":                                 func(f *Facts) { f.Runtimes = []string{"containerd", "dockerd"} },
	} {
		facts := Facts{System: host.Status.System, Installed: true, NodeName: "a"}
		change(&facts)
		if got := CheckInUse(&host, facts); len(got) != 1 || !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("got %v, want %q", got, want)
		}
		if name := SystemOf(&host, facts).Hostname; name != "a" {
			t.Errorf("%s: the status has the name %s", want, name)
		}
	}
}

func TestBlameForClosedPorts(t *testing.T) {
	all, closed := fleet("", "", ""), []int{10250}
	all[2].Status.Findings = []hostsv1.Finding{{Check: hostsv1.CheckFirewall}}
	for _, test := range []struct {
		trials []PortTrial
		want   string
	}{
		{[]PortTrial{{"h01", closed, true, nil}}, "[{Firewall  Error a firewall"},
		{[]PortTrial{{"h01", closed, false, nil}}, "[{Firewall NoRoute Error no connection"},
		{[]PortTrial{{"h01", closed, false, nil}, {"h02", nil, true, nil}}, "[{Firewall NoRoute Warning no connection"},
		{[]PortTrial{{"h02", closed, false, nil}}, "[]"},
		{[]PortTrial{{"", closed, true, nil}}, "[{Firewall  Warning"},
		{[]PortTrial{{"", []int{6443}, true, nil}}, "[{Firewall  Warning"},
	} {
		if got := fmt.Sprint(CheckPorts(&all[0], Facts{Trials: test.trials}, all)); !strings.HasPrefix(got, test.want) {
			t.Errorf("%v: got %s, want %s", test.trials, got, test.want)
		}
	}
}

func TestServerMayReturnAtAnotherAddress(t *testing.T) {
	host, old := available("a", ""), available("b", "")
	old.Status.Conditions = []metav1.Condition{{Type: hostsv1.ReachableCondition, Status: metav1.ConditionFalse}}
	facts := barelyFit(host)
	facts.System.Hostname, facts.System.MACAddress = "b", "mac-b"
	if found := CheckFree(&host, facts, []hostsv1.Host{old}); len(found) != 2 || Errors(found) != "" {
		t.Errorf("got %v; want two warnings", found)
	}
	if facts.System.MachineID = "id-b"; Errors(CheckFree(&host, facts, []hostsv1.Host{old})) == "" {
		t.Error("the same installation may be two Hosts")
	}
}
