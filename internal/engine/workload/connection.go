// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/slipway-project/slipway/internal/engine"
)

// connection keeps one cluster connected, in one goroutine (run). Other goroutines read the fields below the
// mutex.
type connection struct {
	cluster     engine.Key
	connections *Connections
	cancel      context.CancelFunc

	mu sync.Mutex
	// link is nil while there is no connection; connectErr is the reason then.
	link       *link
	connectErr error
	since      time.Time
	contact    contactHistory
	// probeErr is the error of the link's last probe.
	probeErr error
	// endpointChanged is true if the last link was closed because the Cluster got another endpoint.
	endpointChanged bool
}

// currentLink returns no link whose last probe failed: each request could wait until its timeout, and the
// probes detect when the server answers again.
func (c *connection) currentLink() (*link, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.link == nil:
		return nil, fmt.Errorf("%w: Cluster %s: %w", engine.ErrNotConnected, c.cluster, c.connectErr)
	case c.probeErr != nil:
		return nil, fmt.Errorf("%w: Cluster %s: %w", engine.ErrNotConnected, c.cluster, c.probeErr)
	default:
		return c.link, nil
	}
}

func (c *connection) probe() engine.Probe {
	c.mu.Lock()
	defer c.mu.Unlock()
	probe := engine.Probe{
		Connected: c.link != nil && c.probeErr == nil, LastSuccess: c.contact.lastAnswer, Since: c.since,
		ReachableSince: c.contact.answeringSince, PreviousSuccess: c.contact.answeredUntil, EndpointChanged: c.endpointChanged,
	}
	switch {
	case c.link == nil:
		probe.Err = c.connectErr.Error()
	case c.probeErr != nil:
		probe.Err = c.probeErr.Error()
	}
	return probe
}

// errClusterDeleted ends a connection permanently.
var errClusterDeleted = errors.New("the Cluster does not exist any more")

// run connects, monitors the connection until it fails, and reconnects. It ends when the Cluster is deleted,
// even if the kubeconfig still exists and the server still answers: nothing would end it later.
func (c *connection) run(ctx context.Context) {
	defer c.cancel()
	if c.connections.clusterDeleted(ctx, c.cluster) {
		// A reconcile that read the Cluster before its deletion asked after Forget. Publish no event, because
		// it would trigger another reconcile, which would ask again.
		c.connections.remove(c)
		return
	}
	var retry backoff
	var last attempt
	defer func() { last.close() }()
	for ctx.Err() == nil {
		link, err := c.connect(ctx, &last)
		if err == nil {
			retry = backoff{}
			c.attach(link)
			err = c.monitor(ctx, link)
			c.detach(link, err)
			if errors.Is(err, errClusterDeleted) {
				c.connections.forgetAndPublish(c)
				return
			}
			// Reconnect immediately the first time.
			continue
		}
		if ctx.Err() != nil {
			return
		}
		if c.connections.clusterDeleted(ctx, c.cluster) {
			c.connections.forgetAndPublish(c)
			return
		}
		c.recordConnectError(err)
		c.waitForRetry(ctx, &retry)
	}
}

// monitor probes the link until it must be replaced, and returns the reason.
func (c *connection) monitor(ctx context.Context, link *link) error {
	t := c.connections.timing
	failures := 0
	for {
		silent, err := c.awaitProbe(ctx, link, failures > 0)
		switch {
		case err != nil:
			return err
		case silent:
			err = link.giveUp(t.probeTimeout)
		default:
			err = link.probe(ctx, t.probeTimeout)
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		c.recordProbe(err)
		if err != nil && c.kubeconfigChanged(ctx, link) {
			return errors.New("the kubeconfig changed; connecting with the new one")
		}
		switch {
		case err == nil && failures >= t.reconnectAfterFailures:
			return errors.New("the server answers again; reloading its Nodes")
		case err == nil:
			failures = 0
		default:
			failures++
			if failures >= t.maxProbeFailures {
				return err
			}
		}
	}
}

// checkLink returns a reason to replace the link that no probe would show.
func (c *connection) checkLink(ctx context.Context, link *link) error {
	if c.connections.clusterDeleted(ctx, c.cluster) {
		return errClusterDeleted
	}
	if c.connections.clusterEndpoint(ctx, c.cluster) != link.endpoint && c.kubeconfigChanged(ctx, link) {
		// The old address may keep answering for long and hide that the new one does not.
		c.markEndpointChanged()
		return errors.New("the Cluster's endpoint changed; connecting to the new one")
	}
	if c.connections.rotatesAuthorities(ctx, c.cluster) && c.kubeconfigChanged(ctx, link) {
		// Probes would succeed over the open connection, while new connections fail.
		return errors.New("the CAs changed; connecting with the new kubeconfig")
	}
	return nil
}

// kubeconfigChanged reports whether the Secret contains another kubeconfig. An unreadable Secret counts as
// unchanged, because the connection may outlive its Secret.
func (c *connection) kubeconfigChanged(ctx context.Context, link *link) bool {
	kubeconfig, err := c.readKubeconfig(ctx)
	return err == nil && !link.usesKubeconfig(kubeconfig)
}

func (c *connection) markEndpointChanged() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.endpointChanged = true
}

func (c *connection) attach(link *link) {
	c.mu.Lock()
	c.link, c.connectErr, c.probeErr, c.endpointChanged = link, nil, nil, false
	c.contact.recordAnswer(time.Now(), true)
	c.mu.Unlock()
	c.connections.options.Log.Info("connected to workload cluster", "cluster", c.cluster.String())
	c.publish()
}

func (c *connection) detach(link *link, cause error) {
	c.mu.Lock()
	c.link, c.connectErr, c.probeErr = nil, cause, nil
	c.mu.Unlock()
	link.close()
	c.connections.options.Log.Info("disconnected from workload cluster", "cluster", c.cluster.String(), "cause", cause.Error())
	c.publish()
}

// recordProbe records the result of a probe and publishes an event if it changed.
func (c *connection) recordProbe(err error) {
	c.mu.Lock()
	changed := errorText(c.probeErr) != errorText(err)
	if err == nil {
		// Also publish if the cluster was unreachable without a failed probe.
		changed = c.contact.recordAnswer(time.Now(), c.probeErr != nil) || changed
	}
	c.probeErr = err
	c.mu.Unlock()
	if changed {
		c.publish()
	}
}

// recordConnectError records why there is no connection and publishes an event if the reason changed.
func (c *connection) recordConnectError(err error) {
	c.mu.Lock()
	changed := errorText(c.connectErr) != errorText(err)
	c.connectErr = err
	c.mu.Unlock()
	if changed {
		c.connections.options.Log.Info("cannot connect to workload cluster", "cluster", c.cluster.String(), "cause", err.Error())
		c.publish()
	}
}

func (c *connection) publish() {
	c.connections.events.publish(engine.WorkloadEvent{Cluster: c.cluster})
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}
