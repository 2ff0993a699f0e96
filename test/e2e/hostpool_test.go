// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/test/testhosts"
)

// hostTimeout covers a host's check or clean-up, and the minute before its quarantine.
const hostTimeout = 3 * time.Minute

// hostPool is a management cluster with hosts.
type hostPool struct {
	*managementCluster
	network *testhosts.Network
	// gate is the jump host of all others; may be nil.
	gate *testhosts.Host
	// before are the states of the empty hosts.
	before map[string]testhosts.State
}

// newHostPool boots hosts while the management cluster starts in the foreground, and adds none of them.
func newHostPool(t *testing.T, hosts ...*testhosts.Host) *hostPool {
	t.Helper()
	skipUnlessEnabled(t)
	network := testhosts.NewNetwork()
	leftovers := recordID(t, network.ID)
	hostNetworks.Store(network, nil)
	t.Cleanup(func() {
		if err := network.Remove(); err != nil {
			t.Errorf("remove the hosts: %v", err)
		}
		hostNetworks.Delete(network)
		_ = os.RemoveAll(leftovers)
	})
	p := &hostPool{managementCluster: newManagementCluster(t), network: network, before: map[string]testhosts.State{}}
	p.hosts = map[string]*testhosts.Host{}
	p.startForeground()
	p.must(network.Create(t.Context(), repoRoot, t.TempDir()))
	p.must(network.Start(t.Context(), hosts...))
	t.Cleanup(p.logJournals)
	for _, host := range hosts {
		state, err := host.State(t.Context())
		p.must(err)
		p.hosts[host.Name], p.before[host.Name] = host, state
	}
	p.waitUntilReady()
	return p
}

func (m *managementCluster) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

// on runs a script on a host, and returns its output.
func (p *hostPool) on(host *testhosts.Host, script string) string {
	p.t.Helper()
	output, err := host.Run(p.t.Context(), "set -e; "+script)
	p.must(err)
	return strings.TrimSpace(output)
}

func (p *hostPool) reboot(host *testhosts.Host) {
	p.t.Helper()
	p.must(host.PowerOff(p.t.Context()))
	p.must(host.PowerOn(p.t.Context()))
}

// addArguments returns the command that adds hosts.
func (p *hostPool) addArguments(flags []string, hosts ...*testhosts.Host) []string {
	// The user's ~/.ssh/config may name a jump host for all addresses.
	arguments := slices.Concat([]string{"host", "add", "--jump=none"}, p.network.AddFlags(), flags)
	if p.gate != nil {
		arguments[2] = "--jump=" + p.gate.Login()
	}
	for _, host := range hosts {
		arguments = append(arguments, host.Login())
	}
	return arguments
}

func (p *hostPool) add(flags []string, hosts ...*testhosts.Host) {
	p.t.Helper()
	p.mustSlipway(p.addArguments(flags, hosts...)...)
}

// object returns the Host with a host's address.
func (m *managementCluster) object(host *testhosts.Host) hostsv1.Host {
	m.t.Helper()
	list := &hostsv1.HostList{}
	if err := m.api.List(m.t.Context(), list); err != nil {
		m.t.Fatal(err)
	}
	at := slices.IndexFunc(list.Items, func(item hostsv1.Host) bool { return item.Spec.Address == host.Address })
	if at < 0 {
		m.t.Fatalf("no Host has the address of %s", host.Name)
	}
	return list.Items[at]
}

func (m *managementCluster) waitForHost(host *testhosts.Host, want hostsv1.HostState) {
	m.t.Helper()
	eventually(m.t, hostTimeout, fmt.Sprintf("Host %s is %s", host.Name, want), func() string {
		if status := m.object(host).Status; status.State != want {
			return fmt.Sprintf("it is %s: %s", status.State, formatConditions(status.Conditions))
		}
		return ""
	})
}

// listClaimedHosts returns the Hosts that machines of the cluster use.
func (w *workloadCluster) listClaimedHosts(ctx context.Context) ([]instance, error) {
	list := &hostsv1.HostList{}
	err := w.management.api.List(ctx, list)
	var instances []instance
	for _, host := range list.Items {
		if claim, status := host.Spec.Claim, host.Status; claim != nil && claim.Cluster == w.key.Name && claim.Phase == hostsv1.ClaimActive {
			providerID := fmt.Sprintf("slipway://%s/%s", host.Name, claim.ID)
			instances = append(instances, instance{claim.Machine, status.System.Hostname, providerID, string(status.State), status.State == hostsv1.HostClaimed})
		}
	}
	return instances, err
}

func (p *hostPool) clusterFlags(controlPlanes, workers int) []string {
	return []string{"--provider", "hosts", "--endpoint", p.network.VirtualIP(),
		"--control-plane-machine-count", fmt.Sprint(controlPlanes), "--worker-machine-count", fmt.Sprint(workers)}
}

func (p *hostPool) flagsWithoutEndpoint(workers int) []string {
	return []string{"--provider", "hosts", "--worker-machine-count", fmt.Sprint(workers)}
}

// expectTunnel waits until a host that is alone in its subnet reaches the Pods of other nodes by VXLAN.
func (p *hostPool) expectTunnel(remote *testhosts.Host) {
	p.t.Helper()
	eventually(p.t, hostTimeout, remote.Name+" uses the tunnel", func() string {
		if routes := p.on(remote, "ip route show proto 83 | grep via || true"); !strings.Contains(routes, "slipway-vx4") || strings.Contains(routes, "eth0") {
			return "its routes are: " + routes
		}
		return ""
	})
}

// applyCluster applies the objects of slipway create cluster with more fields of the bootstrap, and without health checks, which would
// replace a machine that a test looks at.
func (p *hostPool) applyCluster(name string, workers int, bootstrap string) {
	p.t.Helper()
	p.mustSlipway("image", "build", "--hosts", "--kubernetes-version", version)
	p.applyWithBootstrap(p.manifests(name, p.clusterFlags(1, workers)...), bootstrap)
}

func (m *managementCluster) applyWithBootstrap(manifests, bootstrap string) {
	m.t.Helper()
	var fields map[string]any
	m.must(yaml.Unmarshal([]byte(bootstrap), &fields))
	paths := map[string][]string{"KubeadmControlPlane": {"spec", "kubeadmConfigSpec"}, "KubeadmConfigTemplate": {"spec", "template", "spec"}}
	var documents []string
	for document := range strings.SplitSeq(manifests, "\n---\n") {
		object := &unstructured.Unstructured{}
		m.must(yaml.Unmarshal([]byte(document), &object.Object))
		if object.GetKind() == "MachineHealthCheck" {
			continue
		}
		if path := paths[object.GetKind()]; path != nil {
			for field, value := range fields {
				m.must(unstructured.SetNestedField(object.Object, value, append(slices.Clone(path), field)...))
			}
		}
		text, err := yaml.Marshal(object.Object)
		m.must(err)
		documents = append(documents, string(text))
	}
	m.mustKubectl(strings.Join(documents, "---\n"), "apply", "--server-side", "-f", "-")
}

// deleteAndCompare deletes a cluster, also a protected one, and expects all hosts to be as they were.
func (p *hostPool) deleteAndCompare(name string) {
	p.t.Helper()
	p.liftProtection(name)
	p.mustSlipway("delete", "cluster", name, "--wait=5m")
	for _, name := range slices.Sorted(maps.Keys(p.hosts)) {
		p.expectAsBefore(p.hosts[name])
	}
}

func (p *hostPool) expectAsBefore(host *testhosts.Host) {
	p.t.Helper()
	p.waitForHost(host, hostsv1.HostAvailable)
	// The check of a free host may run at the same time.
	eventually(p.t, reportTimeout, fmt.Sprintf("the %d lines that describe %s are as before", len(p.before[host.Name]), host.Name), func() string {
		state, err := host.State(p.t.Context())
		if err != nil {
			return err.Error()
		}
		changes := p.before[host.Name].Changes(state)
		return strings.Join(changes[:min(len(changes), 100)], "\n")
	})
}

func (p *hostPool) logJournals() {
	if !p.t.Failed() {
		return
	}
	p.t.Logf("hosts: %s", p.slipway("host", "list"))
	for _, host := range p.hosts {
		output, err := host.Run(context.Background(), `journalctl --no-pager --output=short-precise --lines=30 --unit='slipway-*'
journalctl --no-pager --lines=10 --unit=kubelet | cut -c 1-300; tail -n 10 /var/lib/slipway/bootstrap/output 2>/dev/null || true`)
		p.t.Logf("journal of %s: %v\n%s", host.Name, err, output)
	}
}
