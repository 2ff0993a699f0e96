// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine/rotation"
	"github.com/slipway-project/slipway/internal/model/authorities"
	"github.com/slipway-project/slipway/internal/model/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/operations/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/localvolumes"
	"github.com/slipway-project/slipway/internal/operations/rollout"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
)

const defaultRotationWait = 3 * time.Hour

type rotateFlags struct {
	target targetFlags
	wait   time.Duration
	dryRun bool
}

func (t *tool) rotateCommand() *cobra.Command {
	return commandGroup("rotate", "Replace credentials of clusters", "  slipway rotate authorities demo --wait", t.rotateAuthoritiesCommand())
}

func (t *tool) rotateAuthoritiesCommand() *cobra.Command {
	var flags rotateFlags
	command := &cobra.Command{
		Use:   "authorities CLUSTER",
		Short: "Replace the certificate authorities of a cluster",
		Long: `Replace the certificate authorities of a cluster (Kubernetes, etcd, front proxy) and its service account key,
while its API keeps answering. The controllers replace each control-plane machine three times and each worker
twice. A rotation can be paused with its Cluster, but not undone.

All earlier kubeconfigs, client certificates and service account tokens stop working. Pods get new tokens. Get a
new kubeconfig once the first machine is being replaced: it works during the rotation and afterwards.

During a rotation the command starts no other one, so you can run it again to wait.`,
		Example: `  slipway rotate authorities demo --wait

  # only check the cluster, and print the steps
  slipway rotate authorities demo --dry-run`,
		Args: oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			if flags.wait < 0 {
				return operations.UsageErrorf("--wait must not be negative: %s", flags.wait)
			}
			return t.rotateAuthorities(command.Context(), flags, arguments[0])
		},
		ValidArgsFunction: t.completeClusters(&flags.target),
	}
	flags.target.addFlags(command)
	f := command.Flags()
	f.BoolVar(&flags.dryRun, "dry-run", false, "check the cluster and print the steps without starting them")
	f.DurationVar(&flags.wait, "wait", 0, "wait until the old authorities are dropped, at most for this time, such as --wait=30m")
	f.Lookup("wait").NoOptDefVal = defaultRotationWait.String()
	return command
}

func (t *tool) rotateAuthorities(ctx context.Context, flags rotateFlags, name string) error {
	m, cluster, err := t.findCluster(ctx, flags.target, name, destructiveUse)
	if err != nil {
		return err
	}
	tree, err := m.readClusterTree(ctx, cluster)
	if err == nil {
		err = localvolumes.CheckRotation(cluster, tree.Machines)
	}
	if err != nil {
		return err
	}
	key, p, began := client.ObjectKeyFromObject(cluster), newProgress(t.err, t.now), t.now()
	request, started, err := m.requestRotation(ctx, key, began, flags.dryRun)
	if err != nil {
		return err
	}
	if !started {
		p.println("A rotation of the authorities of Cluster %s is already in progress.", key)
	}
	for _, note := range manualRotationTasks(tree) {
		p.println("%s", note)
	}
	if flags.dryRun {
		return writeTable(t.out, rotationRows(tree))
	}
	kubeconfig := shell.Command("slipway get kubeconfig %s%s", name, operations.NamespaceFlag(key.Namespace))
	p.println("Earlier kubeconfigs stop working in step 3 of %d. Once the first machine is being replaced, get a new one with: %s", len(authorities.Steps()), kubeconfig)
	if flags.wait == 0 {
		p.println("The controllers rotate the authorities; see the progress with: %s", shell.Command("slipway describe cluster %s%s --watch", name, operations.NamespaceFlag(key.Namespace)))
		return nil
	}
	if err := t.waitFor(ctx, m, clusterWait{
		key: key, timeout: flags.wait, operation: "rotation", targetState: "ready with new authorities", kinds: clustertree.Kinds(), problems: diagnosis.Problems,
		steps: func(tree clustertree.Tree) []diagnosis.Step { return rotationSteps(tree.Cluster, request) },
	}, p); err != nil {
		return err
	}
	p.println("Cluster %s has new authorities after %s. Get a kubeconfig that trusts only them with: %s", key, phrase.Duration(t.now().Sub(began)), kubeconfig)
	return nil
}

// requestRotation annotates a Cluster, unless a rotation is pending. It returns the request that the last rotation will have.
func (m *managementCluster) requestRotation(ctx context.Context, key client.ObjectKey, now time.Time, dryRun bool) (request string, started bool, err error) {
	writer := *m
	if dryRun {
		writer.client = client.NewDryRunClient(m.client)
	}
	_, err = rollout.Apply(ctx, writer.client, clustertree.ClusterKind, key, func(object *unstructured.Unstructured, cluster *clusterv1.Cluster, now time.Time) (map[string]any, string, error) {
		progress, err := authorities.ProgressOf(cluster)
		if err == nil && progress.Step == 0 {
			err = m.checkRotation(ctx, object, cluster, now)
		}
		if err != nil {
			return nil, "", fmt.Errorf("cannot rotate the authorities of Cluster %s: %w", key, err)
		}
		if started = !authorities.Pending(cluster); !started {
			request = cmp.Or(cluster.Annotations[clusterv1.RotateAuthoritiesAnnotation], progress.Request)
			return nil, "", nil
		}
		request = now.UTC().Format(time.RFC3339Nano)
		return map[string]any{"metadata": map[string]any{"annotations": map[string]any{clusterv1.RotateAuthoritiesAnnotation: request}}}, "", nil
	}, now)
	return request, started, err
}

func (m *managementCluster) checkRotation(ctx context.Context, object *unstructured.Unstructured, cluster *clusterv1.Cluster, now time.Time) error {
	switch cause, resume := operations.PausedBy(object, cluster); {
	case cluster.DeletionTimestamp != nil:
		return errors.New("it is being deleted")
	case cause != "":
		return fmt.Errorf("it is paused by %s; resume it first with: %s", cause, resume)
	case !ptr.Deref(cluster.Status.Initialization.ControlPlaneInitialized, false):
		return fmt.Errorf("its control plane is not initialized yet; see: %s", shell.Command("slipway why cluster/%s%s", cluster.Name, operations.NamespaceFlag(cluster.Namespace)))
	}
	refusal, err := rotation.Refusal(ctx, m.client, cluster, now)
	switch {
	case refusal != "":
		return errors.New(refusal)
	case apierrors.IsForbidden(err):
		return nil // the user need not read Secrets: the controller makes the same checks
	default:
		return err
	}
}

// manualRotationTasks names the Machines that the user has to replace.
func manualRotationTasks(tree clustertree.Tree) []string {
	names := map[string][]string{}
	for _, machine := range tree.Machines {
		if task := authorities.ManualTask(&machine, tree.MachineSets, tree.MachineDeployments); task != "" {
			names[task] = append(names[task], machine.Name)
		}
	}
	var notes []string
	for _, task := range slices.Sorted(maps.Keys(names)) {
		notes = append(notes, fmt.Sprintf("No controller replaces %s. Steps 2 and 4 wait for you: %s.", plan.JoinFirst(names[task], 3, ", "), task))
	}
	return notes
}

func rotationRows(tree clustertree.Tree) [][]string {
	rows := [][]string{{"STEP", "REPLACES", "RESULT"}}
	for i, one := range authorities.Steps() {
		replaced := phrase.Plural(len(tree.WorkerMachines()), "worker")
		if one.ControlPlane {
			replaced = phrase.Plural(len(tree.ControlPlaneMachines()), "control-plane machine")
		}
		rows = append(rows, []string{fmt.Sprint(i + 1), replaced, one.Title})
	}
	return rows
}

// rotationSteps returns the progress of one request.
func rotationSteps(cluster *clusterv1.Cluster, request string) []diagnosis.Step {
	progress, _ := authorities.ProgressOf(cluster) // the condition reports the error
	detail := "no controller has started the rotation yet"
	if condition := conditions.Find(cluster.Status.Conditions, clusterv1.RotatingAuthoritiesCondition); condition != nil {
		_, detail, _ = strings.Cut(condition.Message, ": ") // the title names the step already
	}
	var list []diagnosis.Step
	for i, one := range authorities.Steps() {
		list = append(list, diagnosis.Step{Title: one.Title, Done: progress.Request == request && (progress.Step == 0 || progress.Step > i+1), Detail: detail})
	}
	return list
}
