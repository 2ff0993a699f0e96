// SPDX-License-Identifier: Apache-2.0

package move

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// strict keeps an older CRD in the target from dropping fields.
const strict = client.FieldValidation(metav1.FieldValidationStrict)

// copy creates the objects of units in the target, which no controller there acts on yet.
func (m *mover) copy(ctx context.Context, jobs []*job) error {
	if len(jobs) == 0 {
		return nil
	}
	m.Progress("copying " + describe(jobs))
	if err := m.createNamespaces(ctx, objectsOf(jobs)); err != nil {
		return err
	}
	shared := map[types.UID]*object{}
	if err := m.eachShared(jobs, func(o *object) error { return m.copyShared(ctx, o, shared, mark{Phase: held, From: m.from}) }); err != nil {
		return err
	}
	return m.each(ctx, jobs, func(ctx context.Context, j *job) error {
		j.copies, j.asked = map[types.UID]*object{}, membersToAsk(j.unit)
		for _, o := range j.shared {
			j.copies[o.GetUID()] = shared[o.GetUID()]
		}
		for _, o := range j.members {
			if err := m.copyMember(ctx, j, o); err != nil {
				return err
			}
		}
		return nil
	})
}

func (m *mover) createNamespaces(ctx context.Context, objects []*object) error {
	if err := m.findNamespaces(ctx, objects); err != nil {
		return err
	}
	for _, o := range objects {
		if name := o.GetNamespace(); name != "" && !m.namespaces[name] {
			// Labels stay behind, because they grant rights.
			if err := m.Target.Create(ctx, named(namespaceKind, "", name), asMover); client.IgnoreAlreadyExists(err) != nil {
				return fmt.Errorf("target: create namespace %s: %w", name, err)
			}
			m.namespaces[name] = true
		}
	}
	return nil
}

func (m *mover) copyShared(ctx context.Context, o *object, copies map[types.UID]*object, hold mark) error {
	if existing := m.target.byKey[keyOf(o)]; existing != nil {
		copies[o.GetUID()] = existing
		if err := m.checkName(o, false); err != nil || !m.isHeldCopy(existing) {
			return err
		}
		// Its copy may have been interrupted.
		return m.restoreFields(ctx, o, existing, managersOfCopy(o, copies), pauseOfShared(o))
	}
	if err := m.checkResidents(o); err != nil {
		return err
	}
	return m.create(ctx, o, copies, hold, nil)
}

func pauseOfShared(o *object) metav1.ConditionStatus {
	if confirmsCopy(o) {
		return metav1.ConditionUnknown
	}
	return ""
}

func (m *mover) copyMember(ctx context.Context, j *job, o *object) error {
	if existing := m.target.byKey[keyOf(o)]; existing != nil {
		j.copies[o.GetUID()] = existing
		return m.checkName(o, true)
	}
	var hold mark
	if o == j.root {
		hold = mark{Phase: arriving, From: m.from}
	} else if holdsCopy(o) {
		hold = mark{Phase: held, From: m.from}
	}
	return m.create(ctx, o, j.copies, hold, j)
}

// holdsCopy reports whether the copy of a member is paused by itself. If it lost its Cluster, as when one command rolls back while another
// one copies, the garbage collector would delete it, and its finalizer the running machine.
func holdsCopy(o *object) bool { return needsHold(o) || len(o.GetFinalizers()) > 0 && !isData(o) }

// create makes the copy of an object, and adds it to copies, which has the copies of its owners. j is nil for a shared object.
func (m *mover) create(ctx context.Context, o *object, copies map[types.UID]*object, hold mark, j *job) error {
	created := m.newCopy(o, copies)
	if hold.Phase != "" {
		hold.Paused = wasPaused(o)
		annotate(created, clusterv1.MoveAnnotation, hold.String())
		if !is(o, clusterKind) && !hasAnnotation(o, clusterv1.PausedAnnotation) && !isData(o) {
			annotate(created, clusterv1.PausedAnnotation, "")
		}
	}
	// A creation gives all fields to its manager. If the original has only such a manager, no second write is needed.
	manager, managers := asMover, managersOfCopy(o, copies)
	oneUpdater := len(managers) == 1 && managers[0].Operation == metav1.ManagedFieldsOperationUpdate
	if oneUpdater && isData(o) && o.Object["status"] == nil {
		manager, managers = client.FieldOwner(managers[0].Manager), nil
	}
	if err := m.Target.Create(ctx, created, manager, strict); err != nil {
		return refusedBy(err, o)
	}
	copies[o.GetUID()] = created
	if j == nil {
		return m.restoreFields(ctx, o, created, managers, pauseOfShared(o))
	}
	if hold.Phase == held {
		managers = nil // the release writes them
	}
	return m.restoreFields(ctx, o, created, managers, j.pauseOfCopy(o))
}

// newCopy returns an object as it is created in the target.
func (m *mover) newCopy(o *object, copies map[types.UID]*object) *object {
	created := &object{Object: runtime.DeepCopyJSON(content(o))}
	created.SetNamespace(o.GetNamespace())
	created.SetName(o.GetName())
	created.SetLabels(o.GetLabels())
	created.SetFinalizers(o.GetFinalizers())
	created.SetAnnotations(o.GetAnnotations())
	annotate(created, clusterv1.OriginAnnotation, lifecycle.Origin(o))
	m.keepManagementID(created)
	created.SetOwnerReferences(ownersOfCopy(o, copies))
	if status := o.Object["status"]; status != nil && !m.source.kindOf(o).Status {
		created.Object["status"] = runtime.DeepCopyJSONValue(status)
	}
	if is(o, clusterKind) {
		annotate(created, topology.MovesAnnotation, strconv.Itoa(movesOf(o)+1))
		_ = unstructured.SetNestedField(created.Object, true, "spec", "paused") // the spec of a Cluster is an object
	}
	return created
}

// keepManagementID gives a cluster of containers the id that their labels have.
func (m *mover) keepManagementID(o *object) {
	ofContainers := o.GetKind() == "DockerCluster" || o.GetKind() == "DevCluster"
	if ofContainers && m.Source != nil && !hasAnnotation(o, clusterv1.ManagementIDAnnotation) {
		annotate(o, clusterv1.ManagementIDAnnotation, m.from)
	}
}

func ownersOfCopy(o *object, copies map[types.UID]*object) []metav1.OwnerReference {
	var owners []metav1.OwnerReference
	for _, owner := range o.GetOwnerReferences() {
		if copied := copies[owner.UID]; copied != nil {
			owner.UID = copied.GetUID()
			owners = append(owners, owner)
		}
	}
	return owners
}

func managersOfCopy(o *object, copies map[types.UID]*object) []metav1.ManagedFieldsEntry {
	managers := slices.DeleteFunc(o.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool { return entry.Manager == FieldManager })
	for _, entry := range managers {
		for _, owner := range o.GetOwnerReferences() {
			if copied := copies[owner.UID]; copied != nil && entry.FieldsV1 != nil {
				// Owner references are keyed by their UIDs.
				entry.FieldsV1.SetRawBytes(bytes.ReplaceAll(entry.FieldsV1.GetRawBytes(), []byte(owner.UID), []byte(copied.GetUID())))
			}
		}
	}
	return managers
}

// isReported is false for the default status of a new object.
func isReported(status map[string]any) bool {
	return len(status) > 1 || len(status) == 1 && status["observedGeneration"] != int64(0)
}

// hasDerivedStatus reports whether only Slipway's controllers have written the status of a template. They do so for its copy at once.
func hasDerivedStatus(o *object) bool {
	writers := slices.DeleteFunc(o.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool { return entry.Subresource != "status" })
	return isTemplate(o) && len(writers) == 1 && writers[0].Manager != FieldManager && strings.HasPrefix(writers[0].Manager, plan.FieldManager(""))
}

// restoreFields writes the status and the field managers, which a creation ignores. Without its managers, a later apply could remove no field.
// It updates copied.
func (m *mover) restoreFields(ctx context.Context, o, copied *object, managers []metav1.ManagedFieldsEntry, pause metav1.ConditionStatus) error {
	if status, _ := o.Object["status"].(map[string]any); isReported(status) && m.source.kindOf(o).Status && !hasDerivedStatus(o) {
		patch := mergePatch{"status": withGeneration(status, o.GetGeneration(), copied.GetGeneration())}
		if condition := pausedCondition(&object{Object: patch}); condition != nil && pause != "" {
			condition["status"] = string(pause)
			if pause == metav1.ConditionFalse {
				condition["reason"], condition["message"] = clusterv1.NotPausedReason, ""
			}
		}
		if err := m.Target.Status().Patch(ctx, copied, patch, asMover); err != nil {
			return refusedBy(err, o)
		}
	}
	if len(managers) == 0 {
		return nil
	}
	return refusedBy(m.Target.Patch(ctx, copied, mergePatch{"metadata": map[string]any{"managedFields": managers}}, asMover), o)
}

// withGeneration translates each observedGeneration in a status. One that was outdated is left out.
func withGeneration(value any, old, current int64) any {
	switch value := value.(type) {
	case []any:
		items := make([]any, len(value))
		for i, item := range value {
			items[i] = withGeneration(item, old, current)
		}
		return items
	case map[string]any:
		fields := maps.Clone(value)
		for name, inner := range value {
			if name != "observedGeneration" {
				fields[name] = withGeneration(inner, old, current)
			} else if inner == old {
				fields[name] = current
			} else {
				delete(fields, name)
			}
		}
		return fields
	}
	return value
}
