// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"fmt"
	"slices"
)

// simulation runs the controllers of one MachineDeployment and its MachineSets. The caller chooses which of them
// reconciles next and how old the Machines in its cache are.
type simulation struct {
	replicas, maxSurge, maxUnavailable int
	onDelete, paused                   bool
	// unreachable is true while the workload cluster is unreachable, so that the availability of Machines is unknown.
	unreachable bool
	newSet      int
	sets        []*simulatedSet
	// history holds all states of the Machines so far. An index into it serves as a time.
	history  []observation
	nextName int
	// maxMachines and minAvailable hold the limits of each reconcile of the MachineDeployment. If fewer Machines were
	// available than required, minAvailable is the number that the reconcile kept.
	maxMachines, minAvailable []int
	violations                []string
}

type observation struct {
	machines map[int]simulatedMachine
}

type simulatedMachine struct {
	set                                 int
	available, neverAvailable, deleting bool
	// deleteAnnotated is true with the delete-machine annotation, which was set at the time annotatedAt.
	deleteAnnotated bool
	annotatedAt     int
}

type simulatedSet struct {
	// specs are all specs so far, the index being the generation.
	specs []setSpec
	// observedSpec is the generation that the MachineSet controller has in its cache.
	observedSpec int
	status       setStatus
	// lastWrite is the time of the controller's last write. It never reads older Machines.
	lastWrite int
}

type setSpec struct {
	replicas int
	// reconcile is the reconcile of the MachineDeployment that wrote this spec.
	reconcile        int
	creationDisabled bool
	// observedAt is the time of the Machines that the MachineDeployment controller read for it. Both controllers share
	// one cache, so a MachineSet controller that reads this spec reads no older Machines.
	observedAt int
}

type setStatus struct {
	generation, replicas, observedAt int
	creationDisabled                 bool
}

func newSimulation(replicas, maxSurge, maxUnavailable int) *simulation {
	return &simulation{
		replicas: replicas, maxSurge: maxSurge, maxUnavailable: maxUnavailable, history: []observation{{map[int]simulatedMachine{}}},
		maxMachines: []int{replicas + maxSurge}, minAvailable: []int{max(replicas-maxUnavailable, 0)},
	}
}

func (s *simulation) latest() observation { return s.history[len(s.history)-1] }

// update adds a new state to the history.
func (s *simulation) update(change func(machines map[int]simulatedMachine)) {
	machines := map[int]simulatedMachine{}
	for name, machine := range s.latest().machines {
		machines[name] = machine
	}
	change(machines)
	s.history = append(s.history, observation{machines})
}

func (o observation) ofSet(set int) (names []int) {
	for name, machine := range o.machines {
		if machine.set == set {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

func (o observation) available() (count int) {
	for _, machine := range o.machines {
		if machine.available && !machine.deleting {
			count++
		}
	}
	return count
}

// addSet adds the new MachineSet. Of its Machines only the given number ever becomes available.
func (s *simulation) addSet(count, available int) {
	set := len(s.sets)
	s.update(func(machines map[int]simulatedMachine) {
		for i := range count {
			machines[s.nextName] = simulatedMachine{set: set, available: i < available, neverAvailable: i >= available}
			s.nextName++
		}
	})
	now := len(s.history) - 1
	s.sets = append(s.sets, &simulatedSet{specs: []setSpec{{replicas: count}}, status: setStatus{replicas: count, observedAt: now}, lastWrite: now})
	s.newSet = set
}

// reconcileDeployment reads Machines of an earlier time, but no older than the ones that a MachineSet has reported.
func (s *simulation) reconcileDeployment(lag func(limit int) int) (changed bool) {
	oldest := 0
	for _, set := range s.sets {
		oldest = max(oldest, set.status.observedAt)
	}
	at := len(s.history) - 1 - lag(len(s.history)-1-oldest)
	cached := s.history[at]
	state := s.rolloutState(cached)
	step := NextRolloutStep(state)
	s.checkStep(state, step)
	s.recordLimits(cached, state, step)
	for i, replicas := range step.Replicas {
		set := s.sets[i]
		last := set.specs[len(set.specs)-1]
		disabled := state.New >= 0 && i != s.newSet
		if step.WaitFor >= 0 {
			disabled = last.creationDisabled
		}
		if last.replicas != replicas || last.creationDisabled != disabled {
			set.specs = append(set.specs, setSpec{replicas, len(s.maxMachines) - 1, disabled, at})
			changed = true
		}
	}
	return changed
}

func (s *simulation) rolloutState(cached observation) RolloutState {
	state := RolloutState{Replicas: s.replicas, MaxSurge: s.maxSurge, MaxUnavailable: min(s.maxUnavailable, s.replicas), OnDelete: s.onDelete, New: s.newSet}
	if s.paused {
		state.New = -1
	}
	for i, set := range s.sets {
		spec := set.specs[len(set.specs)-1]
		setState := MachineSetState{
			Replicas: spec.replicas, StatusReplicas: set.status.replicas, StaleStatus: set.status.generation < len(set.specs)-1,
			CreationDisabled: set.status.creationDisabled && spec.creationDisabled,
		}
		for _, name := range cached.ofSet(i) {
			setState.Machines++
			machine := cached.machines[name]
			if machine.deleteAnnotated && !machine.deleting {
				setState.DeleteAnnotated++
			}
			switch {
			case machine.deleting:
				setState.DeletingMachines++
			case s.unreachable:
				setState.MaybeAvailable++
			case machine.available && machine.deleteAnnotated:
				setState.Available++
				setState.DeleteAnnotatedAvailable++
			case machine.available:
				setState.Available++
			}
		}
		state.MachineSets = append(state.MachineSets, setState)
	}
	return state
}

func (s *simulation) recordLimits(cached observation, state RolloutState, step RolloutStep) {
	maxMachines, minAvailable := state.MaxMachines(), state.MinAvailable()
	if s.onDelete || s.unreachable {
		minAvailable = 0
	}
	kept := 0
	for i, replicas := range step.Replicas {
		kept += s.availableAfter(cached, i, state.MachineSets[i], replicas)
	}
	minAvailable = min(minAvailable, kept)
	if step.WaitFor >= 0 {
		// The previous specs remain in effect.
		maxMachines, minAvailable = max(maxMachines, s.maxMachines[len(s.maxMachines)-1]), min(minAvailable, s.minAvailable[len(s.minAvailable)-1])
	}
	s.maxMachines, s.minAvailable = append(s.maxMachines, maxMachines), append(s.minAvailable, minAvailable)
}

// availableAfter counts the available Machines that a MachineSet keeps at the given replicas, by removing one after the
// other. For an earlier scale-down that is not complete, the MachineSet may have chosen any of them.
func (s *simulation) availableAfter(cached observation, i int, state MachineSetState, replicas int) int {
	active := slices.DeleteFunc(cached.ofSet(i), func(name int) bool { return cached.machines[name].deleting })
	s.sortForDeletion(active, cached, i != s.newSet && !s.paused && !s.onDelete)
	pending := max(len(active)-state.Replicas, 0)
	active = active[max(min(len(active), state.Replicas)-replicas, 0):]
	available := 0
	for _, name := range active {
		if cached.machines[name].available {
			available++
		}
	}
	return max(available-pending, 0)
}

// checkStep checks that a step deletes no Machine merely because the cache does not show it yet, and none while the
// workload cluster is unreachable, unless spec.replicas was reduced.
func (s *simulation) checkStep(state RolloutState, step RolloutStep) {
	before, after, deleted := 0, 0, 0
	for i, set := range state.MachineSets {
		deleted += max(min(set.Machines-set.DeletingMachines, set.Replicas)-step.Replicas[i], 0)
		before += set.Replicas
		after += step.Replicas[i] + set.DeletingMachines
		if set.CreationDisabled {
			after += max(set.Replicas-set.Machines, 0)
		}
	}
	reduced := before > state.MaxMachines() || newRollout(state).onlySet() != nil ||
		slices.ContainsFunc(state.MachineSets, func(set MachineSetState) bool { return set.Replicas > state.Replicas })
	if s.unreachable && state.MinAvailable() > 0 && !reduced && deleted > 0 {
		s.violations = append(s.violations, fmt.Sprintf("%d Machines of unknown availability are deleted: replicas become %v in %+v", deleted, step.Replicas, state))
	}
	if after < min(before, state.MinAvailable()) && !s.onDelete {
		s.violations = append(s.violations, fmt.Sprintf("too few Machines remain: replicas become %v in %+v", step.Replicas, state))
	}
}

// reconcileSet reads an earlier spec and earlier Machines, but none older than it read or wrote before.
func (s *simulation) reconcileSet(i int, lag func(limit int) int) (changed bool) {
	set := s.sets[i]
	set.observedSpec = len(set.specs) - 1 - lag(len(set.specs)-1-set.observedSpec)
	set.lastWrite = max(set.lastWrite, set.specs[set.observedSpec].observedAt)
	at := len(s.history) - 1 - lag(len(s.history)-1-set.lastWrite)
	set.lastWrite = at
	cached := s.history[at]
	owned := cached.ofSet(i)
	spec := set.specs[set.observedSpec]
	status := setStatus{set.observedSpec, len(owned), at, spec.creationDisabled && len(owned) < spec.replicas}
	before := set.status
	before.observedAt = at
	changed, set.status = before != status, status
	switch {
	case len(owned) < spec.replicas && !spec.creationDisabled:
		s.createMachines(i, spec.replicas-len(owned))
	case len(owned) > spec.replicas:
		s.sortForDeletion(owned, cached, spec.creationDisabled && !s.onDelete)
		owned = slices.DeleteFunc(owned[:len(owned)-spec.replicas], func(name int) bool { return cached.machines[name].deleting })
		if len(owned) == 0 {
			return changed
		}
		for _, name := range owned {
			s.deleteMachine(name, cached)
		}
	default:
		return changed
	}
	set.lastWrite = len(s.history) - 1
	return true
}

// sortForDeletion orders Machines as DeletionOrder does.
func (s *simulation) sortForDeletion(names []int, cached observation, draining bool) {
	rank := func(name int) int {
		machine, rank := cached.machines[name], 1
		if machine.deleting {
			return 0
		}
		available := machine.available && !s.unreachable
		if available {
			rank++
		}
		if !machine.deleteAnnotated && (available || !draining) {
			rank += 2
		}
		return rank
	}
	slices.SortStableFunc(names, func(a, b int) int { return rank(a) - rank(b) })
}

func (s *simulation) createMachines(set, count int) {
	s.update(func(machines map[int]simulatedMachine) {
		for range count {
			machines[s.nextName] = simulatedMachine{set: set}
			s.nextName++
		}
	})
	limit := slices.Max(s.maxMachines[s.oldestEffectiveReconcile():])
	if total := len(s.latest().machines); total > limit {
		s.violations = append(s.violations, fmt.Sprintf("MachineSet %d created Machines: %d exist, at most %d are allowed", set, total, limit))
	}
}

// deleteMachine checks the limit unless the controller could not know better: the Machine became available or got its
// annotation after the cached state, or the workload cluster is unreachable.
func (s *simulation) deleteMachine(name int, cached observation) {
	known := cached.machines[name]
	s.update(func(machines map[int]simulatedMachine) {
		if machine, exists := machines[name]; exists {
			machine.deleting = true
			machines[name] = machine
		}
	})
	if set := s.sets[known.set]; s.unreachable || known.deleteAnnotated && known.annotatedAt > set.specs[set.observedSpec].observedAt {
		return
	}
	limit := min(s.replicas, slices.Min(s.minAvailable[s.oldestEffectiveReconcile():]))
	if available := s.latest().available(); known.available && !known.deleting && available < limit {
		s.violations = append(s.violations, fmt.Sprintf("MachineSet %d deleted a Machine: %d are available, at least %d are required", known.set, available, limit))
	}
}

// oldestEffectiveReconcile returns the oldest reconcile of the MachineDeployment whose spec a MachineSet controller still
// reads.
func (s *simulation) oldestEffectiveReconcile() int {
	oldest := len(s.maxMachines) - 1
	for _, set := range s.sets {
		if set.observedSpec < len(set.specs)-1 {
			oldest = min(oldest, set.specs[set.observedSpec].reconcile)
		}
	}
	return oldest
}

// progress makes new Machines available and removes deleting ones, each with the given chance.
func (s *simulation) progress(chance func() bool) (changed bool) {
	names := make([]int, 0, len(s.latest().machines))
	for name := range s.latest().machines {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		machine := s.latest().machines[name]
		switch {
		case machine.deleting && chance():
			s.update(func(machines map[int]simulatedMachine) { delete(machines, name) })
			changed = true
		case !machine.deleting && !machine.available && !machine.neverAvailable && chance():
			s.update(func(machines map[int]simulatedMachine) { machine.available = true; machines[name] = machine })
			changed = true
		}
	}
	return changed
}

// annotateForDeletion sets the delete-machine annotation on Machines with the given chance.
func (s *simulation) annotateForDeletion(chance func() bool) {
	for name := range s.nextName {
		if machine, exists := s.latest().machines[name]; exists && chance() {
			s.update(func(machines map[int]simulatedMachine) {
				machine.deleteAnnotated, machine.annotatedAt = true, len(s.history)
				machines[name] = machine
			})
		}
	}
}

func (s *simulation) done() bool {
	for i, set := range s.sets {
		replicas := 0
		if i == s.newSet {
			replicas = s.replicas
		}
		if len(s.latest().ofSet(i)) != replicas || set.specs[len(set.specs)-1].replicas != replicas {
			return false
		}
	}
	return true
}
