// SPDX-License-Identifier: Apache-2.0

package move

// inBatches splits jobs in their order. The clusters of a class, chart or policy that changes in waves share one batch of any size: if a cluster
// that stops the waves left first, the source would give the change to the others.
func inBatches(jobs []*job, size int) (batches [][]*job) {
	for _, group := range byWaves(jobs) {
		if last := len(batches) - 1; last >= 0 && len(batches[last])+len(group) <= size {
			batches[last] = append(batches[last], group...)
		} else {
			batches = append(batches, group)
		}
	}
	return batches
}

// byWaves groups the jobs that changing classes, charts and policies connect, also through other jobs.
func byWaves(jobs []*job) (groups [][]*job) {
	users, grouped := map[key][]*job{}, map[*job]bool{}
	for _, j := range jobs {
		for _, o := range j.shared {
			if changesInWaves(o) || patchesInWaves(o) {
				users[keyOf(o)] = append(users[keyOf(o)], j)
			}
		}
	}
	for _, first := range jobs {
		var group []*job
		for queue := []*job{first}; len(queue) > 0; queue = queue[1:] {
			if j := queue[0]; !grouped[j] {
				grouped[j], group = true, append(group, j)
				for _, o := range j.shared {
					queue = append(queue, users[keyOf(o)]...)
					delete(users, keyOf(o))
				}
			}
		}
		if len(group) > 0 {
			groups = append(groups, group)
		}
	}
	return groups
}
