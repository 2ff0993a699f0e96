// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"cmp"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// AtRiskReason is the reason of an object that waits for consent to the loss of local volumes.
const AtRiskReason = "VolumesAtRisk"

const (
	// AwaitsConsent is the fact of an outcome that waits for such consent, and has another reason.
	AwaitsConsent facts.Name = "AwaitsConsent"
	// KeptInPlace is the fact of an outcome with the advice UpdateInPlace.
	KeptInPlace facts.Name = "VolumesKeptInPlace"
)

// Advice is the way to keep the data.
type Advice string

// The advice for each cause of a deletion.
const (
	UpdateInPlace Advice = "undo the change, " + MoveData + ", or update in place: set updateStrategy: " + Advice(inplace.Only) +
		" in ClusterSettings, or add --in-place to slipway upgrade"
	UndoChange Advice = "undo the change, or " + MoveData
	ScaleBack  Advice = "raise the replicas again, or " + MoveData
	RepairHost Advice = "repair the machine"
	MoveData   Advice = "move it (see slipway volume move --help)"
	CopyData   Advice = "copy it elsewhere first"
)

const (
	discardCommand = "slipway volume discard "
	maxNamed       = 5
)

// Names returns the claims of the first volumes.
func Names(list []Volume) string {
	names := make([]string, len(list))
	for i, volume := range list {
		names[i] = volume.String()
	}
	return plan.JoinFirst(slices.Compact(names), maxNamed, ", ")
}

// DiscardCommand returns the command that gives consent.
func DiscardCommand(machine *clusterv1.Machine) string {
	return shell.Command(discardCommand+"%s -n %s", machine.Name, machine.Namespace)
}

// AskedFor returns the Machine for which an object is blocked until a user consents; empty if there is none.
func AskedFor(all []metav1.Condition) string {
	if fact, found := AwaitsConsent.First(all); found {
		return fact.Subject.Name
	}
	if block := outcomes.BlockIn(all); block != nil && block.Reason == AtRiskReason {
		return block.Awaited.Name
	}
	return ""
}

// FirstHeld returns the Machine that Message names; empty if none is held.
func FirstHeld(list ...*clusterv1.Machine) (name string) {
	for _, machine := range list {
		if Held(machine) && (name == "" || machine.Name < name) {
			name = machine.Name
		}
	}
	return name
}

// Message names the claims at risk, and both ways to continue. It is empty if none of the Machines is held.
func Message(advice Advice, list ...*clusterv1.Machine) string {
	var held []*clusterv1.Machine
	for _, machine := range list {
		if Held(machine) {
			held = append(held, machine)
		}
	}
	if len(held) == 0 {
		return ""
	}
	slices.SortFunc(held, func(a, b *clusterv1.Machine) int { return cmp.Compare(a.Name, b.Name) })
	var others []Volume
	for _, machine := range held[1:] {
		others = append(others, AtRisk(machine)...)
	}
	claims := Names(AtRisk(held[0]))
	if len(others) > 0 {
		claims += fmt.Sprintf(" (on %s: %s)", plan.Pluralize(len(held)-1, "other Machine", "other Machines"), Names(others))
	}
	return fmt.Sprintf("Machine %s has local volumes that would be lost: %s; to keep the data, %s; to give it up, run: %s",
		held[0].Name, claims, advice, DiscardCommand(held[0]))
}

// Hold blocks with the Message; nil if none of the Machines is held.
func Hold(advice Advice, list ...*clusterv1.Machine) *plan.Decision {
	name := FirstHeld(list...)
	if name == "" {
		return nil
	}
	decided := plan.Block(AtRiskReason, Message(advice, list...)).For(clusterv1.MachineKind, name)
	if advice == UpdateInPlace {
		decided = decided.With(KeptInPlace)
	}
	return &decided
}

// LossWarning names the volumes that are lost with a Machine and do not hold it; empty for none.
func LossWarning(machine *clusterv1.Machine) string {
	lost := slices.DeleteFunc(RecordOf(machine).Volumes, func(volume Volume) bool { return !volume.Foreign && !Discards(machine, volume.Name) })
	if len(lost) == 0 {
		return ""
	}
	return fmt.Sprintf("Machine %s has local volumes that are lost with it, and its deletion does not wait for them: %s", machine.Name, Names(lost))
}

// FirstWarnings drops empty warnings, and counts the end of a long list.
func FirstWarnings(warnings []string) []string {
	warnings = slices.DeleteFunc(warnings, func(warning string) bool { return warning == "" })
	if more := len(warnings) - maxNamed; more > 1 {
		return append(warnings[:maxNamed], fmt.Sprintf("%d more warnings are about local volumes; slipway volume list shows all of a cluster", more))
	}
	return warnings
}

// Applies is false for a deleted Cluster: its deletion is the consent for all its volumes.
func Applies(cluster *clusterv1.Cluster) bool {
	return cluster != nil && cluster.DeletionTimestamp == nil
}

// Spare removes the deletions of held Machines from the decision of a deleted owner. It blocks when no other action is left.
func Spare(decided plan.Decision, cluster *clusterv1.Cluster, list []*clusterv1.Machine) plan.Decision {
	if !Applies(cluster) || len(decided.Actions) == 0 || !slices.ContainsFunc(list, Pinned) {
		return decided
	}
	held := map[types.UID]bool{}
	for _, machine := range list {
		held[machine.UID] = Pinned(machine)
	}
	decided.Actions = slices.DeleteFunc(decided.Actions, func(action plan.Action) bool { return held[action.Target().UID] })
	if len(decided.Actions) == 0 {
		return *Hold(MoveData, OnlyPinned(list)...)
	}
	return decided
}
