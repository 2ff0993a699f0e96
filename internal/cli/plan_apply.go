// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/changes"
	"github.com/slipway-project/slipway/internal/operations/clusters/rollout"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

type applyFlags struct {
	planFlags
	from        buildFlags
	wait        time.Duration
	yes, dryRun bool
}

func (t *tool) applyCommand() *cobra.Command {
	var flags applyFlags
	command := &cobra.Command{
		Use:   "apply -f FILE...",
		Short: "Show the effects of files, ask, and apply them",
		Long: `Create or change the objects in files: Clusters, ClusterSettings, classes, Hosts, Secrets, or any other kind
of the management cluster. This is the usual way to create, scale, upgrade and configure a cluster. A file
needs only a Cluster of a built-in class and, optionally, its ClusterSettings:

  apiVersion: cluster.x-k8s.io/v1beta2
  kind: Cluster
  metadata: {name: demo}
  spec:
    topology:
      classRef: {name: slipway-containers-v2}
      version: ` + operations.DefaultVersion + `
      controlPlane: {replicas: 1}
      workers:
        machineDeployments:
        - {name: workers, class: worker, replicas: 2}
  ---
  apiVersion: ` + configv1.GroupVersion.String() + `
  kind: ClusterSettings
  metadata: {name: demo}
  spec:
    clusterName: demo
    addons: [storage, metrics]

The built-in classes are slipway-hosts-v2 for your own servers, slipway-containers-v2 for Docker, and
slipway-memory-v2 for simulated machines. slipway describe class NAME lists the variables of each.

The command shows the same plan as slipway plan, asks for confirmation, builds missing node images and
bundles, and then writes the objects. If one of them has changed since the plan was shown, it refuses. With
--yes it makes a new plan and applies that instead, unless this would undo the other change. After an
interruption, run the command again.

It uses server-side apply. A file can change fields that commands such as create, scale and upgrade have set;
--prune-fields also removes these fields if the file omits them. To change a field that a controller or
another tool owns, add --force-conflicts. Removing an object from the files does not delete it.`,
		Example: `  # change a cluster: save its objects, edit the file, and apply it
  slipway get manifest demo > demo.yaml
  slipway apply -f demo.yaml --wait

  # in a pipeline: apply nothing if the change would be blocked, or has losses
  slipway apply -f clusters/ --yes --fail-if-blocked --fail-on-losses --wait=30m`,
		Args: noArguments,
		RunE: func(command *cobra.Command, _ []string) error {
			if flags.hasNoFiles() {
				return operations.UsageErrorf("slipway apply needs a file: -f FILE")
			}
			return t.applyFiles(command.Context(), command.InOrStdin(), flags)
		},
	}
	flags.addFlags(command, "plan-timeout")
	flags.from.addFlags(command)
	f := command.Flags()
	f.BoolVarP(&flags.yes, "yes", "y", false, "do not ask; required without a terminal, and with -f -")
	f.BoolVar(&flags.dryRun, "dry-run", false, "only show the plan")
	f.Bool("server-side", true, "has no effect; for command lines of kubectl")
	_ = f.MarkHidden("server-side")
	addWaitFlag(command, &flags.wait, 0, defaultWaitTimeout, "wait until the machines, settings and charts of the affected clusters are up to date and available")
	return command
}

func (t *tool) applyFiles(ctx context.Context, in io.Reader, flags applyFlags) error {
	objects, remarks, err := flags.read(in)
	if err != nil {
		return err
	}
	m, err := t.connectForFiles(ctx, flags.target, objects)
	if err != nil {
		return err
	}
	planner := t.newPlanner(m, flags.planFlags)
	planner.Narrow = true
	if flags.dryRun {
		proposal, err := planner.Plan(ctx, objects, remarks...)
		if err != nil {
			return err
		}
		return t.showForecast(proposal.Forecast, flags.planFlags)
	}
	planner.CheckImages = func(context.Context, *forecast.Forecast) {} // the review builds them
	proposal, err := planner.PlanAndApply(ctx, objects, remarks, t.newReview(ctx, m, flags))
	if errors.Is(err, changes.ErrOutdated) {
		return withHint(err, "Run the same command again for a new plan")
	} else if err != nil {
		return err
	}
	clusters := proposal.Clusters()
	if proposal.Changed() == 0 {
		fmt.Fprintln(t.err, "Nothing to apply: the files change no object.")
	} else {
		fmt.Fprintf(t.err, "Applied %s.\n", phrase.Plural(proposal.Changed(), "object"))
	}
	if flags.wait == 0 {
		if len(clusters) == 1 && len(proposal.Forecast.Actions) > 0 {
			t.suggestRolloutStatus(clusters[0])
		}
		return nil
	}
	return t.waitForProposal(ctx, m, proposal, time.Now().Add(flags.wait))
}

func (t *tool) waitForProposal(ctx context.Context, m *managementCluster, proposal *changes.Proposal, deadline time.Time) (err error) {
	clusters := proposal.Clusters()
	// Settings decide how running clusters change, and are applied only when new ones are ready.
	report := func(state string) { fmt.Fprintln(t.err, state) }
	if !slices.ContainsFunc(clusters, proposal.Creates) {
		if err := proposal.AwaitSettings(ctx, deadline, report); err != nil {
			return err
		}
	}
	for _, key := range clusters {
		if proposal.Creates(key) {
			err = t.waitForCluster(ctx, m, key, timeLeft(deadline), newProgress(t.err, t.now))
		} else {
			err = t.waitForRollout(ctx, m, key, rollout.Status{}, deadline)
		}
		if err != nil {
			return err
		}
	}
	if err := proposal.AwaitSettings(ctx, deadline, report); err != nil {
		return err
	}
	return proposal.AwaitCharts(ctx, deadline, report)
}

func (t *tool) newReview(ctx context.Context, m *managementCluster, flags applyFlags) changes.Review {
	shown := false
	review := changes.Review{
		Show: func(proposal *changes.Proposal) error {
			if shown {
				t.printNote("objects have changed meanwhile, so a new plan follows.")
			}
			shown = true
			return t.showForecast(proposal.Forecast, flags.planFlags)
		},
		ReadTree: func(key client.ObjectKey) (clustertree.Tree, error) { return m.treeReader(key)(ctx) },
		Prepare:  func(proposal *changes.Proposal) error { return t.provideForPlan(ctx, m, flags, proposal) },
	}
	if !flags.yes {
		review.Ask = func(*changes.Proposal) (bool, error) {
			user := t.newPrompt(ctx)
			if user == nil {
				return false, errors.New("nothing was applied, because standard input is no terminal to ask on; to apply this plan, add --yes")
			}
			return user.confirm("\nApply this plan?")
		}
	}
	return review
}

// provideForPlan builds the missing images and bundles of the planned machines.
func (t *tool) provideForPlan(ctx context.Context, m *managementCluster, flags applyFlags, proposal *changes.Proposal) error {
	p, hosts := newProgress(t.err, t.now), proposal.NewHosts()
	if names, _ := hostImages(hosts); len(names) > 0 {
		check := imageCheck{names: names, from: flags.from, local: m.isLocal()}
		if slices.ContainsFunc(proposal.Clusters(), proposal.Creates) {
			check.names = append(check.names, containers.DefaultLoadBalancerImage)
			// Only node images of slipway contain the pod network's image.
			if check.local && slices.ContainsFunc(names, canBePulled) {
				check.names = append(check.names, network.Image())
			}
		}
		missing, err := check.findBuilds(ctx, m.containerEngine(flags.target), t.printNote)
		if err == nil && len(missing) > 0 {
			err = t.buildImages(ctx, m, flags.target, flags.from, missing, p)
		}
		if err != nil {
			return withHint(err, "Nothing was written to the management cluster")
		}
	}
	seen := map[[2]string]bool{}
	for _, host := range hosts {
		if bundle := [2]string{host.Version, host.Architecture}; host.Architecture != "" && !seen[bundle] {
			seen[bundle] = true
			need := bundleNeed{target: flags.target, from: flags.from, versions: bundle[:1], architectures: bundle[1:]}
			if err := t.provideBundles(ctx, m, need, nil, p); err != nil {
				return err
			}
		}
	}
	return nil
}
