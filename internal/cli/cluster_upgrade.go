// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/machineimage"
	"github.com/slipway-project/slipway/internal/operations/clusters/upgrade"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

type upgradeFlags struct {
	target  targetFlags
	request upgrade.Request
	wait    time.Duration
	inPlace string
	dryRun  bool
	output  format
	from    buildFlags
}

func (t *tool) upgradeCommand() *cobra.Command {
	return commandGroup("upgrade", "Upgrade clusters to another version of Kubernetes", "  slipway upgrade cluster demo --to "+operations.DefaultVersion+" --wait", t.upgradeClusterCommand())
}

func (t *tool) upgradeClusterCommand() *cobra.Command {
	var flags upgradeFlags
	command := &cobra.Command{
		Use:   "cluster NAME",
		Short: "Upgrade a cluster to another version of Kubernetes",
		Long: `Upgrade a cluster: first its control plane, then its workers. In a file, spec.topology.version of the Cluster
does the same, and spec.updateStrategy of its ClusterSettings corresponds to --in-place.

For a Cluster with a ClusterClass, the command sets that version. Without a class, it gives the control plane
and each MachineDeployment the new version and a new machine template with the new image; the controllers then
replace the machines. MachinePools get the new version and image directly. Other workers are listed and not
upgraded.

Before it writes anything, the command checks the version, the images and the health of the control plane. It
warns of removed APIs that are in use, PodDisruptionBudgets that allow no eviction, and webhooks that can
block system Pods. A missing node image is built first, which takes minutes.

The command returns when the control plane is upgraded; with --wait, when the workers are too. With --wait or
--control-plane-only it also waits for kube-proxy and CoreDNS. Run it again to resume an interrupted upgrade,
or with another --image if the new machines got a wrong one.

With --in-place the machines stay, with the data on their disks, and are updated one after the other. The flag
sets the update strategy, which also applies to later changes. If a change cannot be made in place, "only"
stops and "if-possible" replaces the machines; "never" always replaces them. The machines of MachinePools are
always replaced. A machine with local volumes is not replaced until you move or discard them; see slipway
volume.

On Hosts, each group needs --in-place, a spare Host, or a strategy that deletes old machines first (maxSurge 0).
The command checks that before it starts, and builds the missing bundles.

Kubernetes upgrades control planes one minor version at a time. For a later version, the command upgrades the
control plane step by step, with the newest patch release of each minor version in between, and then the workers
directly to the last version.`,
		Example: `  slipway upgrade cluster demo --to ` + operations.DefaultVersion + ` --wait

  # keep the machines
  slipway upgrade cluster demo --to ` + operations.DefaultVersion + ` --in-place --wait

  # only print the changes, to apply them yourself
  slipway upgrade cluster demo --to ` + operations.DefaultVersion + ` --dry-run -o yaml`,
		Args: oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			return t.upgradeCluster(command.Context(), flags, arguments[0], command.Flags().Changed("output"))
		},
		ValidArgsFunction: t.completeClusters(&flags.target),
	}
	flags.target.addFlags(command)
	flags.output.addFlag(command)
	flags.from.addFlags(command)
	f := command.Flags()
	f.StringVar(&flags.request.Version, "to", "", "new version of Kubernetes (required)")
	f.StringVar(&flags.request.Image, "image", "", "node image of the new machines (default: the present one, with the new version as its tag)")
	f.StringVar(&flags.request.ControlPlaneTemplate, "control-plane-template", "", "your own machine template for the control plane")
	f.StringVar(&flags.request.WorkersTemplate, "workers-template", "", "your own machine template for the workers")
	f.BoolVar(&flags.request.ControlPlaneOnly, "control-plane-only", false, "do not upgrade the workers")
	f.StringVar(&flags.inPlace, "in-place", "", "update the machines instead of replacing them, now and later: only, if-possible or never")
	f.Lookup("in-place").NoOptDefVal = "only"
	_ = command.RegisterFlagCompletionFunc("in-place", cobra.FixedCompletions([]string{"only", "if-possible", "never"}, cobra.ShellCompDirectiveNoFileComp))
	f.BoolVar(&flags.dryRun, "dry-run", false, "print the changes without writing them")
	addWaitFlag(command, &flags.wait, 0, upgrade.DefaultWait, "wait until the workers are upgraded too")
	_ = command.RegisterFlagCompletionFunc("to", func(*cobra.Command, []string, string) ([]cobra.Completion, cobra.ShellCompDirective) {
		versions, _ := catalog.Versions("")
		return versions, cobra.ShellCompDirectiveNoFileComp
	})
	return command
}

func (flags *upgradeFlags) validate(printed bool) error {
	if flags.request.Version == "" {
		return operations.UsageErrorf("--to is required: the new version of Kubernetes, such as %s", operations.DefaultVersion)
	}
	version, err := operations.ParseVersionFlag("--to", flags.request.Version)
	if err != nil {
		return err
	}
	flags.request.Version = version
	if flags.request.Strategy, err = upgrade.ParseStrategy(flags.inPlace); err != nil {
		return err
	}
	switch {
	case printed && !flags.dryRun:
		return operations.UsageErrorf("-o requires --dry-run")
	case flags.request.ControlPlaneOnly && flags.request.WorkersTemplate != "":
		return operations.UsageErrorf("--workers-template and --control-plane-only exclude each other")
	}
	return nil
}

func (t *tool) upgradeCluster(ctx context.Context, flags upgradeFlags, name string, printed bool) error {
	if err := flags.validate(printed); err != nil {
		return err
	}
	m, err := t.connect(ctx, flags.target)
	if err != nil {
		return err
	}
	if flags.target.namespace, err = t.findNamespace(ctx, m, clustertree.ClusterKind, name, destructiveUse); err != nil {
		return err
	}
	known, _ := catalog.Versions("")
	p := newProgress(t.err, t.now)
	u := t.newUpgrader(m, client.ObjectKey{Namespace: flags.target.namespace, Name: name}, p)
	stages, err := u.Stages(ctx, flags.request, known, flags.dryRun)
	if err != nil {
		return err
	}
	for _, warning := range t.newPlanner(m, planFlags{}).UpgradeWarnings(ctx, map[client.ObjectKey]string{u.Key: flags.request.Version}) {
		p.println("Warning: %s", warning)
	}
	for _, warning := range u.VolumeWarnings(ctx, flags.request) {
		p.println("Warning: %s", warning)
	}
	t.noteWindow(ctx, m, u.Key)
	if err := t.prepareUpgradeOnHosts(ctx, m, flags, u, stages, p); err != nil {
		return err
	}
	for _, stage := range stages {
		if err := t.upgradeStage(ctx, m, flags, u, stage, p); err != nil || flags.dryRun {
			return err
		}
	}
	return nil
}

// newUpgrader shows the progress of an upgrade in the terminal.
func (t *tool) newUpgrader(m *managementCluster, key client.ObjectKey, p *progress) upgrade.Upgrader {
	return upgrade.Upgrader{
		Client: m.client, Key: key, Now: t.now, Report: p.println,
		ReadTree: m.treeReader(key),
		Wait: func(ctx context.Context, phase upgrade.Phase) error {
			kinds, err := m.upgradeKinds(ctx, key)
			if err != nil {
				return err
			}
			return t.waitFor(ctx, m, clusterWait{
				key: key, timeout: phase.Timeout, operation: "upgrade", targetState: "upgraded", kinds: kinds, steps: phase.Steps, problems: phase.Problems,
				planned: true,
			}, p)
		},
	}
}

// treeReader reads the objects of a Cluster, which must exist.
func (m *managementCluster) treeReader(key client.ObjectKey) func(context.Context) (clustertree.Tree, error) {
	return func(ctx context.Context) (clustertree.Tree, error) {
		cluster, err := m.getCluster(ctx, key.Namespace, key.Name)
		if err != nil {
			return clustertree.Tree{}, err
		}
		tree, err := m.readClusterTree(ctx, cluster)
		if err == nil && tree.Cluster == nil {
			err = clusterNotFound(key.Namespace, key.Name, nil)
		}
		return tree, err
	}
}

// upgradeStage builds the missing images of a stage and runs it, or prints its changes.
func (t *tool) upgradeStage(ctx context.Context, m *managementCluster, flags upgradeFlags, u upgrade.Upgrader, stage upgrade.Stage, p *progress) error {
	edits, err := u.Plan(ctx, stage.Request)
	if err != nil {
		return err
	}
	for _, note := range edits.Notes {
		p.println("%s", note)
	}
	ofClass, err := t.forecastUpgrade(ctx, m, flags, u, edits)
	if err != nil {
		return err
	}
	var missing []machineimage.Build
	images := append(stage.Images(edits), ofClass...)
	if len(images) > 0 {
		check := imageCheck{names: images, from: flags.from, local: m.isLocal(), dryRun: flags.dryRun}
		if missing, err = check.findBuilds(ctx, m.containerEngine(flags.target), t.printNote); err != nil {
			return err
		}
	}
	if err := u.DryRun(ctx, edits); err != nil {
		return err
	}
	if flags.dryRun {
		for _, image := range missing {
			t.printNote("%s", missingImageText(image.Name, flags.from))
		}
		if err = t.printUpgrade(flags.output, edits); err == nil && len(stage.Later) > 0 {
			t.printNote("a control plane is upgraded one minor version at a time, and these are the changes for %s. When it is upgraded, run the command again for %s.",
				stage.Request.Version, strings.Join(stage.Later, " and "))
		}
		return err
	}
	if len(missing) > 0 {
		if err := t.buildImages(ctx, m, flags.target, flags.from, missing, p); err != nil {
			return err
		}
	}
	if err := t.completeNodeImages(ctx, m, addonsFlags{target: flags.target, from: flags.from}, u.Key, images); err != nil {
		return withHint(err, "New nodes would lack the images of the add-ons; correct that, and run the same command again")
	}
	if len(images) > 0 { // the cluster may have changed during a build
		if edits, err = u.Plan(ctx, stage.Request); err != nil {
			return err
		}
	}
	if err := u.Run(ctx, stage, edits, flags.wait); errors.Is(err, errHeld) && edits.OfClass() {
		return err
	} else if errors.Is(err, errHeld) {
		return withHint(err, "This command gives the workers their version after the control plane: run it again then, or now with a --wait beyond that window")
	} else if err != nil {
		return withHint(err, "Run the same command again to resume the upgrade; if the image was wrong, use another --image")
	}
	return nil
}

// printUpgrade prints the objects that an upgrade would write, and how to apply them.
func (t *tool) printUpgrade(output format, u upgrade.Plan) error {
	objects := u.Objects()
	if len(objects) == 0 {
		fmt.Fprintln(t.err, "Nothing to write: the cluster already has this version.")
		return nil
	}
	for _, edit := range u.AllEdits() {
		if edit.Needed() && edit.AppliedClientSide {
			fmt.Fprintf(t.err, "%s was last applied without --server-side: kubectl apply --server-side would remove fields that are missing here. Run slipway upgrade cluster without --dry-run instead.\n", edit.ObjectName())
		}
	}
	if output != formatJSON {
		fmt.Fprintln(t.out, "# Apply with: kubectl apply --server-side --field-manager=upgrade --force-conflicts -f FILE")
	}
	if output != formatJSON && !u.OfClass() {
		fmt.Fprintln(t.out, "# The workers are at the end; apply them when the control plane is upgraded.")
	}
	return printObjects(t.out, output, objects)
}

// upgradeKinds returns the kinds to watch during an upgrade.
func (m *managementCluster) upgradeKinds(ctx context.Context, key client.ObjectKey) ([]schema.GroupKind, error) {
	cluster := &clusterv1.Cluster{}
	if err := m.client.Get(ctx, key, cluster); err != nil {
		return nil, fmt.Errorf("read Cluster %s: %w", key, err)
	}
	references, err := m.providerReferences(ctx, cluster)
	if err != nil {
		return nil, err
	}
	return clustertree.Kinds(references...), nil
}
