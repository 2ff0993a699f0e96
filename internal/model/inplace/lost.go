// SPDX-License-Identifier: Apache-2.0

package inplace

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// EndedAnnotation on a Machine holds the ID of its last update in place, from its end to the start of the next one.
const EndedAnnotation = "slipway.dev/update-ended"

const (
	unknownMessage = "the state of its update in place is unknown"
	failedMessage  = "the update in place failed and was not rolled back"
)

// Unfinished is a fact of a Machine whose update runs or has damaged it. It outlasts the removal of the Record.
const Unfinished facts.Name = "UpdateUnfinished"

// wasRemoved is for a Machine without a Record. Its condition also lags behind the regular end of an update, which EndedAnnotation proves.
func wasRemoved(object metav1.Object) bool {
	machine, typed := object.(interface{ GetConditions() []metav1.Condition }) // controllers wrap their Machines
	if !typed || object.GetAnnotations()[EndedAnnotation] != "" {
		return false
	}
	updating := conditions.Find(machine.GetConditions(), clusterv1.UpdatingCondition)
	return updating != nil && updating.Status == metav1.ConditionTrue &&
		(Unfinished.Holds(machine.GetConditions()) || foreign.ReportsUnfinishedUpdate(updating.Message))
}

// noteEnd keeps EndedAnnotation in step with the next Record, in the same write.
func noteEnd(machine metav1.Object, next Record) []plan.PatchOperation {
	switch last := RecordOf(machine); {
	case last.Step == CleaningUp && !next.OutOfService():
		return []plan.PatchOperation{SetAnnotation(machine, EndedAnnotation, last.ID)}
	case next.OutOfService() && machine.GetAnnotations()[EndedAnnotation] != "":
		return []plan.PatchOperation{{Op: "remove", Path: AnnotationPath(EndedAnnotation)}}
	}
	return nil
}

func unknown(cause error) Record {
	return Record{ID: "unreadable", Step: Unknown, Problem: fmt.Sprintf("the annotation %s %v", RecordAnnotation, cause)}
}

// UnknownChange is the Change of an update whose Record was lost.
const UnknownChange = "unknown"

// GivenUp returns the failure that takes the place of a Record at the step Unknown.
func (r Record) GivenUp(now time.Time) Record {
	return Record{ID: UnknownChange, Change: UnknownChange, Damaged: true, Problem: r.Problem}.At(Failed, now)
}

// Resolve decides on an update at the step Unknown. With the user's consent it becomes a failure that has damaged the machine, and that is
// of no known change, so the owner starts another attempt.
func Resolve(machine *clusterv1.Machine, now time.Time) plan.Decision {
	record := RecordOf(machine)
	switch {
	case machine.Annotations[RecordAnnotation] == "":
		return plan.Act(clusterv1.InPlaceUpdatingReason, "", Swap(machineKind, machine, RecordAnnotation, records.Removed, record.Problem))
	case machine.Annotations[RetryAnnotation] != record.ID:
		return plan.Block(clusterv1.InPlaceUpdateFailedReason, record.Message(machine))
	}
	patch := Write(machine, record.GivenUp(now), "a user asks for another attempt")
	// The consent must not apply to the next loss.
	patch.Operations = append(patch.Operations, plan.PatchOperation{Op: "remove", Path: AnnotationPath(RetryAnnotation)})
	return plan.Act(clusterv1.InPlaceUpdatingReason, "", patch)
}
