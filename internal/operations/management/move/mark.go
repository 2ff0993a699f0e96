// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/operations"
)

type phase string

const (
	// The phases of a root in the source.
	copying   phase = "Copying"
	committed phase = "Committed"
	removing  phase = "Removing"
	// arriving is the phase of a root in the target.
	arriving phase = "Arriving"
	// held is for objects with a pause of their own: Hosts, and in the target also shared objects and objects with finalizers.
	held phase = "Held"
	// unreadable is never written. See checkMarks.
	unreadable phase = "Unreadable"

	// fileID takes the place of the id of a management cluster.
	fileID = "file"
)

var errTakenOver = errors.New("another slipway move has taken it over")

// mark is the value of clusterv1.MoveAnnotation.
type mark struct {
	Phase phase `json:"phase"`
	// From and To are ids of management clusters.
	From string `json:"from,omitempty"`
	To   string `json:"to,omitempty"`
	// Attempt differs for each process that works on a root, so that only the last one can commit.
	Attempt string `json:"attempt,omitempty"`
	// Paused means that the object was paused before, and stays so.
	Paused bool `json:"paused,omitempty"`
}

// markOf returns the zero mark for an object that is in no move.
func markOf(o *object) mark {
	value := text(o.Object, "metadata", "annotations", clusterv1.MoveAnnotation)
	if value == "" {
		return mark{}
	}
	m, err := records.Decode[mark](value)
	if err != nil {
		return mark{Phase: unreadable, Paused: true}
	}
	return m
}

func (m mark) Valid() bool { return m.isOfRoot() || m.Phase == held }

func (m mark) String() string { return records.Encode(m) }

func (m mark) isOfRoot() bool {
	return slices.Contains([]phase{copying, committed, removing, arriving}, m.Phase)
}

func (m mark) isPastCommit() bool { return m.Phase == committed || m.Phase == removing }

// wasPaused reports whether an object is paused for another reason than a move.
func wasPaused(o *object) bool {
	switch m := markOf(o); {
	case m.Phase != "":
		return m.Paused
	case is(o, clusterKind):
		return field(o.Object, "spec", "paused") == true
	}
	return hasAnnotation(o, clusterv1.PausedAnnotation)
}

// markPatch returns the merge patch that pauses an object with a mark. The zero mark removes mark and pause.
func markPatch(o *object, m mark) map[string]any {
	annotations := map[string]any{clusterv1.MoveAnnotation: nil}
	patch := map[string]any{"metadata": map[string]any{"annotations": annotations}}
	var on, empty any
	if m.Phase != "" {
		m.Paused = wasPaused(o)
		annotations[clusterv1.MoveAnnotation], on, empty = m.String(), true, ""
	}
	switch {
	case wasPaused(o):
	case is(o, clusterKind):
		patch["spec"] = map[string]any{"paused": on}
	default:
		annotations[clusterv1.PausedAnnotation] = empty
	}
	return patch
}

// replaceMark changes the mark of an object, unless another process has changed it since o was read. It returns the new object.
func replaceMark(ctx context.Context, c client.Client, o *object, next mark) (*object, error) {
	uid, expected := o.GetUID(), markOf(o)
	for attempt := 1; ; attempt++ {
		if next.Phase == copying {
			next.Attempt = o.GetResourceVersion()
		}
		changed, err := patchUnchanged(ctx, c, o, markPatch(o, next))
		if !apierrors.IsConflict(err) || attempt == operations.MaxWriteAttempts {
			return changed, err
		}
		if o, err = get(ctx, c, o); err != nil {
			return nil, err
		}
		if o.GetUID() != uid || markOf(o) != expected {
			return nil, errTakenOver
		}
	}
}

func get(ctx context.Context, c client.Client, o *object) (*object, error) {
	current := nameOf(o)
	if err := c.Get(ctx, client.ObjectKeyFromObject(o), current); err != nil {
		return nil, fmt.Errorf("read %s: %w", refTo(o), err)
	}
	return current, nil
}

// patchUnchanged fails with a conflict if the object has changed since it was read. The change has the key metadata.
func patchUnchanged(ctx context.Context, c client.Client, o *object, change map[string]any) (*object, error) {
	(&object{Object: change}).SetResourceVersion(o.GetResourceVersion())
	changed := nameOf(o)
	if err := c.Patch(ctx, changed, mergePatch(change), asMover); err != nil {
		return nil, fmt.Errorf("change %s: %w", refTo(o), err)
	}
	return changed, nil
}

type mergePatch map[string]any

func (mergePatch) Type() types.PatchType { return types.MergePatchType }

func (p mergePatch) Data(client.Object) ([]byte, error) { return json.Marshal(p) }
