// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/topology"
)

const (
	// stoppedPeriod is how long a stopped change must stay stopped.
	stoppedPeriod = 10 * time.Second
	// waveTimeout is how long a change may cause no event.
	waveTimeout = 2 * time.Minute
)

// waveRecorder derives the waves of a change from the events of Clusters.
type waveRecorder struct {
	// oldRevision is the revision before the change.
	oldRevision   string
	waves         [][]string
	started, done map[string]bool
}

// record starts another wave only if all earlier Clusters are complete, so a wave that starts early shows as one that is too large.
func (r *waveRecorder) record(cluster client.Object) {
	name, assigned := client.ObjectKeyFromObject(cluster).String(), cluster.GetAnnotations()[topology.RevisionAnnotation]
	if assigned == r.oldRevision {
		return
	}
	if !r.started[name] {
		if len(r.started) == len(r.done) {
			r.waves = append(r.waves, nil)
		}
		last := len(r.waves) - 1
		r.started[name], r.waves[last] = true, append(r.waves[last], name)
		slices.Sort(r.waves[last])
	}
	if cluster.GetAnnotations()[topology.DoneRevisionAnnotation] == assigned {
		r.done[name] = true
	}
}

// expect records events until a number of Clusters is complete and a quiet period has passed, and compares the waves.
func (r *waveRecorder) expect(events watch.Interface, waves [][]string, complete int, quiet time.Duration) error {
	for {
		timeout := waveTimeout
		if len(r.done) >= complete {
			timeout = quiet
		}
		select {
		case event := <-events.ResultChan():
			cluster, ok := event.Object.(client.Object)
			if !ok {
				return fmt.Errorf("the watch of Clusters ended: %v", event.Object)
			}
			r.record(cluster)
		case <-time.After(timeout):
			if len(r.done) != complete || !slices.EqualFunc(r.waves, waves, slices.Equal) {
				return fmt.Errorf("%d clusters changed in the waves %v; the plan predicted %d in %v", len(r.done), r.waves, complete, waves)
			}
			return nil
		}
	}
}

// changeInWaves applies a class that one Cluster cannot follow, calls repair when the change has stopped, and compares the waves
// and the replaced machines with the forecast.
func changeInWaves(ctx context.Context, management client.WithWatch, class *unstructured.Unstructured, predicted *forecast.ClassForecast,
	repair func() error) error {
	before, after, clusters := &clusterv1.MachineList{}, &clusterv1.MachineList{}, &clusterv1.ClusterList{}
	for _, list := range []client.ObjectList{before, clusters} {
		if err := management.List(ctx, list, client.InNamespace(fleetName)); err != nil {
			return fmt.Errorf("list the fleet: %w", err)
		}
	}
	from := &client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: clusters.ResourceVersion, TimeoutSeconds: new(int64(fleetTimeout.Seconds()))}}
	events, err := management.Watch(ctx, &clusterv1.ClusterList{}, client.InNamespace(fleetName), from)
	if err != nil {
		return fmt.Errorf("watch Clusters: %w", err)
	}
	defer events.Stop()
	if err := applyObject(ctx, management, class); err != nil {
		return err
	}
	recorder := waveRecorder{oldRevision: clusters.Items[0].Annotations[topology.RevisionAnnotation], started: map[string]bool{}, done: map[string]bool{}}
	rollout := predicted.Rollouts[0]
	untilStop := rollout.Waves[:rollout.StoppedIn]
	if err := recorder.expect(events, untilStop, len(slices.Concat(untilStop...))-1, stoppedPeriod); err != nil {
		return err
	}
	logf("the change stopped in wave %d", len(recorder.waves))
	if err := repair(); err != nil {
		return err
	}
	if err := recorder.expect(events, rollout.Waves, len(clusters.Items), 0); err != nil {
		return err
	}
	if err := management.List(ctx, after, client.InNamespace(fleetName)); err != nil {
		return fmt.Errorf("list Machines: %w", err)
	}
	return compareReplaced(predicted.Effects, before.Items, after.Items)
}

// compareReplaced compares the replaced machines in each Cluster with the forecast.
func compareReplaced(effects []forecast.ClusterEffect, before, after []clusterv1.Machine) error {
	kept, replaced := map[types.UID]bool{}, map[string][]string{}
	for i := range after {
		kept[after[i].UID] = true
	}
	for i := range before {
		if !kept[before[i].UID] {
			cluster := before[i].Namespace + "/" + before[i].Spec.ClusterName
			replaced[cluster] = append(replaced[cluster], before[i].Name)
		}
	}
	for _, effect := range effects {
		if effect.Refused == "" && !slices.Equal(replaced[effect.Cluster], effect.Machines) {
			return fmt.Errorf("cluster %s replaced the machines %v; the plan predicted %v", effect.Cluster, replaced[effect.Cluster], effect.Machines)
		}
	}
	return nil
}
