// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
)

// kubeadm refuses smaller control planes.
const controlPlaneCPUs, controlPlaneMemory = 2, 1700 << 20

// Need has the requirements of a machine for its Host.
type Need struct {
	hostsv1.HostMachineSettings
	// ClusterSelector is that of the HostCluster; may be nil.
	ClusterSelector *metav1.LabelSelector
	// FailureDomain is that of the Machine; empty for any.
	FailureDomain string
	ControlPlane  bool
	// VirtualIP is the address that the machine may have to hold; invalid for none.
	VirtualIP netip.Addr
	// EndpointHost is the cluster's endpoint if that is the address of a Host.
	EndpointHost string
	// Ranges are the addresses of Pods and Services.
	Ranges []netip.Prefix
	// Files is true if the machine gets files that its Host has to allow.
	Files bool

	cluster, identity, site string
	// network is an address in the network of the nodes. It and endpoint are invalid if they are unknown.
	network, endpoint netip.Addr
	// defaultNetwork is true with Slipway's Pod network, and oneNetwork if its agents may lack the tunnel.
	defaultNetwork, oneNetwork bool
	// encrypts is true if its Pod network needs WireGuard.
	encrypts bool
	// holders is the desired number of control planes with a virtual IP.
	holders int
}

// NeedOf returns the requirements of a machine of a cluster.
func NeedOf(cluster *clusterv1.Cluster, infrastructure hostsv1.HostClusterSpec, settings hostsv1.HostMachineSettings, controlPlane bool, domain string) Need {
	need := Need{HostMachineSettings: settings, ClusterSelector: infrastructure.HostSelector, FailureDomain: domain, ControlPlane: controlPlane}
	need.cluster, need.identity, need.defaultNetwork = cluster.Name, identityOf(cluster), fixed.Labels(cluster)[NetworkLabel] == DefaultNetwork
	need.site, need.encrypts = infrastructure.Site, addons.Encrypts(cluster)
	// The manifest with policies names a series of agents that all have the tunnel. They stay when policies are disabled.
	need.oneNetwork = need.defaultNetwork && !effective.Of(cluster).NetworkPolicies.IsSet() && !keys.Switch(cluster, SubnetsAnnotation, false) &&
		(!need.encrypts || addons.ReportOf(cluster).Addons[addons.Encryption].State == addons.Lacking)
	need.endpoint, _ = netip.ParseAddr(Endpoint(cluster, infrastructure).Host) // a load balancer may have a name
	if infrastructure.EndpointType == hostsv1.EndpointHost {
		need.EndpointHost = Endpoint(cluster, infrastructure).Host
	} else if infrastructure.EndpointType != hostsv1.EndpointLoadBalancer && infrastructure.EndpointType != hostsv1.EndpointName {
		if status := cluster.Status.ControlPlane; status != nil && status.DesiredReplicas != nil {
			need.holders = int(*status.DesiredReplicas)
		}
		need.network = need.endpoint
		if controlPlane {
			need.VirtualIP = need.endpoint
		}
	}
	network := fixed.Network(cluster)
	need.Ranges = prefixes(slices.Concat(network.Pods.CIDRBlocks, network.Services.CIDRBlocks))
	return need
}

// Free reports whether a machine can claim a Host.
func Free(host *hostsv1.Host) bool { return Busy(host) == "" }

// Busy returns why no machine can claim a Host, in words that follow its name; empty if it is free.
func Busy(host *hostsv1.Host) string {
	why, _ := occupation(host)
	return why
}

// FreeSoon reports whether a Host that is not free will be so without a user, unless it fails its clean-up or its checks.
func FreeSoon(host *hostsv1.Host) bool {
	_, passes := occupation(host)
	return passes
}

// Quarantined reports whether only slipway host release frees a Host.
func Quarantined(host *hostsv1.Host) bool {
	return host.Status.State == hostsv1.HostQuarantined || host.Spec.Claim != nil && host.Spec.Claim.Phase == hostsv1.ClaimQuarantined
}

func occupation(host *hostsv1.Host) (why string, passes bool) {
	_, paused := host.Annotations[clusterv1.PausedAnnotation]
	_, maintained := host.Annotations[hostsv1.MaintenanceAnnotation]
	switch claim := host.Spec.Claim; {
	case Quarantined(host):
		return "quarantined (see slipway host release)", false
	case claim != nil && claim.Phase == hostsv1.ClaimActive:
		return "in use", false
	case maintained:
		return "in maintenance (see slipway host maintain --done)", false
	case claim != nil || host.Status.State == hostsv1.HostCleaning:
		return "being cleaned", true
	case host.DeletionTimestamp != nil:
		return "being removed", false
	case paused:
		return "paused", false
	case host.Status.State == hostsv1.HostAvailable:
		return "", false
	case host.Status.State == hostsv1.HostForeign:
		return "assigned to another management cluster or an unknown machine", false
	}
	var failed []string
	for _, finding := range host.Status.Findings {
		if finding.Severity == hostsv1.SeverityError && !slices.Contains(failed, string(finding.Check)) {
			failed = append(failed, string(finding.Check))
		}
	}
	if len(failed) == 0 {
		return "not checked yet", true
	}
	return fmt.Sprintf("failing the check %s (see slipway host check)", strings.Join(failed, ", ")), false
}

// Mismatch returns why a Host does not meet the requirements, in words that follow its name; empty if it does. It judges a Host that
// has never answered by its spec alone.
func (n Need) Mismatch(host *hostsv1.Host) string {
	why := n.mismatchWithoutFiles(host)
	if why == "" && n.Files && !host.Spec.AllowFiles {
		return notAllowingFiles
	}
	return why
}

func (n Need) mismatchWithoutFiles(host *hostsv1.Host) string {
	if host.Spec.Site != n.site {
		return fmt.Sprintf("at the site %q, not %q", host.Spec.Site, n.site)
	}
	for _, selector := range []*metav1.LabelSelector{n.ClusterSelector, n.HostSelector} {
		if selector == nil {
			continue
		}
		parsed, err := metav1.LabelSelectorAsSelector(selector)
		if err != nil {
			return fmt.Sprintf("not selected, because hostSelector is invalid (%v)", err)
		}
		if !parsed.Matches(labels.Set(host.Labels)) {
			return "not selected by hostSelector " + parsed.String()
		}
	}
	if n.EndpointHost != "" && isAt(host, n.EndpointHost) != n.ControlPlane {
		if n.ControlPlane {
			return "not at the cluster's endpoint " + n.EndpointHost
		}
		return "reserved for the control plane"
	}
	if n.FailureDomain != "" && host.Spec.FailureDomain != n.FailureDomain {
		return "not in failure domain " + n.FailureDomain
	}
	system := host.Status.System
	if system.Architecture == "" {
		return ""
	}
	switch least := n.Minimum; {
	case n.Architecture != "" && system.Architecture != n.Architecture:
		return "not " + n.Architecture
	case system.CPUs < least.CPUs:
		return fmt.Sprintf("with fewer than %d CPUs", least.CPUs)
	case least.Memory != nil && system.Memory.Cmp(*least.Memory) < 0:
		return fmt.Sprintf("with less than %s of memory", least.Memory)
	case least.Storage != nil && system.Storage.Cmp(*least.Storage) < 0:
		return fmt.Sprintf("with less than %s of storage", least.Storage)
	case n.ControlPlane && !slices.Contains(host.Spec.IgnoreChecks, hostsv1.CheckSize) && tooSmallForControlPlane(system) != "":
		return "with " + tooSmallForControlPlane(system)
	case n.encrypts && slices.ContainsFunc(host.Status.Findings, IsAboutWireGuard):
		return withoutWireGuard
	}
	return n.networkMismatch(host)
}

func tooSmallForControlPlane(system hostsv1.HostSystem) string {
	if system.CPUs < controlPlaneCPUs || system.Memory.Value() < controlPlaneMemory {
		return fmt.Sprintf("less than the %d CPUs and %d MiB of a control plane", controlPlaneCPUs, controlPlaneMemory>>20)
	}
	return ""
}

// obstacle blames the permission for files only if nothing else is in the way.
func (n Need) obstacle(host *hostsv1.Host) string {
	return cmp.Or(n.mismatchWithoutFiles(host), Busy(host), n.Mismatch(host), "chosen by another machine")
}

// Explain returns why none of the Hosts of a namespace can be claimed, with one clause for each cause.
func (n Need) Explain(all []hostsv1.Host) string {
	if n.Fixed() {
		return n.explainFixed(all)
	}
	if len(all) == 0 {
		return "the namespace has no Hosts; add some with slipway host add"
	}
	var causes []string
	names := map[string][]string{}
	for i := range all {
		cause := n.obstacle(&all[i])
		if names[cause] == nil {
			causes = append(causes, cause)
		}
		names[cause] = append(names[cause], all[i].Name)
	}
	slices.Sort(causes)
	for i, cause := range causes {
		const shown = 3
		list := slices.Sorted(slices.Values(names[cause]))
		if len(list) > shown+1 {
			list = append(list[:shown], fmt.Sprintf("%d more", len(list)-shown))
		}
		causes[i] = fmt.Sprintf("%s: %s", cause, strings.Join(list, ", "))
	}
	message := fmt.Sprintf("no Host fits (%s); add one with slipway host add", strings.Join(causes, "; "))
	if n.Files {
		message += " --allow-files"
	}
	if refusing := names[notAllowingFiles]; len(refusing) > 0 {
		message += ", or " + allowFiles(all[0].Namespace, slices.Sorted(slices.Values(refusing)))
	}
	return message
}
