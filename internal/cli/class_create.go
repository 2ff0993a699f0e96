// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/clusters/submit"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// createClusterOfClass creates a Cluster that refers to a ClusterClass. The class is evaluated first, so that wrong values are
// refused before anything is written.
func (t *tool) createClusterOfClass(command *cobra.Command, flags createFlags) error {
	ctx := command.Context()
	if flags.class.class == "" {
		return operations.UsageErrorf("--set, --workers CLASS=NUMBER and --pools need a class: add --class NAME")
	}
	if flags.request.Workers > 0 && len(flags.class.Workers)+len(flags.class.Pools) > 0 {
		return operations.UsageErrorf("with --pools or numbers by class, all workers need a class; write --workers CLASS=%d", flags.request.Workers)
	}
	spec, values, err := flags.request.ValidateForClass(flags.class.class, command.Flags().Changed)
	if err != nil {
		return err
	}
	flags.class.Values, flags.class.NoHealthChecks = append(values, flags.class.Values...), !spec.HealthChecks
	m, err := t.connect(ctx, flags.target)
	if err != nil {
		return err
	}
	class, err := t.findClass(ctx, m, flags.class, spec.Namespace)
	if err != nil {
		return err
	}
	if flags.isNew, err = t.beginCluster(ctx, m, spec); err != nil {
		return err
	}
	cluster, err := creation.ClusterOfClass(&spec, class, flags.class.ClassChoices)
	if err != nil {
		return err
	}
	objects, err := creation.CompleteFromClass(ctx, m.client, &spec, class, cluster)
	switch {
	case err != nil, spec.InMemory:
	case spec.Hosts != nil:
		err = t.prepareClassHosts(ctx, m, flags, spec, cluster, objects)
	default:
		err = t.buildClassImages(ctx, m, &flags, objects, spec.Version)
	}
	if err != nil {
		return err
	}
	return t.applyClusterOfClass(ctx, m, spec, cluster, flags)
}

// prepareClassHosts is prepareHosts for a Cluster of a class, whose ranges it sets.
func (t *tool) prepareClassHosts(ctx context.Context, m *managementCluster, flags createFlags, spec creation.Spec, cluster *clusterv1.Cluster,
	objects topology.Objects,
) error {
	if err := m.checkEnabled(ctx, flags.target, PartHosts); err != nil {
		return err
	}
	all, err := submit.ChooseRanges(ctx, m.client, &spec, flags.options())
	if err != nil {
		return err
	}
	cluster.Spec.ClusterNetwork = creation.ClusterManifest(spec).Spec.ClusterNetwork
	return t.prepareHosts(ctx, m, flags, cluster, spec.Version, all, objects, func() error {
		return submit.Check(ctx, m.client, spec, []*unstructured.Unstructured{plan.Intent(clustertree.ClusterKind, cluster)})
	})
}

// buildClassImages builds the missing images of the machines, and records their names in flags.
func (t *tool) buildClassImages(ctx context.Context, m *managementCluster, flags *createFlags, objects topology.Objects, version string) error {
	var inContainers bool
	flags.nodeImages, inContainers = creation.NodeImages(objects, version)
	if !inContainers {
		return nil
	}
	names := append([]string{containers.DefaultLoadBalancerImage}, flags.nodeImages...)
	missing, err := imageCheck{names: names, from: flags.from, local: m.isLocal(), dryRun: flags.dryRun}.findBuilds(ctx, m.containerEngine(flags.target),
		t.printNote)
	if err != nil || len(missing) == 0 || flags.dryRun {
		return err
	}
	return t.buildImages(ctx, m, flags.target, flags.from, missing, newProgress(t.err, t.now))
}

func (t *tool) applyClusterOfClass(ctx context.Context, m *managementCluster, spec creation.Spec, cluster *clusterv1.Cluster, flags createFlags) error {
	objects, err := creation.ManifestsOfClass(ctx, m.client, spec, cluster)
	if err == nil && flags.onServer {
		err = submit.Check(ctx, m.client, spec, objects)
	}
	if err != nil {
		return err
	}
	if flags.dryRun {
		return t.printManifests(spec, flags, objects)
	}
	applied, created, err := submit.Create(ctx, m.client, spec, flags.options(), func() ([]*unstructured.Unstructured, error) {
		return objects, submit.Check(ctx, m.client, spec, objects)
	})
	if err != nil {
		return err
	}
	if flags.output != formatTable {
		if err := printObjects(t.out, flags.output, applied); err != nil {
			return err
		}
	}
	p := newProgress(t.err, t.now)
	p.println("Cluster %s/%s of class %s %s: %s, %s, Kubernetes %s.", spec.Namespace, spec.Name, cluster.Spec.Topology.ClassRef.Name, createdText(created),
		phrase.Plural(int(spec.ControlPlanes), "control-plane machine"), phrase.Plural(int(spec.Workers), "worker"), spec.Version)
	for _, note := range creation.PodNotes(spec, applied[0]) {
		p.println("%s", note)
	}
	return t.finishCluster(ctx, m, spec, flags, p)
}
