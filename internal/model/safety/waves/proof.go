// SPDX-License-Identifier: Apache-2.0

package waves

import (
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// ProvingReason is the reason of a rollout whose last wave has not been healthy for long enough.
const ProvingReason = "WaveStaysHealthy"

// sincePrefix begins the entry of the record with the time at which the wave became healthy. It has no @, so earlier versions skip it.
const sincePrefix = "healthy-since="

// proof is the part of a wave that has the change and must stay healthy with it.
type proof struct {
	// entries stay in the record, and hold the next wave.
	entries []string
	// message and until are empty while a Cluster is not healthy: the time then starts again.
	message string
	until   time.Time
}

func (r Rollout[T]) prove(in map[Stage][]Member[T]) (p proof) {
	if r.Limits.MinHealthy == 0 || len(in[Waiting])+len(in[Broken])+len(in[Later])+len(in[Unknown]) == 0 {
		return p
	}
	excused := r.entries(ContinueAnnotation)
	p.entries = where(r.stillRecorded(in[Done]), func(entry string) bool { return !slices.Contains(excused, entry) })
	if len(p.entries) == 0 || len(in[Changing])+len(in[Broken]) > 0 {
		return p
	}
	since, names := r.healthySince(), []string{}
	for _, m := range in[Done] {
		if slices.ContainsFunc(p.entries, func(entry string) bool { return strings.HasPrefix(entry, m.Name+"@") }) {
			names = append(names, m.Name)
			if m.HealthySince.After(since) && !m.HealthySince.After(r.Now) {
				since = m.HealthySince
			}
		}
	}
	// A consent that names the time ends only this wait. One that names a Cluster would also pass its later failure.
	entry, until := sincePrefix+since.UTC().Format(time.RFC3339), since.Add(r.Limits.MinHealthy)
	if !r.Now.Before(until) || slices.Contains(strings.Split(r.Owner.GetAnnotations()[ContinueAnnotation], ","), entry) {
		return proof{}
	}
	p.until = until
	p.message = fmt.Sprintf("the next wave begins at %s, if Cluster %s stays healthy; to begin it now: %s",
		p.until.UTC().Format(time.RFC3339), plan.JoinFirst(names, 3, ", "), r.continueCommand([]string{entry}))
	p.entries = slices.Insert(p.entries, 0, entry)
	return p
}

// healthySince is now if the record has no time, or one from a clock that was ahead.
func (r Rollout[T]) healthySince() time.Time {
	for entry := range strings.SplitSeq(r.Owner.GetAnnotations()[RecordAnnotation], ",") {
		if text, found := strings.CutPrefix(entry, sincePrefix); found {
			if since, err := time.Parse(time.RFC3339, text); err == nil && !since.After(r.Now) {
				return since
			}
		}
	}
	return r.Now.Truncate(time.Second)
}

// AvailableSince returns the HealthySince of a Cluster.
func AvailableSince(list []metav1.Condition) time.Time {
	if available := conditions.Find(list, clusterv1.AvailableCondition); available != nil {
		return available.LastTransitionTime.Time
	}
	return time.Time{}
}
