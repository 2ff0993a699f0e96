// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

const (
	// fleetName is the namespace of the clusters, and the prefix of their names.
	fleetName = "fleet"
	// machinesPerCluster includes one control-plane machine.
	machinesPerCluster = 4
	fleetTimeout       = 2 * time.Hour
)

func (b *benchmark) deleteFleet(ctx context.Context) error {
	_, err := b.slipway(ctx, "simulate", "fleet", "--name", fleetName, "--delete", "--wait="+fleetTimeout.String())
	return err
}

// scaleUpWorkers adds a worker to each of up to count clusters, one after the other. It returns the sorted seconds until each
// new Machine was Running.
func scaleUpWorkers(ctx context.Context, management client.WithWatch, count int) ([]float64, error) {
	deployments := &clusterv1.MachineDeploymentList{}
	if err := management.List(ctx, deployments, client.InNamespace(fleetName)); err != nil {
		return nil, fmt.Errorf("list MachineDeployments: %w", err)
	}
	var seconds []float64
	for i := range deployments.Items[:min(count, len(deployments.Items))] {
		duration, err := scaleUp(ctx, management, &deployments.Items[i])
		if err != nil {
			return nil, err
		}
		seconds = append(seconds, duration.Seconds())
	}
	slices.Sort(seconds)
	return seconds, nil
}

func scaleUp(ctx context.Context, management client.WithWatch, deployment *clusterv1.MachineDeployment) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	list := &clusterv1.MachineList{}
	ofCluster := client.MatchingLabels{clusterv1.ClusterNameLabel: deployment.Spec.ClusterName}
	if err := management.List(ctx, list, client.InNamespace(fleetName), ofCluster); err != nil {
		return 0, fmt.Errorf("list Machines: %w", err)
	}
	existing := runningByName(list.Items)
	// Without a version, the server would decode all Machines of the fleet again, within the measured time.
	from := &client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: list.ResourceVersion}}
	events, err := management.Watch(ctx, &clusterv1.MachineList{}, client.InNamespace(fleetName), ofCluster, from)
	if err != nil {
		return 0, fmt.Errorf("watch Machines: %w", err)
	}
	defer events.Stop()
	patch := client.RawPatch("application/merge-patch+json", fmt.Appendf(nil, `{"spec":{"replicas":%d}}`, *deployment.Spec.Replicas+1))
	start := time.Now()
	if err := management.Patch(ctx, deployment, patch); err != nil {
		return 0, fmt.Errorf("scale MachineDeployment %s: %w", deployment.Name, err)
	}
	for event := range events.ResultChan() {
		machine, ok := event.Object.(*clusterv1.Machine)
		if !ok || event.Type == watch.Deleted {
			continue
		}
		if _, exists := existing[machine.Name]; !exists && isRunning(machine) {
			return time.Since(start), nil
		}
	}
	return 0, fmt.Errorf("MachineDeployment %s: the watch ended before the new Machine was Running: %w", deployment.Name, context.Cause(ctx))
}

// replaceControlPlanes starts a rollout of all control planes, and waits for its end.
func replaceControlPlanes(ctx context.Context, management client.WithWatch) error {
	ctx, cancel := context.WithTimeout(ctx, fleetTimeout)
	defer cancel()
	controlPlanes := &controlplanev1.KubeadmControlPlaneList{}
	if err := management.List(ctx, controlPlanes, client.InNamespace(fleetName)); err != nil {
		return fmt.Errorf("list KubeadmControlPlanes: %w", err)
	}
	machines := &clusterv1.MachineList{}
	ofControlPlanes := []client.ListOption{client.InNamespace(fleetName), client.HasLabels{clusterv1.MachineControlPlaneLabel}}
	if err := management.List(ctx, machines, ofControlPlanes...); err != nil {
		return fmt.Errorf("list Machines: %w", err)
	}
	old := runningByName(machines.Items)
	patch := client.RawPatch("application/merge-patch+json", fmt.Appendf(nil, `{"spec":{"rollout":{"after":%q}}}`, time.Now().UTC().Format(time.RFC3339)))
	for i := range controlPlanes.Items {
		if err := management.Patch(ctx, &controlPlanes.Items[i], patch); err != nil {
			return fmt.Errorf("roll out KubeadmControlPlane %s: %w", controlPlanes.Items[i].Name, err)
		}
	}
	return waitForReplacement(ctx, management, old, ofControlPlanes)
}

// waitForReplacement waits until the old Machines are deleted and the same number of others is Running. It uses a watch,
// because repeated lists of a large fleet would change the measurement.
func waitForReplacement(ctx context.Context, management client.WithWatch, old map[string]bool, selected []client.ListOption) error {
	for {
		machines := &clusterv1.MachineList{}
		if err := management.List(ctx, machines, selected...); err != nil {
			return fmt.Errorf("list Machines: %w", err)
		}
		current := runningByName(machines.Items)
		from := &client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: machines.ResourceVersion}}
		events, err := management.Watch(ctx, machines, slices.Concat(selected, []client.ListOption{from})...)
		if err != nil {
			return fmt.Errorf("watch Machines: %w", err)
		}
		for !isReplaced(current, old) {
			event, open := <-events.ResultChan()
			machine, ok := event.Object.(*clusterv1.Machine)
			if !open || !ok {
				break // the API server ends watches after some time: start again with a list
			}
			if event.Type == watch.Deleted {
				delete(current, machine.Name)
			} else {
				current[machine.Name] = isRunning(machine)
			}
		}
		events.Stop()
		if isReplaced(current, old) {
			return nil
		}
		if err := sleep(ctx, time.Second); err != nil {
			return err
		}
	}
}

// runningByName maps the names of Machines to whether they are Running.
func runningByName(machines []clusterv1.Machine) map[string]bool {
	running := map[string]bool{}
	for i := range machines {
		running[machines[i].Name] = isRunning(&machines[i])
	}
	return running
}

func isRunning(machine *clusterv1.Machine) bool {
	return machine.Status.Phase == string(clusterv1.MachinePhaseRunning)
}

// isReplaced reports whether there are as many Machines as before, all of them new and Running.
func isReplaced(current, old map[string]bool) bool {
	if len(current) != len(old) {
		return false
	}
	for name, running := range current {
		if _, isOld := old[name]; isOld || !running {
			return false
		}
	}
	return true
}
