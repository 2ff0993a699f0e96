// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/testhosts"
)

// rentedLife is the cluster "demo" with an endpoint of the type Name. Its new machines take only Hosts with the label offered.
type rentedLife struct {
	hostCluster
	all    []*testhosts.Host
	worker *testhosts.Host
}

// TestRentedControlPlanes changes the control planes under a worker, which reaches the API only by its name.
func TestRentedControlPlanes(t *testing.T) {
	long.Case(t)
	hosts := rentedHosts(7)
	l := &rentedLife{hostCluster: hostCluster{hostPool: newRentedPool(t, hosts...)}, all: hosts}
	l.add(nil, hosts...)
	l.offer(hosts[:4])
	file := l.rentedFile(version)
	file.text = strings.ReplaceAll(file.text, ": prod\n", ": demo\n")
	file.replace("      replicas: 3\n", "      replicas: 1\n    workers:\n      machineDeployments: [{name: md, class: worker, replicas: 1}]\n")
	file.addVariable("hostSelector", "{offered: now}")
	logf(t, "%s", file.apply("--wait=9m"))
	l.w = l.waitForCluster(keyOf("demo"), 1, 1)
	l.worker = l.hosts[l.w.nodes(t)[1].Name]
	l.expectContexts(l.controlPlanes())
	l.stage("address-of-one", l.testAddressOfOne)

	file.replace("      replicas: 1\n", "      replicas: 3\n")
	logf(t, "%s", file.apply("--wait=9m"))
	l.expectWhole()

	l.stage("silence", l.testSilence)
	l.stage("all-addresses", l.testAllAddresses)
	l.stage("replacement", l.testReplacement)
	l.stage("recovery", l.testRecovery)
	l.stage("release", func(*testing.T) { l.releaseRented("demo") })
}

// TestAddressOfEndpoint moves a control plane whose address is the endpoint of its cluster.
func TestAddressOfEndpoint(t *testing.T) {
	long.Case(t)
	hosts := rentedHosts(3)[:2]
	l := &rentedLife{hostCluster: hostCluster{hostPool: newRentedPool(t, hosts...)}, all: hosts}
	l.add(nil, hosts...)
	l.mustSlipway(append([]string{"create", "cluster", "demo", "--kubernetes-version", version, "--wait=9m"}, l.flagsWithoutEndpoint(1)...)...)
	l.w = l.waitForCluster(keyOf("demo"), 1, 1)
	l.worker = hosts[1-slices.Index(hosts, l.controlPlanes()[0])]
	l.stage("address", l.testAddressOfOne)
	l.stage("release", func(*testing.T) { l.releaseRented("demo") })
}

func (l *rentedLife) offer(hosts []*testhosts.Host) {
	l.mustKubectl("", "label", "hosts", "--all", "offered-")
	for _, host := range hosts {
		l.mustKubectl("", "label", "host", l.object(host).Name, "offered=now")
	}
}

// offerOthers returns the hosts without a node.
func (l *rentedLife) offerOthers(controlPlanes []*testhosts.Host) []*testhosts.Host {
	others := slices.DeleteFunc(slices.Clone(l.all), func(host *testhosts.Host) bool { return host == l.worker || slices.Contains(controlPlanes, host) })
	l.offer(append(slices.Clone(others), l.worker))
	return others
}

func (l *rentedLife) expectWhole() {
	l.w = l.waitForCluster(l.w.key, 3, 1)
	l.w.expectVoters(l.t, 3)
	l.w.expectReporting(l.t, l.worker.Name)
	l.expectContexts(l.controlPlanes())
}

// testSilence cuts off the server to which the worker's kubelet is connected.
func (l *rentedLife) testSilence(t *testing.T) {
	servers, at := l.controlPlanes(), -1
	eventually(t, reportTimeout, "the worker's kubelet has a connection to a server", func() string {
		sockets := l.on(l.worker, `ss -Htnp state established | awk '/"kubelet"/ { sub(/.*:/, "", $3); print $3 }'`)
		at = slices.IndexFunc(servers, func(server *testhosts.Host) bool {
			clients := l.on(server, "ss -Htn state established sport = :6443 | awk '{ print $4 }' | tr -d ']'") + "\n"
			return slices.ContainsFunc(strings.Fields(sockets), func(port string) bool { return strings.Contains(clients, l.worker.Address+":"+port+"\n") })
		})
		if at < 0 {
			return "no server has a client with one of its ports: " + sockets
		}
		return ""
	})
	l.kill()
	l.silence(servers[at], servers[(at+1)%3], func() {})
	l.startForeground()
	l.waitUntilReady()
	l.expectWhole()
}

// testReplacement leaves the worker with the addresses of servers that are all gone.
func (l *rentedLife) testReplacement(t *testing.T) {
	old, machine, controlPlane := l.controlPlanes(), l.machineOn(l.worker), l.w.controlPlane(t).Name
	l.offerOthers(old)
	l.must(l.worker.PowerOff(t.Context()))
	l.mustSlipway("rollout", "restart", "kcp/"+controlPlane)
	eventually(t, 2*creationTimeout, "the old hosts are free", func() string {
		for _, host := range old {
			if state := l.object(host).Status.State; state != hostsv1.HostAvailable {
				return fmt.Sprintf("%s is %s", host.Name, state)
			}
		}
		return ""
	})
	l.must(l.worker.PowerOn(t.Context()))
	l.expectWhole()
	if now := l.machineOn(l.worker); now.UID != machine.UID {
		t.Errorf("the worker's Machine %s was replaced by %s", machine.Name, now.Name)
	}
}

// testRecovery loses all control planes, and restores a snapshot on hosts with other addresses. The worker's Pods keep running.
func (l *rentedLife) testRecovery(t *testing.T) {
	r, dead := l.w.addSnapshots(l.folderStore(), 3), l.controlPlanes()
	others := l.offerOthers(dead)
	eventually(t, reportTimeout, "the worker knows none of the hosts that will take over", func() string {
		known := l.on(l.worker, knownServers)
		if !containsAll(known, addressesOf(dead)) || slices.ContainsFunc(others, func(host *testhosts.Host) bool { return strings.Contains(known, host.Address) }) {
			return "it knows: " + known
		}
		return ""
	})
	r.snapshot()
	r.expectReturn("saved", func() {
		var machines []string
		for _, host := range dead {
			machines = append(machines, l.object(host).Spec.Claim.Machine)
			l.must(host.PowerOff(t.Context()))
		}
		r.recoverCluster("--key", r.keyFile, "--fenced", strings.Join(machines, ","))
	})
	l.expectWhole()
	l.w.testPods(t, 1)
	l.expectStoppedOnReturn(t, dead)
}
