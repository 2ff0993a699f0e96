// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"fmt"
	"strings"
	"testing"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

// startKnown adds a server whose machine ID is its name. So is its claim, if it has a node.
func (b *bench) startKnown(name string, hasNode bool) *sshd {
	s := b.startHost(name, b.key)
	host := must(b.Add(b.Context(), AddRequest{Destinations: []string{"admin@" + s.address}, KeyFile: b.keyFile, AcceptNewKeys: true, Jump: NoJump}))[0]
	host.Status.System = hostsv1.HostSystem{MachineID: name, NodeAddress: "127.0.0.1/8"}
	s.facts.Store("machine-id=" + name)
	if hasNode {
		host.Spec.Claim = &hostsv1.HostClaim{ID: name, Cluster: "prod", Machine: name, Phase: hostsv1.ClaimActive}
		s.facts.Store("machine-id=" + name + "\nclaim=" + name)
	}
	b.ok(b.Client.Update(b.Context(), &host))
	return s
}

// copyOf starts a server with the disk of another.
func (b *bench) copyOf(s *sshd) *sshd {
	next := b.startHost(s.hostname, b.key)
	next.keys.Store(s.keys.Load())
	next.facts.Store(s.facts.Load())
	return next
}

// addWithoutFlags has neither a key nor a way to trust one.
func (b *bench) addWithoutFlags(servers ...*sshd) error {
	request := AddRequest{Jump: NoJump}
	for _, s := range servers {
		request.Destinations = append(request.Destinations, s.address)
	}
	_, err := b.Add(b.Context(), request)
	return err
}

func (b *bench) expectHostsAt(servers ...*sshd) {
	b.Helper()
	var got, want []string
	for _, host := range b.hosts() {
		got = append(got, fmt.Sprint(host.Spec.User, "@", host.Spec.Port))
	}
	for _, s := range servers {
		want = append(want, "admin@"+s.port)
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		b.Fatalf("the Hosts are %v, want %v", got, want)
	}
}

func TestServerWithANewAddressKeepsItsHost(t *testing.T) {
	for _, hasNode := range []bool{true, false} {
		b := newBench(t)
		old := b.startKnown("a", hasNode)
		moved := b.copyOf(old)
		old.reinstall() // a stranger
		b.ok(b.addWithoutFlags(moved))
		b.expectHostsAt(moved)
	}
}

func TestServersSwapTheirAddresses(t *testing.T) {
	b := newBench(t)
	first, second := b.startKnown("a", true), b.startKnown("b", true)
	first.keys.Store(second.keys.Swap(first.keys.Load()))
	first.facts.Store(second.facts.Swap(first.facts.Load()))
	b.ok(b.addWithoutFlags(first, second))
	b.expectHostsAt(second, first)
}

func TestCopiesDoNotTakeAHost(t *testing.T) {
	b := newBench(t)
	original := b.startKnown("a", true)
	clone := b.copyOf(original)
	wantError(t, b.addWithoutFlags(clone), "Host a, which still answers", "--name a")

	// It comes from the same image, and the original is off.
	original.reinstall()
	clone.facts.Store("machine-id=a")
	wantError(t, b.addWithoutFlags(clone), "--key")
	_, err := b.Add(t.Context(), AddRequest{Destinations: []string{clone.address}, Name: "a", Jump: NoJump})
	wantError(t, err, "is another server")
	b.expectHostsAt(original)
}

func TestClaimNamesTheHostOfAServerWithNewKeys(t *testing.T) {
	b := newBench(t)
	old := b.startKnown("a", true)
	moved := b.copyOf(old)
	old.reinstall()
	moved.reinstall()
	must(b.Add(t.Context(), AddRequest{Destinations: []string{"admin@" + moved.address}, KeyFile: b.keyFile, AcceptNewKeys: true, Jump: NoJump}))
	b.expectHostsAt(moved)
}

func TestAddWaitsForTheNodeAndNamesTheFormerAddress(t *testing.T) {
	b := newBench(t)
	old := b.startKnown("a", true)
	host := b.hosts()[0]
	host.Spec.NodeAddress = "127.0.0.1"
	b.ok(b.Client.Update(t.Context(), &host))
	moved, lists := b.copyOf(old), 0
	moved.facts.Store("claim=a\nreached=192.0.2.7\naddress=192.0.2.7")
	old.reinstall()
	b.control = func(host *hostsv1.Host) {
		answerCheck(host)
		if host.Spec.NodeAddress != "192.0.2.7" {
			return
		}
		lists++
		host.Status.Findings = []hostsv1.Finding{{Cause: hosts.CauseAddressChanging}}
		if lists > 5 {
			host.Status.Findings, host.Status.System.NodeAddress = nil, "192.0.2.7/32"
		}
	}
	b.ok(b.addWithoutFlags(moved))
	if got := strings.Join(b.reports, "\n"); !strings.Contains(got, "Replace 127.0.0.1 by 192.0.2.7") || !strings.Contains(got, "get kubeconfig prod") {
		t.Errorf("the command reports:\n%s", got)
	}
}
