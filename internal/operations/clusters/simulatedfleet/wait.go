// SPDX-License-Identifier: Apache-2.0

package simulatedfleet

import (
	"context"
	"errors"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// WaitUntilAvailable waits for all clusters of the fleet.
func (f Fleet) WaitUntilAvailable(ctx context.Context) error {
	return f.poll(ctx, func(list []clusterv1.Cluster) (int, int) { return countAvailable(list), max(f.Clusters, len(list)) })
}

// WaitUntilDeleted waits until the fleet has no cluster.
func (f Fleet) WaitUntilDeleted(ctx context.Context) error {
	before := 0
	return f.poll(ctx, func(list []clusterv1.Cluster) (int, int) {
		before = max(before, len(list))
		return before - len(list), before
	})
}

func countAvailable(list []clusterv1.Cluster) int {
	available := 0
	for i := range list {
		if isAvailable(&list[i]) {
			available++
		}
	}
	return available
}

// poll lists the clusters of a fleet until count reports that all are done.
func (f Fleet) poll(ctx context.Context, count func([]clusterv1.Cluster) (done, of int)) error {
	waiting, cancel := context.WithTimeout(ctx, f.Wait)
	defer cancel()
	// Resource version 0 allows an answer from a watch cache, if the server has one. Only the final check
	// needs the latest state.
	latest := false
	for failures, pause := 0, firstFleetPollInterval; ; pause = min(pause*5/4, fleetPollInterval) {
		began := time.Now()
		options := &client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: "0"}}
		if latest {
			options.Raw = nil
		}
		list, err := f.List(waiting, options)
		if err != nil {
			if failures++; failures > maxFleetPollFailures && waiting.Err() == nil {
				return err
			}
		} else {
			failures = 0
			done, of := count(list)
			if done >= of && latest {
				return nil
			}
			if latest = done >= of; latest {
				continue
			}
			f.Progress(fmt.Sprintf("%d of %d", done, of))
		}
		select {
		case <-waiting.Done():
			if ctx.Err() != nil {
				return errors.New("interrupted; the controllers continue")
			}
			return fmt.Errorf("not finished within %s; the controllers continue, see: slipway get clusters -n %s", f.Wait, f.Name)
		case <-time.After(max(pause, fleetPollPauseFactor*time.Since(began))): // poll less often if lists take long
		}
	}
}
