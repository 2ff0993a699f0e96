// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"errors"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	utilnet "k8s.io/apimachinery/pkg/util/net"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
)

// settled reports whether all Machines of a cluster are ready and none is about to change. No rollout or repair then waits for its connection.
func (c *Connections) settled(ctx context.Context, key engine.Key) bool {
	cluster := &clusterv1.Cluster{}
	if c.options.Clusters == nil || c.options.Clusters.Get(ctx, key, cluster, client.UnsafeDisableDeepCopy) != nil {
		return false
	}
	is := func(conditionType string) bool {
		return meta.IsStatusConditionTrue(cluster.Status.Conditions, conditionType)
	}
	return is(clusterv1.AvailableCondition) && is(clusterv1.ControlPlaneMachinesReadyCondition) && is(clusterv1.WorkerMachinesReadyCondition) &&
		!is(clusterv1.RollingOutCondition) && !is(clusterv1.ScalingUpCondition) && !is(clusterv1.ScalingDownCondition) &&
		!is(clusterv1.RotatingAuthoritiesCondition)
}

// awaitProbe returns when the next probe is due, or with the reason to replace the link. A live watch of a settled cluster postpones the probe,
// but not forever: a server without etcd still answers pings. silent is true if a ping got no answer, which counts as a failed probe.
func (c *connection) awaitProbe(ctx context.Context, link *link, failed bool) (silent bool, err error) {
	t, start := c.connections.timing, time.Now().Round(0) // the monotonic clock stops while the computer is suspended
	var ended <-chan error
	for waited := t.probeInterval; ; waited += t.probeInterval {
		// Clusters take their turns in five groups, because waking the process costs more than a ping.
		due := time.Now().Add(t.probeInterval).Truncate(t.probeInterval / 5)
		if failed {
			due = time.Now().Add(t.failedProbeInterval)
		}
		select {
		case <-ctx.Done():
			return false, ctx.Err()
		case <-link.stopped:
			return false, errors.New("the Node cache has stopped")
		case cause := <-ended:
			silent = utilnet.IsHTTP2ConnectionLost(cause)
			c.recordEndOfWatch(silent)
			if !silent {
				sleep(ctx, min(time.Until(due), t.probeInterval)) // an immediate probe would turn each failover into an outage
			}
			return silent, nil
		case <-time.After(time.Until(due)):
		}
		if err := c.checkLink(ctx, link); err != nil {
			return false, err
		}
		if ended == nil {
			ended = link.watch.live()
		}
		overdue := max(waited, time.Since(start)) >= t.settledProbeInterval
		mayPostpone := !failed && ended != nil && !overdue && c.connections.settled(ctx, c.cluster)
		if !mayPostpone {
			return false, nil
		}
	}
}

// recordEndOfWatch records the time of the last answered ping, so that grace periods do not start with a much earlier probe.
func (c *connection) recordEndOfWatch(silent bool) {
	t := c.connections.timing
	answered := time.Now().Round(0).Add(-t.probeInterval)
	if silent {
		answered = answered.Add(-t.probeTimeout)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if gap := answered.Sub(c.contact.lastAnswer); gap > 0 && gap < t.settledProbeInterval {
		c.contact.lastAnswer = answered
	}
}
