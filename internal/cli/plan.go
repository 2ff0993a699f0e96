// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/simulate"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

type planFlags struct {
	target         targetFlags
	files          []string
	fieldManager   string
	forceConflicts bool
	details        bool
	failIfBlocked  bool
	output         format
	timeout        time.Duration
}

// defaultPlanTimeout is enough for ten thousand new machines on a small computer.
const defaultPlanTimeout = 2 * time.Minute

func (t *tool) planCommand() *cobra.Command {
	var flags planFlags
	command := &cobra.Command{
		Use:   "plan -f FILE...",
		Short: "Show the effects of applying files, without applying them",
		Long: `Show the effects of applying files: the changed fields, then the machines that would be created and
deleted, in order and with reasons, and the final state or the problem that prevents it. For a changed
ClusterClass or one of its templates, and for Clusters that get another class, it shows the effects on
each Cluster instead.

The management cluster validates the files like "kubectl apply --server-side --dry-run=server". Then the
controllers run in memory on a copy of its objects, with simulated infrastructure and nodes that always
start. Nothing is written. Secrets are not read, except kubeconfigs, to connect to workload clusters, and
stored revisions of classes. The plan does not show durations, or the work of infrastructure providers.
Machines on Hosts get the real Hosts, so the plan shows if there are too few.`,
		Example: `  slipway plan -f upgrade.yaml
  slipway plan -f upgrade.yaml --field-manager upgrade --force-conflicts -o json

  # in a pipeline: exit code 3 if the change would be blocked
  slipway plan -f upgrade.yaml --fail-if-blocked

  # the next steps of the controllers, without any change
  slipway plan cluster demo`,
		Args: noArguments,
		RunE: func(command *cobra.Command, _ []string) error {
			if len(flags.files) == 0 {
				return operations.UsageErrorf("slipway plan needs a file (-f FILE) or a cluster (slipway plan cluster NAME)")
			}
			if flags.timeout < 0 {
				return operations.UsageErrorf("--timeout must be 0 or more, not %s", flags.timeout)
			}
			return t.planFiles(command.Context(), command.InOrStdin(), flags)
		},
	}
	flags.target.addFlags(command)
	flags.output.addFlag(command)
	f := command.Flags()
	f.StringSliceVarP(&flags.files, "filename", "f", nil, "files or folders with objects, as YAML or JSON; - for standard input")
	f.StringVar(&flags.fieldManager, "field-manager", "kubectl", "owner of the fields, as for kubectl apply --server-side")
	f.BoolVar(&flags.forceConflicts, "force-conflicts", false, "take over fields of other owners, as for kubectl apply --server-side")
	f.BoolVar(&flags.details, "details", false, "also show secondary writes, such as templates, and the Machines that a changed class replaces")
	f.DurationVar(&flags.timeout, "timeout", defaultPlanTimeout, "end the simulation after this time, with a partial result; 0: no limit")
	addFailIfBlockedFlag(command, &flags.failIfBlocked)
	_ = command.MarkFlagFilename("filename", "yaml", "yml", "json")
	command.AddCommand(t.planClusterCommand())
	return command
}

func (t *tool) planFiles(ctx context.Context, in io.Reader, flags planFlags) error {
	objects, remarks, err := readFiles(in, flags.files)
	if err != nil {
		return err
	}
	m, err := t.connect(ctx, flags.target)
	if err != nil {
		return err
	}
	flags.target.namespace = m.namespace
	for _, given := range objects {
		t.warnOfNamesakeInFile(ctx, m, given)
	}
	forecast, err := t.forecast(ctx, m, objects, flags)
	if err != nil {
		return err
	}
	forecast.Notes = append(remarks, forecast.Notes...)
	if flags.output != formatTable {
		err = flags.output.print(t.out, forecast)
	} else {
		_, err = io.WriteString(t.out, forecast.Text())
	}
	if err != nil || !flags.failIfBlocked {
		return err
	}
	return checkForecast(forecast)
}

// forecast validates the objects on the management cluster with dry runs, and simulates the controllers from that
// state.
func (t *tool) forecast(ctx context.Context, m *managementCluster, objects []fileObject, flags planFlags) (simulate.Forecast, error) {
	var none simulate.Forecast
	if err := m.checkInstalled(); err != nil {
		return none, err
	}
	known, err := newScheme()
	if err != nil {
		return none, err
	}
	namespaces := map[string]bool{}
	reader := &planReader{Reader: m.client, namespaces: namespaces}
	question := simulate.ForecastOptions{
		Source: simulate.Source{Reader: reader}, Scheme: known, Controllers: t.wiring.SimulatedControllers(), Start: t.now(), Details: flags.details, Timeout: flags.timeout,
	}
	var notes []string
	for _, object := range objects {
		var warnings []string
		applied, err := m.dryRunApply(collectWarnings(ctx, &warnings), object, flags)
		if err != nil {
			return none, err
		}
		if len(warnings) > 0 {
			notes = append(notes, fmt.Sprintf("The management cluster warns of %s %s: %s.", applied.After.GetKind(), applied.After.GetName(), phrase.OneLine(plan.RedactText(strings.Join(warnings, ". "), applied.After))))
		}
		if applied.Before != nil && operations.AppliedClientSide(applied.Before.GetManagedFields()) {
			notes = append(notes, fmt.Sprintf("%s %s/%s was last applied without --server-side. The next kubectl apply, with or without it, also removes fields that are missing in %s. The plan does not show this.",
				applied.After.GetKind(), applied.After.GetNamespace(), applied.After.GetName(), object.position))
		}
		question.DryRuns = append(question.DryRuns, applied)
		namespaces[applied.After.GetNamespace()] = true
	}
	classes, err := simulate.AffectedClasses(ctx, reader, question.DryRuns)
	if err != nil {
		return none, err
	}
	if _, rebased := simulate.Rebases(question.DryRuns); len(classes)+len(rebased) > 0 {
		effects, err := simulate.ForecastClasses(ctx, question, classes)
		if reader.limited && len(classes) > 0 {
			notes = append(notes, "You may not list all namespaces, so this plan has only the Clusters in the namespaces of the files.")
		}
		return simulate.Forecast{Changes: effects.Changes, Notes: notes, Classes: &effects}, err
	}
	connected, done := context.WithCancel(ctx)
	defer done()
	if question.Source.Workloads, err = t.connectWorkloads(connected, m, namespaces); err != nil {
		return none, err
	}
	forecast, err := simulate.RunForecast(ctx, question)
	if err != nil {
		return none, err
	}
	forecast.Notes = append(notes, forecast.Notes...)
	addImagesToForecast(ctx, m, flags.target, &forecast)
	addBundlesToForecast(m, &forecast)
	return forecast, nil
}

// dryRunApply applies an object on the server without storing it, and returns the result.
func (m *managementCluster) dryRunApply(ctx context.Context, given fileObject, flags planFlags) (simulate.DryRunResult, error) {
	object := given.object.DeepCopy()
	kind := object.GroupVersionKind()
	mapping, err := m.client.RESTMapper().RESTMapping(kind.GroupKind(), kind.Version)
	if meta.IsNoMatchError(err) {
		return simulate.DryRunResult{}, fmt.Errorf("%s: %w", given.position, m.notServedError(kind))
	}
	if err != nil {
		return simulate.DryRunResult{}, fmt.Errorf("%s: look up kind %s: %w", given.position, kind.Kind, err)
	}
	if mapping.Scope.Name() == meta.RESTScopeNameNamespace && object.GetNamespace() == "" {
		object.SetNamespace(flags.target.namespace)
	}
	live := &unstructured.Unstructured{}
	live.SetGroupVersionKind(kind)
	err = m.client.Get(ctx, client.ObjectKeyFromObject(object), live)
	if apierrors.IsNotFound(err) {
		live = nil
	} else if err != nil {
		return simulate.DryRunResult{}, fmt.Errorf("%s: read %s %s: %w", given.position, kind.Kind, object.GetName(), err)
	}
	if err := m.dropNulls(ctx, object, mapping.Resource); err != nil {
		return simulate.DryRunResult{}, fmt.Errorf("%s: %w", given.position, err)
	}
	options := []client.ApplyOption{client.FieldOwner(flags.fieldManager), client.DryRunAll}
	if flags.forceConflicts {
		options = append(options, client.ForceOwnership)
	}
	err = m.client.Apply(ctx, client.ApplyConfigurationFromUnstructured(object), options...)
	if apierrors.IsConflict(err) {
		return simulate.DryRunResult{}, fmt.Errorf("%s: %s %s: %s; to take over these fields, as with kubectl apply --server-side, add: --force-conflicts",
			given.position, kind.Kind, object.GetName(), phrase.OneLine(operations.InnermostText(err)))
	}
	if err != nil {
		return simulate.DryRunResult{}, fmt.Errorf("%s: %w", given.position, operations.WithoutSecrets(err, given.object))
	}
	return inStoredVersion(simulate.DryRunResult{Before: live, After: object})
}

const (
	// workloadConnectTimeout bounds the connections to all workload clusters together.
	workloadConnectTimeout  = 5 * time.Second
	workloadConnectInterval = 50 * time.Millisecond
)

// connectWorkloads connects to the existing workload clusters in the namespaces, and waits briefly for them. The plan
// names clusters that do not answer. It returns nil if the binary has no way to connect.
func (t *tool) connectWorkloads(ctx context.Context, m *managementCluster, namespaces map[string]bool) (engine.Workloads, error) {
	if t.wiring.ConnectWorkloads == nil {
		return nil, nil
	}
	connections := t.wiring.ConnectWorkloads(ctx, m.client)
	list := &clusterv1.ClusterList{}
	if err := m.listVisible(ctx, list, m.namespace); err != nil {
		return nil, fmt.Errorf("list Clusters: %w", err)
	}
	waiting, done := context.WithTimeout(ctx, workloadConnectTimeout)
	defer done()
	for i := range list.Items {
		cluster := &list.Items[i]
		if !namespaces[cluster.Namespace] || !ptr.Deref(cluster.Status.Initialization.ControlPlaneInitialized, false) {
			continue
		}
		waitForConnection(waiting, connections, client.ObjectKeyFromObject(cluster))
	}
	return connections, ctx.Err()
}

func waitForConnection(ctx context.Context, connections engine.Workloads, cluster client.ObjectKey) {
	ticker := time.NewTicker(workloadConnectInterval)
	defer ticker.Stop()
	for {
		if _, err := connections.Reader(ctx, cluster); err == nil {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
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
too, use slipway plan -f. Nothing is written. Controllers of infrastructure providers are not included.`,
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

// planControllers returns the next steps of each controller for the objects of a Cluster.
func (t *tool) planControllers(ctx context.Context, m *managementCluster, cluster client.ObjectKey) ([]simulate.ControllerPlan, error) {
	known, err := newScheme()
	if err != nil {
		return nil, err
	}
	connected, done := context.WithCancel(ctx)
	defer done()
	workloads, err := t.connectWorkloads(connected, m, map[string]bool{cluster.Namespace: true})
	if err != nil {
		return nil, err
	}
	bench := engine.StepperOptions{Scheme: known, Cache: m.client, APIReader: m.client, Mapper: m.client.RESTMapper(), Workloads: workloads, Now: t.now}
	return simulate.PlanCluster(ctx, bench, t.wiring.SimulatedControllers(), cluster)
}

// controllerPlansText formats the next steps. It omits controllers without any, unless full is set.
func controllerPlansText(all []simulate.ControllerPlan, full bool) string {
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
