// SPDX-License-Identifier: Apache-2.0

package main

import (
	"net/http"
	"slices"
	"strconv"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/engine/shards"
)

// auditedPatch is a patch of a Cluster, with the seconds of its arrival and of its response.
func auditedPatch(process string, version int, from, to int64) (e auditEvent) {
	e.Verb, e.ObjectRef.APIGroup, e.ResponseStatus.Code = "patch", "cluster.x-k8s.io", http.StatusOK
	e.User.Extra = map[string][]string{"authentication.kubernetes.io/credential-id": {process}}
	e.ResponseObject.Kind, e.ResponseObject.Name, e.ResponseObject.ResourceVersion = "Cluster", "demo", strconv.Itoa(version)
	e.RequestReceivedTimestamp, e.StageTimestamp = metav1.NewMicroTime(time.Unix(from, 0)), metav1.NewMicroTime(time.Unix(to, 0))
	return e
}

// auditedClaim gives a process the shard, at a version and at the second with that number.
func auditedClaim(process string, at int) []auditEvent {
	lease, table := auditedPatch(process, 0, 0, 0), auditedPatch(process, at, int64(at), int64(at))
	lease.ObjectRef.Resource, lease.ObjectRef.Name = "leases", roleName+"."+process
	table.ObjectRef.Name, table.ResponseObject.Data = shards.TableName(roleName), map[string]string{table.shard(): "1." + process}
	return []auditEvent{lease, table}
}

func TestAuditFindsWritesWithoutShard(t *testing.T) {
	for name, test := range map[string]struct {
		requests []auditEvent
		want     int
	}{
		"each in its turn":                           {[]auditEvent{auditedPatch("a", 11, 11, 12), auditedPatch("b", 21, 21, 22)}, 0},
		"stored in time and answered late":           {[]auditEvent{auditedPatch("a", 11, 11, 25)}, 0},
		"b gets the version of a's unanswered write": {[]auditEvent{auditedPatch("b", 11, 21, 22)}, 0},
		"sent in time and stored late":               {[]auditEvent{auditedPatch("a", 21, 19, 22)}, 1},
		"before any table":                           {[]auditEvent{auditedPatch("a", 5, 5, 6)}, 1},
		"b writes early":                             {[]auditEvent{auditedPatch("b", 11, 11, 25)}, 1},
		"b removes the last finalizer early":         {[]auditEvent{auditedPatch("a", 11, 11, 12), auditedPatch("b", 11, 13, 25)}, 1},
		"a removes the last finalizer late":          {[]auditEvent{auditedPatch("a", 11, 11, 12), auditedPatch("a", 11, 21, 22)}, 1},
		"a does so after its unanswered write":       {[]auditEvent{auditedPatch("a", 11, 21, 22)}, 1},
	} {
		log := slices.Concat(auditedClaim("a", 10), auditedClaim("b", 20), test.requests)
		slices.SortStableFunc(log, func(a, b auditEvent) int { return a.StageTimestamp.Compare(b.StageTimestamp.Time) })
		if got := len(newAuditHistory(log, map[string]bool{"a": true, "b": true}).withoutShard()); got != test.want {
			t.Errorf("%s: %d writes without the shard, want %d", name, got, test.want)
		}
	}
}
