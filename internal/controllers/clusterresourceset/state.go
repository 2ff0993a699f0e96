// SPDX-License-Identifier: Apache-2.0

package clusterresourceset

import (
	"slices"
	"time"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

// bindingState is a BindingSnapshot with the state of each resource.
type bindingState struct {
	BindingSnapshot
	// resources have valid content and belong to sets that are not paused. They are in the order of the sets.
	resources []resource
	// pending are the resources whose current content is not applied.
	pending []resource
}

// resource is a resource of a ClusterResourceSet and its state in the Cluster.
type resource struct {
	set     *addonsv1.ClusterResourceSet
	ref     addonsv1.ResourceRef
	content Content
	pending bool
	// reason is the recorded reason why the resource is not applied; zero if there is none.
	reason notApplied
}

func newBindingState(snapshot BindingSnapshot) bindingState {
	s := bindingState{BindingSnapshot: snapshot}
	reasons := readNotApplied(s.Binding)
	for _, set := range s.Sets {
		if paused, _ := lifecycle.Paused(nil, set); paused {
			continue
		}
		for _, ref := range set.Spec.Resources {
			content, ok := s.Contents[resourceID(ref)]
			if !ok || content.Problem != "" {
				continue
			}
			recorded := resourceBinding(s.Binding, set.Name, ref)
			r := resource{set: set, ref: ref, content: content, reason: reasons[recordKey(set.Name, ref)]}
			r.pending = !appliedOnce(set, recorded) && (!isApplied(recorded) || recorded.Hash != content.Hash)
			s.resources = append(s.resources, r)
			if r.pending {
				s.pending = append(s.pending, r)
			}
		}
	}
	return s
}

// due returns the pending resources to try now: new ones first, then failed ones, starting with the one that
// failed longest ago.
func (s bindingState) due() []resource {
	due := slices.DeleteFunc(slices.Clone(s.pending), func(r resource) bool {
		return !r.lastFailure().IsZero() && r.nextAttempt(s.Now).After(s.Now)
	})
	slices.SortStableFunc(due, func(a, b resource) int { return a.lastFailure().Compare(b.lastFailure()) })
	return due
}

// lastFailure returns zero if the current content has not failed.
func (r resource) lastFailure() time.Time {
	if r.reason.failedWith(r.content.Hash) {
		return r.reason.LastAttempt
	}
	return time.Time{}
}

// nextAttempt returns when to check a pending resource again.
func (r resource) nextAttempt(now time.Time) time.Time {
	from := now
	if failed := r.lastFailure(); !failed.IsZero() {
		from = failed
	}
	return from.Add(min(max(from.Sub(r.reason.Since), minRetryInterval), maxRetryInterval))
}

func resourceID(ref addonsv1.ResourceRef) string { return ref.Kind + "/" + ref.Name }

// appliedOnce reports whether the resource is applied and must not be applied again.
func appliedOnce(set *addonsv1.ClusterResourceSet, recorded *addonsv1.ResourceBinding) bool {
	return !reconciles(set) && isApplied(recorded)
}

func reconciles(set *addonsv1.ClusterResourceSet) bool {
	return set.Spec.Strategy == string(addonsv1.ClusterResourceSetStrategyReconcile)
}

// reconcilesSecret reports whether a set keeps a Secret's content up to date, which it does not while paused.
func reconcilesSecret(set *addonsv1.ClusterResourceSet) bool {
	paused, _ := lifecycle.Paused(nil, set)
	return !paused && reconciles(set) && slices.ContainsFunc(set.Spec.Resources, func(ref addonsv1.ResourceRef) bool {
		return ref.Kind == string(addonsv1.SecretClusterResourceSetResourceKind)
	})
}
