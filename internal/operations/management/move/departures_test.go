// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/objects/records"
)

func TestOutdatedFiles(t *testing.T) {
	m := &mover{to: "here", source: graphOf(t, "Cluster a")}
	stays := m.source.objects
	for range 3 {
		stays = append(stays, m.newCopy(stays[len(stays)-1], nil))
	}
	left := func(moves int, to string) string {
		return records.Encode(departure{FirstUID: "Cluster/a", Moves: moves, To: to})
	}
	for name, test := range map[string]struct {
		stay       int
		by, fenced string
		outdated   bool
	}{
		"never here":                    {0, "other", "", false},
		"imported, and moved on":        {0, "other", left(1, "other"), true},
		"imported, and exported":        {1, "here", left(2, fileID), true},
		"rolled back, and moved":        {1, "here", left(1, "other"), true},
		"exported from here":            {1, "here", left(1, fileID), false},
		"exported by its next manager":  {3, "other", left(2, "other"), false},
		"another cluster of the name":   {0, "other", records.Encode(departure{FirstUID: "another", Moves: 5, To: "other"}), false},
		"an earlier version moved it":   {0, "other", "moved", true},
		"an earlier version wrote it":   {0, "here", "moved", false},
		"returns to an earlier version": {1, "other", "moved", false},
		"an unreadable record":          {3, "other", "{", true},
	} {
		if m.ExportedBy = test.by; m.isOutdated(stays[test.stay], test.fenced) != test.outdated {
			t.Errorf("%s: want %t", name, test.outdated)
		}
	}
}

// fencedSide has this value for the Cluster a in its fence.
type fencedSide struct {
	client.Client
	value string
}

func (s fencedSide) Get(_ context.Context, _ client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	into.(*object).Object["data"] = map[string]any{"default_a": s.value}
	return nil
}

func TestFreeHostsFollowAfterAnInterruption(t *testing.T) {
	for fenced, follows := range map[string]bool{
		records.Encode(departure{FirstUID: "Cluster/a", To: "there"}): true, fencedValue: true,
		records.Encode(departure{FirstUID: "another", To: "there"}): false, "": false,
	} {
		m := &mover{Options: Options{Source: fencedSide{value: fenced}}}
		m.source, m.target = graphOf(t, "Host spare"), graphOf(t, "Cluster a\nHostMachine waiting <Cluster/a")
		moved := m.target.units[0].root
		moved.SetAnnotations(m.newCopy(moved, nil).GetAnnotations())
		moved.SetUID("copy")
		if err := m.checkEffects(t.Context(), m.source.units[0]); (err == nil) != follows {
			t.Errorf("%q: %v", fenced, err)
		}
	}
}
