// SPDX-License-Identifier: Apache-2.0

package etcdcare

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/objects/records"
)

// Record holds the last operations on an etcd cluster.
type Record struct {
	// Revision is the revision of the last compaction.
	Revision  int64     `json:"revision,omitempty"`
	Compacted time.Time `json:"compacted,omitzero"`
	// Cleared is when NOSPACE was last cleared.
	Cleared time.Time `json:"cleared,omitzero"`
	// Defragmentations has the last attempt for each member, the latest last.
	Defragmentations []Attempt `json:"defragmentations,omitempty"`
	// Problem is set if the text is unreadable. Any member may then be in a defragmentation.
	Problem error `json:"-"`
}

// Attempt is one defragmentation.
type Attempt struct {
	// Member is the ID in hexadecimal, as etcdctl prints it.
	Member  string    `json:"member"`
	Started time.Time `json:"started"`
	// Done is false while it runs, and after a failure, a timeout or a crash.
	Done bool `json:"done"`
}

// ParseRecord returns a record with only a Problem for an unreadable text. The next operation replaces it, when all members answer.
func ParseRecord(text string) Record {
	if text == "" {
		return Record{}
	}
	record, err := records.Decode[Record](text)
	record.Problem = err
	return record
}

// Unreadable explains the Problem of a control plane's record; empty if it has none.
func Unreadable(controlPlane metav1.Object) string {
	const key = controlplanev1.EtcdCareAnnotation
	problem := ParseRecord(controlPlane.GetAnnotations()[key]).Problem
	if problem == nil {
		return ""
	}
	return fmt.Sprintf("the annotation %s %v; a member of etcd that does not answer may be in a defragmentation, and is not repaired. If all answer, "+
		"or after %.0f minutes, run: %s", key, problem, busyLimit.Minutes(), records.Repair("kubeadmcontrolplane", controlPlane, key+"-"))
}

// Valid requires that each attempt names its member.
func (r Record) Valid() bool {
	return !slices.ContainsFunc(r.Defragmentations, func(attempt Attempt) bool { return attempt.Member == "" })
}

func (r Record) String() string { return records.Encode(r) }

func hexID(member etcd.Member) string { return strconv.FormatUint(member.ID, 16) }

func (r Record) attempt(member etcd.Member) Attempt {
	for _, attempt := range r.Defragmentations {
		if attempt.Member == hexID(member) {
			return attempt
		}
	}
	return Attempt{}
}

func (r Record) latest() Attempt {
	if len(r.Defragmentations) == 0 {
		return Attempt{}
	}
	return r.Defragmentations[len(r.Defragmentations)-1]
}

// with returns a copy with a new attempt, and without the attempts of removed members.
func (r Record) with(attempt Attempt, members []etcd.Member) *Record {
	r.Defragmentations = append(slices.DeleteFunc(slices.Clone(r.Defragmentations), func(old Attempt) bool {
		return old.Member == attempt.Member || !slices.ContainsFunc(members, func(m etcd.Member) bool { return hexID(m) == old.Member })
	}), attempt)
	return &r
}
