// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/test/testhosts"
)

// soakAction gets the host of the step, or nil.
type soakAction func(*soak, *testhosts.Host)

// soakStep is a row of soakOperations or soakFaults.
type soakStep struct {
	// name ends with @ if the step needs a host, whose role then follows, or one of its moments.
	name    string
	moments []string
	// since is the first seed that may draw the row. A new row begins a new block, so that all existing seeds keep their steps.
	since uint64
	// only is set if the row does not fit both networks.
	only soakNetwork
	do   soakAction
	// cause is a pattern for the findings of slipway why, in which HOST is the host or its Machine. Operations have none.
	cause string
	// end is the work of hands, such as switching a server on. Other faults heal, or the commands of slipway why cure them.
	end soakAction
	// The application must serve during this step: on any host, or on the hosts without the database.
	harmless, harmlessElsewhere bool
	changesMachines             bool
}

// soakNetwork is a kind of hosts with its example of a cluster.
type soakNetwork string

const (
	privateSite   soakNetwork = "a private site"
	rentedServers soakNetwork = "rented servers"
)

// rentedBlocks begin the blocks of seeds that use rented servers.
var rentedBlocks = []uint64{181, 361}

func blockOf(seed uint64) uint64 { return seed - (seed-1)%seedsPerBlock }

func networkOf(seed uint64) soakNetwork {
	if slices.Contains(rentedBlocks, blockOf(seed)) {
		return rentedServers
	}
	return privateSite
}

// fits reports whether a seed may draw the row.
func (step soakStep) fits(seed uint64) bool {
	return step.since <= seed && (step.only == "" || step.only == networkOf(seed))
}

func (step soakStep) onlyOn(network soakNetwork) soakStep {
	step.only = network
	return step
}

// isRented lets named steps choose the network before the seed does.
func (table soakTable) isRented(seed uint64, names []string) (bool, error) {
	needs := map[soakNetwork]string{}
	for _, name := range names {
		row, _, _ := table.find(name) // choose has found it
		needs[row.only] = name
	}
	if needs[privateSite] != "" && needs[rentedServers] != "" {
		return false, fmt.Errorf("%s needs %s, and %s needs %s; run them apart", needs[privateSite], privateSite, needs[rentedServers], rentedServers)
	}
	return needs[rentedServers] != "" || needs[privateSite] == "" && networkOf(seed) == rentedServers, nil
}

// soakRoles are the control plane with the database, and the oldest and the newest of the others.
var soakRoles = []string{"first", "db", "last"}

// choices returns the words that may follow the name.
func (step soakStep) choices() []string {
	switch {
	case step.moments != nil:
		return step.moments
	case strings.HasSuffix(step.name, "@"):
		return soakRoles
	}
	return []string{""}
}

// soakTable has rows by their subject.
type soakTable map[string][]soakStep

func soakRows() soakTable {
	table := soakTable{"operations": soakOperations}
	maps.Copy(table, soakFaults)
	maps.Copy(table, soakInterruptions)
	table["UDP"] = soakWithoutUDP
	return table
}

func (table soakTable) rows() []soakStep { return slices.Concat(slices.Collect(maps.Values(table))...) }

func (table soakTable) find(name string) (_ soakStep, role string, _ error) {
	_, role, _ = strings.Cut(name, "@")
	var known []string
	for _, step := range table.rows() {
		switch {
		case step.name+role != name:
			known = append(known, step.name)
		case slices.Contains(step.choices(), role):
			return step, role, nil
		default:
			return soakStep{}, "", fmt.Errorf("there is no step %q; after @ use one of %v", name, step.choices())
		}
	}
	slices.Sort(known)
	return soakStep{}, "", fmt.Errorf("there is no step %q; use one of %v", name, known)
}
