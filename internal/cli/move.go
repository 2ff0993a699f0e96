// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/management/backup"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/internal/operations/management/moveprobe"
)

// moveRequestTimeout ends a request that gets no answer, because clusters are paused meanwhile.
const moveRequestTimeout = 30 * time.Second

func (t *tool) moveCommand() *cobra.Command {
	var flags moveFlags
	command := &cobra.Command{
		Use:   "move [CLUSTER]",
		Short: "Move clusters to another management cluster, or to and from a file",
		Long: `Move clusters with all their objects to another management cluster. Their machines keep running. Without
CLUSTER and --namespace, the clusters of all namespaces move.

Each cluster is checked, paused, copied, resumed in the target, and then deleted in the source. A cluster that
cannot move stays, and the others move. Shared objects, such as classes, are copied and also stay. To continue
an interrupted move, repeat the command; to undo it, add --rollback.

--to-file moves the clusters into a file, which is encrypted like a management backup and is then the only
copy of their objects. --from-file moves them from the file into the management cluster. Import a file only
once. --from-file also reads a file of slipway backup --kubeconfig; its clusters then stay paused.

--force is for a move that was interrupted after the target took a cluster over. If the target is permanently
lost, --rollback --force resumes the cluster in the source. If the cluster has since been deleted in the
target or has moved on, --force alone removes it from the source. With --from-file, --force imports the
clusters paused, even from an outdated file.

The exit code is 1 if a cluster stays or its move is interrupted.`,
		Example: `  # list the objects, then move all clusters
  slipway move --to other.kubeconfig --dry-run
  slipway move --to other.kubeconfig

  # move one cluster, or undo its interrupted move
  slipway move demo -n team-a --to other.kubeconfig
  slipway move demo -n team-a --to other.kubeconfig --rollback

  # through a file
  slipway backup key slipway.key
  slipway move -n team-a --to-file team-a.age
  slipway move --from-file team-a.age --key slipway.key --kubeconfig other.kubeconfig`,
		Args: func(command *cobra.Command, arguments []string) error {
			if len(arguments) == 0 {
				return nil
			}
			return oneName("cluster")(command, arguments)
		},
		RunE: func(command *cobra.Command, arguments []string) error {
			if err := flags.complete(command.Flags(), arguments); err != nil {
				return err
			}
			return t.move(command.Context(), flags)
		},
		ValidArgsFunction: t.completeClusters(&flags.targetFlags),
	}
	flags.addFlags(command)
	return command
}

// moveStep is an operation of package move.
type moveStep func(context.Context, move.Options) (move.Report, error)

func (t *tool) move(ctx context.Context, flags moveFlags) error {
	m, err := t.connect(ctx, flags.targetFlags)
	if err != nil {
		return err
	}
	options, err := t.moveOptions(ctx, m, flags)
	if err != nil {
		return err
	}
	var step moveStep
	var imported backup.Move
	switch {
	case flags.rollback:
		step, err = move.Rollback, t.confirmForce(ctx, flags)
	case flags.toFile != "":
		step, err = t.exportStep(m.id, flags)
	case flags.fromFile != "":
		imported, err = readMoveFile(flags.fromFile, flags.key) // it verifies the whole file first
		options.ExportedBy = imported.ManagementClusterID
		if imported.Backup { // the lost management cluster is among its clusters, and does not answer
			options.Probe = nil
		}
		step = func(ctx context.Context, options move.Options) (move.Report, error) {
			return move.Import(ctx, options, imported.Objects)
		}
	default:
		step, err = move.Run, t.confirmForce(ctx, flags)
	}
	if err != nil {
		return err
	}
	p := newProgress(t.err, t.now)
	options.Progress = p.setDetail
	p.start(flags.title())
	warnOfAutoscalers := t.followAutoscalers(ctx, m)
	report, err := step(ctx, options)
	if err = moveError(flags, report, err); err != nil {
		p.failed()
	} else {
		p.done("")
	}
	printMoveReport(t.out, flags, report)
	warnOfAutoscalers(report)
	if err == nil && len(report.Results) == 0 {
		fmt.Fprintln(t.out, nothingToMove(flags, report))
	}
	if moved, _ := countResults(report, move.Moved); (imported.Backup || flags.force && flags.fromFile != "") && moved > 0 {
		err = errors.Join(err, t.compareImported(ctx, m, flags.targetFlags, report))
	}
	return err
}

// moveOptions connects to both sides. m is the source, except with --from-file.
func (t *tool) moveOptions(ctx context.Context, m *managementCluster, flags moveFlags) (options move.Options, err error) {
	options = move.Options{DryRun: flags.dryRun, Force: flags.force, AcceptChanges: flags.acceptChanges, Patience: flags.timeout, Probe: moveprobe.Check}
	own, err := m.moveClient()
	if err != nil {
		return options, err
	}
	if options.Selection, err = t.moveSelection(ctx, m, flags); err != nil {
		return options, err
	}
	if flags.fromFile != "" {
		options.Target = moveprobe.ForEarlierRoles(own)
		return options, nil
	}
	if namespace := options.Selection.Namespace; namespace != "" && apierrors.IsNotFound(own.Get(ctx, client.ObjectKey{Name: namespace}, &corev1.Namespace{})) {
		return options, fmt.Errorf("the source has no namespace %q; list its clusters with: slipway get clusters -A", namespace)
	}
	options.Source, options.WatchSource = moveprobe.ForEarlierRoles(own), m.watch
	if flags.toFile != "" {
		options.TargetName, err = filepath.Abs(flags.toFile)
	}
	if flags.to != "" {
		err = connectMoveTarget(ctx, flags.to, flags.toContext, &options)
		if err != nil && flags.rollback {
			err = withHint(err, "To roll back without the target: %s", flags.without("to").without("to-context").commandLine())
		}
	}
	return options, err
}

func (t *tool) moveSelection(ctx context.Context, m *managementCluster, flags moveFlags) (move.Selection, error) {
	switch {
	case flags.name == "" && flags.followsContext():
		return move.Selection{}, nil
	case flags.name == "" || flags.fromFile != "":
		return move.Selection{Namespace: m.namespace, Name: flags.name}, nil
	}
	namespace, err := t.findNamespace(ctx, m, clustertree.ClusterKind, flags.name, destructiveUse)
	return move.Selection{Namespace: namespace, Name: flags.name}, err
}

// connectMoveTarget uses only the given file: neither $KUBECONFIG nor the kubeconfig of slipway up.
func connectMoveTarget(ctx context.Context, kubeconfig, contextName string, options *move.Options) error {
	loaded, err := kubeconfigSource{paths: []string{kubeconfig}, origin: originTo, explicit: true}.loadConfig(contextName)
	if err != nil {
		return err
	}
	m, err := connectTo(ctx, loaded.Config, originTo)
	if err != nil {
		return err
	}
	c, err := m.moveClient()
	options.Target, options.WatchTarget, options.TargetName = moveprobe.ForEarlierRoles(c), m.watch, move.ServerName(m.config.Host)
	return err
}

func (m *managementCluster) watch(ctx context.Context, list client.ObjectList, options ...client.ListOption) (watch.Interface, error) {
	c, err := client.NewWithWatch(m.config, client.Options{Scheme: m.client.Scheme(), Mapper: m.client.RESTMapper()})
	if err != nil {
		return nil, err
	}
	return c.Watch(ctx, list, options...)
}

// moveClient returns a client for a side of a move.
func (m *managementCluster) moveClient() (client.Client, error) {
	if err := m.checkInstalled(); err != nil {
		return nil, err
	}
	return m.clientWithTimeout()
}

func (m *managementCluster) clientWithTimeout() (client.Client, error) {
	config := rest.CopyConfig(m.config)
	config.Timeout = moveRequestTimeout
	c, err := client.New(config, client.Options{Scheme: m.client.Scheme()})
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", config.Host, err)
	}
	return m.withWarnings(c), nil
}

func (t *tool) confirmForce(ctx context.Context, flags moveFlags) error {
	warning := "--force also resumes clusters that were already handed over, and deletes paused copies. If the target still runs, " +
		"or the file is imported, two management clusters act on the same machines and may destroy them"
	question := "Is the other side or the file permanently gone?"
	if !flags.rollback {
		warning = "--force deletes the last objects of clusters that were handed over, and that the target no longer has"
		question = "Were these clusters deleted in the target, or moved on?"
	}
	if !flags.force || flags.dryRun {
		return nil
	}
	if flags.yes {
		t.warnf("%s", warning)
		return nil
	}
	user := t.newPrompt(ctx)
	if user == nil {
		return errors.New(warning + "; to confirm that without a terminal, add --yes")
	}
	yes, err := user.confirm(warning + ".\n" + question)
	if err == nil && !yes {
		err = errors.New("nothing is changed")
	}
	return err
}
