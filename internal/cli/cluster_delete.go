// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/deletion"
	"github.com/slipway-project/slipway/internal/operations/hosts/inventory"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

func (t *tool) deleteCommand() *cobra.Command {
	return commandGroup("delete", "Delete clusters", "  slipway delete cluster demo --wait", t.deleteClusterCommand())
}

func (t *tool) deleteClusterCommand() *cobra.Command {
	var flags targetFlags
	var wait time.Duration
	var dryRun, interactive bool
	command := &cobra.Command{
		Use:   "cluster NAME",
		Short: "Delete a cluster and its machines",
		Long: `Delete a cluster: first its workers, then its control plane, then its infrastructure. --wait shows each
deleted object. Hosts are cleaned and become available again. A Host that cannot be cleaned is quarantined: no
cluster uses it until slipway host release. The data of local volumes is deleted too.

For a cluster on servers or with local volumes, the command first lists the losses. At a terminal it then
waits ten seconds, in which Ctrl-C keeps the cluster.

--dry-run lists the data that would be deleted and the data that stays, and fails if the deletion would be
refused. --interactive prints the same list, and deletes the cluster only if you answer yes.`,
		Example: `  slipway delete cluster demo --dry-run
  slipway delete cluster demo --interactive
  slipway delete cluster demo --wait=5m`,
		Args: oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			if dryRun || interactive {
				return t.previewDeletion(command.Context(), flags, arguments[0], dryRun, wait)
			}
			return t.deleteCluster(command.Context(), flags, arguments[0], wait)
		},
		ValidArgsFunction: t.completeClusters(&flags),
	}
	flags.addFlags(command)
	addWaitFlag(command, &wait, 0, defaultWaitTimeout, "wait until all objects are deleted")
	command.Flags().BoolVar(&dryRun, "dry-run", false, "list the data that would be deleted, and change nothing")
	command.Flags().BoolVarP(&interactive, "interactive", "i", false, "list the data that would be deleted, and ask for confirmation")
	return command
}

func (t *tool) deleteCluster(ctx context.Context, flags targetFlags, name string, wait time.Duration) error {
	m, cluster, err := t.findCluster(ctx, flags, name, destructiveUse)
	if err != nil {
		return err
	}
	if err := t.warnOfLosses(ctx, m, cluster); err != nil {
		return err
	}
	return t.startDeletion(ctx, m, cluster, wait)
}

// warnOfLosses lists the data that a deletion takes. A user who may delete the Cluster, but not read its objects, gets no list.
func (t *tool) warnOfLosses(ctx context.Context, m *managementCluster, cluster *clusterv1.Cluster) error {
	if cluster.DeletionTimestamp != nil {
		return nil
	}
	effects, unread := deletion.Preview(ctx, m.client, cluster)
	if unread != nil || !effects.HoldsData {
		return ctx.Err()
	}
	if err := deletion.Check(ctx, m.client, cluster); err != nil {
		return withLiftHint(err)
	}
	key := client.ObjectKeyFromObject(cluster)
	printSection(t.err, fmt.Sprintf("Deleting Cluster %s deletes:", key), effects.Deleted)
	printSection(t.err, "Warnings:", effects.Warnings)
	if t.pauseAtTerminal(ctx, "deletion", "keep the cluster") != nil {
		return fmt.Errorf("interrupted; Cluster %s was not deleted", key)
	}
	return nil
}

// previewDeletion prints the effects. Unless it is a dry run, it then asks, and deletes the Cluster that it has shown.
func (t *tool) previewDeletion(ctx context.Context, flags targetFlags, name string, dryRun bool, wait time.Duration) error {
	m, cluster, err := t.findCluster(ctx, flags, name, destructiveUse)
	if err != nil {
		return err
	}
	effects, err := deletion.Preview(ctx, m.client, cluster)
	if err != nil {
		return err
	}
	key, out := client.ObjectKeyFromObject(cluster), t.err
	if dryRun {
		out = t.out
	}
	printSection(out, fmt.Sprintf("Deleting Cluster %s would delete:", key), effects.Deleted)
	printSection(out, "It would keep:", effects.Kept)
	printSection(out, "Warnings:", effects.Warnings)
	if err := deletion.Check(ctx, m.client, cluster); err != nil {
		return withLiftHint(err)
	}
	if dryRun {
		fmt.Fprintln(t.err, "Nothing was deleted (dry run).")
		return nil
	}
	// As with kubectl, the answer may come from a pipe.
	user := &prompt{ctx, t.err, bufio.NewReader(os.Stdin)}
	if yes, err := user.confirm(terminal.EscapeLine(fmt.Sprintf("Delete Cluster %s?", key))); err != nil || !yes {
		return cmp.Or(err, fmt.Errorf("Cluster %s was not deleted, because the answer was not yes", key))
	}
	return t.startDeletion(ctx, m, cluster, wait)
}

func printSection(out io.Writer, title string, items []string) {
	if len(items) > 0 {
		fmt.Fprintln(out, terminal.EscapeLine(title))
	}
	for _, item := range items {
		fmt.Fprintln(out, "  - "+terminal.EscapeLine(item))
	}
}

func withLiftHint(err error) error {
	if protected := (*deletion.ProtectedError)(nil); errors.As(err, &protected) {
		save := shell.Command("slipway get manifest %s%s", protected.Cluster.Name, operations.NamespaceFlag(protected.Cluster.Namespace))
		err = withHint(withHint(err, "To lift the protection, run: %s", protected.Lift), "Without kubectl, save the output of: %s", save)
		return withHint(err, `Set the Cluster's annotation to "false" there, and run: slipway apply -f FILE --force-conflicts`)
	}
	return err
}

func (t *tool) startDeletion(ctx context.Context, m *managementCluster, cluster *clusterv1.Cluster, wait time.Duration) error {
	key := client.ObjectKeyFromObject(cluster)
	p := newProgress(t.err, t.now)
	// Start the watch before the deletion, to see all objects. The wait timeout begins after the deletion request.
	var watched *clusterTreeWatch
	if wait > 0 {
		references, err := m.providerReferences(ctx, cluster)
		if err != nil {
			return err
		}
		if watched, err = m.watchClusterTree(ctx, "deletion", key, clustertree.Kinds(references...)); err != nil {
			return err
		}
		defer watched.close()
	}
	again := cluster.DeletionTimestamp != nil
	if err := deletion.Delete(ctx, m.client, cluster); err != nil {
		return withLiftHint(err)
	}
	if resume := operations.ResumeCommand(cluster); resume != "" {
		p.println("Cluster %s is paused; its deletion begins after: %s", key, resume)
	}
	if wait == 0 {
		message := "Cluster %s is being deleted; see the remaining objects with: slipway describe cluster %s%s"
		if again {
			message = "Cluster %s is already being deleted; see the remaining objects with: slipway describe cluster %s%s"
		}
		p.println(message, key, shell.Quote(key.Name), operations.NamespaceFlag(key.Namespace))
		return nil
	}
	probe := m.newLivenessProbe("deletion", key, t.now)
	limit, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	if err := t.waitForDeletion(ctx, limit, watched, probe, cluster, wait, p); err != nil {
		return err
	}
	if cluster.Spec.InfrastructureRef.Kind == clustertree.HostClusterKind.Kind {
		t.warnOfQuarantine(ctx, m, key)
	}
	return nil
}

// warnOfQuarantine names the Hosts of a deleted cluster that could not be cleaned.
func (t *tool) warnOfQuarantine(ctx context.Context, m *managementCluster, cluster client.ObjectKey) {
	all, err := inventory.List(ctx, m.client, cluster.Namespace)
	if err != nil {
		t.warnf("cannot check whether all Hosts were cleaned: %s", operations.ErrorText(err))
	}
	for i := range all {
		if host := &all[i]; inventory.Quarantined(host) && host.Spec.Claim.Cluster == cluster.Name {
			t.warnf("Host %s is quarantined: %s; then run: %s", host.Name, inventory.Problem(host), inventory.Command("release", host))
		}
	}
}

// waitForDeletion prints each deleted object until the Cluster is gone.
func (t *tool) waitForDeletion(ctx, limit context.Context, w *clusterTreeWatch, probe *livenessProbe, cluster *clusterv1.Cluster, wait time.Duration,
	p *progress) error {
	began, key := t.now(), w.key
	p.start("Deleting Cluster " + key.String())
	last, err := w.read(ctx)
	if err != nil {
		return err
	}
	for {
		current, err := w.next(limit, probe, p, 0)
		if err != nil {
			p.failed()
			if errors.Is(err, limit.Err()) {
				return deletionTimeoutError(ctx, key, wait, last)
			}
			return err
		}
		for _, gone := range deletion.Gone(last, current) {
			p.println("   deleted: %s", gone)
		}
		last = current
		if current.Cluster != nil && current.Cluster.UID == cluster.UID {
			p.setDetail(deletion.Detail(current))
			continue
		}
		p.done("")
		p.println("Cluster %s was deleted after %s.", key, phrase.Duration(t.now().Sub(began)))
		return nil
	}
}

func deletionTimeoutError(ctx context.Context, key client.ObjectKey, wait time.Duration, last clustertree.Tree) error {
	see := shell.Command("slipway describe cluster %s%s --show-conditions", key.Name, operations.NamespaceFlag(key.Namespace))
	if ctx.Err() != nil {
		return fmt.Errorf("interrupted; the deletion of Cluster %s continues, see: %s", key, see)
	}
	left := deletion.Remaining(last)
	cause := ""
	if list := deletion.Problems(last); len(list) > 0 {
		cause = ": " + diagnosis.ProblemDetails(list[0])
	}
	return withHint(fmt.Errorf("Cluster %s still exists after %s, with %s left%s", key, wait, phrase.Plural(len(left), "object"), cause),
		"The deletion continues; for details, run: %s", see)
}
