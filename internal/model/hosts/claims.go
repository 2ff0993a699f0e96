// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// The kinds that claims connect.
var (
	HostKind    = hostsv1.GroupVersion.WithKind(hostsv1.HostKind)
	MachineKind = hostsv1.GroupVersion.WithKind(hostsv1.HostMachineKind)
)

// NewClaimID returns the id for a machine's next claim. No id is used twice: each claim changes the generation, and the time differs if a
// restore has set that back. It has the current UID, because a move starts the generations again.
func NewClaimID(machine *hostsv1.HostMachine, now time.Time) string {
	return fmt.Sprintf("%s.%d.%d", machine.UID, machine.Generation, now.Unix())
}

// Holds reports whether a machine has made the claim that a Host has. Both may be nil.
func Holds(machine *hostsv1.HostMachine, host *hostsv1.Host) bool {
	return machine != nil && host != nil && machine.Spec.Claim != nil && host.Spec.Claim != nil &&
		machine.Spec.Claim.Host == host.Name && machine.Spec.Claim.ID == host.Spec.Claim.ID
}

// SetClaim replaces the claim of a Host whose spec has not changed since it was read; nil removes it.
func SetClaim(host *hostsv1.Host, claim *hostsv1.HostClaim, reason string) plan.Patch {
	if claim == nil {
		return PatchSpec(HostKind, host, reason, plan.PatchOperation{Op: "remove", Path: "/spec/claim"})
	}
	return PatchSpec(HostKind, host, reason, plan.PatchOperation{Op: "add", Path: "/spec/claim", Value: claim})
}

// SetPhase is SetClaim for the next phase of the current claim.
func SetPhase(host *hostsv1.Host, phase hostsv1.ClaimPhase, message, reason string) plan.Patch {
	claim := *host.Spec.Claim
	claim.Phase, claim.Message = phase, message
	return SetClaim(host, &claim, reason)
}

// PatchSpec changes an object unless its spec has changed or its deletion has begun since it was read.
func PatchSpec(kind schema.GroupVersionKind, object metav1.Object, reason string, change plan.PatchOperation) plan.Patch {
	return plan.Patch{Ref: plan.RefTo(kind, object), Reason: reason, Operations: []plan.PatchOperation{
		{Op: "test", Path: "/metadata/uid", Value: string(object.GetUID())},
		{Op: "test", Path: "/metadata/generation", Value: object.GetGeneration()},
		change,
	}}
}
