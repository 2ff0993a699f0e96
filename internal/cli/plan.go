// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/changes"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

type planFlags struct {
	target targetFlags
	fileFlags
	fieldManager   string
	forceConflicts bool
	details        bool
	pruneFields    bool
	showValues     bool
	failIfBlocked  bool
	failOnLosses   bool
	output         format
	timeout        time.Duration
}

// defaultPlanTimeout is enough for ten thousand new machines on a small computer.
const defaultPlanTimeout = 2 * time.Minute

func (t *tool) planCommand() *cobra.Command {
	var flags planFlags
	var base []string
	command := &cobra.Command{
		Use:   "plan -f FILE...",
		Short: "Show the effects of applying files, without applying them",
		Long: `Show the effects of applying files: the losses, the changed fields, then the machines that would be created,
updated and deleted, in order and with reasons, and the final state or the problem that prevents it. For a
changed ClusterClass or one of its templates, and for Clusters that get another class, it shows the effects on
each Cluster instead. To carry out the plan, pass the same files to slipway apply.

The management cluster validates the files like "kubectl apply --server-side --dry-run=server". Then the
controllers run in memory on a copy of its objects, with simulated infrastructure and nodes that always start.
Nothing is written. The plan does not show durations, or the work of infrastructure providers. It does use the
real Hosts, so it shows if there are too few. Helm charts are fetched and rendered, and the plan shows the
objects that change and the order of the clusters.

The plan reads only these Secrets: kubeconfigs, to connect to workload clusters; the manifests of
ClusterResourceSets; stored revisions of classes; the approved changes of running in-place updates; and the
Secrets of Helm charts.

--base names an earlier version of the files, and plans the change as Flux or Argo CD would make it: objects
and fields that only the earlier files have are deleted, and the new files take over fields of other owners.`,
		Example: `  slipway plan -f upgrade.yaml
  slipway plan -f upgrade.yaml --field-manager upgrade --force-conflicts -o json

  # in a pipeline: exit code 3 if the change would be blocked, and 4 if it has losses
  slipway plan -f upgrade.yaml --fail-if-blocked --fail-on-losses

  # in a review: also the losses of the objects that a commit removes
  slipway plan -R -f clusters --base ../main/clusters

  # the next steps of the controllers, without any change
  slipway plan cluster demo`,
		Args: noArguments,
		RunE: func(command *cobra.Command, _ []string) error {
			if flags.hasNoFiles() {
				return operations.UsageErrorf("slipway plan needs a file (-f FILE) or a cluster (slipway plan cluster NAME)")
			}
			if command.Flags().Changed("base") {
				return t.planCommit(command.Context(), command.InOrStdin(), flags, base)
			}
			return t.planFiles(command.Context(), command.InOrStdin(), flags)
		},
	}
	flags.addFlags(command, "timeout")
	command.Flags().StringSliceVar(&base, "base", nil, "earlier files or folders, read like -f or -k; objects and fields that only they have are deleted")
	command.AddCommand(t.planClusterCommand())
	return command
}

// addFlags adds the flags that plan and apply share.
func (flags *planFlags) addFlags(command *cobra.Command, timeoutName string) {
	flags.target.addFlags(command)
	flags.output.addFlag(command)
	f := command.Flags()
	flags.addFileFlags(f)
	f.StringVar(&flags.fieldManager, "field-manager", changes.DefaultManager, "owner of the fields, as for kubectl apply --server-side")
	f.BoolVar(&flags.forceConflicts, "force-conflicts", false, "take over fields of other owners, as for kubectl apply --server-side")
	f.BoolVar(&flags.details, "details", false, "also show secondary writes, such as templates, and the Machines that a changed class replaces")
	f.BoolVar(&flags.pruneFields, "prune-fields", false, "remove fields that slipway commands have set, if the files omit them")
	f.BoolVar(&flags.showValues, "show-values", false, "show values that may be secret, such as variables of classes; never the data of Secrets")
	addLimitFlag(command, &flags.timeout, timeoutName, defaultPlanTimeout, zeroAllowed, "end the simulation after this time, with a partial result; 0: no limit")
	addFailIfBlockedFlag(command, &flags.failIfBlocked)
	f.BoolVar(&flags.failOnLosses, "fail-on-losses", false, "exit with code 4 and write nothing if the plan has losses, such as of workers, addresses or backups")
	_ = command.MarkFlagFilename("filename", "yaml", "yml", "json")
}

func (t *tool) planFiles(ctx context.Context, in io.Reader, flags planFlags) error {
	objects, remarks, err := flags.read(in)
	if err != nil {
		return err
	}
	m, err := t.connectForFiles(ctx, flags.target, objects)
	if err != nil {
		return err
	}
	proposal, err := t.newPlanner(m, flags).Plan(ctx, objects, remarks...)
	if err != nil {
		return err
	}
	if proposal.TakesFromCommands() {
		t.printNote("the files change fields that a command has set. slipway apply does that; kubectl apply --server-side needs --force-conflicts.")
	}
	return t.showForecast(proposal.Forecast, flags)
}

func (t *tool) planCommit(ctx context.Context, in io.Reader, flags planFlags, base []string) error {
	if len(base) == 0 {
		return operations.UsageErrorf("--base needs a file or a folder")
	} else if flags.pruneFields {
		return operations.UsageErrorf("--prune-fields is for slipway apply, and --base for tools that prune; use only one of them")
	}
	before, after, remarks, err := flags.readWithBase(in, base)
	if err != nil {
		return err
	}
	m, err := t.connectForFiles(ctx, flags.target, after)
	if err != nil {
		return err
	}
	predicted, err := t.newPlanner(m, flags).PlanCommit(ctx, before, after, remarks...)
	if err != nil {
		return err
	}
	return t.showForecast(predicted, flags)
}

func (t *tool) connectForFiles(ctx context.Context, flags targetFlags, objects []changes.Write) (*managementCluster, error) {
	m, err := t.connect(ctx, flags)
	if err != nil {
		return nil, err
	}
	for _, given := range objects {
		t.warnOfNamesakeInFile(ctx, m, given)
	}
	return m, m.checkInstalled()
}

func (t *tool) showForecast(predicted forecast.Forecast, flags planFlags) (err error) {
	if flags.output != formatTable {
		err = flags.output.print(t.out, predicted)
	} else {
		text := predicted.Text()
		if _, err = io.WriteString(t.out, text); !flags.showValues && strings.Contains(text, plan.Redacted) {
			t.printNote("--show-values shows the hidden values, except the data of Secrets.")
		}
	}
	if err != nil {
		return err
	}
	return flags.check(predicted)
}

func (t *tool) newPlanner(m *managementCluster, flags planFlags) changes.Planner {
	return changes.Planner{
		Client: m.client, Namespace: m.namespace, Controllers: t.wiring.SimulatedControllers, Connect: t.wiring.ConnectWorkloads, Now: t.now,
		FieldManager: flags.fieldManager, ForceConflicts: flags.forceConflicts, Details: flags.details, Timeout: flags.timeout, Charts: t.wiring.Charts,
		Extensions: m.extensions(), ShowValues: flags.showValues, PruneFields: flags.pruneFields, TakeFromCommands: len(flags.files) > 0,
		CheckImages: func(ctx context.Context, predicted *forecast.Forecast) {
			addImagesToForecast(ctx, m, flags.target, predicted)
			addBundlesToForecast(m, predicted)
		},
	}
}

func (t *tool) planClusterCommand() *cobra.Command {
	var flags targetFlags
	var output format
	var full, failIfBlocked bool
	command := &cobra.Command{
		Use:   "cluster NAME",
		Short: "Show the next steps of the controllers for a cluster, without taking them",
		Long: `Show the next steps that the controllers would take for a cluster, and their reasons. To see later steps
too, use slipway plan -f. Nothing is written. Infrastructure providers and Helm charts are not included.`,
		Example: `  slipway plan cluster demo

  # with written objects, statuses, and controllers without a next step
  slipway plan cluster demo --full`,
		Args: oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			return t.planCluster(command.Context(), flags, arguments[0], full, failIfBlocked, output)
		},
		ValidArgsFunction: t.completeClusters(&flags),
	}
	flags.addFlags(command)
	output.addFlag(command)
	command.Flags().BoolVar(&full, "full", false, "print complete plans, also without a next step")
	addFailIfBlockedFlag(command, &failIfBlocked)
	return command
}

func (t *tool) planCluster(ctx context.Context, flags targetFlags, name string, full, failIfBlocked bool, output format) error {
	m, cluster, err := t.findCluster(ctx, flags, name, harmlessUse)
	if err != nil {
		return err
	}
	looked, err := t.planControllers(ctx, m, client.ObjectKeyFromObject(cluster))
	if err != nil {
		return err
	}
	if output != formatTable {
		err = output.print(t.out, looked)
	} else {
		_, err = io.WriteString(t.out, controllerPlansText(looked, full))
	}
	if err != nil || !failIfBlocked {
		return err
	}
	return checkControllerPlans(looked)
}

// extensions calls runtime extensions from outside the management cluster.
func (m *managementCluster) extensions() extensions.Transport {
	return (&extensions.HTTPS{Services: m.client, APIServer: m.config}).Send
}

// planControllers returns the next steps of each controller for the objects of a Cluster. If names select some controllers, these must
// not need the workload cluster.
func (t *tool) planControllers(ctx context.Context, m *managementCluster, cluster client.ObjectKey, names ...string) ([]forecast.ControllerPlan, error) {
	known, err := newScheme()
	if err != nil {
		return nil, err
	}
	connected, done := context.WithCancel(ctx)
	defer done()
	planner := t.newPlanner(m, planFlags{})
	if len(names) > 0 {
		planner.Connect = nil
	}
	workloads, err := planner.ConnectWorkloads(connected, map[string]bool{cluster.Namespace: true})
	if err != nil {
		return nil, err
	}
	bench := engine.StepperOptions{Scheme: known, Cache: m.client, APIReader: m.client, Mapper: m.client.RESTMapper(), Workloads: workloads, Now: t.now}
	preview, err := extensions.NewPreview(ctx, m.client, m.extensions(), t.now)
	if err != nil {
		return nil, err
	}
	bench.Operators = map[string]engine.Operator{hooks.System: preview}
	controllers := slices.DeleteFunc(t.wiring.SimulatedControllers(), func(c forecast.Controller) bool {
		return len(names) > 0 && !slices.Contains(names, c(bench).Name())
	})
	return forecast.PlanCluster(ctx, bench, controllers, cluster)
}

// controllerPlansText formats the next steps. It omits controllers without any, unless full is set.
func controllerPlansText(all []forecast.ControllerPlan, full bool) string {
	var out strings.Builder
	for _, looked := range all {
		if !full && looked.Outcome == string(plan.Converged) {
			continue
		}
		fmt.Fprintf(&out, "%s (controller %s): %s %s", looked.Object, looked.Controller, looked.Outcome, looked.Reason)
		if looked.Message != "" {
			fmt.Fprintf(&out, ": %s", phrase.OneLine(looked.Message))
		}
		out.WriteString("\n")
		if full {
			for line := range strings.Lines(looked.Text) {
				out.WriteString("  " + line)
			}
			continue
		}
		for _, next := range looked.Actions {
			fmt.Fprintf(&out, "  - %s (%s)\n", next.Action, next.Reason)
		}
	}
	if out.Len() == 0 {
		return "Nothing to do. To see the effects of a change: slipway plan -f FILE\n"
	}
	return out.String()
}
