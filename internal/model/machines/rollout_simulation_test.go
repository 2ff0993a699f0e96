// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"bytes"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var update = flag.Bool("update", false, "rewrite the golden files")

func noLag(int) int { return 0 }

// TestRolloutStaysWithinLimits reconciles random MachineDeployments in random order with random cache lags. Meanwhile
// spec.replicas and the template change, Machines get the delete-machine annotation, the workload cluster becomes
// unreachable and rollouts are paused. No state may exceed maxSurge or maxUnavailable (I11, I12). Without further changes
// each rollout completes within a number of rounds bounded by its size.
func TestRolloutStaysWithinLimits(t *testing.T) {
	count := 10000
	if testing.Short() {
		count = 300
	}
	for seed := range count {
		random := rand.New(rand.NewPCG(uint64(seed), 3))
		s := randomSimulation(random)
		stale := func(limit int) int { return random.IntN(limit + 1) }
		for range 20 + random.IntN(120) {
			switch action := random.IntN(22); {
			case action < 5:
				s.reconcileDeployment(stale)
			case action < 14:
				s.reconcileSet(random.IntN(len(s.sets)), stale)
			case action < 18:
				s.progress(func() bool { return random.IntN(3) == 0 })
			case action == 18 && random.IntN(4) == 0:
				s.replicas = random.IntN(10)
			case action == 18:
				s.paused = random.IntN(3) == 0
			case action == 19 && random.IntN(4) == 0 && len(s.sets) < 5:
				s.addSet(0, 0)
			case action == 20:
				s.annotateForDeletion(func() bool { return random.IntN(5) == 0 })
			case action == 21:
				s.unreachable = random.IntN(2) == 0
			}
		}
		rounds := 0
		s.paused, s.unreachable = false, false
		for limit := 40 + 6*(len(s.latest().machines)+s.replicas); !s.done() && !s.onDelete && rounds < limit; rounds++ {
			s.reconcileDeployment(noLag)
			for i := range s.sets {
				s.reconcileSet(i, noLag)
			}
			s.progress(func() bool { return true })
		}
		if !s.done() && !s.onDelete {
			s.violations = append(s.violations, fmt.Sprintf("not complete after %d rounds: %s", rounds, s))
		}
		if len(s.violations) > 0 {
			t.Fatalf("seed %d: %v", seed, s.violations)
		}
	}
}

func randomSimulation(random *rand.Rand) *simulation {
	replicas := random.IntN(10)
	surge, unavailable := random.IntN(4), random.IntN(4)
	if surge == 0 && unavailable == 0 {
		surge = 1
	}
	s := newSimulation(replicas, surge, unavailable)
	s.onDelete = random.IntN(8) == 0
	left := s.replicas + random.IntN(s.maxSurge+1)
	for range 1 + random.IntN(3) {
		count := random.IntN(left + 1)
		s.addSet(count, random.IntN(count+1))
		left -= count
	}
	s.addSet(0, 0)
	return s
}

func (s *simulation) String() string {
	text := ""
	for i, set := range s.sets {
		available, deleting, annotated := 0, 0, 0
		owned := s.latest().ofSet(i)
		for _, name := range owned {
			if s.latest().machines[name].deleteAnnotated {
				annotated++
			}
			switch machine := s.latest().machines[name]; {
			case machine.deleting:
				deleting++
			case machine.available:
				available++
			}
		}
		text += fmt.Sprintf("  set %d: replicas %d, Machines %d", i+1, set.specs[len(set.specs)-1].replicas, len(owned))
		if available < len(owned)-deleting {
			text += fmt.Sprintf(" (%d not available)", len(owned)-deleting-available)
		}
		if annotated > 0 {
			text += fmt.Sprintf(" (%d annotated)", annotated)
		}
		if deleting > 0 {
			text += fmt.Sprintf(" (%d deleting)", deleting)
		}
	}
	return text + fmt.Sprintf("  | %d Machines, %d available", len(s.latest().machines), s.latest().available())
}

// TestRolloutTranscripts compares complete rollouts with golden files.
func TestRolloutTranscripts(t *testing.T) {
	for _, test := range []struct {
		name        string
		description string
		start       func() *simulation
		// beforeRound changes the simulation before a round; nil for no changes.
		beforeRound func(s *simulation, round int)
	}{
		{"surge_1", "3 replicas, maxSurge 1, maxUnavailable 0: one additional Machine at a time, always at least 3 available.", func() *simulation { return startRollout(3, 1, 0) }, nil},
		{"surge_0", "3 replicas, maxSurge 0, maxUnavailable 1: at most 3 Machines.", func() *simulation { return startRollout(3, 0, 1) }, nil},
		{"surge_1_unavailable_1", "4 replicas, maxSurge 1, maxUnavailable 1: two Machines at a time.", func() *simulation { return startRollout(4, 1, 1) }, nil},
		{"surge_all", "5 replicas, maxSurge 100%: all new Machines at once.", func() *simulation { return startRollout(5, 5, 0) }, nil},
		{"surge_3_of_10", "10 replicas, maxSurge 25% (3), maxUnavailable 25% (2).", func() *simulation { return startRollout(10, 3, 2) }, nil},
		{"unavailable_first", "Two of five old Machines never become available: they are deleted first, and no available one before a new one is available.", func() *simulation {
			s := newSimulation(5, 1, 0)
			s.addSet(5, 3)
			s.addSet(0, 0)
			return s
		}, nil},
		{"two_old_sets", "The template changes again during a rollout: unavailable Machines are deleted first, then the ones of the oldest MachineSet.", func() *simulation {
			s := newSimulation(4, 1, 0)
			s.addSet(3, 3)
			s.addSet(2, 1)
			s.addSet(0, 0)
			return s
		}, nil},
		{"scaled_up", "spec.replicas changes from 3 to 6 during the rollout: the new MachineSet scales up at once.", func() *simulation { return startRollout(3, 1, 0) }, func(s *simulation, round int) {
			if round == 3 {
				s.replicas = 6
			}
		}},
		{"scaled_down", "spec.replicas changes from 8 to 4 during the rollout: both MachineSets scale down in proportion.", func() *simulation { return startRollout(8, 2, 0) }, func(s *simulation, round int) {
			if round == 5 {
				s.replicas = 4
			}
		}},
		{"delete_annotation", "spec.replicas changes from 4 to 3 during the rollout, and the autoscaler has annotated a new Machine: it is deleted instead of an old one.", func() *simulation { return startRollout(4, 1, 0) }, func(s *simulation, round int) {
			if round == 5 {
				newest := s.latest().ofSet(1)[0]
				s.update(func(machines map[int]simulatedMachine) {
					machine := machines[newest]
					machine.deleteAnnotated = true
					machines[newest] = machine
				})
				s.replicas = 3
			}
		}},
		{"delete_annotation_all", "All old Machines have the delete-machine annotation, later also a new one: the rollout continues.", func() *simulation {
			s := startRollout(3, 1, 0)
			s.annotateForDeletion(func() bool { return true })
			return s
		}, func(s *simulation, round int) {
			if round == 4 {
				s.annotateForDeletion(func() bool { return true })
			}
		}},
		{"unreachable", "The workload cluster is unreachable in rounds 3 to 6: no Machine is deleted meanwhile.", func() *simulation { return startRollout(3, 1, 1) }, func(s *simulation, round int) {
			s.unreachable = round >= 3 && round <= 6
		}},
		{"reverted", "The template is reverted during the rollout: the old MachineSet scales up again.", func() *simulation { return startRollout(4, 1, 0) }, func(s *simulation, round int) {
			if round == 4 {
				s.newSet = 0
			}
		}},
		{"on_delete", "OnDelete: a user deletes an old Machine in rounds 2 and 5.", func() *simulation {
			s := startRollout(3, 0, 0)
			s.onDelete = true
			return s
		}, func(s *simulation, round int) {
			if owned := s.latest().ofSet(0); (round == 2 || round == 5) && len(owned) > 0 {
				s.update(func(machines map[int]simulatedMachine) {
					machine := machines[owned[0]]
					machine.deleting = true
					machines[owned[0]] = machine
				})
			}
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := test.start()
			var out bytes.Buffer
			fmt.Fprintf(&out, "%s\n\nstart %s\n", test.description, s)
			changed := true
			for round := 1; changed && round < 100 || round < 8; round++ {
				if test.beforeRound != nil {
					test.beforeRound(s, round)
				}
				changed = s.reconcileDeployment(noLag)
				for i := range s.sets {
					changed = s.reconcileSet(i, noLag) || changed
				}
				if changed {
					fmt.Fprintf(&out, "%5d %s\n", round, s)
				}
				changed = s.progress(func() bool { return true }) || changed
			}
			if len(s.violations) > 0 || (!s.onDelete && !s.done()) {
				t.Errorf("violations %v, complete: %t", s.violations, s.done())
			}
			compareGolden(t, filepath.Join("testdata", "rollouts", test.name+".txt"), out.String())
		})
	}
}

func startRollout(replicas, surge, unavailable int) *simulation {
	s := newSimulation(replicas, surge, unavailable)
	s.addSet(replicas, replicas)
	s.addSet(0, 0)
	return s
}

func compareGolden(t *testing.T, path, got string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("%s (-want +got; -update accepts it):\n%s", path, diff)
	}
}
