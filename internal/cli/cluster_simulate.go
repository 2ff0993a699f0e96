// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/clusters/simulatedfleet"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

const defaultFleetWaitTimeout = time.Hour

type fleetFlags struct {
	target        targetFlags
	class         classFlags
	name, version string
	clusters      int
	controlPlanes int
	machines      int
	wait          time.Duration
	remove        bool
}

func (t *tool) simulateCommand() *cobra.Command {
	return commandGroup("simulate", "Simulate many clusters", "  slipway simulate fleet --clusters 100 --wait", t.simulateFleetCommand())
}

func (t *tool) simulateFleetCommand() *cobra.Command {
	var flags fleetFlags
	command := &cobra.Command{
		Use:   "fleet",
		Short: "Create many clusters in memory",
		Long: `Create many clusters in memory (see slipway create cluster --provider memory), to test a management cluster.
Their names are fleet-00001 and so on, in namespace fleet; --name changes both. Run the command again with a
higher number to add clusters; it does not change existing ones. --delete deletes the clusters, and with
--wait also the namespace, if the command created it and it has no other clusters.`,
		Example: `  slipway simulate fleet --clusters 1000 --machines-per-cluster 4 --wait
  slipway simulate fleet --clusters 200 --class default/memory --wait
  slipway simulate fleet --delete --wait`,
		Args: noArguments,
		RunE: func(command *cobra.Command, _ []string) error {
			if err := flags.validateName(); err != nil {
				return err
			}
			if flags.remove {
				return t.deleteFleet(command.Context(), flags)
			}
			return t.createFleet(command.Context(), flags)
		},
	}
	f := command.Flags()
	flags.target.addClusterFlags(command)
	flags.class.addFlags(command)
	addVersionFlag(command, &flags.version)
	f.StringVar(&flags.name, "name", "fleet", "name of the fleet")
	f.IntVar(&flags.clusters, "clusters", 10, "number of clusters")
	f.IntVar(&flags.machines, "machines-per-cluster", 4, "number of machines of each cluster, including the control plane")
	f.IntVar(&flags.controlPlanes, "control-plane-machine-count", 1, "number of control-plane machines of each cluster: 1, 3, 5 or 7")
	f.BoolVar(&flags.remove, "delete", false, "delete the fleet")
	addWaitFlag(command, &flags.wait, 0, defaultFleetWaitTimeout, "wait until all clusters are Available or deleted")
	return command
}

func (f fleetFlags) validateName() error {
	if problems := validation.IsDNS1123Label(f.name); len(problems) > 0 || len(f.name) > 40 {
		return operations.UsageErrorf("--name: %q is not a valid name for a fleet: use at most 40 lower-case letters, digits and '-', and start and end with "+
			"a letter or digit", f.name)
	}
	return nil
}

// validate returns the specification of the first cluster, or a usage error.
func (f fleetFlags) validate() (creation.Spec, error) {
	switch {
	case f.clusters < 1 || f.clusters > 99999:
		return creation.Spec{}, operations.UsageErrorf("--clusters must be between 1 and 99999, not %d", f.clusters)
	case f.class.isUsed() && f.class.class == "":
		return creation.Spec{}, operations.UsageErrorf("--set, --workers and --pools need a class: add --class NAMESPACE/NAME")
	case f.machines < f.controlPlanes:
		return creation.Spec{}, operations.UsageErrorf("--machines-per-cluster: %d is less than the %d control-plane machines", f.machines, f.controlPlanes)
	}
	return creation.Request{
		Namespace: f.name, Name: simulatedfleet.ClusterName(f.name, 1), Version: f.version,
		ControlPlanes: f.controlPlanes, Workers: f.machines - f.controlPlanes,
		PodCIDR: "10.128.0.0/9", ServiceCIDR: creation.DefaultServiceCIDR, Provider: creation.ProviderMemory, HealthChecks: true,
	}.Validate()
}

func (f fleetFlags) fleet(m *managementCluster, p *progress) simulatedfleet.Fleet {
	return simulatedfleet.Fleet{Client: m.client, Name: f.name, Clusters: f.clusters, Wait: f.wait, Progress: p.setDetail}
}

func (m *managementCluster) fleetManifests(ctx context.Context, flags fleetFlags, spec creation.Spec) (simulatedfleet.Manifests, error) {
	if !flags.class.isUsed() {
		return simulatedfleet.OfSpec(spec), nil
	}
	class, err := m.getClass(ctx, flags.class.key(flags.name))
	if err != nil {
		return nil, err
	}
	return simulatedfleet.OfClass(ctx, m.client, spec, class, flags.class.ClassChoices)
}

func (t *tool) createFleet(ctx context.Context, flags fleetFlags) error {
	spec, err := flags.validate()
	if err != nil {
		return err
	}
	m, err := t.connect(ctx, flags.target)
	if err != nil {
		return err
	}
	if err := m.checkInstalled(); err != nil {
		return err
	}
	manifests, err := m.fleetManifests(ctx, flags, spec)
	if err != nil {
		return err
	}
	p, began := newProgress(t.err, t.now), t.now()
	fleet := flags.fleet(m, p)
	p.start(fmt.Sprintf("Creating %s of %s each", phrase.Plural(flags.clusters, "cluster"), phrase.Plural(flags.machines, "machine")))
	if err := fleet.Create(ctx, manifests); err != nil {
		p.failed()
		return err
	}
	p.done("")
	if flags.wait == 0 {
		p.println("See their progress with: slipway get clusters -n %s", flags.name)
		return nil
	}
	p.start("Waiting for the clusters")
	if err := fleet.WaitUntilAvailable(ctx); err != nil {
		p.failed()
		return err
	}
	p.done("")
	verb := "are"
	if flags.clusters == 1 {
		verb = "is"
	}
	p.println("%s %s Available after %s.", phrase.Plural(flags.clusters, "cluster"), verb, phrase.Duration(t.now().Sub(began)))
	return nil
}

func (t *tool) deleteFleet(ctx context.Context, flags fleetFlags) error {
	m, err := t.connect(ctx, flags.target)
	if err != nil {
		return err
	}
	p, began := newProgress(t.err, t.now), t.now()
	fleet := flags.fleet(m, p)
	clusters, err := fleet.List(ctx)
	if err != nil {
		return err
	}
	p.start("Deleting " + phrase.Plural(len(clusters), "cluster"))
	if err := fleet.Delete(ctx, clusters); err != nil {
		p.failed()
		return err
	}
	p.done("")
	if flags.wait == 0 {
		p.println("Fleet %s is being deleted; see the remaining clusters with: slipway get clusters -n %s", flags.name, flags.name)
		return nil
	}
	p.start("Waiting for the deletion of fleet " + flags.name)
	if err := fleet.WaitUntilDeleted(ctx); err != nil {
		p.failed()
		return err
	}
	p.done("")
	p.println("Fleet %s was deleted after %s.", flags.name, phrase.Duration(t.now().Sub(began)))
	kept, err := fleet.DeleteNamespace(ctx)
	if kept != "" {
		p.println("Namespace %s remains: %s.", flags.name, kept)
	}
	return err
}
