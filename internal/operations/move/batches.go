// SPDX-License-Identifier: Apache-2.0

package move

import (
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/model/topology"
)

// inBatches splits jobs in their order. The clusters of a class that changes in waves share one batch of any size: if a cluster
// that stops the waves left first, the source would give the change to the others.
func inBatches(jobs []*job, size int) (batches [][]*job) {
	var groups [][]*job
	groupOf := map[key]int{}
	for _, j := range jobs {
		if at := slices.IndexFunc(j.shared, changesInWaves); at >= 0 {
			class := keyOf(j.shared[at])
			if i, known := groupOf[class]; known {
				groups[i] = append(groups[i], j)
				continue
			}
			groupOf[class] = len(groups)
		}
		groups = append(groups, []*job{j})
	}
	for _, group := range groups {
		if last := len(batches) - 1; last >= 0 && len(batches[last])+len(group) <= size {
			batches[last] = append(batches[last], group...)
		} else {
			batches = append(batches, group)
		}
	}
	return batches
}

func changesInWaves(o *object) bool {
	return hasSeveralRevisions(o) && (hasAnnotation(o, topology.MaxChangingAnnotation) || hasAnnotation(o, topology.FirstAnnotation))
}

func hasSeveralRevisions(o *object) bool {
	return is(o, classKind) && strings.Contains(o.GetAnnotations()[topology.RecordedRevisionsAnnotation], ",")
}
