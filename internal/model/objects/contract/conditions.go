// SPDX-License-Identifier: Apache-2.0

package contract

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// WebhookUnavailableReason is the reason of a failed write to an object whose webhook does not answer.
const WebhookUnavailableReason = clusterv1.WebhookUnavailableReason

// conditionPaths are the lists of conditions, the preferred one first. Providers of the contract v1beta1 have conditions
// in the newer form at the first path.
var conditionPaths = [][]string{{"status", "v1beta2", "conditions"}, {"status", "conditions"}}

// Condition returns a condition from the provider. It also reads the older format, in which the reason can be missing.
// malformed describes the defect of an invalid condition.
func (o *Object) Condition(conditionType string) (condition *metav1.Condition, malformed string) {
	for _, path := range conditionPaths {
		condition, malformed = o.conditionAt(path, conditionType)
		if condition != nil || malformed != "" {
			break
		}
	}
	return condition, malformed
}

func (o *Object) conditionAt(path []string, conditionType string) (condition *metav1.Condition, malformed string) {
	list, found, err := unstructured.NestedFieldNoCopy(o.Object, path...)
	items, isList := list.([]any)
	if err != nil || found && !isList {
		return nil, strings.Join(path, ".") + " is not a list"
	}
	for _, item := range items {
		fields, ok := item.(map[string]any)
		if !ok || fields["type"] != conditionType {
			continue
		}
		read, plain := plainCondition(fields)
		if !plain {
			read, malformed = decodeCondition(fields)
			if malformed != "" {
				return nil, malformed
			}
		}
		switch read.Status {
		case metav1.ConditionTrue, metav1.ConditionFalse, metav1.ConditionUnknown:
			read.Message = foreign.CleanProviderMessage(read.Message)
			return &read, ""
		default:
			return nil, fmt.Sprintf("condition %s has status %q; it must be True, False or Unknown", conditionType, read.Status)
		}
	}
	return nil, ""
}

// Conditions returns the valid conditions. A terminal failure replaces Ready.
func (o *Object) Conditions() []metav1.Condition {
	var all []metav1.Condition
	if failure := o.Failure(); failure != nil {
		all = append(all, failure.condition(clusterv1.ReadyCondition))
	}
	for _, path := range conditionPaths {
		list, _, _ := unstructured.NestedFieldNoCopy(o.Object, path...)
		items, _ := list.([]any)
		for _, item := range items {
			fields, _ := item.(map[string]any)
			name, _ := fields["type"].(string)
			if slices.ContainsFunc(all, func(c metav1.Condition) bool { return c.Type == name }) {
				continue
			}
			if condition, _ := o.conditionAt(path, name); condition != nil {
				all = append(all, *condition)
			}
		}
	}
	return all
}

// Failure is a problem from which an object does not recover. Only the contract v1beta1 has these.
type Failure struct {
	Reason, Message string
}

// maxFailureLength is the limit of the API for the message.
const maxFailureLength = 10240

// Failure returns nil if the object reports none.
func (o *Object) Failure() *Failure {
	reason, message := o.string("status", "failureReason"), o.string("status", "failureMessage")
	if reason == "" && message == "" {
		return nil
	}
	reason = cmp.Or(truncate(reason, maxReasonLength), "UnknownError")
	return &Failure{Reason: reason, Message: cmp.Or(truncate(foreign.CleanProviderMessage(message), maxFailureLength), reason)}
}

func truncate(text string, limit int) string {
	return strings.ToValidUTF8(text[:min(len(text), limit)], "")
}

func (f *Failure) condition(conditionType string) metav1.Condition {
	return metav1.Condition{Type: conditionType, Status: metav1.ConditionFalse, Reason: clusterv1.TerminalFailureReason, Message: f.Reason + ": " + f.Message}
}

// FirstFailure returns the failure of the first object that has one. Objects may be nil.
func FirstFailure(objects ...*Object) *Failure {
	for _, object := range objects {
		if object != nil && object.Failure() != nil {
			return object.Failure()
		}
	}
	return nil
}

// waitsForProvider reports whether the object needs its provider to continue. The others keep their condition while the
// provider is down, because their hosts keep running.
func (o *Object) waitsForProvider() bool {
	return o.GetDeletionTimestamp() != nil || !o.Provisioned() && !o.DataSecretCreated() && !o.ControlPlaneInitialized()
}

// reasonPattern is the pattern for reasons in the API.
var reasonPattern = regexp.MustCompile(`^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$`)

const maxReasonLength = 1024

// Mirror returns a condition of the object as a condition of the referring object. reported is false when the provider
// does not report it. Mirror corrects invalid and missing reasons, because the API would reject the whole status.
// A terminal failure, and a provider that does not run, take precedence over Ready and Available.
func (o *Object) Mirror(source, conditionType string) (mirror metav1.Condition, reported bool) {
	if source == clusterv1.ReadyCondition || source == clusterv1.AvailableCondition {
		if o.ProviderProblem != "" && o.waitsForProvider() {
			return metav1.Condition{Type: conditionType, Status: metav1.ConditionFalse, Reason: clusterv1.ProviderUnavailableReason, Message: o.ProviderProblem}, true
		}
		if failure := o.Failure(); failure != nil {
			return failure.condition(conditionType), true
		}
	}
	condition, malformed := o.Condition(source)
	if condition != nil && condition.Reason == "" {
		condition.Reason = defaultReason(source, condition.Status)
	}
	if condition != nil && (len(condition.Reason) > maxReasonLength || !reasonPattern.MatchString(condition.Reason)) {
		malformed = fmt.Sprintf("condition %s has reason %.100q, which is not valid", source, condition.Reason)
	}
	switch {
	case malformed != "":
		return metav1.Condition{
			Type: conditionType, Status: metav1.ConditionUnknown, Reason: clusterv1.InvalidConditionReportedReason,
			Message: fmt.Sprintf("%s %s/%s: %s", o.GetKind(), o.GetNamespace(), o.GetName(), malformed),
		}, true
	case condition == nil:
		return metav1.Condition{}, false
	default:
		return metav1.Condition{Type: conditionType, Status: condition.Status, Reason: condition.Reason, Message: condition.Message}, true
	}
}

// defaultReason returns the reason for a condition without one.
func defaultReason(conditionType string, status metav1.ConditionStatus) string {
	switch status {
	case metav1.ConditionTrue:
		return conditionType
	case metav1.ConditionFalse:
		return "Not" + conditionType
	default:
		return conditionType + "Unknown"
	}
}

// plainCondition reads a condition that has only the usual fields and types. Each reconcile reads many, and JSON is slow.
func plainCondition(fields map[string]any) (read metav1.Condition, ok bool) {
	for name, field := range fields {
		text, isText := field.(string)
		ok = isText && utf8.ValidString(text)
		switch name {
		case "type":
			read.Type = text
		case "status":
			read.Status = metav1.ConditionStatus(text)
		case "reason":
			read.Reason = text
		case "message":
			read.Message = text
		case "lastTransitionTime":
			at, err := time.Parse(time.RFC3339, text)
			read.LastTransitionTime, ok = metav1.NewTime(at.Local()), err == nil
		case "observedGeneration":
			read.ObservedGeneration, ok = field.(int64)
		default:
			ok = false
		}
		if !ok {
			break
		}
	}
	return read, ok
}

func decodeCondition(fields map[string]any) (read metav1.Condition, malformed string) {
	raw, err := json.Marshal(fields)
	if err != nil {
		return read, err.Error()
	}
	if err := json.Unmarshal(raw, &read); err != nil {
		return read, fmt.Sprintf("condition %s: %v", fields["type"], err)
	}
	return read, ""
}
