// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"strconv"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
	"github.com/slipway-project/slipway/internal/model/versions"
)

// statedReplicasAnnotation on a group of workers that waits for its upgrade holds the last number of machines in the topology, or "none".
// It separates a change of that number from a direct change of the group.
const statedReplicasAnnotation = "slipway.dev/topology-replicas"

// scaleWaiting lets the later change count while a group is behind its control plane. Cluster API passes no change on to such a group,
// so its users scale it directly.
func (c *changes) scaleWaiting(workers Workers, wanted *unstructured.Unstructured) {
	existing, stated := workers.Object(), "none"
	if replicas, found, err := unstructured.NestedInt64(wanted.Object, "spec", "replicas"); err == nil && found {
		stated = strconv.FormatInt(replicas, 10)
	}
	last, recorded := existing.GetAnnotations()[statedReplicasAnnotation]
	behind := !versions.Same(workers.MachineSpec().Version, c.upgrade.Route.ControlPlane)
	untouched := plan.Manages(existing, topology.FieldManager, "spec", "replicas")
	// Without a record, the managed fields show a direct change, unless a move has lost them.
	direct := last == stated || !recorded && !untouched && plan.Manages(existing, topology.FieldManager, "spec")
	before := len(c.actions)
	if !behind || !direct {
		c.applyReplicas(existing, wanted)
	}
	scalesNow := len(c.actions) > before
	needsRecord := recorded || !untouched || scalesNow
	// The record follows the number, so a crash between them loses no change.
	if behind && last != stated && needsRecord {
		values := map[string]string{statedReplicasAnnotation: stated}
		c.actions = append(c.actions, hooks.Record(wanted.GroupVersionKind(), existing, values, "it can be scaled directly until its upgrade"))
	}
}

func (c *changes) forgetStatedReplicas(existing plan.Object, wanted *unstructured.Unstructured) {
	if _, recorded := existing.GetAnnotations()[statedReplicasAnnotation]; recorded {
		c.actions = append(c.actions, plan.RemoveAnnotation(wanted.GroupVersionKind(), existing, statedReplicasAnnotation, "it follows the topology again"))
	}
}
