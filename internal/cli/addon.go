// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/operations"
	addonops "github.com/slipway-project/slipway/internal/operations/addons"
	"github.com/slipway-project/slipway/internal/operations/changes"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/platform"
)

type addonsFlags struct {
	target      targetFlags
	from        buildFlags
	change      addonops.Change
	timeout     time.Duration
	dryRun, yes bool
}

const addressesHelp = "for hosts: free addresses for Services of type LoadBalancer, such as 10.0.0.200-10.0.0.220"

func (t *tool) addonsCommand() *cobra.Command {
	enable := t.changeAddonsCommand(true, &cobra.Command{
		Use:   "enable CLUSTER [ADD-ON...]",
		Short: "Install add-ons in an existing cluster",
		Long: `Install add-ons and wait until they run: storage, load-balancer, metrics or network-policies. Missing images
are built and loaded into the nodes. No machine is replaced.

Without names, the command installs storage, metrics and load-balancer. On hosts, load-balancer needs
addresses: pass --load-balancer-addresses, or set spec.loadBalancer.nodeAddresses in ClusterSettings.
network-policies is installed only if you name it, because it starts to enforce existing NetworkPolicies,
which can cut traffic.

The name encryption is special: it does not switch encryption on, but loads the image that
spec.network.encrypt in ClusterSettings needs, and waits for it.

In a file, the ClusterSettings do the same with spec.addons, spec.loadBalancer.addresses and
spec.network.policies.`,
		Example: "  slipway addons enable demo\n  slipway addons enable demo network-policies",
	})
	disable := t.changeAddonsCommand(false, &cobra.Command{
		Use:   "disable CLUSTER ADD-ON...",
		Short: "Remove add-ons from a cluster",
		Long: `Remove add-ons. Volumes, CRDs, namespaces and your own objects stay, and the storage add-on keeps running
until its last volume is deleted.

In a file, remove the name from spec.addons of the ClusterSettings instead.`,
		Example: "  slipway addons disable demo metrics",
	})
	return commandGroup("addons", "Manage storage, load balancer, metrics and network policies", "  slipway addons enable demo",
		enable, disable, t.listAddonsCommand())
}

func (t *tool) changeAddonsCommand(enable bool, command *cobra.Command) *cobra.Command {
	flags := addonsFlags{change: addonops.Change{Enable: enable}}
	command.Args = func(command *cobra.Command, arguments []string) (err error) {
		switch {
		case len(arguments) == 0:
			err = oneName("cluster")(command, arguments)
		case len(arguments) > 1:
			flags.change.Names, err = addonops.ParseNames(strings.Join(arguments[1:], ","), addons.Reported)
		case !enable:
			err = operations.UsageErrorf("%s needs a cluster and some of its add-ons: %s", command.CommandPath(), strings.Join(addons.All, ", "))
		}
		return err
	}
	command.RunE = func(command *cobra.Command, arguments []string) error {
		return t.changeAddons(command.Context(), flags, arguments[0])
	}
	command.ValidArgsFunction = func(command *cobra.Command, arguments []string, begun string) ([]cobra.Completion, cobra.ShellCompDirective) {
		if len(arguments) > 0 {
			return addons.All, cobra.ShellCompDirectiveNoFileComp
		}
		return t.completeClusters(&flags.target)(command, arguments, begun)
	}
	flags.target.addFlags(command)
	addTimeoutFlag(command, &flags.timeout, defaultWaitTimeout, positiveOnly, "time to wait for the images on the nodes, and for the add-ons")
	command.Flags().BoolVar(&flags.dryRun, "dry-run", false, "check the change and print its losses, without making it")
	if enable {
		command.Flags().BoolVarP(&flags.yes, "yes", "y", false, "do not ask on a terminal before a Service loses its address")
		flags.from.addFlags(command)
		command.Flags().StringVar(&flags.change.Addresses, "load-balancer-addresses", "", addressesHelp)
	}
	return command
}

func (t *tool) listAddonsCommand() *cobra.Command {
	var target targetFlags
	var output format
	command := &cobra.Command{
		Use: "list CLUSTER", Short: "Show the add-ons of a cluster", Example: "  slipway addons list demo", Args: oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			_, cluster, err := t.findCluster(command.Context(), target, arguments[0], harmlessUse)
			if err != nil {
				return err
			}
			if output != formatTable {
				return output.print(t.out, addonops.Rows(cluster))
			}
			return t.printAddons(cluster)
		},
		ValidArgsFunction: t.completeClusters(&target),
	}
	target.addFlags(command)
	output.addFlag(command)
	return command
}

func (t *tool) printAddons(cluster *clusterv1.Cluster) error {
	rows := [][]string{{"ADD-ON", "STATE", "DETAIL"}}
	for _, row := range addonops.Rows(cluster) {
		rows = append(rows, []string{row.Name, string(row.State), row.Detail})
	}
	err := writeTable(t.out, rows)
	if hint := addonsHint(*cluster); hint != "" {
		fmt.Fprintln(t.err, hint)
	}
	return err
}

func (t *tool) changeAddons(ctx context.Context, flags addonsFlags, name string) error {
	m, cluster, err := t.findCluster(ctx, flags.target, name, destructiveUse)
	if err != nil {
		return err
	}
	tree, err := m.readClusterTree(ctx, cluster)
	if err != nil {
		return err
	}
	// A build takes minutes, so the request is checked before it.
	if cluster, err = flags.change.Write(ctx, client.NewDryRunClient(m.client), tree); err != nil {
		return err
	}
	if err := t.reviewAddonLosses(ctx, flags, t.newPlanner(m, planFlags{}).SettingLosses(ctx, tree.Cluster, cluster)); err != nil || flags.dryRun {
		return err
	}
	t.noteSubnet(flags.change.Addresses, cluster.Annotations[addons.SubnetAnnotation])
	if flags.change.NeedsImages(tree.Cluster, cluster) {
		if err := platform.RequireLinux("building the images of the add-ons", whereImagesAre); err != nil {
			return err
		}
		if err := t.deliverAddonImages(ctx, m, flags, tree.Cluster); err != nil {
			return withHint(err, "The add-ons are unchanged; run the command again to continue")
		}
	}
	changed, err := flags.change.Write(ctx, m.client, tree)
	if err != nil {
		return err
	}
	if err := t.waitFor(ctx, m, clusterWait{
		key: client.ObjectKeyFromObject(cluster), timeout: flags.timeout, operation: "change of add-ons", targetState: "ready with these add-ons",
		kinds: clustertree.Kinds(), problems: addonops.Problems,
		steps: func(tree clustertree.Tree) []diagnosis.Step {
			cluster = tree.Cluster
			return flags.change.Steps(changed, tree)
		},
	}, newProgress(t.err, t.now)); err != nil {
		return errors.Join(err, addonops.Unfinished(cluster))
	}
	return errors.Join(t.printAddons(cluster), flags.change.Verify(cluster))
}

// reviewAddonLosses asks only about a loss that the command does not name itself. Scripts continue without an answer.
func (t *tool) reviewAddonLosses(ctx context.Context, flags addonsFlags, lost []string) error {
	for _, loss := range lost {
		fmt.Fprintln(t.err, loss)
	}
	if flags.dryRun {
		fmt.Fprintln(t.err, "This is a dry run; nothing was changed.")
	} else if user := t.newPrompt(ctx); user != nil && len(lost) > 0 && flags.change.Enable && !flags.yes {
		if approved, err := user.confirm("Continue?"); !approved {
			return cmp.Or(err, changes.ErrDeclined)
		}
	}
	return nil
}

func (t *tool) noteSubnet(addresses, subnet string) {
	if addresses != "" && subnet == "" {
		t.printNote("no Host is known to be in the subnet of %s; these addresses work only if your network sends them to the nodes", addresses)
	}
}
