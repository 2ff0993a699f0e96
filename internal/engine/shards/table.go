// SPDX-License-Identifier: Apache-2.0

package shards

import (
	"hash/fnv"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Count is the number of shards. One process owns each shard, so it also limits the number of processes with
// clusters. It must not change while any process is running.
const Count = 64

// ForCluster returns the shard of a cluster.
func ForCluster(namespace, cluster string) int {
	return int(hash(namespace+"/"+cluster) % Count)
}

func hash(text string) uint64 {
	h := fnv.New64a()
	_, _ = h.Write([]byte(text)) // never fails
	// The last characters hardly affect the high bits of FNV, so mix the bits.
	x := h.Sum64()
	x ^= x >> 33
	x *= 0xff51afd7ed558ccd
	x ^= x >> 33
	x *= 0xc4ceb9fe1a85ec53
	return x ^ x>>33
}

// Assignment assigns a shard to a process. The epoch makes each assignment of a shard unique.
type Assignment struct {
	Epoch  uint64
	Holder string
}

func (a Assignment) String() string { return strconv.FormatUint(a.Epoch, 10) + "." + a.Holder }

// Unassigned reports whether no process owns the shard.
func (a Assignment) Unassigned() bool { return a.Holder == "" }

// parseAssignment parses the output of String. An invalid text is an unassigned shard.
func parseAssignment(text string) Assignment {
	epoch, holder, _ := strings.Cut(text, ".")
	number, err := strconv.ParseUint(epoch, 10, 64)
	if err != nil {
		return Assignment{}
	}
	return Assignment{Epoch: number, Holder: holder}
}

// Table has the assignment of each shard.
type Table [Count]Assignment

// newTable returns a table of unassigned shards.
func newTable(now time.Time) (table Table) {
	for shard := range table {
		table[shard].Epoch = uint64(max(now.Unix(), 0))
	}
	return table
}

// preferredHolder returns the member that should own a shard, by rendezvous hashing: when a member joins or
// leaves, only its own shards move.
func preferredHolder(shard int, members []string) string {
	best, highest := "", uint64(0)
	for _, member := range members {
		if score := hash(member + "#" + strconv.Itoa(shard)); best == "" || score > highest || (score == highest && member < best) {
			best, highest = member, score
		}
	}
	return best
}

// Changes are the changes that one process makes to the table. It never assigns a shard to another process.
type Changes struct {
	// Claim are unassigned shards, and shards of dead processes, that this process should own.
	Claim []int
	// Clear are the other shards of dead processes. Their next owner may have started after the death of the
	// last one, and would need more time to detect it.
	Clear []int
	// Release are own shards that another living process should own.
	Release []int
}

// Rebalance returns the changes of one process. alive are the living processes, including this one.
func Rebalance(self string, alive []string, table Table) Changes {
	var changes Changes
	for shard, assignment := range table {
		preferred, dead := preferredHolder(shard, alive), !assignment.Unassigned() && !slices.Contains(alive, assignment.Holder)
		switch {
		case assignment.Holder == self && preferred != self:
			changes.Release = append(changes.Release, shard)
		case preferred == self && (assignment.Unassigned() || dead):
			changes.Claim = append(changes.Claim, shard)
		case dead:
			changes.Clear = append(changes.Clear, shard)
		}
	}
	return changes
}

// encode returns the table as the data of a ConfigMap.
func (t Table) encode() map[string]string {
	data := map[string]string{}
	for shard, assignment := range t {
		data[strconv.Itoa(shard)] = assignment.String()
	}
	return data
}

func decodeTable(data map[string]string) Table {
	var table Table
	for key, text := range data {
		if shard, err := strconv.Atoi(key); err == nil && shard >= 0 && shard < Count {
			table[shard] = parseAssignment(text)
		}
	}
	return table
}
