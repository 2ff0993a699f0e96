// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/versions"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/clusters/machineimage"
	"github.com/slipway-project/slipway/internal/operations/clusters/rollout"
	"github.com/slipway-project/slipway/internal/operations/clusters/upgrade"
	"github.com/slipway-project/slipway/internal/operations/hosts/inventory"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// prepareUpgradeOnHosts refuses an upgrade for which the Hosts do not suffice, and builds the bundles of all its stages.
func (t *tool) prepareUpgradeOnHosts(ctx context.Context, m *managementCluster, flags upgradeFlags, u upgrade.Upgrader, stages []upgrade.Stage,
	p *progress) error {
	cluster, err := m.getCluster(ctx, u.Key.Namespace, u.Key.Name)
	if err != nil {
		return err
	}
	references, err := m.providerReferences(ctx, cluster)
	if err != nil || !slices.Contains(clustertree.Kinds(references...), clustertree.HostMachineKind.GroupKind()) {
		return err
	}
	// The general refusals come first.
	if _, err := u.Plan(ctx, stages[0].Request); err != nil {
		return err
	}
	tree, err := u.ReadTree(ctx)
	if err != nil {
		return err
	}
	r := flags.request
	architectures, err := inventory.CheckRollout(ctx, m.client, tree, clustertree.NewTemplateReader(ctx, m.client, u.Key.Namespace), inventory.Rollout{
		Version: r.Version, ControlPlaneTemplate: r.ControlPlaneTemplate, WorkersTemplate: r.WorkersTemplate, ControlPlaneOnly: r.ControlPlaneOnly,
		Strategy: r.Strategy,
	})
	if err != nil {
		return withHint(err, "Nothing was written to the management cluster")
	}
	var installed []string
	if cluster.Spec.Topology.IsDefined() {
		// The server judges the version, and a user who may not read the class can still upgrade.
		if installed, err = u.ClassPath(ctx, tree, r.Version, m.extensions()); err != nil {
			t.printNote("the versions on the way to %s are unknown, so their bundles are not checked: %s", r.Version, phrase.OneLine(err.Error()))
		}
	}
	for _, stage := range stages {
		installed = append(installed, stage.Request.Version)
	}
	need := bundleNeed{target: flags.target, from: flags.from, versions: slices.Compact(installed), architectures: architectures, dryRun: flags.dryRun}
	if present := versions.Full(tree.ControlPlane.DesiredVersion()); !slices.Contains(need.versions, present) {
		need.addonsOf = present
	}
	return t.provideBundles(ctx, m, need, nil, p)
}

// prepareRestartOnHosts is prepareUpgradeOnHosts for slipway rollout restart.
func (t *tool) prepareRestartOnHosts(ctx context.Context, m *managementCluster, flags targetFlags, kind schema.GroupVersionKind, key client.ObjectKey) error {
	object, err := m.getObject(ctx, kind, key)
	if err != nil {
		return err
	}
	paths := creation.MachineSpecPaths[kind]
	reference, _, _ := unstructured.NestedMap(object.Object, paths.Template...)
	if clustertree.ReferenceKind(reference) != clustertree.HostMachineTemplateKind.GroupKind() {
		return nil
	}
	tree, err := m.readClusterTreeOf(ctx, object)
	if err != nil || tree.Cluster == nil {
		return err
	}
	if _, _, err := rollout.Restart(object, tree.Cluster, t.now()); err != nil {
		return err
	}
	architectures, err := inventory.CheckRollout(ctx, m.client, tree, clustertree.NewTemplateReader(ctx, m.client, key.Namespace),
		inventory.Rollout{Restart: object})
	if err != nil {
		return withHint(err, "Nothing was written to the management cluster")
	}
	version, _, _ := unstructured.NestedString(object.Object, paths.Version...)
	need := bundleNeed{target: flags, versions: []string{versions.Full(version)}, architectures: architectures}
	return t.provideBundles(ctx, m, need, nil, newProgress(t.err, t.now))
}

// addBundlesToForecast adds the first machine that waits for each missing bundle.
func addBundlesToForecast(m *managementCluster, predicted *forecast.Forecast) {
	seen := map[[2]string]bool{}
	for _, host := range predicted.Hosts {
		bundle := [2]string{host.Version, host.Architecture}
		if host.Architecture == "" || seen[bundle] || !m.isLocal() {
			continue
		}
		seen[bundle] = true
		missing, _ := machineimage.MissingBundles(bundle[:1], bundle[1:]) // a cache that cannot be read may not be that of the controllers
		for _, build := range missing {
			predicted.Pending = slices.Insert(predicted.Pending, 0, forecast.PendingObject{
				Object: "Machine " + host.Machine.String(), Outcome: string(plan.Blocked), Reason: hostsv1.BundleNotAvailableReason,
				Message: "the bundle " + build.Name + " does not exist; build it with: " + build.Command,
			})
		}
	}
}
