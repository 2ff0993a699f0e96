// SPDX-License-Identifier: Apache-2.0

package clusters

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"
	"k8s.io/apimachinery/pkg/types"
)

// objectSelector selects objects for a client. The zero value selects all.
type objectSelector struct {
	namespace string
	labels    labels.Selector
	fields    fields.Selector
}

func (s objectSelector) isEmpty() bool {
	return (s.labels == nil || s.labels.Empty()) && (s.fields == nil || s.fields.Empty())
}

// matches ignores the namespace, which the callers check.
func (s objectSelector) matches(state *objectState) bool {
	if s.isEmpty() {
		return true
	}
	object, err := decoded(state.raw)
	if err != nil || (s.labels != nil && !s.labels.Matches(labels.Set(object.GetLabels()))) {
		return false
	}
	if s.fields == nil {
		return true
	}
	for _, requirement := range s.fields.Requirements() {
		value, _, _ := unstructured.NestedFieldNoCopy(object.Object, strings.Split(requirement.Field, ".")...)
		text := ""
		if value != nil {
			text = fmt.Sprint(value)
		}
		if (text == requirement.Value) == (requirement.Operator == selection.NotEquals) {
			return false
		}
	}
	return true
}

// watch is a client's watch. It has no queue: after a write, it compares the stored versions with the
// last version that it sent. An idle watch costs nothing, slow clients delay nobody, and several
// changes between two comparisons become one event.
type watch struct {
	objects *objectStore
	kind    *kind
	objectSelector
	// sentVersion is the resource version up to which all events were sent.
	sentVersion uint64
	// knownObjects are the objects that the client knows, if it selects some.
	knownObjects map[types.NamespacedName]bool
	form         representation
}

// resume continues a watch at a resource version. The client may know any selected object that has
// changed since.
func (w *watch) resume(version uint64) {
	w.sentVersion = version
	if w.isEmpty() {
		return
	}
	w.knownObjects = map[types.NamespacedName]bool{}
	w.objects.mu.RLock()
	defer w.objects.mu.RUnlock()
	for key, state := range w.objects.states[w.kind.GroupKind()] {
		if state.createdVersion <= version && (state.version > version || w.matches(state)) {
			w.knownObjects[key] = true
		}
	}
}

type event struct {
	eventType string // ADDED, MODIFIED or DELETED
	state     *objectState
	key       types.NamespacedName
}

// errTooOld is the response if the deletions since the client's version are no longer known.
var errTooOld = failureStatus(410, metav1.StatusReasonExpired, "too old resource version: list again")

// pendingEvents returns the changes since the last sent version, in order, and the current version. It
// returns false if some deletions are no longer known.
func (w *watch) pendingEvents() ([]event, uint64, bool) {
	o := w.objects
	o.mu.RLock()
	defer o.mu.RUnlock()
	if o.resourceVersion == w.sentVersion {
		return nil, w.sentVersion, true
	}
	if w.sentVersion < o.compactedVersion {
		return nil, 0, false
	}
	var events []event
	for key, state := range o.states[w.kind.GroupKind()] {
		if state.version > w.sentVersion && (w.namespace == "" || key.Namespace == w.namespace) {
			eventType := "MODIFIED"
			if state.createdVersion > w.sentVersion {
				eventType = "ADDED"
			}
			events = append(events, event{eventType, state, key})
		}
	}
	for _, last := range o.deletions {
		clientStillHasIt := last.version > w.sentVersion && last.createdVersion <= w.sentVersion
		inNamespace := w.namespace == "" || last.key.Namespace == w.namespace
		if clientStillHasIt && last.kind == w.kind.GroupKind() && inNamespace {
			events = append(events, event{"DELETED", last.objectState, last.key})
		}
	}
	slices.SortFunc(events, func(a, b event) int { return int(int64(a.state.version) - int64(b.state.version)) })
	return events, o.resourceVersion, true
}

// clientEvent returns the event type for the client, which depends on its selection and the objects it
// knows; empty for no event.
func (w *watch) clientEvent(e event) string {
	if w.isEmpty() {
		return e.eventType
	}
	knows, has := w.knownObjects[e.key], e.eventType != "DELETED" && w.matches(e.state)
	delete(w.knownObjects, e.key)
	if has {
		w.knownObjects[e.key] = true
	}
	switch {
	case has && knows:
		return "MODIFIED"
	case has:
		return "ADDED"
	case knows:
		return "DELETED"
	default:
		return ""
	}
}

// run sends events until the context ends or the client disconnects.
func (w *watch) run(ctx context.Context, to io.Writer, flush func()) {
	for {
		changed := w.objects.nextWrite()
		events, version, known := w.pendingEvents()
		if !known {
			raw, _ := json.Marshal(errTooOld)
			_, _ = fmt.Fprintf(to, `{"type":"ERROR","object":%s}`+"\n", raw)
			flush()
			return
		}
		for _, e := range events {
			eventType := w.clientEvent(e)
			if eventType == "" {
				continue
			}
			if err := w.send(to, eventType, e.state); err != nil {
				return
			}
		}
		w.sentVersion = version
		if len(events) > 0 {
			flush()
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		}
	}
}

func (w *watch) send(to io.Writer, eventType string, state *objectState) error {
	raw := state.raw
	if eventType == "DELETED" {
		// The client resumes at the version of the last event.
		object, err := decoded(raw)
		if err != nil {
			return err
		}
		object.SetResourceVersion(fmt.Sprint(state.version))
		if raw, err = json.Marshal(object.Object); err != nil {
			return err
		}
	}
	text, err := w.form.object(w.kind, raw)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(to, `{"type":"%s","object":%s}`+"\n", eventType, text)
	return err
}

// sendInitial sends all existing objects.
func (w *watch) sendInitial(to io.Writer) error {
	states, version := w.objects.list(w.kind, w.namespace)
	w.knownObjects = map[types.NamespacedName]bool{}
	for _, state := range states {
		if !w.matches(state) {
			continue
		}
		if !w.isEmpty() {
			if object, err := decoded(state.raw); err == nil {
				w.knownObjects[types.NamespacedName{Namespace: object.GetNamespace(), Name: object.GetName()}] = true
			}
		}
		if err := w.send(to, "ADDED", state); err != nil {
			return err
		}
	}
	w.sentVersion = version
	return nil
}

// sendBookmark marks the end of the initial events.
func (w *watch) sendBookmark(to io.Writer) error {
	_, err := fmt.Fprintf(to, `{"type":"BOOKMARK","object":{"kind":%q,"apiVersion":%q,"metadata":{"resourceVersion":"%d","annotations":{%q:"true"}}}}`+"\n",
		w.kind.Kind, w.kind.GroupVersion().String(), w.sentVersion, metav1.InitialEventsAnnotationKey)
	return err
}
