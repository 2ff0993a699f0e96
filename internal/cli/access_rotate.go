// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/access/rotating"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/management/pivot"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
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
	return commandGroup("rotate", "Replace the certificate authorities (CA) of clusters", "  slipway rotate authorities demo --wait", t.rotateAuthoritiesCommand())
}

func (t *tool) rotateAuthoritiesCommand() *cobra.Command {
	var flags rotateFlags
	command := &cobra.Command{
		Use:   "authorities CLUSTER",
		Short: "Replace the certificate authorities of a cluster",
		Long: `Replace the certificate authorities of a cluster (Kubernetes, etcd, front proxy) and its service account key,
while its API keeps answering. The controllers replace each control-plane machine three times and each worker
twice. A rotation can be paused with its Cluster, but not undone. The command prints the steps first, and at a
terminal gives you ten seconds to press Ctrl-C.

All earlier kubeconfigs, client certificates and service account tokens stop working. Pods get new tokens. Get a
new kubeconfig once the first machine is being replaced: it works during the rotation and afterwards.

If a rotation is in progress, the command does not start a second one, so you can run it again to wait for the
end.`,
		Example: `  slipway rotate authorities demo --wait

  # only check the cluster, and print the steps
  slipway rotate authorities demo --dry-run`,
		Args: oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			return t.rotateAuthorities(command.Context(), flags, arguments[0])
		},
		ValidArgsFunction: t.completeClusters(&flags.target),
	}
	flags.target.addFlags(command)
	f := command.Flags()
	f.BoolVar(&flags.dryRun, "dry-run", false, "check the cluster and print the steps without starting them")
	addWaitFlag(command, &flags.wait, 0, defaultRotationWait, "wait until the cluster trusts only the new CAs")
	return command
}

func (t *tool) rotateAuthorities(ctx context.Context, flags rotateFlags, name string) error {
	m, cluster, err := t.findCluster(ctx, flags.target, name, destructiveUse)
	if err != nil {
		return err
	}
	tree, err := m.readClusterTree(ctx, cluster)
	if err == nil {
		err = volumeops.CheckRotation(cluster, tree.Machines)
	}
	if err != nil {
		return err
	}
	for i := range tree.Machines {
		if moves := volumes.MoveWarning(&tree.Machines[i]); moves != "" {
			fmt.Fprintf(t.err, "%s, in each round of replacements.\n", moves)
		}
	}
	key, p := client.ObjectKeyFromObject(cluster), newProgress(t.err, t.now)
	request, starts, err := rotating.Request(ctx, m.client, key, t.now(), true)
	if err != nil {
		return err
	}
	if !starts {
		p.println("A CA rotation of Cluster %s is already in progress.", key)
	}
	for _, note := range rotating.ManualTasks(tree) {
		p.println("%s", note)
	}
	if own, _ := pivot.FindOwn(ctx, m.client); own.Key == key { // only administrators may read that, and only they can renew the kubeconfig
		p.println("%s", ownKubeconfigWarning(key))
		p.println("If you miss these steps, pass /etc/kubernetes/admin.conf of the newest control plane to that command with --kubeconfig.")
	}
	t.noteWindow(ctx, m, key)
	if t.windowNotice != "" {
		t.printNote("the rotation does not wait if a CA expires within 30 days")
	}
	if flags.dryRun {
		return writeTable(t.out, rotationRows(tree))
	}
	if starts {
		p.println("The rotation of Cluster %s cannot be undone, and has these steps:", key)
		if err := writeTable(t.err, rotationRows(tree)); err != nil {
			return err
		}
	}
	p.println("Earlier kubeconfigs stop working in step 3 of %d. Once the first machine is being replaced, get a new one with: %s",
		len(authorities.Steps()), kubeconfigCommand(key))
	p.println("Earlier management backups lose their access too. A backup schedule makes a new one by itself; without one, run slipway backup FILE afterwards.")
	if starts {
		if err := t.pauseAtTerminal(ctx, "rotation", "keep the CAs"); err != nil {
			return err
		}
		if request, _, err = rotating.Request(ctx, m.client, key, t.now(), false); err != nil {
			return err
		}
	}
	return t.followRotation(ctx, m, key, request, flags.wait)
}

func (t *tool) followRotation(ctx context.Context, m *managementCluster, key client.ObjectKey, request string, wait time.Duration) error {
	p, began := newProgress(t.err, t.now), t.now()
	if wait == 0 {
		p.println("The controllers rotate the CAs; see the progress with: %s", shell.Command("slipway describe cluster %s%s --watch", key.Name,
			operations.NamespaceFlag(key.Namespace)))
		return nil
	}
	if err := t.waitFor(ctx, m, clusterWait{
		key: key, timeout: wait, operation: "rotation", targetState: "ready with new CAs", kinds: clustertree.Kinds(), problems: diagnosis.Problems,
		steps: func(tree clustertree.Tree) []diagnosis.Step { return rotating.Steps(tree.Cluster, request) }, planned: true,
	}, p); err != nil {
		return err
	}
	p.println("Cluster %s has new CAs after %s. Get a kubeconfig that trusts only them with: %s", key, phrase.Duration(t.now().Sub(began)),
		kubeconfigCommand(key))
	return nil
}

func kubeconfigCommand(key client.ObjectKey) string {
	return shell.Command("slipway get kubeconfig %s%s", key.Name, operations.NamespaceFlag(key.Namespace))
}

// ownKubeconfigWarning is for a cluster that manages itself, whose new kubeconfig can be read only with one that still works.
func ownKubeconfigWarning(key client.ObjectKey) string {
	renew := shell.Command("slipway get kubeconfig %s%s --output-file FILE", key.Name, operations.NamespaceFlag(key.Namespace))
	return fmt.Sprintf("Warning: Cluster %s manages itself, so step 3 also locks out the kubeconfig of this command, and ends its --wait. "+
		"Replace that file in step 1 or 2 with: %s", key, renew)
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
