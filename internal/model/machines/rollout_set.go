// SPDX-License-Identifier: Apache-2.0

package machines

// rolloutSet is a MachineSet with the spec.replicas that the next step gives it.
type rolloutSet struct {
	MachineSetState
	target int
	// draining is true for an old MachineSet that ends without Machines. It deletes unavailable Machines before the
	// ones with the delete-machine annotation, see DeletionOrder.
	draining bool
	// pending counts the Machines that the MachineSet was already scaled down by and that are not being deleted yet.
	// Which ones it chose is unknown. kept counts the others.
	pending, kept int
}

func newRolloutSet(state MachineSetState, draining bool) *rolloutSet {
	active := state.Machines - state.DeletingMachines
	pending := max(active-state.Replicas, 0)
	return &rolloutSet{MachineSetState: state, target: state.Replicas, draining: draining, pending: pending, kept: active - pending}
}

// maxMachines returns the largest number of Machines that the MachineSet can have until it is scaled up, including
// Machines that the cache does not show yet.
func (s *rolloutSet) maxMachines() int {
	if s.Deleting && !s.StaleStatus {
		return max(s.Machines, s.StatusReplicas)
	}
	return max(s.Replicas, s.Machines, s.StatusReplicas)
}

// availableAtTarget counts the Machines known to be available that remain at the target.
func (s *rolloutSet) availableAtTarget() int {
	return s.healthyAtTarget(s.Available, s.DeleteAnnotatedAvailable)
}

// maybeAvailableAtTarget also counts the Machines whose availability is unknown.
func (s *rolloutSet) maybeAvailableAtTarget() int {
	return s.healthyAtTarget(s.Available+s.MaybeAvailable, min(s.DeleteAnnotatedAvailable+s.MaybeAvailable, s.DeleteAnnotated))
}

// healthyAtTarget counts how many of the healthy Machines remain at the target, of which annotated have the
// delete-machine annotation. The MachineSet deletes unhealthy Machines first, unless it is not draining and has annotated
// ones. The pending deletes count as healthy Machines, because the others may have become unhealthy since.
func (s *rolloutSet) healthyAtTarget(healthy, annotated int) int {
	if s.Deleting {
		return 0
	}
	unhealthy := max(s.kept+s.pending-healthy-s.HeldUnavailable, 0)
	healthy = max(healthy-s.pending, 0)
	deletes := max(s.kept-s.target, 0)
	if !s.draining {
		unhealthyAnnotated := max(s.DeleteAnnotated-annotated-s.pending, 0)
		first := min(max(deletes-unhealthyAnnotated, 0), annotated, healthy)
		healthy -= first
		deletes -= first
	}
	return max(healthy-max(deletes-unhealthy, 0), 0)
}

// annotatedDeletes is how much further the MachineSet has to be scaled down until it deletes all Machines with the
// delete-machine annotation.
func (s *rolloutSet) annotatedDeletes() int {
	if s.Deleting || s.target > s.kept || s.DeleteAnnotated == 0 {
		return 0
	}
	deletes := s.DeleteAnnotated
	if s.draining && s.DeleteAnnotatedAvailable > 0 {
		unavailable := s.kept + s.pending - s.Available
		deletes = unavailable + s.DeleteAnnotatedAvailable
	}
	return max(deletes-s.pending-(s.kept-s.target), 0)
}

// dropMissing lowers the target of a MachineSet that creates no Machines to the number that it has. Missing Machines may
// exist and not be cached yet until the MachineSet has reported that it creates none.
func (s *rolloutSet) dropMissing() {
	if s.CreationDisabled || s.Machines >= s.Replicas {
		s.target = min(s.target, s.Machines-s.DeletingMachines)
	}
}
