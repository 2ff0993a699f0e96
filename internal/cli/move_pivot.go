// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/management/standalone/install"
	"github.com/slipway-project/slipway/internal/management/webhook"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/management/adoption"
	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/internal/operations/management/pivot"
	"github.com/slipway-project/slipway/internal/system/shell"
)

type pivotFlags struct {
	target          targetFlags
	file, image     string
	dryRun, rollout bool
	acceptChanges   bool
	timeout         time.Duration
}

func (t *tool) pivotCommand() *cobra.Command {
	var flags pivotFlags
	command := &cobra.Command{
		Use:   "pivot CLUSTER",
		Short: "Move the management cluster into a cluster that it has created",
		Long: `Make a workload cluster the management cluster of itself and of all other clusters. The command checks the
cluster, starts Slipway's controllers on its control planes, installs the providers, and then moves all
objects. The cluster is protected from deletion. From then on, use its kubeconfig, NAME.kubeconfig, for all
slipway commands.

On Docker, the control planes need the socket of the container engine. If they lack it, the command offers to
replace them with machines that have it.

Repeat the command after an interruption. Run it with the new kubeconfig to update the controllers to this
version of Slipway, which replaces no machine.`,
		Example: `  slipway create cluster home --control-plane-machine-count 3 --wait
  slipway pivot home
  export KUBECONFIG=$PWD/home.kubeconfig
  slipway down`,
		Args: oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			return t.pivot(command.Context(), flags, arguments[0])
		},
		ValidArgsFunction: t.completeClusters(&flags.target),
	}
	flags.target.addFlags(command)
	f := command.Flags()
	f.StringVar(&flags.file, "output-file", "", "file for the cluster's kubeconfig (default: NAME.kubeconfig)")
	f.StringVar(&flags.image, "image", "", "image of the controllers in a registry (default: made from this program, for Docker and hosts)")
	f.BoolVar(&flags.dryRun, "dry-run", false, "only run the checks")
	f.BoolVar(&flags.rollout, "rollout", false, "replace machines of the control plane without asking, if they lack the engine's socket")
	f.BoolVar(&flags.acceptChanges, "accept-changes", false, acceptChangesHelp)
	addTimeoutFlag(command, &flags.timeout, 20*time.Minute, positiveOnly, "limit for each wait, such as that for a rollout")
	_ = command.MarkFlagFilename("output-file")
	return command
}

func (t *tool) pivot(ctx context.Context, flags pivotFlags, name string) error {
	if flags.image != strings.Join(strings.Fields(flags.image), "") {
		return operations.UsageErrorf("--image: %q is not the name of an image", flags.image)
	}
	source, err := t.connect(ctx, flags.target)
	if err != nil {
		return err
	}
	flags.file = cmp.Or(flags.file, name+".kubeconfig")
	key := client.ObjectKey{Namespace: source.namespace, Name: name}
	target, kubeconfig, err := connectPivotTarget(ctx, source, key, flags)
	if err != nil {
		return withWayBack(ctx, err, source, key)
	}
	if name := target.config.ServerName; name != "" && kubeconfig != nil {
		source.warn(fmt.Sprintf("%s gets the present addresses of the control planes, because %s has no working DNS record. After you replace them, "+
			"put a new one into its field server.", flags.file, name))
	}
	p := newProgress(t.err, t.now)
	options, err := t.pivotOptions(source, target, key, flags, p)
	if err != nil {
		return err
	}
	options.SaveKubeconfig = func() error {
		if kubeconfig == nil {
			return nil
		}
		return writePrivateFile(flags.file, kubeconfig)
	}
	warnOfAutoscalers := t.followAutoscalers(ctx, source)
	report, err := pivot.Run(ctx, options)
	if err == nil && !pivot.Complete(report) {
		err = errors.New("not everything has moved, so keep this management cluster; see the reasons above")
	}
	if err != nil {
		p.failed()
	} else {
		p.done("")
	}
	printMoveReport(t.out, moveFlags{}, report)
	warnOfAutoscalers(report)
	if interrupted, _ := countResults(report, move.Interrupted); interrupted > 0 {
		err = withHint(err, "Repeat the command to continue. To undo the unfinished moves: %s", shell.Command("slipway move --to %s --rollback", flags.file))
		return withWayBack(ctx, err, source, key)
	}
	if err == nil {
		fmt.Fprintln(t.out, pivotResult(options, flags.file))
	}
	return err
}

// withWayBack is for a cluster that stops answering during its pivot. No controller repairs or restores it while it is paused.
func withWayBack(ctx context.Context, failure error, source *managementCluster, key client.ObjectKey) error {
	if way := move.WayBack(ctx, source.client, key); way != "" {
		return withHint(failure, "If the API of Cluster %s does not return, %s", key.Name, way)
	}
	return failure
}

func pivotResult(options pivot.Options, file string) string {
	switch {
	case options.DryRun:
		return fmt.Sprintf("Cluster %s has passed the checks. Nothing was changed.", options.Key)
	case options.Update:
		return fmt.Sprintf("The controllers in Cluster %s are up to date.", options.Key)
	}
	return fmt.Sprintf("Cluster %s manages itself now. The former management cluster has no clusters left; slipway down stops it.\n"+
		"Keep %s, and pass it to later commands. Back up first:\n  %s", options.Key, file, shell.Command("slipway backup FILE --kubeconfig %s", file))
}

func (t *tool) pivotOptions(source, target *managementCluster, key client.ObjectKey, flags pivotFlags, p *progress) (o pivot.Options, err error) {
	o = pivot.Options{
		Key: key, Update: source.id == target.id, Image: flags.image, Version: t.wiring.Version, Engine: source.containerEngine(flags.target),
		DryRun: flags.dryRun, AcceptChanges: flags.acceptChanges, Patience: flags.timeout, ReadTree: t.newUpgrader(source, key, p).ReadTree,
		TargetName: fmt.Sprintf("%s (Cluster %s, which manages itself)", move.ServerName(target.config.Host), key.Name),
		Begin:      p.start, Detail: p.setDetail, Note: func(text string) { p.println("Note: %s.", text) },
		CheckTarget: func(ctx context.Context) error {
			if err := install.Objects(ctx, target.config, nil); err != nil { // it checks the version of the server
				return err
			}
			return adoption.CheckControllersMayRun(ctx, target.client)
		},
		Install: func(ctx context.Context, disabled []string, further []client.Object) error {
			objects, err := t.wiring.InstalledObjects(Installation{Disabled: disabled, Conversion: &webhook.Endpoint{}})
			if err != nil {
				return err
			}
			return install.Objects(ctx, target.config, slices.Concat(objects, t.wiring.SharingObjects(), further))
		},
		InstallProviders: func(ctx context.Context) error { return t.copyProviders(ctx, source, target, flags, p) },
		ConfirmRollout: func(ctx context.Context, reason string) error {
			p.done("")
			return t.confirmRollout(ctx, flags, reason)
		},
	}
	o.WatchSource, o.WatchTarget = source.watch, target.watch
	if o.Source, err = source.moveClient(); err != nil {
		return o, err
	}
	if o.Target, err = target.clientWithTimeout(); err != nil {
		return o, err
	}
	if o.Program, err = os.Executable(); err != nil {
		return o, fmt.Errorf("find this program: %w", err)
	}
	return o, nil
}

func (t *tool) confirmRollout(ctx context.Context, flags pivotFlags, reason string) error {
	if flags.rollout {
		t.printNote("%s.", reason)
		return nil
	}
	user := t.newPrompt(ctx)
	if user == nil {
		return errors.New(reason + "; to accept that, add --rollout")
	}
	t.printNote("%s.", reason)
	yes, err := user.confirm("Replace them now, one by one?")
	if err == nil && !yes {
		err = errors.New("no machine was replaced, and nothing has moved")
	}
	return err
}

// copyProviders installs the published components again, because the source's objects have its certificates and may name programs.
func (t *tool) copyProviders(ctx context.Context, source, target *managementCluster, flags pivotFlags, p *progress) error {
	missing, err := pivot.MissingProviders(ctx, source.client, target.client, t.now())
	if err != nil {
		return err
	}
	for _, provider := range missing {
		p.done("")
		err := t.installProvider(ctx, nil, provider.Name+":"+provider.Version, providerFlags{target: targetFlags{kubeconfig: flags.file}, timeout: flags.timeout})
		if err != nil {
			return withHint(err, "Nothing has moved. Install %s %s yourself, and repeat the pivot: %s", provider.Name, provider.Version,
				shell.Command("slipway provider install FILE --kubeconfig %s", flags.file))
		}
	}
	return nil
}
