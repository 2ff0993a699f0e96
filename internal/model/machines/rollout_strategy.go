// SPDX-License-Identifier: Apache-2.0

package machines

import "slices"

// rollout is the step that is being computed.
type rollout struct {
	RolloutState
	sets []*rolloutSet
	// newSet is nil if rollouts are paused.
	newSet *rolloutSet
	// oldSets are the other MachineSets that are not being deleted, the oldest first. activeSets also has newSet, last.
	oldSets, activeSets []*rolloutSet
}

func newRollout(state RolloutState) *rollout {
	r := &rollout{RolloutState: state}
	for i, set := range state.MachineSets {
		added := newRolloutSet(set, state.New >= 0 && i != state.New && !state.OnDelete)
		r.sets = append(r.sets, added)
		switch {
		case i == state.New:
			r.newSet = added
		case !set.Deleting:
			r.oldSets = append(r.oldSets, added)
		}
	}
	r.activeSets = slices.Clone(r.oldSets)
	if r.newSet != nil {
		r.activeSets = append(r.activeSets, r.newSet)
	}
	return r
}

func (r *rollout) step(waitFor int) RolloutStep {
	step := RolloutStep{Replicas: make([]int, len(r.sets)), WaitFor: waitFor}
	for i, set := range r.sets {
		step.Replicas[i] = set.target
	}
	return step
}

// onlySet returns the MachineSet that has all Machines, or is to have them. It can be scaled to any number at once. It
// is nil if several MachineSets have Machines; one with a stale status may have some even if its spec.replicas is 0.
func (r *rollout) onlySet() *rolloutSet {
	only := r.newSet
	for _, set := range r.sets {
		hasMachines := set.StaleStatus || set.Replicas > 0 && !set.Deleting || set.maxMachines() > 0
		if set == r.newSet || !hasMachines {
			continue
		}
		if only != nil {
			return nil
		}
		only = set
	}
	if only == nil && len(r.oldSets) > 0 {
		only = r.oldSets[len(r.oldSets)-1]
	}
	if only == nil || only.Deleting {
		return nil
	}
	return only
}

// rollingUpdate returns a step of the strategy RollingUpdate.
func (r *rollout) rollingUpdate() {
	r.newSet.target = max(r.newSet.target, min(r.newSet.Held, r.Replicas)) // a change was undone after their successors had taken all room
	r.scaleDown(r.totalTarget() - r.MaxMachines())
	r.newSet.target = min(r.newSet.target, r.Replicas)
	r.cancelCreates()
	r.newSet.target += min(r.room(r.MaxMachines()), r.Replicas-r.newSet.target)
	for _, set := range r.oldSets {
		set.dropMissing()
	}
	for _, set := range r.oldSets {
		for set.annotatedDeletes() > 0 && r.replaceOne(set, r.minAvailableHolds) {
		}
	}
	for r.totalTarget() > r.Replicas && r.newSet.annotatedDeletes() > 0 && r.replaceOne(r.newSet, r.minAvailableHolds) {
	}
	r.cleanupUnhealthy()
	for _, set := range r.oldSets {
		for r.replaceOne(set, r.minAvailableHolds) {
		}
	}
	if !r.WindowClosed {
		r.unblock()
	}
}

// cancelCreates takes back replicas of the new MachineSet that it has not created yet and that would exceed MaxMachines.
// That happens after spec.replicas is reduced, while the Machines that are deleted for it still exist.
func (r *rollout) cancelCreates() {
	excess := r.newSet.target - r.MaxMachines()
	for _, set := range r.sets {
		switch {
		case set == r.newSet:
		case set.Deleting:
			excess += set.maxMachines()
		default:
			excess += max(set.target, set.Machines, set.StatusReplicas)
		}
	}
	notCreated := r.newSet.target - max(r.newSet.Machines, r.newSet.StatusReplicas)
	r.newSet.target -= max(min(excess, notCreated, r.totalTarget()-r.Replicas), 0)
}

// cleanupUnhealthy deletes old Machines that are known to be unavailable.
func (r *rollout) cleanupUnhealthy() {
	for _, set := range r.oldSets {
		for r.replaceOne(set, never) {
		}
	}
}

// unblock deletes one unavailable old Machine if nothing else changes: the new Machines may need its place, for example
// if a quota is exhausted. It does not if the availability of some Machines is unknown, because then the connection may
// be the cause. Nor does it while more new Machines are unavailable than the limits allow at once, so that enough old
// Machines remain for a rollback.
func (r *rollout) unblock() {
	for _, set := range r.sets {
		unchanged := set.target == set.Replicas && set.Machines == set.Replicas && set.StatusReplicas == set.Replicas
		if !unchanged || set.Deleting || set.DeletingMachines+set.MaybeAvailable > 0 {
			return
		}
	}
	if r.newSet.Replicas-r.newSet.Available > r.MaxSurge+r.MaxUnavailable {
		return
	}
	for _, set := range r.oldSets {
		if r.deleteOne(set, never) {
			return
		}
	}
}

// replaceDeleted returns a step of the strategy OnDelete: the new MachineSet creates a Machine for each one that a user
// has deleted.
func (r *rollout) replaceDeleted() {
	for _, set := range r.oldSets {
		set.dropMissing()
	}
	for _, set := range r.activeSets {
		set.target -= max(min(set.annotatedDeletes(), r.totalTarget()-r.Replicas), 0)
	}
	for _, set := range r.activeSets {
		for r.totalTarget() > r.Replicas && r.deleteOne(set, never) {
		}
	}
	for _, set := range r.activeSets {
		set.target -= max(min(set.target, r.totalTarget()-r.Replicas), 0)
	}
	r.newSet.target += max(min(r.room(r.Replicas), r.Replicas-r.totalTarget()), 0)
}

// keepReplicas maintains the number of Machines while rollouts are paused. It scales all MachineSets in proportion.
// Machines that a MachineSet could not create are distributed again, because there may be no room for them.
func (r *rollout) keepReplicas() {
	for _, set := range r.oldSets {
		if set.CreationDisabled {
			set.target = min(set.target, set.Machines)
		}
	}
	r.scaleDown(r.totalTarget() - r.MaxMachines())
	missing := min(r.room(r.Replicas), r.Replicas-r.totalTarget())
	if missing <= 0 || len(r.oldSets) == 0 {
		return
	}
	for i, target := range proportions(r.oldSets, r.totalTarget()+missing) {
		r.oldSets[i].target = target
	}
}

// scaleDown deletes excess Machines after spec.replicas was reduced: first the ones with the delete-machine annotation,
// then in proportion to the size of the MachineSets, unless that deletes too many available Machines. Machines whose
// availability is unknown count as available here.
func (r *rollout) scaleDown(excess int) {
	if excess <= 0 {
		return
	}
	deleteFrom := func(set *rolloutSet, count int, allowed func() bool) {
		for ; count > 0 && excess > 0 && r.deleteOne(set, allowed); count-- {
			excess--
		}
	}
	for _, set := range r.activeSets {
		deleteFrom(set, set.annotatedDeletes(), r.minMaybeAvailableHolds)
	}
	if excess == 0 {
		return
	}
	for i, target := range proportions(r.activeSets, r.totalTarget()-excess) {
		deleteFrom(r.activeSets[i], r.activeSets[i].target-target, r.minMaybeAvailableHolds)
	}
	for _, set := range r.activeSets {
		deleteFrom(set, set.target, never)
	}
	for _, set := range r.activeSets {
		deleteFrom(set, set.target, r.minMaybeAvailableHolds)
	}
}

// replaceOne scales a MachineSet down by one Machine for which the new MachineSet has one, or will have. It reports
// whether it did.
func (r *rollout) replaceOne(set *rolloutSet, allowed func() bool) bool {
	before := r.scaleDownBudget()
	if !r.deleteOne(set, allowed) {
		return false
	}
	if after := r.scaleDownBudget(); after >= 0 || after == before {
		return true
	}
	set.target++
	return false
}

// deleteOne scales a MachineSet down by one if the Machine that it will delete is known to be unavailable, or if allowed
// holds afterwards. It reports whether it did.
func (r *rollout) deleteOne(set *rolloutSet, allowed func() bool) bool {
	if set.target == 0 {
		return false
	}
	before := set.maybeAvailableAtTarget()
	set.target--
	if set.maybeAvailableAtTarget() == before || allowed() {
		return true
	}
	set.target++
	return false
}

// never allows deleteOne to delete unavailable Machines only.
func never() bool { return false }

func (r *rollout) minAvailableHolds() bool {
	return r.sum((*rolloutSet).availableAtTarget) >= r.MinAvailable()
}

func (r *rollout) minMaybeAvailableHolds() bool {
	return r.sum((*rolloutSet).maybeAvailableAtTarget) >= r.MinAvailable()
}

// scaleDownBudget returns the number of old Machines that can be deleted. Unavailable old Machines count as available
// here: they may recover, so they are deleted no faster than new ones become available.
func (r *rollout) scaleDownBudget() int {
	return r.sum(func(set *rolloutSet) int {
		switch {
		case set.Deleting:
			return 0
		case set == r.newSet:
			return set.availableAtTarget()
		default:
			return set.target
		}
	}) - r.MinAvailable()
}

// totalTarget returns the total spec.replicas after the step.
func (r *rollout) totalTarget() int {
	return r.sum(func(set *rolloutSet) int {
		if set.Deleting {
			return 0
		}
		return set.target
	})
}

// room is how many Machines can be created until there are limit.
func (r *rollout) room(limit int) int { return max(limit-r.sum((*rolloutSet).maxMachines), 0) }

func (r *rollout) sum(count func(*rolloutSet) int) int {
	total := 0
	for _, set := range r.sets {
		total += count(set)
	}
	return total
}

// proportions distributes total over MachineSets in proportion to their targets. The remainder of the division goes to
// the newest ones.
func proportions(sets []*rolloutSet, total int) []int {
	sum := 0
	for _, set := range sets {
		sum += set.target
	}
	shares := make([]int, len(sets))
	left := total
	for i, set := range sets {
		if sum > 0 {
			shares[i] = set.target * total / sum
		}
		left -= shares[i]
	}
	for i := len(sets) - 1; left > 0; i = (i + len(sets) - 1) % len(sets) {
		more := left
		if total < sum {
			// When scaling down, no MachineSet gets more than it has.
			more = min(left, sets[i].target-shares[i], 1)
		}
		shares[i] += more
		left -= more
	}
	return shares
}
