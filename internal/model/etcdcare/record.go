// SPDX-License-Identifier: Apache-2.0

package etcdcare

import (
	"encoding/json"
	"slices"
	"strconv"
	"time"

	"github.com/slipway-project/slipway/internal/model/etcd"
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
}

// Attempt is one defragmentation.
type Attempt struct {
	// Member is the ID in hexadecimal, as etcdctl prints it.
	Member  string    `json:"member"`
	Started time.Time `json:"started"`
	// Done is false while it runs, and after a failure, a timeout or a crash.
	Done bool `json:"done"`
}

// ParseRecord returns an empty record for text that is none. The next operation then replaces it.
func ParseRecord(text string) Record {
	if text == "" {
		return Record{}
	}
	var record Record
	if json.Unmarshal([]byte(text), &record) != nil {
		return Record{}
	}
	return record
}

func (r Record) String() string {
	text, _ := json.Marshal(r) // fails only for years above 9999
	return string(text)
}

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
