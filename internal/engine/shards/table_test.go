// SPDX-License-Identifier: Apache-2.0

package shards

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// When a member leaves, only its own shards move. The shards are spread about evenly.
func TestFewShardsMove(t *testing.T) {
	for seed := range 50 {
		random := rand.New(rand.NewPCG(uint64(seed), 1))
		var members []string
		for range 2 + random.IntN(4) {
			members = append(members, fmt.Sprintf("host-%x", random.Uint32()))
		}
		leaving := members[random.IntN(len(members))]
		left := slices.DeleteFunc(slices.Clone(members), func(m string) bool { return m == leaving })
		count := map[string]int{}
		for shard := range Count {
			before, after := preferredHolder(shard, members), preferredHolder(shard, left)
			count[before]++
			if before != leaving && before != after {
				t.Errorf("shard %d moved from %s to %s when %s left", shard, before, after, leaving)
			}
		}
		for _, member := range members {
			if share := Count / len(members); count[member] < share/4 || count[member] > share*3 {
				t.Errorf("%s has %d of %d shards among %d members", member, count[member], Count, len(members))
			}
		}
	}
}

func TestClustersSpread(t *testing.T) {
	var count [Count]int
	for i := range 6400 {
		count[ForCluster("default", fmt.Sprintf("cluster-%d", i))]++
	}
	if low, high := slices.Min(count[:]), slices.Max(count[:]); low < 50 || high > 160 {
		t.Errorf("shards have from %d to %d clusters, want about 100", low, high)
	}
}

// Processes start and die at random. A shard never moves directly between two living processes, no assignment is
// used twice, and at the end each shard has its preferred holder.
func TestRebalanceConverges(t *testing.T) {
	for seed := range 100 {
		random := rand.New(rand.NewPCG(uint64(seed), 2))
		var table Table
		var alive []string
		used := map[string]bool{}
		step := func(self string) (changed int) {
			changes := Rebalance(self, alive, table)
			for _, shard := range changes.Claim {
				if before := table[shard]; !before.Unassigned() && slices.Contains(alive, before.Holder) {
					t.Fatalf("seed %d: %s claimed shard %d of the living process %s", seed, self, shard, before.Holder)
				}
				table[shard] = Assignment{table[shard].Epoch + 1, self}
				if name := fmt.Sprint(shard, table[shard]); used[name] {
					t.Fatalf("seed %d: assignment %s is used twice", seed, name)
				} else {
					used[name] = true
				}
			}
			for _, shard := range changes.Release {
				if table[shard].Holder != self {
					t.Fatalf("seed %d: %s released shard %d of %s", seed, self, shard, table[shard].Holder)
				}
				table[shard].Holder = ""
			}
			for _, shard := range changes.Clear {
				if slices.Contains(alive, table[shard].Holder) {
					t.Fatalf("seed %d: %s cleared shard %d of the living process %s", seed, self, shard, table[shard].Holder)
				}
				table[shard].Holder = ""
			}
			return len(changes.Claim) + len(changes.Release) + len(changes.Clear)
		}
		for i := range 40 {
			switch {
			case len(alive) == 0 || random.IntN(4) == 0 && len(alive) < 6:
				alive = append(alive, fmt.Sprintf("host-%d", i))
			case random.IntN(4) == 0:
				alive = slices.Delete(alive, 0, 1)
			}
			if len(alive) > 0 {
				step(alive[random.IntN(len(alive))])
			}
		}
		if len(alive) == 0 {
			alive = []string{"last"}
		}
		for range 2 {
			for _, member := range alive {
				step(member)
			}
		}
		for shard, assignment := range table {
			if want := preferredHolder(shard, alive); assignment.Holder != want {
				t.Errorf("seed %d: the holder of shard %d is %q, want %s", seed, shard, assignment.Holder, want)
			}
		}
		for _, member := range alive {
			if changed := step(member); changed > 0 {
				t.Errorf("seed %d: %s still changes %d shards", seed, member, changed)
			}
		}
	}
}

func TestTableRoundTrip(t *testing.T) {
	var table Table
	table[3] = Assignment{7, "host-1.example.com-ab12"}
	table[4] = Assignment{Epoch: 9}
	if got := decodeTable(table.encode()); got != table {
		t.Errorf("got %v, want %v", got, table)
	}
	if got := decodeTable(map[string]string{"x": "1.a", "64": "1.a", "-1": "1.a", "5": "nonsense"}); got != (Table{}) {
		t.Errorf("invalid data is read as %v", got)
	}
}

// Objects without a cluster that the controllers reconcile need a shard, too.
func TestShardsOfClasses(t *testing.T) {
	for _, object := range []client.Object{&clusterv1.ClusterClass{}, &addonsv1.ClusterResourceSet{}} {
		object.SetName("one")
		if _, ok := forObject(t.Context(), nil, object); !ok {
			t.Errorf("no process reconciles a %T", object)
		}
	}
}
