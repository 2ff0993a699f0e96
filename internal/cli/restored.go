// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/model/lifecycle"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inventory"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/docker/conversion"
	"github.com/slipway-project/slipway/internal/providers/docker/origin"
	hostoperations "github.com/slipway-project/slipway/internal/providers/hosts/operations"
	"github.com/slipway-project/slipway/internal/providers/hosts/remote"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
)

const phaseRestored = "restored"

// compareRestored runs after a restore, before the controllers. It pauses the clusters whose machines have changed
// since the backup: controllers would treat a replaced machine as lost, and would not recognize its successor.
func (t *tool) compareRestored(ctx context.Context, home string, m *standalone.ManagementCluster) error {
	from, restored, err := datadir.ReadRestoreRecord(home)
	if err != nil || !restored || from.Compared {
		return err
	}
	if err := m.Report(phaseRestored, false, ""); err != nil {
		return err
	}
	api, err := connectTo(ctx, m.AdminConfig(), originUp)
	if err != nil {
		return err
	}
	engine, err := containerEngineOptions(home, m.ID())
	if err != nil {
		return err
	}
	differences, err := t.compareWithBackup(ctx, api, engine)
	if err != nil {
		return fmt.Errorf("compare clusters with the restored backup: %w", err)
	}
	detail := "no changes since the backup"
	if len(differences) > 0 {
		detail = fmt.Sprintf("paused %s that changed since the backup", phrase.Plural(len(differences), "cluster"))
	}
	for _, d := range differences {
		cluster := &clusterv1.Cluster{}
		cluster.Namespace, cluster.Name = d.cluster.Namespace, d.cluster.Name
		if err := api.client.Patch(ctx, cluster, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"paused":true}}`))); err != nil {
			return fmt.Errorf("pause cluster %s: %w", d.cluster, err)
		}
		detail += "; " + d.text()
	}
	if err := m.Report(phaseRestored, true, detail); err != nil {
		return err
	}
	return datadir.MarkRestoreCompared(home)
}

// compareWithBackup returns the clusters whose containers, hosts or Nodes differ from their restored objects.
func (t *tool) compareWithBackup(ctx context.Context, api *managementCluster, engine containers.Options) ([]backupDifference, error) {
	differences, err := findBackupDifferences(ctx, api, engine)
	if err == nil {
		differences, err = addChangedHosts(ctx, api, differences)
	}
	if err != nil {
		return nil, err
	}
	updated, err := t.newPlanner(api, planFlags{}).UpdatedMachines(ctx)
	for _, machine := range updated {
		cluster := types.NamespacedName{Namespace: machine.Namespace, Name: machine.Spec.ClusterName}
		at := slices.IndexFunc(differences, func(d backupDifference) bool { return d.cluster == cluster })
		if at < 0 {
			at, differences = len(differences), append(differences, backupDifference{cluster: cluster})
		}
		differences[at].updatedMachines = append(differences[at].updatedMachines, machine.Name)
	}
	return differences, err
}

// backupDifference lists the differences between the restored objects of a cluster and its containers or hosts.
type backupDifference struct {
	cluster types.NamespacedName
	// machinesWithoutContainer were deleted after the backup; unknownContainers were created after it.
	machinesWithoutContainer, unknownContainers []string
	// changedHosts have lost their machine after the backup, or got another.
	changedHosts []string
	// updatedMachines were updated in place during or after the backup.
	updatedMachines []string
	// moved is true if the cluster has left this management cluster after the backup.
	moved bool
	// problem explains why the comparison failed.
	problem string
}

func (d backupDifference) text() string {
	var parts []string
	if d.problem != "" {
		parts = append(parts, "its containers cannot be read: "+phrase.OneLine(d.problem))
	}
	if d.moved {
		parts = append(parts, "it has moved away, so leave it paused while another management cluster has it")
	}
	if len(d.machinesWithoutContainer) > 0 {
		parts = append(parts, "machines without a container: "+sortedList(d.machinesWithoutContainer))
	}
	if len(d.unknownContainers) > 0 {
		parts = append(parts, "containers created after the backup: "+sortedList(d.unknownContainers))
	}
	if len(d.changedHosts) > 0 {
		parts = append(parts, "Hosts whose machines have changed: "+sortedList(d.changedHosts))
	}
	if len(d.updatedMachines) > 0 {
		parts = append(parts, "machines updated in place during or after the backup: "+sortedList(d.updatedMachines))
	}
	if len(parts) == 0 {
		parts = []string{"no changed machine was found"}
	}
	return fmt.Sprintf("%s: %s; to continue with the state of the backup: %s", d.cluster, strings.Join(parts, ", "),
		shell.Command("kubectl patch cluster %s%s --type=merge -p %s", d.cluster.Name, operations.NamespaceFlag(d.cluster.Namespace), `{"spec":{"paused":false}}`))
}

// findBackupDifferences compares all clusters of containers, including paused ones: an interrupted start may have
// paused them before it reported the difference.
func findBackupDifferences(ctx context.Context, api *managementCluster, engine containers.Options) ([]backupDifference, error) {
	clusters := &clusterv1.ClusterList{}
	if err := api.client.List(ctx, clusters); err != nil {
		return nil, fmt.Errorf("list Clusters: %w", err)
	}
	// Without machines, no container engine is needed.
	machines := map[types.NamespacedName][]infrav1.DockerMachine{}
	for _, form := range []conversion.Kinds{conversion.Docker, conversion.Dev} {
		list := &infrav1.DockerMachineList{}
		if err := form.ClientReader(api.client).List(ctx, list); err != nil {
			return nil, fmt.Errorf("list %ss: %w", form.MachineGVK().Kind, err)
		}
		for _, machine := range list.Items {
			cluster := types.NamespacedName{Namespace: machine.Namespace, Name: machine.Labels[clusterv1.ClusterNameLabel]}
			machines[cluster] = append(machines[cluster], machine)
		}
	}
	if len(machines) == 0 {
		return nil, nil
	}
	docker, problem := containers.New(ctx, engine)
	if problem == nil {
		defer docker.Close()
	}
	var changed []backupDifference
	for _, cluster := range clusters.Items {
		key := client.ObjectKeyFromObject(&cluster)
		if len(machines[key]) == 0 {
			continue
		}
		d, err := backupDifference{}, problem
		if err == nil {
			d, err = compareCluster(ctx, api, docker, &cluster, machines[key])
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if err != nil {
			changed = append(changed, backupDifference{cluster: key, problem: err.Error()})
		} else if d.moved || len(d.machinesWithoutContainer)+len(d.unknownContainers) > 0 {
			d.cluster = key
			changed = append(changed, d)
		}
	}
	return changed, nil
}

// compareCluster compares one cluster with its containers, which another management cluster may have created.
func compareCluster(ctx context.Context, api *managementCluster, docker *containers.Client, cluster *clusterv1.Cluster, machines []infrav1.DockerMachine,
) (backupDifference, error) {
	key, ref, kinds := client.ObjectKeyFromObject(cluster), cluster.Spec.InfrastructureRef, conversion.Docker
	if ref.Kind == infrav1.DevClusterKind {
		kinds = conversion.Dev
	}
	infrastructure := &infrav1.DockerCluster{}
	if ref.Kind == kinds.ClusterGVK().Kind {
		err := kinds.ClientReader(api.client).Get(ctx, client.ObjectKey{Namespace: key.Namespace, Name: ref.Name}, infrastructure)
		if client.IgnoreNotFound(err) != nil {
			return backupDifference{}, fmt.Errorf("read %s %s: %w", ref.Kind, ref.Name, err)
		}
	}
	var owners []*infrav1.DockerMachine
	for i := range machines {
		owners = append(owners, &machines[i])
	}
	found, err := docker.FindManagementID(ctx, origin.References(key, cluster, infrastructure, owners...))
	if err != nil {
		return backupDifference{}, err
	}
	annotated, _ := origin.Annotated(infrastructure)
	docker = docker.For(cmp.Or(found, annotated))
	existing, err := docker.Machines(ctx, key)
	if err != nil {
		return backupDifference{}, err
	}
	custody, err := docker.Custody(ctx, key)
	d := compareMachines(machines, existing)
	d.moved = custody.Elsewhere() && len(existing) > 0
	return d, err
}

// addChangedHosts adds the restored clusters whose hosts have other claims than in the backup.
func addChangedHosts(ctx context.Context, api *managementCluster, differences []backupDifference) ([]backupDifference, error) {
	pool := remote.NewPool()
	defer pool.Close()
	changed, err := inventory.ChangedHosts(ctx, api.client, hostoperations.NewClient(pool, api.client).Inspect)
	if err != nil || len(changed) == 0 {
		return differences, err
	}
	clusters := &clusterv1.ClusterList{}
	if err := api.client.List(ctx, clusters); err != nil {
		return nil, fmt.Errorf("list Clusters: %w", err)
	}
	for _, cluster := range clusters.Items {
		if key := client.ObjectKeyFromObject(&cluster); len(changed[key]) > 0 {
			differences = append(differences, backupDifference{cluster: key, changedHosts: changed[key]})
		}
	}
	return differences, nil
}

// compareMachines finds machines without a container, and containers without a machine.
func compareMachines(machines []infrav1.DockerMachine, existing []containers.Machine) backupDifference {
	var d backupDifference
	for _, machine := range machines {
		made := slices.ContainsFunc(existing, func(c containers.Machine) bool { return c.Exists && isContainerOf(c, machine) })
		if machine.Spec.ProviderID != "" && !made {
			d.machinesWithoutContainer = append(d.machinesWithoutContainer, machine.Name)
		}
	}
	for _, container := range existing {
		known := slices.ContainsFunc(machines, func(m infrav1.DockerMachine) bool { return isContainerOf(container, m) })
		if container.Exists && !known {
			d.unknownContainers = append(d.unknownContainers, container.Name)
		}
	}
	return d
}

func isContainerOf(container containers.Machine, machine infrav1.DockerMachine) bool {
	// clusterctl move keeps no UID. A later container of the same name has the same provider ID too, but is younger than the object.
	moved := machine.Spec.ProviderID == containers.ProviderID(container.Name) && container.Created.Before(machine.CreationTimestamp.Time)
	return container.Key == client.ObjectKeyFromObject(&machine) && container.BelongsTo(string(lifecycle.FirstUID(&machine)), moved)
}
