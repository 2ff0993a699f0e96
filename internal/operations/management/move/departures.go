// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"fmt"
	"strconv"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/topology"
)

func movesOf(cluster *object) int {
	if lifecycle.FirstUID(cluster) == cluster.GetUID() {
		return 0
	}
	count, _ := strconv.ParseUint(cluster.GetAnnotations()[topology.MovesAnnotation], 10, 30)
	return max(int(count), 1) // earlier versions did not count
}

// departure is the value of a name in the fence after the commit. It describes the last stay of that Cluster here.
type departure struct {
	FirstUID types.UID `json:"firstUID"`
	Moves    int       `json:"moves"`
	// To is the id of the target.
	To string `json:"to"`
	// Place is Options.TargetName. Earlier versions did not record it.
	Place string `json:"place,omitempty"`
}

func (d departure) Valid() bool { return d.FirstUID != "" && d.To != "" }

func (m *mover) recordDepartures(ctx context.Context, jobs []*job) error {
	data := map[string]any{}
	for _, j := range where(jobs, func(j *job) bool { return is(j.root, clusterKind) }) {
		record := departure{FirstUID: lifecycle.FirstUID(j.root), Moves: movesOf(j.root), To: m.to, Place: m.TargetName}
		data[fenceKey(client.ObjectKeyFromObject(j.root))] = records.Encode(record)
	}
	fence, ok := m.Fence.(policyFence)
	if !ok || len(data) == 0 {
		return nil
	}
	return client.IgnoreNotFound(fence.patch(ctx, data))
}

// cameFromSource reports whether the source has handed over a Cluster of the target.
func (m *mover) cameFromSource(ctx context.Context, cluster *object) (bool, error) {
	if m.Source == nil || movesOf(cluster) == 0 {
		return false, nil
	}
	fence := named(configMapKind, metav1.NamespaceSystem, fenceName)
	if err := m.Source.Get(ctx, client.ObjectKeyFromObject(fence), fence); client.IgnoreNotFound(err) != nil {
		return false, fmt.Errorf("source: read the state of the admission policy for moves: %w", err)
	}
	fenced := text(fence.Object, "data", fenceKey(client.ObjectKeyFromObject(cluster)))
	last, err := records.Decode[departure](fenced)
	return fenced == fencedValue || err == nil && last.FirstUID == lifecycle.FirstUID(cluster), nil
}

// refuseOutdated keeps a file from waking a cluster that the target has handed over since. With Force, all clusters arrive paused instead.
func (m *mover) refuseOutdated(ctx context.Context, jobs []*job) error {
	fence := named(configMapKind, metav1.NamespaceSystem, fenceName)
	if err := m.Target.Get(ctx, client.ObjectKeyFromObject(fence), fence); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("target: read the state of the admission policy for moves: %w", err)
	}
	for _, j := range where(jobs, func(j *job) bool { return is(j.root, clusterKind) && !wasPaused(j.root) }) {
		if m.Force {
			found := markOf(j.root)
			found.Paused = true
			annotate(j.root, clusterv1.MoveAnnotation, found.String())
		} else if m.isOutdated(j.root, text(fence.Object, "data", fenceKey(client.ObjectKeyFromObject(j.root)))) {
			j.problem = refusal("the file is outdated: this management cluster has handed the cluster over since, and both would manage it; " +
				"move it from its present management cluster or its newer file, or, if these are lost, import it paused with --force")
		}
	}
	return nil
}

func (m *mover) isOutdated(saved *object, fenced string) bool {
	last, err := records.Decode[departure](fenced)
	switch {
	case fenced == "":
		return false
	case fenced == fencedValue: // it has left with an earlier version; its first stay was before that
		return movesOf(saved) == 0 && m.ExportedBy != m.to
	case err != nil:
		return true
	case last.FirstUID != lifecycle.FirstUID(saved):
		return false
	case movesOf(saved) == last.Moves: // only the file of that departure itself may return
		return last.To != fileID || m.ExportedBy != "" && m.ExportedBy != m.to
	}
	return movesOf(saved) < last.Moves
}
