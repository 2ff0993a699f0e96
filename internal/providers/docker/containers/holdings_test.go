// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
)

// engineWithMarkers has the clusters demo and stays of m1, with one machine each. The markers are for demo.
func engineWithMarkers(t *testing.T, holders ...string) *fakeEngine {
	t.Helper()
	engine := newFakeEngine(t)
	source := engine.managementCluster("m1")
	createMovedMachine(t, source, "moved")
	stays := Key{Namespace: "default", Name: "stays"}
	if _, err := source.CreateMachine(t.Context(), MachineSpec{Key: stays, Cluster: stays, OwnerUID: "uid", Role: RoleWorker, Image: testImage}); err != nil {
		t.Fatal(err)
	}
	for _, holder := range holders {
		if err := source.createMarker(t.Context(), movedCluster, holder); err != nil {
			t.Fatal(err)
		}
	}
	return engine
}

func (e *fakeEngine) remaining() string {
	var found []string
	for _, one := range e.containers {
		found = append(found, parseKey(one.Labels[LabelMachine]).Name)
	}
	for _, labels := range e.volumes {
		switch {
		case labels[LabelOwnerOf] != "":
			found = append(found, "owner")
		case labels[LabelMovedTo] != "":
			found = append(found, "to-"+labels[LabelMovedTo])
		default:
			found = append(found, parseKey(labels[LabelMachine]).Name+"-var")
		}
	}
	for range e.networks {
		found = append(found, "network")
	}
	slices.Sort(found)
	return strings.Join(found, " ")
}

func TestRemoveHoldingsFollowsMoves(t *testing.T) {
	for name, c := range map[string]struct{ markers, resets, want string }{
		"no move":                 {"", "m1", ""},
		"unrelated":               {"m2", "m3", "moved moved-var network owner stays stays-var to-m2"},
		"source of move or pivot": {"m2", "m1", "moved moved-var network to-m2"},
		"source during the move":  {"none", "m1", "moved moved-var network to-none"},
		"target":                  {"m2", "m2", "network owner stays stays-var"},
		"target of a second move": {"m2 none", "m2", "moved moved-var network owner stays stays-var to-none"},
		"source, then target":     {"m2", "m1 m2", ""},
		"target, then source":     {"m2", "m2 m1", ""},
	} {
		t.Run(name, func(t *testing.T) {
			engine := engineWithMarkers(t, strings.Fields(c.markers)...)
			for id := range strings.FieldsSeq(c.resets) {
				if err := engine.managementCluster(id).RemoveHoldings(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			if got := engine.remaining(); got != c.want || engine.leakedVolumes > 0 {
				t.Errorf("the engine has %q and %d anonymous volumes, want %q", got, engine.leakedVolumes, c.want)
			}
		})
	}
}

func TestRemoveHoldingsRemovesUnusedMarkers(t *testing.T) {
	engine := newFakeEngine(t)
	source := engine.managementCluster("m1")
	if err := errors.Join(source.ReleaseCluster(t.Context(), movedCluster), source.RemoveHoldings(t.Context())); err != nil || engine.remaining() != "" {
		t.Errorf("the engine has %q: %v", engine.remaining(), err)
	}
}

// The marker must outlast each failure, because the target finds the cluster and its network by it.
func TestRemoveHoldingsCanBeRepeated(t *testing.T) {
	for failing, status := range map[string]int{
		"GET /volumes": http.StatusInternalServerError, "DELETE /containers": http.StatusInternalServerError, "DELETE /volumes": http.StatusConflict,
		"DELETE /networks": http.StatusNoContent, // reports success, and removes nothing
	} {
		engine := engineWithMarkers(t, "m2")
		if err := engine.managementCluster("m1").RemoveHoldings(t.Context()); err != nil {
			t.Fatal(err)
		}
		target := engine.managementCluster("m2")
		engine.fail = func(call string) (int, string) {
			if strings.HasPrefix(call, failing) {
				return status, "broken"
			}
			return 0, ""
		}
		if err := target.RemoveHoldings(t.Context()); err == nil {
			t.Errorf("%s: no error, and the engine has %q", failing, engine.remaining())
		}
		engine.fail = nil
		if err := target.RemoveHoldings(t.Context()); err != nil || engine.remaining() != "" {
			t.Errorf("%s: after the repetition the engine has %q: %v", failing, engine.remaining(), err)
		}
	}
}

func TestRemoveHoldingsRefusesOtherCopies(t *testing.T) {
	engine := engineWithMarkers(t)
	before := engine.remaining()
	for _, claims := range [][]string{nil, {"other"}} {
		if err := engine.client(Options{Claims: claims}).RemoveHoldings(t.Context()); !errors.As(err, new(*OwnerConflictError)) || engine.remaining() != before {
			t.Errorf("with claims %v the engine has %q: %v", claims, engine.remaining(), err)
		}
	}
}
