// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/test/testhosts"
)

// giveAddress is the work of the provider.
func (p *hostPool) giveAddress(host *testhosts.Host, address string) {
	p.t.Helper()
	p.before[host.Name] = p.before[host.Name].WithAddress(host.Address, address)
	p.must(host.MoveTo(p.t.Context(), address))
}

// addAgain has neither a user nor a key, because the Hosts are known.
func (p *hostPool) addAgain(hosts ...*testhosts.Host) string {
	p.t.Helper()
	got := p.slipway(append([]string{"host", "add", "--jump=none"}, addressesOf(hosts)...)...)
	if got.exitCode != 0 {
		p.t.Fatal(got)
	}
	logf(p.t, "%s", got)
	return got.stdout + got.stderr
}

// expectReturn runs a change of addresses, and expects the same Machines and data at the present addresses of their hosts.
func (l *rentedLife) expectReturn(t *testing.T, controlPlanes int, change func()) {
	expectSame, marker := l.w.markMachines(t), strings.ToLower(t.Name()[strings.LastIndex(t.Name(), "/")+1:])
	l.w.mustKubectl(t, "", "create", "configmap", marker)
	change()
	eventually(t, creationTimeout, "the Nodes and the Hosts have the new addresses", func() string {
		nodes := &corev1.NodeList{}
		if err := l.w.api.List(t.Context(), nodes); err != nil {
			return err.Error()
		}
		for _, node := range nodes.Items {
			host := l.hosts[node.Name]
			if !slices.Contains(node.Status.Addresses, corev1.NodeAddress{Type: corev1.NodeInternalIP, Address: host.Address}) {
				return fmt.Sprintf("Node %s has %v", node.Name, node.Status.Addresses)
			}
			if status := l.object(host).Status; status.State != hostsv1.HostClaimed || slices.ContainsFunc(status.Findings, isErrorFinding) {
				return fmt.Sprintf("Host %s is %s: %v", host.Name, status.State, status.Findings)
			}
			if got := l.w.kubectl("", "get", "--raw=/api/v1/nodes/"+node.Name+"/proxy/healthz", "--request-timeout=5s"); got.exitCode != 0 {
				return got.String()
			}
			if l.isMoving(host) {
				return "the agent on " + host.Name + " has not ended the change"
			}
		}
		return ""
	})
	l.w = l.waitForCluster(l.w.key, controlPlanes, 1)
	l.w.expectVoters(t, controlPlanes)
	l.w.expectReporting(t, l.worker.Name)
	l.w.mustKubectl(t, "", "get", "configmap", marker)
	l.expectContexts(l.controlPlanes())
	l.w.testPods(t, 1)
	expectSame(t)
}

func (p *hostPool) isMoving(host *testhosts.Host) bool {
	return p.on(host, "test ! -e /var/lib/slipway/host/address || echo begun") != ""
}

func isErrorFinding(finding hostsv1.Finding) bool { return finding.Severity == hostsv1.SeverityError }

// testAddressOfOne moves the only control plane.
func (l *rentedLife) testAddressOfOne(t *testing.T) {
	server := l.controlPlanes()[0]
	l.expectReturn(t, 1, func() {
		former := server.Address
		l.giveAddress(server, server.FreshAddress())
		if output := l.addAgain(server); !strings.Contains(output, "Replace "+former+" by "+server.Address) {
			t.Errorf("the command does not name the former address %s", former)
		}
	})
}

// testAllAddresses moves all servers at once. Two control planes swap their addresses, the worker's Host is edited, and the management
// cluster is killed in the middle.
func (l *rentedLife) testAllAddresses(t *testing.T) {
	servers, workerHost := l.controlPlanes(), l.object(l.worker).Name
	l.expectReturn(t, 3, func() {
		first, second := servers[0].Address, servers[1].Address
		l.giveAddress(servers[0], second)
		l.giveAddress(servers[1], first)
		l.giveAddress(servers[2], servers[2].FreshAddress())
		l.giveAddress(l.worker, l.worker.FreshAddress())
		l.mustKubectl("", "patch", "host", workerHost, "--type=merge", "-p", fmt.Sprintf(`{"spec": {"address": %q}}`, l.worker.Address))
		eventually(t, hostTimeout, "the worker has begun, and cannot end without the API", func() string {
			return unless(fmt.Sprint(l.isMoving(l.worker)), "true")
		})
		l.kill()
		l.startForeground()
		l.waitUntilReady()
		l.addAgain(servers...)
	})
}
