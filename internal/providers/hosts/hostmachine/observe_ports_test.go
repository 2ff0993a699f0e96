// SPDX-License-Identifier: Apache-2.0

package hostmachine

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
)

// joinSite has a running control plane on the Host "old", and a worker on "new" to which the network passes only TCP.
type joinSite struct {
	engine.Reader
	now time.Time
	// lost makes "old" a worker that has outlived its control planes.
	lost bool
	// claimedAt is the address that "old" had when it was claimed.
	claimedAt string
}

func claimedHost(name, address string) *hostsv1.Host {
	host := &hostsv1.Host{ObjectMeta: metav1.ObjectMeta{Name: name}}
	host.Spec.Claim, host.Status.System.NodeAddress = &hostsv1.HostClaim{ID: name, Phase: hostsv1.ClaimActive}, address
	return host
}

func placedMachine(name string) *hostsv1.HostMachine {
	machine := &hostsv1.HostMachine{ObjectMeta: metav1.ObjectMeta{Name: name}}
	machine.Spec.Claim, machine.Spec.ProviderID = &hostsv1.MachineClaim{Host: name, ID: name}, "slipway://"+name
	return machine
}

func (r *joinSite) Now() time.Time              { return r.now }
func (r *joinSite) Workloads() engine.Workloads { return nil }

func (r *joinSite) Get(_ context.Context, key engine.Key, into client.Object, _ ...client.GetOption) error {
	host := claimedHost(key.Name, "10.0.0.1/32")
	host.Spec.Claim.NodeAddress = r.claimedAt
	*into.(*hostsv1.Host) = *host
	return nil
}

func (r *joinSite) List(_ context.Context, into client.ObjectList, _ ...client.ListOption) error {
	switch list := into.(type) {
	case *hostsv1.HostMachineList:
		list.Items = []hostsv1.HostMachine{*placedMachine("old"), *placedMachine("new")}
		list.Items[0].Status.Initialization.Provisioned = new(true)
	case *clusterv1.MachineList:
		list.Items = []clusterv1.Machine{{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{clusterv1.MachineControlPlaneLabel: ""}}}}
		list.Items[0].Spec.InfrastructureRef.Name = "old"
		if r.lost {
			list.Items[0].Labels = nil
		}
	}
	return nil
}

type joinProber struct {
	operations.Reader
	open   bool
	err    error
	trials int
}

func (p *joinProber) TryJoin(_ context.Context, _, _ *hostsv1.Host, trial hosts.JoinTrial) ([]hosts.Passage, error) {
	p.trials++
	return slices.DeleteFunc(slices.Clone(trial.Tried), func(way hosts.Passage) bool { return p.open || way.Protocol == "tcp" || !way.Inbound }), p.err
}

func TestWorkerWithoutUDPIsNotInstalled(t *testing.T) {
	site, prober := &joinSite{now: time.Now()}, &joinProber{}
	o := &observer{remote: prober}
	closedAfter := func(pause time.Duration) string {
		site.now = site.now.Add(pause)
		s := Snapshot{
			Now: site.now, HostMachine: placedMachine("new"), Host: claimedHost("new", "10.0.0.2/32"), Machine: &clusterv1.Machine{},
			Cluster:  &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{hosts.NetworkLabel: hosts.DefaultNetwork}}},
			Progress: &operations.Progress{ClaimID: "new"},
		}
		if err := o.observePorts(t.Context(), site, &s); err != nil {
			t.Fatal(err)
		}
		return s.ClosedPorts
	}
	const want = "UDP port 8483 (the tunnel) from Host old (10.0.0.1) to Host new (10.0.0.2)"
	if got := []string{closedAfter(0), closedAfter(time.Second)}; got[0] != want || got[1] != want || prober.trials != 1 {
		t.Errorf("got %s after %d trials", strings.Join(got, "; "), prober.trials)
	}
	prober.open = true
	if got := closedAfter(recheckInterval) + closedAfter(time.Hour); got != "" || prober.trials != 2 {
		t.Errorf("with open ports: got %q after %d trials", got, prober.trials)
	}
	o = &observer{remote: &joinProber{err: errors.New("no answer")}}
	if got := closedAfter(0); got != "" {
		t.Errorf("a trial that could not be made refuses the join: %s", got)
	}
}

func TestWorkersDoNotDelayARecovery(t *testing.T) {
	for lost, want := range map[bool]int{false: 1, true: 0} {
		prober := &joinProber{}
		s := Snapshot{
			HostMachine: placedMachine("new"), Host: claimedHost("new", "10.0.0.2/32"), Cluster: &clusterv1.Cluster{}, Progress: &operations.Progress{ClaimID: "new"},
			Machine: &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{clusterv1.MachineControlPlaneLabel: ""}}},
		}
		if err := (&observer{remote: prober}).observePorts(t.Context(), &joinSite{lost: lost}, &s); err != nil || prober.trials != want {
			t.Errorf("lost is %t: got %d trials, %v", lost, prober.trials, err)
		}
	}
}

func TestMovedHostIsAPeerAtItsNewAddress(t *testing.T) {
	s := Snapshot{HostMachine: placedMachine("new"), Host: claimedHost("new", "10.0.0.2/32"), Cluster: &clusterv1.Cluster{}}
	peers, err := readPeers(t.Context(), &joinSite{claimedAt: "10.0.9.1"}, s)
	if err != nil || len(peers) != 1 || peers[0].Address.String() != "10.0.0.1/32" {
		t.Errorf("got %+v, %v", peers, err)
	}
}

func TestTunnelSettingsDecideOnThePorts(t *testing.T) {
	for want, variable := range map[hosts.PodNetwork]corev1.EnvVar{
		{}:                                     {Name: "TUNNEL", Value: "never"},
		{TunnelPort: 8483, TunnelAlways: true}: {Name: "TUNNEL", Value: "always"},
		{TunnelPort: 4789}:                     {Name: "TUNNEL_PORT", Value: "4789"},
		{TunnelPort: 8483}:                     {Name: "NODE_NAME", ValueFrom: &corev1.EnvVarSource{}},
	} {
		agents := &appsv1.DaemonSet{}
		agents.Spec.Template.Spec.Containers = []corev1.Container{{Env: []corev1.EnvVar{variable}}}
		if got := withTunnelSettings(hosts.PodNetwork{TunnelPort: hosts.DefaultTunnelPort}, agents); got != want {
			t.Errorf("%s=%s: got %+v", variable.Name, variable.Value, got)
		}
	}
}
