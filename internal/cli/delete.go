// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/conditions"
	"github.com/slipway-project/slipway/internal/model/protection"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/operations/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inventory"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
)

func (t *tool) deleteCommand() *cobra.Command {
	return commandGroup("delete", "Delete clusters", "  slipway delete cluster demo --wait", t.deleteClusterCommand())
}

func (t *tool) deleteClusterCommand() *cobra.Command {
	var flags targetFlags
	var wait time.Duration
	command := &cobra.Command{
		Use:   "cluster NAME",
		Short: "Delete a cluster and its machines",
		Long: `Delete a cluster: first its workers, then its control plane, then its infrastructure. --wait shows each
deleted object. Hosts are cleaned and become available; one that cannot be cleaned is quarantined.
The data of local volumes is deleted too.`,
		Example: `  slipway delete cluster demo
  slipway delete cluster demo --wait=5m`,
		Args: oneName("cluster"),
		RunE: func(command *cobra.Command, arguments []string) error {
			if wait < 0 {
				return operations.UsageErrorf("--wait must not be negative: %s", wait)
			}
			return t.deleteCluster(command.Context(), flags, arguments[0], wait)
		},
		ValidArgsFunction: t.completeClusters(&flags),
	}
	flags.addFlags(command)
	addWaitFlag(command, &wait, "wait until all objects are deleted")
	return command
}

func (t *tool) deleteCluster(ctx context.Context, flags targetFlags, name string, wait time.Duration) error {
	m, cluster, err := t.findCluster(ctx, flags, name, destructiveUse)
	if err != nil {
		return err
	}
	key := client.ObjectKeyFromObject(cluster)
	if protection.Protected(cluster) {
		lift := shell.Command("kubectl annotate cluster %s%s %s-", key.Name, operations.NamespaceFlag(key.Namespace), clusterv1.DeletionProtectionAnnotation)
		return withHint(fmt.Errorf("Cluster %s is protected from deletion", key), "To lift the protection, run: %s", lift)
	}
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
	uid := cluster.UID
	err = m.client.Delete(ctx, cluster, client.Preconditions{UID: &uid}, client.PropagationPolicy(metav1.DeletePropagationBackground))
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("delete Cluster %s: %w", key, err)
	}
	if resume := operations.ResumeCommand(cluster); resume != "" {
		p.println("Cluster %s is paused; its deletion begins after: %s", key, resume)
	}
	if wait == 0 {
		message := "Cluster %s is being deleted; see the remaining objects with: slipway describe cluster %s%s"
		if again {
			message = "Cluster %s is already being deleted; see the remaining objects with: slipway describe cluster %s%s"
		}
		p.println(message, key, shell.Quote(name), operations.NamespaceFlag(key.Namespace))
		return nil
	}
	probe := m.newLivenessProbe("deletion", key, t.now)
	defer probe.ticker.Stop()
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
func (t *tool) waitForDeletion(ctx, limit context.Context, w *clusterTreeWatch, probe *livenessProbe, cluster *clusterv1.Cluster, wait time.Duration, p *progress) error {
	began, key := t.now(), w.key
	p.start("Deleting Cluster " + key.String())
	last, err := w.read(ctx)
	if err != nil {
		return err
	}
	for {
		select {
		case <-limit.Done():
			p.failed()
			if lost := probe.connectionLost(); lost != nil && ctx.Err() == nil {
				return lost
			}
			return deletionTimeoutError(ctx, key, wait, last)
		case <-probe.ticker.C:
			if err := probe.probe(limit, p); err != nil {
				p.failed()
				return err
			}
			continue
		case <-w.changed:
		}
		current, err := w.read(ctx)
		if err != nil {
			p.failed()
			return err
		}
		for _, gone := range deletedObjects(last, current) {
			p.println("   deleted: %s", gone)
		}
		last = current
		if current.Cluster != nil && current.Cluster.UID == cluster.UID {
			p.setDetail(deletionDetail(current))
			continue
		}
		p.done("")
		p.println("Cluster %s was deleted after %s.", key, phrase.Duration(t.now().Sub(began)))
		return nil
	}
}

// deletionDetail returns the reason why the deletion is not finished.
func deletionDetail(tree clustertree.Tree) string {
	condition := conditions.Find(tree.Cluster.Status.Conditions, clusterv1.DeletingCondition)
	if condition == nil || condition.Status != metav1.ConditionTrue {
		return ""
	}
	if condition.Message != "" {
		return phrase.FirstLine(condition.Message)
	}
	return condition.Reason
}

func deletionTimeoutError(ctx context.Context, key client.ObjectKey, wait time.Duration, last clustertree.Tree) error {
	see := shell.Command("slipway describe cluster %s%s --show-conditions", key.Name, operations.NamespaceFlag(key.Namespace))
	if ctx.Err() != nil {
		return fmt.Errorf("interrupted; the deletion of Cluster %s continues, see: %s", key, see)
	}
	left := objectNames(last)
	cause := ""
	if list := deletionProblems(last); len(list) > 0 {
		cause = ": " + diagnosis.ProblemDetails(list[0])
	}
	return withHint(fmt.Errorf("Cluster %s still exists after %s, with %s left%s", key, wait, phrase.Plural(len(left), "object"), cause), "The deletion continues; for details, run: %s", see)
}

// deletionProblems returns the Deleting conditions of the remaining objects. Machines are first, because the others
// wait for them.
func deletionProblems(tree clustertree.Tree) []diagnosis.Problem {
	var objects []clustertree.Object
	for _, machine := range tree.Machines {
		if infra := tree.InfraMachines[machine.Name]; infra != nil {
			objects = append(objects, clustertree.Of(infra))
		}
		objects = append(objects, clustertree.OfMachine(machine))
	}
	for _, pool := range tree.MachinePools {
		objects = append(objects, clustertree.OfMachinePool(pool))
	}
	for _, other := range tree.Others {
		objects = append(objects, clustertree.Of(other))
	}
	if tree.Infrastructure != nil {
		objects = append(objects, clustertree.Of(tree.Infrastructure))
	}
	if tree.Cluster != nil {
		objects = append(objects, clustertree.OfCluster(tree.Cluster))
	}
	var list []diagnosis.Problem
	for _, object := range objects {
		if found := conditions.Find(object.Conditions, clusterv1.DeletingCondition); found != nil && found.Status == metav1.ConditionTrue && found.Message != "" {
			list = append(list, diagnosis.Problem{Object: object, Condition: *found})
		}
	}
	return list
}

// objectNames returns the objects of the tree that are deleted with the Cluster, as "Kind/name", sorted.
func objectNames(tree clustertree.Tree) []string {
	var list []string
	for _, object := range tree.Objects() {
		if object.Kind != clustertree.ClusterResourceSetKind.Kind { // other Clusters may use it
			list = append(list, object.String())
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// deletedObjects returns the objects that are missing in the newer tree.
func deletedObjects(before, after clustertree.Tree) []string {
	left := objectNames(after)
	return slices.DeleteFunc(objectNames(before), func(name string) bool {
		_, exists := slices.BinarySearch(left, name)
		return exists
	})
}
