// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/test/testhosts"
)

// The phases on hosts, besides those of quickstart. baseline-hosts.sh has only phaseInstalled.
const (
	phaseChecked   = "checked"
	phaseInstalled = "installed"
)

var hostPhases = []phase{
	{phaseChecked, "all hosts are added and checked"},
	{phaseInstalled, "containerd runs on the control plane"},
	{phaseInitialized, "`kubeadm init` is done"},
	{phaseJoined, "`kubeadm join` is done on all workers"},
	{phaseReady, "all nodes are Ready"},
	{phaseComplete, "**CoreDNS and the default add-ons run**"},
}

// measureHosts turns new hosts into clusters with and without Slipway, alternating.
func (b *benchmark) measureHosts(ctx context.Context) (string, error) {
	var bundle bundles.Bundle
	onNewHosts := func(measure func(*testhosts.Network, []string) (phaseTimes, error)) creation {
		return func() (_ phaseTimes, err error) {
			// Each program sends the bundle that it builds.
			if _, err := b.slipway(ctx, "image", "build", "--hosts", "--kubernetes-version", b.version); err != nil {
				return nil, err
			}
			if bundle, err = bundles.Find("", b.version, runtime.GOARCH); err != nil {
				return nil, err
			}
			return b.withHosts(ctx, measure)
		}
	}
	tables, err := b.creationsInTurns(ctx, hostPhases, onNewHosts(func(network *testhosts.Network, logins []string) (phaseTimes, error) {
		setup, err := b.writeSetup(ctx, b.version, "--provider", "hosts", "--endpoint", network.VirtualIP())
		if err != nil {
			return nil, err
		}
		arguments := append([]string{bundle.Node.Path, setup, network.KeyFile}, logins...)
		return runBaseline(ctx, func(string) error { return nil }, "test/bench/baseline-hosts.sh", arguments...)
	}), onNewHosts(func(network *testhosts.Network, logins []string) (phaseTimes, error) {
		return b.measureCreationOnHosts(ctx, network, logins)
	}))
	if err != nil {
		return "", err
	}
	var text tableWriter
	subject := fmt.Sprintf("%s (an archive of %d MB), 1 control plane and %d workers", b.version, bundle.Node.Size/1e6, b.workers)
	text.line("%s", b.introduction("bench-hosts", subject))
	return text.String() + tables, nil
}

// withHosts runs a measurement on hosts that have just booted.
func (b *benchmark) withHosts(ctx context.Context, measure func(*testhosts.Network, []string) (phaseTimes, error)) (_ phaseTimes, err error) {
	network := testhosts.NewNetwork()
	defer func() { err = errors.Join(err, network.Remove()) }()
	if err := network.Create(ctx, ".", b.home); err != nil {
		return nil, err
	}
	var hosts []*testhosts.Host
	for i := range b.workers + 1 {
		hosts = append(hosts, &testhosts.Host{Name: fmt.Sprint("host-", i)})
	}
	if err := network.Start(ctx, hosts...); err != nil {
		return nil, err
	}
	var logins []string
	for _, host := range hosts {
		logins = append(logins, host.Login())
	}
	return measure(network, logins)
}

func (b *benchmark) measureCreationOnHosts(ctx context.Context, network *testhosts.Network, logins []string) (phaseTimes, error) {
	start := time.Now()
	if _, err := b.slipway(ctx, slices.Concat([]string{"host", "add", "--jump=none"}, network.AddFlags(), logins)...); err != nil {
		return nil, err
	}
	checked := time.Since(start)
	times, err := b.measureCreation(ctx, start, b.completedHostPhases, "create", "cluster", clusterName, "--kubernetes-version", b.version,
		"--worker-machine-count", fmt.Sprint(b.workers), "--provider", "hosts", "--endpoint", network.VirtualIP())
	if err != nil {
		// The deletion needs the hosts.
		return nil, errors.Join(err, b.deleteCluster(context.WithoutCancel(ctx)))
	}
	times[phaseChecked] = checked
	remove := []string{"host", "remove"}
	for i := range logins {
		remove = append(remove, fmt.Sprint("host-", i))
	}
	_, err = b.slipway(ctx, remove...)
	return times, err
}

func (b *benchmark) completedHostPhases(ctx context.Context, management client.Client) ([]string, error) {
	hostMachines, machines := &hostsv1.HostMachineList{}, &clusterv1.MachineList{}
	if err := errors.Join(management.List(ctx, hostMachines), management.List(ctx, machines)); err != nil {
		return nil, fmt.Errorf("read the cluster's objects: %w", err)
	}
	counts, installed, initialized := map[string]int{}, false, false
	count := func(phase string, reached bool) {
		if reached {
			counts[phase]++
		}
	}
	for _, machine := range hostMachines.Items {
		bootstrap := meta.FindStatusCondition(machine.Status.Conditions, infrav1.BootstrapCompletedCondition)
		if bootstrap == nil {
			continue
		}
		joined := bootstrap.Reason == infrav1.CompletedReason
		installed = installed || joined || bootstrap.Reason == "Bootstrapping"
		count(phaseJoined, joined)
		initialized = initialized || joined
	}
	for _, machine := range machines.Items {
		count(phaseReady, meta.IsStatusConditionTrue(machine.Status.Conditions, clusterv1.NodeReadyCondition))
	}
	completed := map[string]bool{phaseInstalled: installed, phaseInitialized: initialized}
	for phase, machines := range counts {
		completed[phase] = machines == b.workers+1
	}
	return trueKeys(completed), nil
}
