// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"math/bits"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

var (
	architectures   = map[string]string{"x86_64": "amd64", "aarch64": "arm64"}
	kubernetesPorts = []int{2379, 2380, 6443, 10250, 10257, 10259}
	claimIDForm     = regexp.MustCompile(`^[-A-Za-z0-9.]{1,100}$`)
	loopback        = regexp.MustCompile(`^(127\.|::1\b)`)
)

// mostItems limits the lists of a host's status and messages.
const mostItems = 20

// mostNetworks limits its addresses and routes.
const mostNetworks = 256

func (r report) first(key string) []string { return r[key][:min(len(r[key]), mostItems)] }

// Inspect implements Reader.
func (c *Client) Inspect(ctx context.Context, host *hostsv1.Host) (hosts.Facts, error) {
	target, err := c.target(ctx, host.Namespace, OnHost(plan.Ref{}, host))
	if err != nil {
		return hosts.Facts{}, err
	}
	before := time.Now()
	found, err := read(ctx, c.connect(target), inspectScript)
	if err != nil {
		return hosts.Facts{}, err
	}
	address := host.Spec.NodeAddress
	if claim := host.Spec.Claim; claim != nil {
		address = cmp.Or(address, claim.NodeAddress)
	}
	facts, err := factsOf(found, address, before, time.Now())
	facts.CertificateEnd = target.CertificateEnd()
	return facts, err
}

// factsOf interprets the output of inspectScript, which ran between two times.
func factsOf(r report, nodeAddress string, before, after time.Time) (hosts.Facts, error) {
	facts := hosts.Facts{
		System: systemOf(r), ClaimID: r.value("claim"), NoSystemd: !r.has("systemd"), MissingPrograms: r.first("missing"), CgroupV1: !r.has("cgroup2"),
		Swap: r.has("swap"), NoLogind: r.has("no-logind"), Runtimes: r.first("runtime"), Leftovers: r.first("leftover"),
		NetworkManager: r.value("unit NetworkManager") == "active", SELinux: r.value("selinux") == "1",
		Installed: slices.Contains(r["done"], "install"), Stopped: slices.Contains(r["done"], "stop"),
	}
	if r.has("claim") && !claimIDForm.MatchString(facts.ClaimID) {
		return hosts.Facts{}, &hosts.Problem{Reason: hostsv1.HostUnreachableReason, Remedy: "restore that file, or install the host's system again",
			Message: fmt.Sprintf("/var/lib/slipway/host/claim on the host is damaged: it begins with %.40q", facts.ClaimID)}
	}
	if len(r["claim"]) > 1 {
		facts.ClaimOwner = r["claim"][1]
	}
	addFirewall(&facts, r)
	if r.value("unit "+protocol.APIUnit) == "active" {
		facts.APIDigest = r.value("api")
	}
	for _, port := range kubernetesPorts {
		if slices.Contains(r["port"], fmt.Sprintf("%04X", port)) {
			facts.Ports = append(facts.Ports, port)
		}
	}
	// The host's time has whole seconds.
	earliest := time.Unix(r.number("time"), 0)
	latest := earliest.Add(time.Second)
	if earliest.After(after) {
		facts.ClockOffset = earliest.Sub(after)
	} else if latest.Before(before) {
		facts.ClockOffset = latest.Sub(before)
	}
	if !r.has("nameserver") || slices.ContainsFunc(r["nameserver"], loopback.MatchString) {
		facts.BadResolver = r.value("resolver")
	}
	addSpace(&facts, r["space"])
	addNetwork(&facts, r, nodeAddress)
	addMove(&facts, r, nodeAddress)
	addTrials(&facts, r)
	if !facts.Installed { // a node adds the addresses and routes of its cluster
		addOtherNetworks(&facts.System, r)
	}
	if facts.Installed && !facts.Stopped {
		facts.NodeName, facts.NamePinned = nodeName(r["kubelet-certificate"]), r.has("pinned")
		// An agent of the Pod network that cannot write ip_forward enables each link instead.
		facts.NoForwarding = r.value("forwarding") == "0" && r.value("link-forwarding") != "1"
		addInstallation(&facts, r)
		facts.EndpointUser = r.value("endpoint-user")
		holdsEndpoint := r.has("endpoint") && !slices.Contains(r["done"], "handover")
		reboots := r.value("unit "+protocol.RebootUnit) == "active"
		for unit, needed := range map[string]bool{"containerd": true, "kubelet": r.has("configured"), "slipway-endpoint": holdsEndpoint} {
			if state := r.value("unit " + unit); needed && !reboots && (state == "inactive" || state == "failed") {
				facts.StoppedServices = append(facts.StoppedServices, unit)
			}
		}
		slices.Sort(facts.StoppedServices)
	}
	return facts, nil
}

func systemOf(r report) hostsv1.HostSystem {
	system := hostsv1.HostSystem{
		Hostname: strings.ToLower(r.value("hostname")), OperatingSystem: strings.Trim(r.value("system"), `"'`), Kernel: r.value("kernel"),
		Architecture: cmp.Or(architectures[r.value("architecture")], r.value("architecture")), Container: r.has("container"),
		MachineID: r.value("machine-id"), ProductUUID: r.value("product-uuid"), CPUs: int32(min(r.number("cpus"), 1<<20)),
		Memory: mebibytes(r.number("memory") << 10), RebootRequired: r.has("reboot-required"),
	}
	if !system.Container { // a container sees the firmware of its machine, but has a network of its own
		system.Cloud = hosts.CloudOf(r["firmware"])
	}
	for _, key := range slices.Sorted(maps.Keys(r)) {
		if name, ok := strings.CutPrefix(key, "disk "); ok && r.number(key) > 0 && !system.Container && len(system.Disks) < 128 {
			system.Disks = append(system.Disks, hostsv1.Disk{Name: name, Size: mebibytes(r.number(key) * 512)})
		}
	}
	return system
}

// mebibytes rounds down, which keeps sizes readable and equal from boot to boot.
func mebibytes(size int64) resource.Quantity {
	return *resource.NewQuantity(size>>20<<20, resource.BinarySI)
}

// addSpace reads the block size, the blocks and the free blocks of /var/lib, then the same for /opt.
func addSpace(facts *hosts.Facts, lines []string) {
	for i, line := range lines {
		var size, blocks, free int64
		if _, err := fmt.Sscan(line, &size, &blocks, &free); err != nil || blocks <= 0 {
			continue
		}
		if i == 0 {
			// The size of some file systems changes with the use of their pool.
			facts.System.Storage = mebibytes(max(0, size*blocks) >> 30 << 30)
			facts.FreeBytes, facts.FreePercent = size*free, 100*free/blocks
		}
		facts.FreeBytes = min(facts.FreeBytes, size*free)
	}
}

// route is a line of /proc/net/route.
type route struct {
	device      string
	destination netip.Prefix
	direct      bool
}

func parseRoutes(lines []string) []route {
	var routes []route
	for _, line := range lines {
		fields := strings.Fields(line)
		if len(fields) < 8 {
			continue
		}
		// Both architectures are little-endian.
		destination, _ := strconv.ParseUint(fields[1], 16, 32)
		mask, _ := strconv.ParseUint(fields[7], 16, 32)
		address := netip.AddrFrom4([4]byte(binary.LittleEndian.AppendUint32(nil, uint32(destination))))
		routes = append(routes, route{fields[0], netip.PrefixFrom(address, bits.OnesCount64(mask)), fields[2] == "00000000"})
	}
	return routes
}

// addNetwork finds the node's address. An installed node keeps its address, also when Pods and the virtual IP add others, or the host loses it.
// Else it is the wanted one, or the address of the connection, or one in the network of the default route, or any.
func addNetwork(facts *hosts.Facts, r report, wanted string) {
	routes := parseRoutes(r["route"])
	outward := slices.IndexFunc(routes, func(one route) bool { return one.destination.Bits() == 0 })
	facts.NoDefaultRoute = outward < 0
	candidates := []string{r.value("installed-address"), wanted}
	if wanted == "" {
		connection := strings.Fields(r.value("connection"))
		candidates = append(candidates, connection[min(2, len(connection)):min(3, len(connection))]...)
		for _, candidate := range r["address"] {
			if address, err := netip.ParseAddr(candidate); err == nil && outward >= 0 && networkOf(address, routes).device == routes[outward].device {
				candidates = append(candidates, candidate)
				break
			}
		}
		candidates = append(candidates, r["address"]...)
	}
	for i, candidate := range candidates {
		address, err := netip.ParseAddr(candidate)
		absent := !slices.Contains(r["address"], candidate)
		usable := err == nil && address.Is4() && address.IsGlobalUnicast()
		if !usable || absent && i > 0 {
			continue
		}
		network := networkOf(address, routes)
		facts.AddressLost = absent
		facts.System.NodeAddress = netip.PrefixFrom(address, network.destination.Bits()).String()
		facts.System.MACAddress, facts.System.MTU = r.value("mac "+network.device), int32(min(r.number("mtu "+network.device), 1<<20))
		return
	}
}

// addOtherNetworks lists one address for each further network, and the widest routes. VPNs split the default route into halves or quarters.
// Further addresses of the node's own interface come last, because some providers give each machine one that no other reaches.
func addOtherNetworks(system *hostsv1.HostSystem, r report) {
	routes, seen := parseRoutes(r["route"]), []netip.Prefix{hosts.NodeAddress(*system).Masked()}
	device := networkOf(hosts.NodeAddress(*system).Addr(), routes).device
	var last []string
	for _, text := range r["address"] {
		address, err := netip.ParseAddr(text)
		if err != nil || !address.Is4() || !address.IsGlobalUnicast() || len(seen) > mostNetworks {
			continue
		}
		network, list := networkOf(address, routes), &system.OtherAddresses
		if device != "" && network.device == device {
			list = &last
		}
		if !slices.Contains(seen, network.destination) {
			seen, *list = append(seen, network.destination), append(*list, netip.PrefixFrom(address, network.destination.Bits()).String())
		}
	}
	system.OtherAddresses = append(system.OtherAddresses, last...)
	slices.SortStableFunc(routes, func(a, b route) int { return a.destination.Bits() - b.destination.Bits() })
	for _, one := range routes {
		if one.destination.Bits() >= 8 && len(system.Routes) < mostNetworks && !slices.Contains(seen, one.destination) {
			seen, system.Routes = append(seen, one.destination), append(system.Routes, one.destination.String())
		}
	}
}

// networkOf returns the narrowest direct route to an address. Without one, the address is alone in its network and has no device.
func networkOf(address netip.Addr, routes []route) route {
	found := route{destination: netip.PrefixFrom(address, 32)}
	for _, one := range routes {
		length := one.destination.Bits()
		reaches := one.direct && length > 0 && one.destination.Contains(address)
		narrower := found.device == "" || length > found.destination.Bits()
		if reaches && narrower {
			found = one
		}
	}
	return found
}
