// SPDX-License-Identifier: Apache-2.0

package findings

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

var metric = describe(prometheus.GaugeOpts{
	Name: "slipway_cluster_finding", Help: "1 for each finding of slipway why, by level (failed, blocked, stalled, warning). A healthy cluster has no series.",
}, []string{"namespace", "cluster", "level", "object", "condition", "reason"})

// describe takes its arguments in the form that hack/reference reads.
func describe(options prometheus.GaugeOpts, labels []string) *prometheus.Desc {
	return prometheus.NewDesc(options.Name, options.Help, labels, nil)
}

// scrapeBudget limits the work of a scrape. The remaining clusters keep their last findings until a later one.
const scrapeBudget = 2 * time.Second

// Collector reports findings to Prometheus. It examines a cluster again only after a change of one of its objects, or each minute while it has trouble.
type Collector struct {
	// List reads a cache.
	List Lister
	// Owns selects the clusters of this process.
	Owns func(namespace, cluster string) bool
	Now  func() time.Time

	mutex sync.Mutex
	known map[client.ObjectKey]*verdict
}

type verdict struct {
	version  uint64
	findings []diagnosis.Finding
	// expires is zero if time alone cannot change the findings.
	expires time.Time
}

// Describe implements prometheus.Collector.
func (*Collector) Describe(to chan<- *prometheus.Desc) { to <- metric }

// Collect implements prometheus.Collector. An error fails the scrape, because an empty result would look like a healthy fleet.
func (c *Collector) Collect(to chan<- prometheus.Metric) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if err := c.refresh(); err != nil {
		to <- prometheus.NewInvalidMetric(metric, err)
		return
	}
	now := c.Now()
	for key, last := range c.known {
		for _, f := range last.findings {
			if level := f.LevelAt(now); level != diagnosis.Planned && level != diagnosis.Doubt {
				to <- prometheus.MustNewConstMetric(metric, prometheus.GaugeValue, 1,
					key.Namespace, key.Name, string(level), f.String(), f.Condition.Type, f.Condition.Reason)
			}
		}
	}
}

func (c *Collector) refresh() error {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	all, err := readGroups(ctx, c.List)
	if err != nil {
		return err
	}
	next, deadline := map[client.ObjectKey]*verdict{}, c.Now().Add(scrapeBudget)
	for key, own := range all.byKey { // the random order leaves no cluster behind
		if own.cluster == nil || !c.Owns(key.Namespace, key.Name) {
			continue
		}
		next[key] = cmp.Or(c.known[key], &verdict{})
		now, version := c.Now(), all.version(key)
		outdated := version != next[key].version || !next[key].expires.IsZero() && now.After(next[key].expires)
		if outdated && now.Before(deadline) {
			next[key] = new(all.examineSafely(key, now))
			next[key].version = version
		}
	}
	c.known = next
	return nil
}

// examineSafely keeps the objects of one user from stopping the controllers, or the alerts of all others.
func (all groups) examineSafely(key client.ObjectKey, now time.Time) (found verdict) {
	var err error
	defer func() {
		if recover() != nil || err != nil {
			cluster := clustertree.OfCluster(&clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: key.Name}})
			unread := diagnosis.Problem{Object: cluster, Condition: conditions.False("Examined", clusterv1.InternalErrorReason, "")}
			found.findings = []diagnosis.Finding{{Problem: unread, Level: diagnosis.Warning}}
		}
	}()
	found, err = all.examine(key, now)
	return found
}
