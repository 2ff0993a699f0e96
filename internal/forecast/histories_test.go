// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// The lines from which a history draws its ClusterSettings. Each has a field of its own.
var (
	drawnSelections = []string{"clusterSelector: {}", "clusterName: a", "clusterName: b", "clusterSelector: {matchLabels: {stage: canary}}",
		"className: " + builtin.Containers}
	drawnFields = [][]string{
		{"addons: []", "addons: [storage]", "addons: [metrics, storage]"},
		{"updateStrategy: InPlaceOnly", "updateStrategy: InPlaceIfPossible"},
		{"volumes: {allowOutage: true}", "volumes: {moveWithRollouts: true, allowOutage: false}"},
		{"network: {policies: false}", "network: {closeInternalPorts: true}"},
		{"registries: {secretName: mirrors}"},
		{"runPodsWithoutWorkers: false"},
		{"behavior: ClusterAPI"},
		{"rollout: {minHealthySeconds: 120}", "rollout: {maxChangingClusters: 2, changeFirst: stage=canary}"},
	}
	// drawnRarely can lead to a difference that is reported.
	drawnRarely = []string{"safeDefaults: true", "safeDefaults: false"}
)

var historyClasses = map[string]string{"a": builtin.Containers, "b": builtin.Memory, "c": builtin.Memory}

func pick[T any](random *rand.Rand, list []T) T { return list[random.IntN(len(list))] }

// drawCommit edits, adds, prunes or renames settings, relabels a Cluster, or reverts to an earlier commit.
func drawCommit(random *rand.Rand, history []files) files {
	next := history[len(history)-1]
	for range 1 + random.IntN(3) {
		number := random.IntN(4)
		name := fmt.Sprint("s", number)
		switch random.IntN(8) {
		case 0:
			return pick(random, history)
		case 1, 2:
			next = next.settings(name, "")
		case 3:
			cluster := pick(random, []string{"a", "b", "c"})
			next = next.cluster(cluster, historyClasses[cluster], laterPatch, pick(random, []string{"", "stage: canary"}))
		default:
			lines := []string{pick(random, drawnSelections), fmt.Sprint("priority: ", pick(random, []int{number, number, number, -number, 0}))}
			for _, choices := range drawnFields {
				if random.IntN(3) == 0 {
					lines = append(lines, pick(random, choices))
				}
			}
			if random.IntN(12) == 0 {
				lines = append(lines, pick(random, drawnRarely))
			}
			next = next.settings(name, strings.Join(lines, ", "))
		}
	}
	return next
}

// TestHistoriesDoNotMatter applies random commits in random order, often before the controllers have finished the previous one.
func TestHistoriesDoNotMatter(t *testing.T) {
	seeds := []uint64{38, 0, 1, 2, 3, 4, 5, 6, 7, 8, 9} // the first has found a defect
	if testing.Short() {
		seeds = seeds[:1]
	}
	for _, seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random, first := rand.New(rand.NewPCG(72, seed)), files{}
			for name, class := range historyClasses {
				first = first.cluster(name, class, laterPatch, "")
			}
			history := []files{drawCommit(random, []files{first})}
			r := newRepository(t, history[0])
			machines, hadAll := r.machineNames(), !strings.Contains(r.states(), configv1.SettingsRefusedReason)
			for range 10 {
				next := drawCommit(random, history)
				r.commitInDisorder(random, next)
				history = append(history, next)
			}
			r.run(t)
			r.compareWith(newRepository(t, r.applied))
			if hadAll && !slices.Equal(machines, r.machineNames()) {
				t.Errorf("settings have replaced %v by %v", machines, r.machineNames())
			}
			if t.Failed() {
				t.Logf("%s\n%s", strings.Join(slices.Collect(maps.Values(r.applied)), "\n"), r.states())
			}
		})
	}
}

func (r *repository) commitInDisorder(random *rand.Rand, next files) {
	ids := r.changed(next)
	random.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
	for _, id := range ids {
		r.write(id, next[id])
		r.rounds(random.IntN(3))
	}
	r.applied = next
	for range pick(random, []int{0, 1, 3, 6, 30}) {
		r.now = r.now.Add(5 * time.Second)
		r.rounds(1)
	}
}

// compareWith accepts only the differences that no controller can remove, and only if they are reported.
func (r *repository) compareWith(alone *repository) {
	refused := strings.Contains(r.states(), configv1.SettingsRefusedReason)
	for name := range historyClasses {
		got, want, remarks := r.values(name), alone.values(name), r.remarks(name)
		if isRefused := conditions.Find(r.cluster(name).Status.Conditions, configv1.SettingsAppliedCondition) != nil; isRefused {
			if _, err := settings.Resolve(alone.allSettings(), alone.cluster(name)); err == nil {
				r.t.Errorf("only the history refuses the settings of %s", name)
			}
			continue
		}
		for field := range sets.KeySet(got).Union(sets.KeySet(want)) {
			path, _, _ := strings.Cut(field, " ")
			if got[field] != want[field] && !slices.ContainsFunc(remarks, func(remark settings.Remark) bool {
				// A conflict holds the waves of its objects for all their Clusters.
				return remark.Field == path && (settings.IsFixed(path) || refused && remark.State == settings.Pending)
			}) && (!refused || strings.Fields(got[field] + " -")[0] != strings.Fields(want[field] + " -")[0]) {
				r.t.Errorf("Cluster %s has %s: %q, and %q without the history; remarks: %v", name, field, got[field], want[field], remarks)
			}
		}
	}
	if !refused && len(r.allSettings()) != len(alone.allSettings()) {
		r.t.Error("an object for deleted settings has stayed")
	}
}
