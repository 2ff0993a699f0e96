// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/conditions"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/creation"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

const (
	// fleetLabel has the name of the fleet. The Clusters have it, and the namespace if it was created for the fleet.
	fleetLabel = "slipway.dev/fleet"
	// fleetWorkers is the number of concurrent writers: enough to keep the API server busy.
	fleetWorkers = 8
	// maxPendingClusters limits the clusters that are created at the same time with --wait. With more of them, each
	// takes longer and needs more status updates.
	maxPendingClusters      = 12
	defaultFleetWaitTimeout = time.Hour
	// The poll interval grows from firstFleetPollInterval to fleetPollInterval, because small fleets are ready within a
	// moment.
	fleetPollInterval, firstFleetPollInterval = 2 * time.Second, 200 * time.Millisecond
	// fleetPollPauseFactor is the minimum ratio of the pause to the duration of the request before it.
	fleetPollPauseFactor = 4
	// maxFleetPollFailures is high because a busy server answers late.
	maxFleetPollFailures = 30
)

type fleetFlags struct {
	target        targetFlags
	class         classFlags
	name, version string
	clusters      int
	controlPlanes int
	machines      int
	wait          time.Duration
	remove        bool
}

func (t *tool) simulateCommand() *cobra.Command {
	return commandGroup("simulate", "Simulate many clusters", "  slipway simulate fleet --clusters 100 --wait", t.simulateFleetCommand())
}

func (t *tool) simulateFleetCommand() *cobra.Command {
	var flags fleetFlags
	command := &cobra.Command{
		Use:   "fleet",
		Short: "Create many clusters in memory",
		Long: `Create many clusters in memory (see slipway create cluster --provider memory), to test a management cluster.
Their names are fleet-00001 and so on, in namespace fleet; --name changes both. Run the command again with a
higher number to add clusters; it does not change existing ones. --delete deletes the clusters, and with
--wait also the namespace, if the command created it and it has no other clusters.`,
		Example: `  slipway simulate fleet --clusters 1000 --machines-per-cluster 4 --wait
  slipway simulate fleet --clusters 200 --class default/memory --wait
  slipway simulate fleet --delete --wait`,
		Args: noArguments,
		RunE: func(command *cobra.Command, _ []string) error {
			if err := flags.validateName(); err != nil {
				return err
			}
			if flags.wait < 0 {
				return operations.UsageErrorf("--wait must not be negative: %s", flags.wait)
			}
			if flags.remove {
				return t.deleteFleet(command.Context(), flags)
			}
			return t.createFleet(command.Context(), flags)
		},
	}
	f := command.Flags()
	flags.target.addClusterFlags(command)
	flags.class.addFlags(command)
	addVersionFlag(command, &flags.version)
	f.StringVar(&flags.name, "name", "fleet", "name of the fleet")
	f.IntVar(&flags.clusters, "clusters", 10, "number of clusters")
	f.IntVar(&flags.machines, "machines-per-cluster", 4, "number of machines of each cluster, including the control plane")
	f.IntVar(&flags.controlPlanes, "control-plane-machine-count", 1, "number of control-plane machines of each cluster: 1, 3, 5 or 7")
	f.BoolVar(&flags.remove, "delete", false, "delete the fleet")
	addWaitFlag(command, &flags.wait, "wait until all clusters are Available or deleted")
	f.Lookup("wait").NoOptDefVal = defaultFleetWaitTimeout.String()
	return command
}

func (f fleetFlags) validateName() error {
	if problems := validation.IsDNS1123Label(f.name); len(problems) > 0 || len(f.name) > 40 {
		return operations.UsageErrorf("--name: %q is not a valid name for a fleet: use at most 40 lower-case letters, digits and '-', and start and end with a letter or digit", f.name)
	}
	return nil
}

// validate returns the specification of the first cluster, or a usage error.
func (f fleetFlags) validate() (creation.Spec, error) {
	switch {
	case f.clusters < 1 || f.clusters > 99999:
		return creation.Spec{}, operations.UsageErrorf("--clusters must be between 1 and 99999, not %d", f.clusters)
	case f.class.isUsed() && f.class.class == "":
		return creation.Spec{}, operations.UsageErrorf("--set, --workers and --pools need a class: add --class NAMESPACE/NAME")
	case f.machines < f.controlPlanes:
		return creation.Spec{}, operations.UsageErrorf("--machines-per-cluster: %d is less than the %d control-plane machines", f.machines, f.controlPlanes)
	}
	return creation.Request{
		Namespace: f.name, Name: f.clusterName(1), Version: f.version, ControlPlanes: f.controlPlanes, Workers: f.machines - f.controlPlanes,
		PodCIDR: "10.128.0.0/9", ServiceCIDR: creation.DefaultServiceCIDR, Provider: creation.ProviderMemory,
	}.Validate()
}

func (f fleetFlags) clusterName(number int) string { return fmt.Sprintf("%s-%05d", f.name, number) }

func (t *tool) createFleet(ctx context.Context, flags fleetFlags) error {
	spec, err := flags.validate()
	if err != nil {
		return err
	}
	m, err := t.connect(ctx, flags.target)
	if err != nil {
		return err
	}
	if err := m.checkInstalled(); err != nil {
		return err
	}
	manifests, err := m.fleetManifests(ctx, flags, spec)
	if err != nil {
		return err
	}
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: flags.name, Labels: map[string]string{fleetLabel: flags.name}}}
	if err := m.client.Create(ctx, namespace, operations.FieldOwner); err != nil && !apierrors.IsAlreadyExists(err) {
		return fmt.Errorf("create namespace %s: %w", flags.name, err)
	}
	if err := checkForeignClusters(ctx, m.client, flags); err != nil {
		return err
	}
	whole, err := completeClusters(ctx, m.client, flags.name)
	if err != nil {
		return err
	}
	p, began := newProgress(t.err, t.now), t.now()
	p.start(fmt.Sprintf("Creating %s of %s each", phrase.Plural(flags.clusters, "cluster"), phrase.Plural(flags.machines, "machine")))
	turn := func(context.Context, string) error { return nil }
	if flags.wait > 0 {
		turn = m.limitPendingClusters(flags)
	}
	if err := m.writeFleet(ctx, flags, manifests, whole, turn, func(done int) { p.setDetail(strconv.Itoa(done)) }); err != nil {
		p.failed()
		return err
	}
	p.done("")
	if flags.wait == 0 {
		p.println("See their progress with: kubectl get clusters -n %s", flags.name)
		return nil
	}
	err = t.waitForFleet(ctx, m, flags, p, "Waiting for the clusters", func(list []clusterv1.Cluster) (int, int) {
		return countAvailable(list), max(flags.clusters, len(list))
	})
	if err == nil {
		p.println("%s are Available after %s.", phrase.Plural(flags.clusters, "cluster"), phrase.Duration(t.now().Sub(began)))
	}
	return err
}

func countAvailable(list []clusterv1.Cluster) int {
	available := 0
	for i := range list {
		if conditions.HasStatus(list[i].Status.Conditions, clusterv1.AvailableCondition, metav1.ConditionTrue) {
			available++
		}
	}
	return available
}

// limitPendingClusters returns a function that blocks while too many clusters are pending, at most for the wait
// timeout. It reads only these clusters: listing a large fleet repeatedly costs as much as creating it.
func (m *managementCluster) limitPendingClusters(flags fleetFlags) func(ctx context.Context, name string) error {
	var making []string
	until := time.Now().Add(flags.wait)
	return func(ctx context.Context, name string) error {
		for {
			if len(making) >= maxPendingClusters {
				making = slices.DeleteFunc(making, func(one string) bool { return m.isAvailable(ctx, client.ObjectKey{Namespace: flags.name, Name: one}) })
			}
			if len(making) < maxPendingClusters || time.Now().After(until) {
				making = append(making, name)
				return nil
			}
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-time.After(fleetPollInterval / 4):
			}
		}
	}
}

// isAvailable returns false if the Cluster cannot be read; the next poll reads it again.
func (m *managementCluster) isAvailable(ctx context.Context, key client.ObjectKey) bool {
	cluster := &clusterv1.Cluster{}
	return m.client.Get(ctx, key, cluster) == nil && conditions.HasStatus(cluster.Status.Conditions, clusterv1.AvailableCondition, metav1.ConditionTrue)
}

// checkForeignClusters returns an error if a Cluster has a name of the fleet but not its label: the namespace may have
// existed before.
func checkForeignClusters(ctx context.Context, c client.Client, flags fleetFlags) error {
	clusters := &clusterv1.ClusterList{}
	if err := c.List(ctx, clusters, client.InNamespace(flags.name)); err != nil {
		return fmt.Errorf("list the Clusters in namespace %s: %w", flags.name, err)
	}
	names := map[string]bool{}
	for number := 1; number <= flags.clusters; number++ {
		names[flags.clusterName(number)] = true
	}
	for i := range clusters.Items {
		if one := &clusters.Items[i]; names[one.Name] && one.Labels[fleetLabel] != flags.name {
			return fmt.Errorf("namespace %s has a Cluster %s that is not part of the fleet; choose another --name", flags.name, one.Name)
		}
	}
	return nil
}

// completeClusters returns the clusters of a fleet with all objects. They are not written again, because users may have
// scaled or upgraded them. The MachineDeployment is written last, so it proves that the others exist.
func completeClusters(ctx context.Context, c client.Client, name string) (map[string]bool, error) {
	clusters := &clusterv1.ClusterList{}
	if err := c.List(ctx, clusters, client.InNamespace(name), client.MatchingLabels{fleetLabel: name}); err != nil {
		return nil, fmt.Errorf("list the Clusters of fleet %s: %w", name, err)
	}
	for i := range clusters.Items {
		if clusters.Items[i].DeletionTimestamp != nil {
			return nil, fmt.Errorf("fleet %s is being deleted; wait for that with: slipway simulate fleet --name %s --delete --wait", name, name)
		}
	}
	deployments := &clusterv1.MachineDeploymentList{}
	if err := c.List(ctx, deployments, client.InNamespace(name)); err != nil {
		return nil, fmt.Errorf("list the MachineDeployments of fleet %s: %w", name, err)
	}
	whole := map[string]bool{}
	for i := range clusters.Items {
		if clusters.Items[i].Spec.Topology.IsDefined() { // the controllers create its other objects
			whole[clusters.Items[i].Name] = true
		}
	}
	for i := range deployments.Items {
		whole[deployments.Items[i].Spec.ClusterName] = true
	}
	return whole, nil
}

// writeFleet writes the incomplete clusters concurrently. It stops at the first error.
func (m *managementCluster) writeFleet(ctx context.Context, flags fleetFlags, manifests fleetManifests, whole map[string]bool, turn func(ctx context.Context, name string) error, report func(done int)) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	numbers := make(chan int)
	var writers sync.WaitGroup
	var mu sync.Mutex
	done := 0
	for range fleetWorkers {
		writers.Go(func() {
			for number := range numbers {
				objects := manifests(flags.clusterName(number))
				objects[0].SetLabels(map[string]string{fleetLabel: flags.name})
				if _, err := creation.Write(ctx, m.client, objects); err != nil {
					cancel(err)
					return
				}
				mu.Lock()
				done++
				report(done)
				mu.Unlock()
			}
		})
	}
	for number := 1; number <= flags.clusters && ctx.Err() == nil; number++ {
		name := flags.clusterName(number)
		if whole[name] || turn(ctx, name) != nil {
			continue
		}
		select {
		case numbers <- number:
		case <-ctx.Done():
		}
	}
	close(numbers)
	writers.Wait()
	return context.Cause(ctx)
}

func (t *tool) deleteFleet(ctx context.Context, flags fleetFlags) error {
	m, err := t.connect(ctx, flags.target)
	if err != nil {
		return err
	}
	p, began := newProgress(t.err, t.now), t.now()
	// Delete them individually: deleting hundreds in one request exceeds the server's timeout.
	list := &clusterv1.ClusterList{}
	if err := m.client.List(ctx, list, client.InNamespace(flags.name), client.MatchingLabels{fleetLabel: flags.name}); err != nil {
		return fmt.Errorf("list the Clusters of fleet %s: %w", flags.name, err)
	}
	p.start("Deleting " + phrase.Plural(len(list.Items), "cluster"))
	for i := range list.Items {
		uid := list.Items[i].UID
		err := m.client.Delete(ctx, &list.Items[i], client.PropagationPolicy(metav1.DeletePropagationBackground), client.Preconditions{UID: &uid})
		if client.IgnoreNotFound(err) != nil {
			p.failed()
			return fmt.Errorf("delete Cluster %s: %w", list.Items[i].Name, err)
		}
		p.setDetail(strconv.Itoa(i + 1))
	}
	p.done("")
	if flags.wait == 0 {
		p.println("Fleet %s is being deleted; see the remaining clusters with: kubectl get clusters -n %s", flags.name, flags.name)
		return nil
	}
	before := -1
	err = t.waitForFleet(ctx, m, flags, p, "Waiting for the deletion of fleet "+flags.name, func(list []clusterv1.Cluster) (int, int) {
		before = max(before, len(list))
		return before - len(list), before
	})
	if err != nil {
		return err
	}
	p.println("Fleet %s was deleted after %s.", flags.name, phrase.Duration(t.now().Sub(began)))
	kept, err := deleteFleetNamespace(ctx, m.client, flags.name)
	if kept != "" {
		p.println("Namespace %s remains: %s.", flags.name, kept)
	}
	return err
}

// deleteFleetNamespace deletes the namespace if it was created for the fleet and has no other Clusters. Otherwise kept
// is the reason why it remains.
func deleteFleetNamespace(ctx context.Context, c client.Client, name string) (kept string, err error) {
	namespace := &corev1.Namespace{}
	if err := c.Get(ctx, client.ObjectKey{Name: name}, namespace); err != nil {
		if apierrors.IsNotFound(err) {
			return "", nil
		}
		return "", fmt.Errorf("read namespace %s: %w", name, err)
	}
	if namespace.Labels[fleetLabel] != name {
		return "this command did not create it", nil
	}
	others := &clusterv1.ClusterList{}
	if err := c.List(ctx, others, client.InNamespace(name)); err != nil {
		return "", fmt.Errorf("list the Clusters in namespace %s: %w", name, err)
	}
	if len(others.Items) > 0 {
		return "it has " + phrase.Plural(len(others.Items), "cluster") + " outside of the fleet", nil
	}
	uid := namespace.UID
	if err := client.IgnoreNotFound(c.Delete(ctx, namespace, client.Preconditions{UID: &uid})); err != nil {
		return "", fmt.Errorf("delete namespace %s: %w", name, err)
	}
	return "", nil
}

// waitForFleet polls the clusters of a fleet until count reports that all are done.
func (t *tool) waitForFleet(ctx context.Context, m *managementCluster, flags fleetFlags, p *progress, title string, count func([]clusterv1.Cluster) (done, of int)) error {
	waiting, cancel := context.WithTimeout(ctx, flags.wait)
	defer cancel()
	p.start(title)
	// Resource version 0 allows an answer from a watch cache, if the server has one. Only the final check
	// needs the latest state.
	latest := false
	for failures, pause := 0, firstFleetPollInterval; ; pause = min(pause*5/4, fleetPollInterval) {
		list, began := &clusterv1.ClusterList{}, time.Now()
		options := &client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: "0"}}
		if latest {
			options.Raw = nil
		}
		err := m.client.List(waiting, list, client.InNamespace(flags.name), client.MatchingLabels{fleetLabel: flags.name}, options)
		if err != nil {
			if failures++; failures > maxFleetPollFailures && waiting.Err() == nil {
				p.failed()
				return fmt.Errorf("list the Clusters of fleet %s: %w", flags.name, err)
			}
		} else {
			failures = 0
			done, of := count(list.Items)
			if done >= of && latest {
				p.done("")
				return nil
			}
			if latest = done >= of; latest {
				continue
			}
			p.setDetail(fmt.Sprintf("%d of %d", done, of))
		}
		select {
		case <-waiting.Done():
			p.failed()
			if ctx.Err() != nil {
				return errors.New("interrupted; the controllers continue")
			}
			return fmt.Errorf("not finished within %s; the controllers continue, see: kubectl get clusters -n %s", flags.wait, flags.name)
		case <-time.After(max(pause, fleetPollPauseFactor*time.Since(began))): // poll less often if lists take long
		}
	}
}
