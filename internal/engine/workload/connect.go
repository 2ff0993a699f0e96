// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/internal/engine"
)

// backoff is the state of a series of failed attempts.
type backoff struct {
	start time.Time
	delay time.Duration
}

// waitForRetry waits until the next attempt is due.
func (c *connection) waitForRetry(ctx context.Context, b *backoff) {
	timer := time.NewTimer(b.next(time.Now(), c.connections.timing))
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	}
}

// next returns a short delay while the problem is new. Later delays double up to a limit.
func (b *backoff) next(now time.Time, t timing) time.Duration {
	if b.start.IsZero() {
		b.start, b.delay = now, t.retryInterval
	}
	if now.Sub(b.start) > t.fastRetryPeriod {
		b.delay = min(2*b.delay, t.maxRetryInterval)
	}
	return b.delay
}

// attempt keeps a link whose server has not answered yet for the next attempt. While a cluster starts, attempts
// are frequent; reading the Secret and creating a link each time would cost more than all other requests to the
// management cluster.
type attempt struct {
	link *link
	// readAt is when the kubeconfig was last read.
	readAt time.Time
}

func (a *attempt) close() {
	if a.link != nil {
		a.link.close()
	}
	*a = attempt{}
}

// connect creates a link: it reads the Secret, probes the server, and fills the cache. The next attempt reuses
// the link of a failed one.
func (c *connection) connect(ctx context.Context, last *attempt) (*link, error) {
	if last.link == nil || time.Since(last.readAt) >= c.connections.timing.kubeconfigMaxAge {
		if err := c.prepareLink(ctx, last); err != nil {
			last.close()
			return nil, err
		}
	}
	link := last.link
	if err := link.probe(ctx, c.connections.timing.probeTimeout); err != nil {
		link.dialer.CloseAll() // a half-open connection would be reused
		return nil, err
	}
	*last = attempt{}
	onChange := func(node *corev1.Node) {
		c.connections.events.publish(engine.WorkloadEvent{Cluster: c.cluster, Node: node})
	}
	if err := link.open(ctx, c.connections.timing, onChange); err != nil {
		link.close()
		return nil, err
	}
	return link, nil
}

// prepareLink reads the kubeconfig and creates a link unless there is one for this kubeconfig.
func (c *connection) prepareLink(ctx context.Context, last *attempt) error {
	endpoint := c.connections.clusterEndpoint(ctx, c.cluster)
	kubeconfig, err := c.readKubeconfig(ctx)
	if err != nil {
		return err
	}
	if last.link != nil && last.link.usesKubeconfig(kubeconfig) {
		last.readAt = time.Now()
		return nil
	}
	config, err := restConfigFor(c.cluster, kubeconfig)
	if err != nil {
		return err
	}
	link, err := newLink(c.cluster, config, kubeconfig, c.connections)
	if err != nil {
		return err
	}
	link.endpoint = endpoint
	last.close()
	*last = attempt{link: link, readAt: time.Now()}
	return nil
}

func (c *connection) readKubeconfig(ctx context.Context) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, c.connections.timing.requestTimeout)
	defer cancel()
	text, err := readKubeconfig(ctx, c.connections.options.Secrets, c.cluster)
	return c.connections.Route(ctx, c.cluster, text), err
}

// Route implements engine.Router.
func (c *Connections) Route(ctx context.Context, cluster engine.Key, kubeconfig []byte) []byte {
	if c.options.Router == nil || len(kubeconfig) == 0 {
		return kubeconfig
	}
	return c.options.Router.Route(ctx, cluster, kubeconfig)
}
