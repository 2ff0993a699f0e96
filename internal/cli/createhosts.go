// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/operations/creation"
	"github.com/slipway-project/slipway/internal/operations/inventory"
	"github.com/slipway-project/slipway/internal/operations/machineimage"
)

// createClusterOnHosts checks the Hosts and builds their bundles before it writes anything.
func (t *tool) createClusterOnHosts(ctx context.Context, m *managementCluster, spec creation.Spec, flags createFlags) error {
	all, err := m.chooseRanges(ctx, &spec, flags)
	if err != nil {
		return err
	}
	objects := creation.Manifests(spec)
	ofKind := func(kind string) *unstructured.Unstructured {
		return objects[slices.IndexFunc(objects, func(object *unstructured.Unstructured) bool { return object.GetKind() == kind })]
	}
	template := ofKind(hostsv1.HostMachineTemplateKind) // both are equal
	if err := t.prepareHosts(ctx, m, flags, creation.ClusterManifest(spec), spec.Version, all, topology.Objects{
		Infrastructure: ofKind(hostsv1.HostClusterKind), ControlPlane: ofKind(clustertree.KubeadmControlPlaneKind.Kind), ControlPlaneMachines: template,
		Workers: []topology.Workers{{Object: ofKind(clusterv1.MachineDeploymentKind), Infrastructure: template}},
	}, func() error {
		_, err := m.checkObjects(ctx, &spec)
		return err
	}); err != nil {
		return err
	}
	return t.applyCluster(ctx, m, spec, flags)
}

// chooseRanges sets the ranges of Pods and Services for which the user passed no flag, and returns the Hosts. An existing cluster keeps its own.
func (m *managementCluster) chooseRanges(ctx context.Context, spec *creation.Spec, flags createFlags) ([]hostsv1.Host, error) {
	all, err := inventory.List(ctx, m.client, spec.Namespace)
	if err != nil {
		return nil, err
	}
	if flags.isNew {
		spec.AvoidNetworks(all, flags.podsGiven, flags.servicesGiven)
		return all, nil
	}
	existing := &clusterv1.Cluster{}
	if err := m.client.Get(ctx, client.ObjectKey{Namespace: spec.Namespace, Name: spec.Name}, existing); err != nil {
		return nil, fmt.Errorf("read Cluster %s: %w", spec.Name, err)
	}
	if blocks := existing.Spec.ClusterNetwork.Pods.CIDRBlocks; len(blocks) == 1 && !flags.podsGiven {
		spec.PodCIDR = blocks[0]
	}
	if blocks := existing.Spec.ClusterNetwork.Services.CIDRBlocks; len(blocks) == 1 && !flags.servicesGiven {
		spec.ServiceCIDR = blocks[0]
	}
	return all, nil
}

// prepareHosts refuses a new cluster that cannot run on the Hosts, and builds the missing and outdated bundles. A build takes minutes, so
// validate runs before it.
func (t *tool) prepareHosts(ctx context.Context, m *managementCluster, flags createFlags, cluster *clusterv1.Cluster, version string, all []hostsv1.Host,
	objects topology.Objects, validate func() error,
) error {
	layout, err := inventory.LayoutOf(cluster, objects)
	if err != nil {
		return err
	}
	if flags.isNew {
		if err := layout.CheckNew(ctx, m.client, all); err != nil && flags.dryRun {
			t.printNote("%s", err)
		} else if err != nil {
			return withHint(err, "Nothing was written to the management cluster")
		}
	}
	builds, err := t.findBundleBuilds(m, flags.from, []string{version}, layout.Architectures(all), flags.dryRun)
	if err != nil || len(builds) == 0 {
		return err
	}
	if err := validate(); err != nil {
		return err
	}
	return t.buildImages(ctx, m, flags.target, flags.from, builds, newProgress(t.err, t.now))
}

// findBundleBuilds returns the builds of the bundles from which new machines are installed: the missing ones, then those with an outdated agent.
func (t *tool) findBundleBuilds(m *managementCluster, from buildFlags, versions, architectures []string, dryRun bool) ([]machineimage.Build, error) {
	builds, err := t.findMissingBundles(m, from, versions, architectures, dryRun)
	if err != nil || !m.isLocal() {
		return builds, err
	}
	if outdated := t.noteOutdatedBundles(from, versions, architectures, dryRun); !dryRun {
		builds = append(builds, outdated...)
	}
	return builds, nil
}

// noteOutdatedBundles prints a note for each bundle with an outdated agent, and returns their builds.
func (t *tool) noteOutdatedBundles(from buildFlags, versions, architectures []string, dryRun bool) []machineimage.Build {
	outdated, err := machineimage.OutdatedBundles(from.source, versions, architectures)
	if err != nil {
		t.printNote("%s", err) // the bundles work as they are
	}
	for _, build := range outdated {
		if dryRun {
			t.printNote("the bundle %s has the agent of another version of Slipway; it is renewed without --dry-run, or with: %s", build.Name, build.Command)
		} else {
			t.printNote("the bundle %s has the agent of another version of Slipway, and is renewed", build.Name)
		}
	}
	return outdated
}

// findMissingBundles returns the bundles for hosts that must be built here. A bundle that cannot be built is an error.
func (t *tool) findMissingBundles(m *managementCluster, from buildFlags, versions, architectures []string, dryRun bool) ([]machineimage.Build, error) {
	missing, err := machineimage.MissingBundles(versions, architectures)
	if err != nil {
		return nil, err
	}
	var builds []machineimage.Build
	for _, build := range missing {
		if !m.isLocal() {
			t.printNote("cannot check the bundles of a management cluster on another machine; if it lacks %s, run there: %s", build.Name, build.Command)
		} else if err := from.checkVersion(build.Version); err != nil {
			return nil, fmt.Errorf("the bundle %s does not exist and cannot be built: %w", build.Name, err)
		} else if dryRun {
			t.printNote("the bundle %s does not exist; build it with: %s", build.Name, build.Command)
		} else {
			builds = append(builds, build)
		}
	}
	return builds, nil
}
