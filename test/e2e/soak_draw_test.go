// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
)

const (
	// seedsPerRound consecutive seeds share all rows out among themselves. Fewer would take more than a shard's 30 minutes each.
	seedsPerRound = 6
	// seedsPerBlock seeds come with each extension of the table.
	seedsPerBlock = 10 * seedsPerRound
)

// lastSeed ends the newest block. Later seeds are refused, because the next row would change their steps.
func (table soakTable) lastSeed() uint64 {
	newest := uint64(1)
	for _, row := range table.rows() {
		newest = max(newest, row.since)
	}
	return newest + seedsPerBlock - 1
}

// draw returns the steps of a seed. Its round deals the rows like cards, one subject after the other, so that each seed gets a part of each
// large subject. No choice depends on a row's position in the table, or on a row of a later block.
func (table soakTable) draw(seed uint64) (names []string, _ error) {
	if seed < 1 || seed > table.lastSeed() {
		return nil, fmt.Errorf("there is no seed %d; use 1 to %d", seed, table.lastSeed())
	}
	round, hand := (seed-1)/seedsPerRound, (seed-1)%seedsPerRound
	decks, choices := map[string][]string{}, map[string][]string{}
	var subjects []string
	for subject, rows := range table {
		subjects = append(subjects, subject)
		for _, row := range rows {
			if row.fits(seed) {
				decks[subject], choices[row.name] = append(decks[subject], row.name), row.choices()
			}
		}
	}
	var dealt uint64
	for _, subject := range shuffled("subjects", round, subjects) {
		for _, name := range shuffled("rows", round, decks[subject]) {
			if dealt%seedsPerRound == hand {
				names = append(names, name+choices[name][lot("role", round, name)%uint64(len(choices[name]))])
			}
			dealt++
		}
	}
	names = shuffled("order", seed, names)
	first := table.onlyNew(seed, names)
	return append(first, slices.DeleteFunc(names, func(name string) bool { return slices.Contains(first, name) })...), nil
}

// onlyNew returns the steps whose rows came with the block of a seed. The seed begins with them, so a short run can try them.
func (table soakTable) onlyNew(seed uint64, names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		row, _, _ := table.find(name) // the table has drawn it
		return row.since != blockOf(seed)
	})
}

// choose returns the steps for a value of STEPS.
func (table soakTable) choose(seed uint64, steps string) (names []string, err error) {
	if names = strings.Fields(steps); len(names) > 0 && steps != "new" {
		for _, name := range names {
			if _, _, err := table.find(name); err != nil {
				return nil, err
			}
		}
		return names, nil
	}
	if names, err = table.draw(seed); err != nil || steps != "new" {
		return names, err
	}
	if names = table.onlyNew(seed, names); len(names) == 0 {
		return nil, fmt.Errorf("seed %d draws no row that is new in its block", seed)
	}
	return names, nil
}

// lot is a random number that depends only on its arguments.
func lot(purpose string, number uint64, name string) uint64 {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %d %s", purpose, number, name))
	return binary.BigEndian.Uint64(sum[:])
}

func shuffled(purpose string, number uint64, names []string) []string {
	return slices.SortedFunc(slices.Values(names), func(a, b string) int { return cmp.Compare(lot(purpose, number, a), lot(purpose, number, b)) })
}
