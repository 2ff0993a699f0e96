// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/etcd/etcdcare"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// The sizes are of one member, because the first that is full stops the cluster, and a label for members would change with each rollout.
var (
	etcdSizeGauge = engine.Gauge[Snapshot]{
		Name:    "slipway_etcd_size_bytes",
		Help:    "Size of the database file of the etcd member that is nearest to its quota.",
		Labels:  []string{"namespace", "cluster"},
		Samples: spaceSamples(func(space etcdcare.Space) int64 { return space.Size }),
	}
	etcdInUseGauge = engine.Gauge[Snapshot]{
		Name:    "slipway_etcd_size_in_use_bytes",
		Help:    "The part of slipway_etcd_size_bytes that a defragmentation keeps.",
		Labels:  []string{"namespace", "cluster"},
		Samples: spaceSamples(func(space etcdcare.Space) int64 { return space.InUse }),
	}
	etcdQuotaGauge = engine.Gauge[Snapshot]{
		Name:    "slipway_etcd_quota_bytes",
		Help:    "The value of slipway_etcd_size_bytes at which etcd refuses writes. Absent without a limit.",
		Labels:  []string{"namespace", "cluster"},
		Samples: spaceSamples(func(space etcdcare.Space) int64 { return space.Quota }),
	}
	etcdAlarmGauge = engine.Gauge[Snapshot]{
		Name:   "slipway_etcd_alarm",
		Help:   "1 while etcd of a workload cluster has raised the alarm NOSPACE or CORRUPT. Absent otherwise.",
		Labels: []string{"namespace", "cluster", "alarm"},
		Samples: func(s Snapshot, _ plan.Outcome) (samples []engine.Sample) {
			for _, alarm := range []string{etcdcare.NoSpace, etcdcare.Corrupt} {
				if etcdcare.Raised(s.Etcd.Value, alarm) {
					samples = append(samples, engine.Sample{Labels: []string{s.Cluster.Namespace, s.Cluster.Name, alarm}, Value: 1})
				}
			}
			return samples
		},
	}
)

func spaceSamples(value func(etcdcare.Space) int64) func(Snapshot, plan.Outcome) []engine.Sample {
	return func(s Snapshot, _ plan.Outcome) []engine.Sample {
		space, known := etcdcare.Fullest(s.Etcd.Value, configuredQuota(s.ControlPlane))
		if !known || value(space) < 0 {
			return nil
		}
		return []engine.Sample{{Labels: []string{s.Cluster.Namespace, s.Cluster.Name}, Value: float64(value(space))}}
	}
}
