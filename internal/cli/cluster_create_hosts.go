// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/topology"
	addonops "github.com/slipway-project/slipway/internal/operations/addons"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/clusters/submit"
	"github.com/slipway-project/slipway/internal/operations/hosts/inventory"
)

// createClusterOnHosts checks the Hosts and builds their bundles before it writes anything.
func (t *tool) createClusterOnHosts(ctx context.Context, m *managementCluster, spec creation.Spec, flags createFlags) error {
	all, err := submit.ChooseRanges(ctx, m.client, &spec, flags.options())
	if err != nil {
		return err
	}
	cluster := creation.ClusterManifest(spec)
	if err := t.prepareHosts(ctx, m, flags, cluster, spec.Version, all, submit.ObjectsOnHosts(spec), func() error {
		_, err := submit.CheckedManifests(ctx, m.client, &spec)
		return err
	}); err != nil {
		return err
	}
	spec.AddressSubnet = cluster.Annotations[addons.SubnetAnnotation]
	return t.applyCluster(ctx, m, spec, flags)
}

// prepareHosts refuses a new cluster that cannot run on the Hosts, annotates it with the subnet of its load balancer, and provides its bundles.
func (t *tool) prepareHosts(ctx context.Context, m *managementCluster, flags createFlags, cluster *clusterv1.Cluster, version string, all []hostsv1.Host,
	objects topology.Objects, validate func() error,
) error {
	layout, err := inventory.LayoutOf(cluster, objects)
	if err != nil {
		return err
	}
	if flags.isNew {
		subnet, err := addonops.CheckAddresses(ctx, m.client, cluster, layout.Infrastructure.ControlPlaneEndpoint.Host, layout.Infrastructure.Site)
		if subnet != "" {
			cluster.Annotations[addons.SubnetAnnotation] = subnet
		}
		if err == nil {
			t.noteSubnet(flags.request.Addresses, subnet)
			err = layout.CheckNew(ctx, m.client, all)
		}
		if err != nil && flags.dryRun {
			t.printNote("%s", err)
		} else if err != nil {
			return withHint(err, "Nothing was written to the management cluster")
		}
		t.noteEndpoint(layout.Infrastructure)
		for _, warning := range hosts.CloudWarnings(cluster, layout.Infrastructure, all) {
			m.warn(warning)
		}
		if warning := creation.OpenPortsWarning(ctx, m.client, cluster); warning != "" {
			m.warn(warning)
		}
		if warning := creation.PlainTextWarning(ctx, m.client, cluster, layout.Infrastructure); warning != "" {
			m.warn(warning)
		}
	}
	need := bundleNeed{target: flags.target, from: flags.from, versions: []string{version}, architectures: layout.Architectures(all), dryRun: flags.dryRun}
	return t.provideBundles(ctx, m, need, validate, newProgress(t.err, t.now))
}

func (t *tool) noteEndpoint(infrastructure hostsv1.HostClusterSpec) {
	if note := inventory.EndpointNote(infrastructure); note != "" {
		t.printNote("%s", note)
	}
}
