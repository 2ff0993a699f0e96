// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/go-logr/logr"
	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/management/components"
	"github.com/slipway-project/slipway/internal/management/components/program"
	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/ports"
)

// connectInstaller also finds the data directory, if slipway up runs the management cluster on this machine.
func (t *tool) connectInstaller(ctx context.Context, flags targetFlags) (components.Installer, error) {
	m, err := t.connect(ctx, flags)
	if err != nil {
		return components.Installer{}, err
	}
	installer := components.Installer{Config: m.config, Client: m.client, Wrap: m.withWarnings}
	if state, local := findLocalState(ctx, m, kubeconfigHomes(flags.kubeconfig)); local {
		dir, record, err := datadir.ProviderPaths(state.Home)
		if err != nil {
			return installer, err
		}
		installer.Store = &program.Store{
			Dir:      dir,
			Record:   record,
			FreePort: func(wanted int, taken ...int) (int, error) { return ports.Free(state.Home, wanted, taken...) },
			Others: func() ([]appsv1.Deployment, error) {
				list := &appsv1.DeploymentList{}
				err := m.client.List(ctx, list, client.HasLabels{clusterv1.ProviderNameLabel})
				return list.Items, err
			},
		}
	}
	return installer, m.checkInstalled()
}

// checkEnabled refuses a built-in provider that slipway up has switched off. Its CRDs stay, so the server would accept its objects.
func (m *managementCluster) checkEnabled(ctx context.Context, flags targetFlags, part string) error {
	state, local := findLocalState(ctx, m, kubeconfigHomes(flags.kubeconfig))
	if !local || !Disabled(state.Disabled).Has(part) {
		return nil
	}
	// Another provider may serve the same kinds.
	providers, err := components.List(ctx, m.client, time.Time{})
	if err != nil || slices.ContainsFunc(providers, func(p components.Provider) bool {
		return part != PartHosts && p.Name == components.DockerProvider && p.Health != components.BuiltInHealth
	}) {
		return err
	}
	rest := slices.DeleteFunc(slices.Clone(state.Disabled), func(one string) bool { return one == part })
	advice := "Choose another with --provider, or switch it on"
	if part == PartHosts { // also for commands without that flag
		advice = "Switch it on"
	}
	return withHint(fmt.Errorf("provider %s is switched off in this management cluster", part),
		"%[3]s: slipway down%[1]s, then slipway up --disable=%[2]s%[1]s", homeFlag(state.Home), Disabled(rest).flagValue(), advice)
}

// runPrograms runs the programs of providers beside a management cluster until stop is called.
func runPrograms(ctx context.Context, home string, m *standalone.ManagementCluster, log logr.Logger) (stop func(), err error) {
	dir, record, err := datadir.ProviderPaths(home)
	if err != nil {
		return nil, err
	}
	config := m.AdminConfig()
	config.QPS = -1
	admin, err := client.New(config, client.Options{})
	if err != nil {
		return nil, fmt.Errorf("connect to run providers: %w", err)
	}
	monitor, err := components.NewMonitor(config)
	if err != nil {
		return nil, err
	}
	runner := &program.Runner{
		Store: &program.Store{Dir: dir, Record: record}, Config: config, Client: admin, Deployments: monitor.Deployments,
		Start: m.StartProgram, ServiceSocket: m.ServiceSocket(), Log: log,
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { _ = monitor.Start(ctx) }) // it has no errors
	running.Go(func() { runner.Run(ctx) })
	return func() { cancel(); running.Wait() }, nil
}
