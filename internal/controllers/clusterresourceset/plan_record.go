// SPDX-License-Identifier: Apache-2.0

package clusterresourceset

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/owners"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// notAppliedAnnotation records why resources are not applied, for the status of the ClusterResourceSet.
const notAppliedAnnotation = addonsv1.NotAppliedAnnotation

// maxCauseBytes limits the recorded cause, because a server's response can be long.
const maxCauseBytes = 1000

// notApplied explains why a resource is not completely applied.
type notApplied struct {
	Cause string `json:"cause"`
	// Since is when the cause first occurred. For failures, it is the first failure with this content, because
	// responses may vary.
	Since time.Time `json:"since"`
	// LastAttempt is the time of the last failure; zero if there was none.
	LastAttempt time.Time `json:"tried,omitzero"`
	// Hash is the hash of the content that was tried.
	Hash string `json:"hash,omitempty"`
	// UnservedKinds are the kinds that the workload cluster did not serve when all other objects were applied.
	UnservedKinds []string `json:"kinds,omitempty"`
	// NeedsAction is true if no further attempt can succeed until a user corrects the cause.
	NeedsAction bool `json:"needsAction,omitempty"`
}

// failedWith reports whether the content with this hash failed.
func (n notApplied) failedWith(hash string) bool { return !n.LastAttempt.IsZero() && n.Hash == hash }

// hasSameCause compares the text only where nothing else identifies the cause.
func (n notApplied) hasSameCause(other notApplied) bool {
	switch {
	case n.failedWith(other.Hash) && other.failedWith(n.Hash):
		return true
	case len(n.UnservedKinds)+len(other.UnservedKinds) > 0:
		return slices.Equal(n.UnservedKinds, other.UnservedKinds)
	default:
		return n.Cause == other.Cause
	}
}

// bindingRecord is the desired content of the binding, by recordKey: the state of each resource, and the reason
// if it is not applied.
type bindingRecord struct {
	resources  map[string]addonsv1.ResourceBinding
	notApplied map[string]notApplied
}

// recordKey joins names, which do not contain slashes.
func recordKey(set string, ref addonsv1.ResourceRef) string { return set + "/" + resourceID(ref) }

// readNotApplied returns an empty map if the annotation is invalid.
func readNotApplied(binding *addonsv1.ClusterResourceSetBinding) map[string]notApplied {
	reasons := map[string]notApplied{}
	if binding == nil {
		return reasons
	}
	if err := json.Unmarshal([]byte(binding.Annotations[notAppliedAnnotation]), &reasons); err != nil {
		return map[string]notApplied{}
	}
	return reasons
}

// newBindingRecord returns the current record without outdated entries: of sets that no longer select the
// Cluster or are being deleted, and of resources that a set no longer names.
func newBindingRecord(s bindingState) bindingRecord {
	record := bindingRecord{resources: map[string]addonsv1.ResourceBinding{}, notApplied: map[string]notApplied{}}
	reasons := readNotApplied(s.Binding)
	for _, set := range s.Sets {
		for _, ref := range set.Spec.Resources {
			key := recordKey(set.Name, ref)
			recorded := resourceBinding(s.Binding, set.Name, ref)
			if recorded == nil {
				continue
			}
			record.resources[key] = *recorded
			if reason, ok := reasons[key]; ok && !isApplied(recorded) {
				record.notApplied[key] = reason
			}
		}
	}
	return record
}

// resourceBinding returns the binding's entry for a resource, or nil.
func resourceBinding(binding *addonsv1.ClusterResourceSetBinding, set string, ref addonsv1.ResourceRef) *addonsv1.ResourceBinding {
	if binding == nil {
		return nil
	}
	for _, entry := range binding.Spec.Bindings {
		if entry.ClusterResourceSetName != set {
			continue
		}
		for i := range entry.Resources {
			if entry.Resources[i].ResourceRef == ref {
				return &entry.Resources[i]
			}
		}
	}
	return nil
}

func isApplied(recorded *addonsv1.ResourceBinding) bool {
	return recorded != nil && recorded.Applied != nil && *recorded.Applied
}

func (b bindingRecord) markApplied(r resource, now time.Time) {
	key := recordKey(r.set.Name, r.ref)
	delete(b.notApplied, key)
	b.resources[key] = addonsv1.ResourceBinding{
		ResourceRef: r.ref, Hash: r.content.Hash, Applied: new(true), LastAppliedTime: metav1.NewTime(now.UTC().Truncate(time.Second)),
	}
}

// markNotApplied keeps the hash and time of the last successful apply.
func (b bindingRecord) markNotApplied(r resource, reason notApplied) {
	key := recordKey(r.set.Name, r.ref)
	if len(reason.Cause) > maxCauseBytes {
		reason.Cause = strings.ToValidUTF8(reason.Cause[:maxCauseBytes], "") + " ..."
	}
	reason.Since, reason.LastAttempt = reason.Since.UTC().Truncate(time.Second), reason.LastAttempt.UTC().Truncate(time.Second)
	if last, ok := b.notApplied[key]; ok && last.hasSameCause(reason) {
		reason.Since = last.Since
	}
	b.notApplied[key] = reason
	recorded := b.resources[key]
	recorded.ResourceRef, recorded.Applied = r.ref, new(false)
	b.resources[key] = recorded
}

// bindings returns the entries for the binding's spec, in the order of the sets.
func (b bindingRecord) bindings(sets []*addonsv1.ClusterResourceSet) []addonsv1.ResourceSetBinding {
	var entries []addonsv1.ResourceSetBinding
	for _, set := range sets {
		entry := addonsv1.ResourceSetBinding{ClusterResourceSetName: set.Name}
		for _, ref := range set.Spec.Resources {
			if recorded, ok := b.resources[recordKey(set.Name, ref)]; ok {
				entry.Resources = append(entry.Resources, recorded)
			}
		}
		if len(entry.Resources) > 0 {
			entries = append(entries, entry)
		}
	}
	return entries
}

// annotation returns an empty string if all resources are applied.
func (b bindingRecord) annotation() string {
	if len(b.notApplied) == 0 {
		return ""
	}
	raw, err := json.Marshal(b.notApplied)
	if err != nil {
		panic(fmt.Sprintf("encode reasons: %v", err)) // strings and times are always valid
	}
	return string(raw)
}

// writeBinding updates the binding to the record. It deletes a binding without entries.
//
// An existing binding is patched, not applied: fields written by its creation belong to an Update entry in
// managedFields, from which no apply removes them (see plan.SyncFields). The test of the resource version
// prevents overwriting a newer record.
func writeBinding(s bindingState, l bindingRecord, reason string) []plan.Action {
	entries, reasons := l.bindings(s.Sets), l.annotation()
	if s.Binding == nil {
		if len(entries) == 0 {
			return nil
		}
		binding := &addonsv1.ClusterResourceSetBinding{
			ObjectMeta: metav1.ObjectMeta{
				Namespace: s.Cluster.Namespace, Name: s.Cluster.Name,
				Labels:          map[string]string{clusterv1.ClusterNameLabel: s.Cluster.Name},
				OwnerReferences: ownerReferences(s, entries),
			},
			Spec: addonsv1.ClusterResourceSetBindingSpec{ClusterName: s.Cluster.Name, Bindings: entries},
		}
		if reasons != "" {
			binding.Annotations = map[string]string{notAppliedAnnotation: reasons}
		}
		return []plan.Action{plan.Create{Object: plan.Intent(bindingKind, binding), Reason: reason}}
	}
	if len(entries) == 0 {
		return []plan.Action{plan.Delete{Ref: plan.RefTo(bindingKind, s.Binding), Takes: plan.Nothing, Reason: "it has no entries any more", NoEvent: true}}
	}
	var changes []plan.PatchOperation
	if wanted := ownerReferences(s, entries); !equality.Semantic.DeepEqual(wanted, s.Binding.OwnerReferences) {
		changes = append(changes, plan.PatchOperation{Op: "add", Path: "/metadata/ownerReferences", Value: wanted})
	}
	if !equality.Semantic.DeepEqual(entries, s.Binding.Spec.Bindings) {
		changes = append(changes, plan.PatchOperation{Op: "add", Path: "/spec/bindings", Value: entries})
	}
	changes = append(changes, annotationPatch(s.Binding.Annotations, reasons)...)
	if len(changes) == 0 {
		return nil
	}
	return []plan.Action{plan.Patch{Ref: plan.RefTo(bindingKind, s.Binding), Reason: reason, Operations: append([]plan.PatchOperation{
		{Op: "test", Path: "/metadata/uid", Value: string(s.Binding.UID)},
		{Op: "test", Path: "/metadata/resourceVersion", Value: s.Binding.ResourceVersion},
	}, changes...)}}
}

func annotationPatch(annotations map[string]string, reasons string) []plan.PatchOperation {
	path := "/metadata/annotations/" + strings.ReplaceAll(notAppliedAnnotation, "/", "~1")
	switch {
	case annotations[notAppliedAnnotation] == reasons:
		return nil
	case reasons == "":
		return []plan.PatchOperation{{Op: "remove", Path: path}}
	case len(annotations) == 0:
		return []plan.PatchOperation{{Op: "add", Path: "/metadata/annotations", Value: map[string]string{notAppliedAnnotation: reasons}}}
	default:
		return []plan.PatchOperation{{Op: "add", Path: path, Value: reasons}}
	}
}

// ownerReferences returns the sets with entries. Existing references are kept, except
// for sets without entries.
func ownerReferences(s bindingState, entries []addonsv1.ResourceSetBinding) []metav1.OwnerReference {
	var wanted []metav1.OwnerReference
	for _, set := range s.Sets {
		if slices.ContainsFunc(entries, func(entry addonsv1.ResourceSetBinding) bool { return entry.ClusterResourceSetName == set.Name }) {
			wanted = append(wanted, *plan.OwnerReference(setKind, set, false))
		}
	}
	if s.Binding == nil {
		return wanted
	}
	var references []metav1.OwnerReference
	for _, reference := range s.Binding.OwnerReferences {
		same := func(other metav1.OwnerReference) bool { return other.UID == reference.UID }
		group, err := schema.ParseGroupVersion(reference.APIVersion)
		isSet := err == nil && group.Group == setKind.Group && reference.Kind == setKind.Kind
		if isSet && !slices.ContainsFunc(wanted, same) {
			continue
		}
		wanted = slices.DeleteFunc(wanted, same)
		reference.APIVersion = owners.ServedVersion(reference)
		references = append(references, reference)
	}
	return append(references, wanted...)
}
