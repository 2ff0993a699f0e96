// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"

	rbacv1 "k8s.io/api/rbac/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/probe"
)

// probeRole lets the controllers answer slipway move, also if they have their other rights in some namespaces only.
func probeRole() []client.Object {
	return systemRole(probe.Name, rbacv1.PolicyRule{
		APIGroups: []string{""}, Resources: []string{"configmaps"}, ResourceNames: []string{probe.Name}, Verbs: []string{"watch", "patch", "delete"},
	})
}

// addProbe answers slipway move. Processes that stand by do not answer, nor do dry runs and providers alone, because they would manage no cluster.
func addProbe(mgr manager.Manager, docker *containers.Connector, options cli.ControllerOptions) error {
	if options.DryRun || options.Disabled.Has(cli.PartCore) {
		return nil
	}
	uncached, err := client.NewWithWatch(mgr.GetConfig(), client.Options{Scheme: mgr.GetScheme(), Mapper: mgr.GetRESTMapper(), HTTPClient: mgr.GetHTTPClient()})
	if err != nil {
		return fmt.Errorf("connect to answer slipway move: %w", err)
	}
	log := options.Log.WithName("probe")
	checker := probe.Checker{Docker: docker, CountSnapshots: countSnapshots, Enabled: map[probe.Provider]bool{
		probe.Docker: !options.Disabled.Has(cli.PartDocker), probe.Hosts: !options.Disabled.Has(cli.PartHosts), probe.Memory: options.InMemory,
	}}
	if err := mgr.Add(&probe.Responder{Client: uncached, Namespaces: watchedNamespaces(options), Check: checker.Check, Log: log}); err != nil {
		return fmt.Errorf("add the answers to slipway move: %w", err)
	}
	return nil
}

// countSnapshots opens a folder as a policy does, which needs the administrator's marker in it.
func countSnapshots(ctx context.Context, folder string, cluster client.ObjectKey) (int, error) {
	opened, err := store.Open(ctx, nil, &etcdv1.EtcdSnapshotPolicy{Spec: etcdv1.EtcdSnapshotPolicySpec{Store: etcdv1.Store{Folder: folder}}})
	if err != nil {
		return 0, err
	}
	list, err := opened.List(ctx, cluster)
	return len(list), err
}
