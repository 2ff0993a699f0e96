// SPDX-License-Identifier: Apache-2.0

package integration

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/hosts/host"
	"github.com/slipway-project/slipway/internal/providers/hosts/hostcluster"
	"github.com/slipway-project/slipway/internal/providers/hosts/hostmachine"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/servers"
)

const hostCount = 100

// slowHosts are hosts in memory. No installation ends before all have begun, so the test needs no clock to show that they overlap.
type slowHosts struct {
	mu            sync.Mutex
	progress      map[string]operations.Progress
	installations int
	allInstall    chan struct{}
}

func (s *slowHosts) Inspect(ctx context.Context, host *hostsv1.Host) (hosts.Facts, error) {
	progress, err := s.Progress(ctx, host)
	return hosts.Facts{
		System:  hostsv1.HostSystem{Hostname: host.Name, Architecture: "amd64", CPUs: 4, NodeAddress: host.Spec.Address + "/24"},
		ClaimID: progress.ClaimID, Installed: progress.Installed, FreeBytes: 50 << 30, FreePercent: 50,
	}, err
}

func (s *slowHosts) Progress(_ context.Context, host *hostsv1.Host) (operations.Progress, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	progress := s.progress[host.Name]
	progress.Received = maps.Clone(progress.Received)
	return progress, nil
}

func (s *slowHosts) WaitForBootstrap(context.Context, *hostsv1.Host) error { return nil }

func (s *slowHosts) Bundle(string, string) (operations.Bundle, error) {
	return operations.Bundle{Agent: operations.File{SHA256: "agent", Size: 1}, Node: operations.File{SHA256: "node", Size: 1}}, nil
}

func (s *slowHosts) Operate(ctx context.Context, operation plan.Operation) error {
	time.Sleep(100 * time.Millisecond)
	if _, installs := operation.(operations.Install); installs {
		s.mu.Lock()
		if s.installations++; s.installations == hostCount {
			close(s.allInstall)
		}
		s.mu.Unlock()
		select {
		case <-s.allInstall:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	on := operation.(operations.Operation).Common()
	progress := s.progress[on.Host]
	if progress.ClaimID == "" {
		progress = operations.Progress{ClaimID: on.ClaimID, Received: map[string]int64{}}
	} else if progress.ClaimID != on.ClaimID {
		return fmt.Errorf("Host %s has another claim", on.Host)
	}
	switch operation := operation.(type) {
	case operations.Upload:
		progress.Received[operation.File.SHA256] = operation.File.Size
	case operations.Install:
		progress.Installed, progress.Bootstrap.Phase = true, cloudconfig.NotStarted
	case operations.StartBootstrap:
		progress.Bootstrap.Phase = cloudconfig.Succeeded
	}
	s.progress[on.Host] = progress
	return nil
}

// Machines that all choose at the same moment, among as many Hosts, must install at the same time and rarely want the same Host.
func TestHundredHostsJoinInParallel(t *testing.T) {
	long.Case(t)
	t.Parallel()
	c, conn := adminClient(t), &transport{}
	f := &fixture{T: t, client: c, namespace: servers.Namespace(t, c)}
	f.createHostsAndMachines()
	remote := &slowHosts{progress: map[string]operations.Progress{}, allInstall: make(chan struct{})}
	startControllersWith(t, conn, f.namespace,
		func(manager.Manager) engine.Options {
			return engine.Options{Operators: map[string]engine.Operator{operations.System: remote}}
		},
		func(e *engine.Engine) error { return engine.Add(e, host.Controller(remote)) },
		func(e *engine.Engine) error { return engine.Add(e, hostcluster.Controller()) },
		func(e *engine.Engine) error { return engine.Add(e, hostmachine.Controller(remote)) })
	eventually.NoProblem(t, "all Hosts are checked", func() string {
		list := &hostsv1.HostList{}
		if err := c.List(t.Context(), list, client.InNamespace(f.namespace)); err != nil {
			return err.Error()
		}
		for i := range list.Items {
			if busy := hosts.Busy(&list.Items[i]); busy != "" {
				time.Sleep(200 * time.Millisecond) // long lists slow the server down
				return list.Items[i].Name + " is " + busy
			}
		}
		return ""
	})

	conn.takeWrites(f.namespace)
	began := time.Now()
	f.create(&hostsv1.HostCluster{
		ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: "demo"},
		Spec:       hostsv1.HostClusterSpec{ControlPlaneEndpoint: clusterv1.APIEndpoint{Host: "192.0.2.200"}},
	})
	eventually.NoProblem(t, "all hosts install", func() string {
		remote.mu.Lock()
		defer remote.mu.Unlock()
		if remote.installations < hostCount {
			return fmt.Sprintf("only %d of %d hosts install at the same time", remote.installations, hostCount)
		}
		return ""
	})
	choices := f.waitForHostMachines()
	byResource := map[string]int{}
	for _, write := range conn.takeWrites(f.namespace) {
		_, rest, _ := strings.Cut(write, f.namespace+"/")
		resource, name, _ := strings.Cut(rest, "/")
		if path.Base(name) == "status" {
			resource += "/status"
		}
		byResource[resource]++
	}
	total, most := int64(0), slices.Max(choices)
	for _, count := range choices {
		total += count
	}
	t.Logf("Ready after %s and %d choices, at most %d by one machine; writes: %v", time.Since(began).Round(100*time.Millisecond), total, most, byResource)
	// If all choose blindly in each round, about 37% lose: 160 choices in 6 rounds.
	if total > 3*hostCount || most > 15 {
		t.Error("claims collide too often")
	}
}

func (f *fixture) createHostsAndMachines() {
	meta := func(name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: f.namespace, Name: name, Labels: map[string]string{clusterv1.ClusterNameLabel: "demo"}}
	}
	reference := func(kind, name string) clusterv1.ContractVersionedObjectReference {
		return clusterv1.ContractVersionedObjectReference{APIGroup: hostsv1.GroupVersion.Group, Kind: kind, Name: name}
	}
	f.create(&clusterv1.Cluster{ObjectMeta: meta("demo"), Spec: clusterv1.ClusterSpec{InfrastructureRef: reference(hostsv1.HostClusterKind, "demo")}})
	for i := range hostCount {
		name := fmt.Sprint("n", i)
		f.create(&hostsv1.Host{ObjectMeta: meta(name), Spec: hostsv1.HostSpec{
			SSHServer: hostsv1.SSHServer{Address: fmt.Sprint("192.0.2.", i+1), User: "root", KeySecret: "key", HostKey: "ssh-ed25519 AAAA"},
		}})
		machine := &clusterv1.Machine{ObjectMeta: meta(name), Spec: clusterv1.MachineSpec{
			ClusterName: "demo", Version: "v1.37.1", Bootstrap: clusterv1.Bootstrap{DataSecretName: &name}, InfrastructureRef: reference(hostsv1.HostMachineKind, name),
		}}
		f.create(machine)
		infrastructure := &hostsv1.HostMachine{ObjectMeta: meta(name)}
		infrastructure.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(machine, clusterv1.GroupVersion.WithKind("Machine"))}
		f.create(infrastructure)
	}
}

// waitForHostMachines waits until all are Ready, and returns how often each chose a Host.
func (f *fixture) waitForHostMachines() (choices []int64) {
	eventually.NoProblem(f, "all HostMachines are Ready", func() string {
		time.Sleep(200 * time.Millisecond)
		list := &hostsv1.HostMachineList{}
		if err := f.client.List(f.Context(), list, client.InNamespace(f.namespace)); err != nil {
			return err.Error()
		}
		choices = nil
		for _, machine := range list.Items {
			if !conditions.HasStatus(machine.Status.Conditions, clusterv1.ReadyCondition, metav1.ConditionTrue) {
				return fmt.Sprintf("HostMachine %s is not Ready: %v", machine.Name, machine.Status.Conditions)
			}
			// A choice changes the spec twice: the second time to give up, or for the provider ID.
			choices = append(choices, machine.Generation/2)
		}
		return ""
	})
	return choices
}
