// SPDX-License-Identifier: Apache-2.0

package inplace

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// StagingAnnotation on a Machine names the version whose binaries its node gets ahead of an update in place.
const StagingAnnotation = "slipway.dev/staged-programs"

// Staging is the value of StagingAnnotation. No update depends on it: the files on the node decide.
type Staging struct {
	Version string `json:"version"`
	// Ended is true after a success, or with a Problem.
	Ended   bool   `json:"ended,omitempty"`
	Problem string `json:"problem,omitempty"`
}

// Valid requires the version.
func (s Staging) Valid() bool { return s.Version != "" }

// StagingOf returns the zero value if the annotation is missing or unreadable.
func StagingOf(machine metav1.Object) Staging {
	staging, _ := records.Decode[Staging](machine.GetAnnotations()[StagingAnnotation])
	return staging
}

// WriteStaging replaces the Staging that a Machine had when it was read. The zero value removes it.
func WriteStaging(machine metav1.Object, staging Staging, reason string) plan.Patch {
	if staging == (Staging{}) {
		return plan.RemoveAnnotation(machineKind, machine, StagingAnnotation, reason)
	}
	return Swap(machineKind, machine, StagingAnnotation, records.Encode(staging), reason)
}
