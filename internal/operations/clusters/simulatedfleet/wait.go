// SPDX-License-Identifier: Apache-2.0

package simulatedfleet

import (
	"context"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/operations"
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
		if conditions.HasStatus(list[i].Status.Conditions, clusterv1.AvailableCondition, metav1.ConditionTrue) {
			available++
		}
	}
	return available
}

// poll lists the clusters of a fleet until count reports that all are done.
func (f Fleet) poll(ctx context.Context, count func([]clusterv1.Cluster) (done, of int)) error {
	return operations.Wait{
		Limit: f.Wait, Interval: 2 * time.Second, Rest: 4, Report: f.Progress, Advice: "the controllers continue",
		Outage: 5 * time.Minute, // a busy server answers late
		Late: func(string) error {
			return fmt.Errorf("not finished within %s; the controllers continue, see: slipway get clusters -n %s", f.Wait, f.Name)
		},
	}.Until(ctx, func(ctx context.Context) (string, error) {
		// Resource version 0 allows an answer from a watch cache, if the server has one. Only the final check needs the latest state.
		for _, version := range []string{"0", ""} {
			list, err := f.List(ctx, &client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: version}})
			if err != nil {
				return "", err
			}
			if done, of := count(list); done < of {
				return fmt.Sprintf("%d of %d", done, of), nil
			}
		}
		return "", nil
	})
}
