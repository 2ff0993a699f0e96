// SPDX-License-Identifier: Apache-2.0

// Package conditions computes conditions: it keeps transition times, summarizes the conditions of one object, and
// aggregates a condition of many objects.
//
// It is pure and independent of kinds. The callers choose the conditions that count.
package conditions

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Update returns the wanted conditions in their order. It keeps the transition time of an observed condition with
// the same status, and truncates messages to the limit of the API.
func Update(observed []metav1.Condition, generation int64, now time.Time, wanted ...metav1.Condition) []metav1.Condition {
	next := make([]metav1.Condition, 0, len(wanted))
	for _, condition := range wanted {
		condition.ObservedGeneration = generation
		condition.Message = truncateMessage(condition.Message)
		condition.LastTransitionTime = metav1.NewTime(now.UTC().Truncate(time.Second))
		if was := Find(observed, condition.Type); was != nil && was.Status == condition.Status {
			condition.LastTransitionTime = was.LastTransitionTime
		}
		if condition.Reason == "" {
			condition.Reason = string(condition.Status)
		}
		next = append(next, condition)
	}
	return next
}

// Find returns the condition with a type; nil when there is none.
func Find(list []metav1.Condition, conditionType string) *metav1.Condition {
	for i := range list {
		if list[i].Type == conditionType {
			return &list[i]
		}
	}
	return nil
}

// HasStatus reports whether the condition with a type exists and has the status.
func HasStatus(list []metav1.Condition, conditionType string, status metav1.ConditionStatus) bool {
	condition := Find(list, conditionType)
	return condition != nil && condition.Status == status
}

// True returns a condition with status True.
func True(conditionType, reason, message string) metav1.Condition {
	return metav1.Condition{Type: conditionType, Status: metav1.ConditionTrue, Reason: reason, Message: message}
}

// False returns a condition with status False.
func False(conditionType, reason, message string) metav1.Condition {
	return metav1.Condition{Type: conditionType, Status: metav1.ConditionFalse, Reason: reason, Message: message}
}

// Unknown returns a condition with status Unknown.
func Unknown(conditionType, reason, message string) metav1.Condition {
	return metav1.Condition{Type: conditionType, Status: metav1.ConditionUnknown, Reason: reason, Message: message}
}

// Part is one condition of a summary.
type Part struct {
	// Type is the type of the condition. Condition is nil when the object does not report it.
	Type      string
	Condition *metav1.Condition
	// Negative is true when True is the abnormal status.
	Negative bool
	// Optional parts do not count when they are missing.
	Optional bool
	// InfoOnly parts appear in the message of the summary, but never change its status.
	InfoOnly bool
}

// Reasons are the reasons of a summary, by its status.
type Reasons struct {
	True, False, Unknown string
}

// severity orders the parts of a summary.
type severity int

const (
	healthy severity = iota
	info
	unknown
	issue
)

func (p Part) severity() severity {
	level := unknown
	switch {
	case p.Condition == nil && p.Optional:
		return healthy
	case p.Condition == nil:
	case p.Condition.Status == metav1.ConditionUnknown:
	case (p.Condition.Status == metav1.ConditionTrue) != p.Negative:
		return healthy
	default:
		level = issue
	}
	if p.InfoOnly {
		return info
	}
	return level
}

func (p Part) text() string {
	if p.Condition == nil {
		return p.Type + ": not reported yet"
	}
	if message := p.Condition.Message; strings.HasPrefix(message, "* ") {
		// The message is a list, which the caller indents.
		return p.Type + ":\n" + message
	} else if message != "" {
		return p.Type + ": " + message
	}
	return p.Type + ": " + p.Condition.Reason
}

// Summary returns one condition for several conditions of an object: False if one of them has an issue, otherwise
// Unknown if one is unknown, otherwise True. The message lists all that are not healthy, issues first.
func Summary(conditionType string, reasons Reasons, parts ...Part) metav1.Condition {
	worst := healthy
	lines := map[severity][]string{}
	for _, part := range parts {
		level := part.severity()
		worst = max(worst, level)
		if level > healthy {
			lines[level] = append(lines[level], part.text())
		}
	}
	message := bullets(slices.Concat(lines[issue], lines[unknown], lines[info]))
	return condition(worst, conditionType, reasons, message)
}

func condition(worst severity, conditionType string, reasons Reasons, message string) metav1.Condition {
	switch worst {
	case issue:
		return False(conditionType, reasons.False, message)
	case unknown:
		return Unknown(conditionType, reasons.Unknown, message)
	default:
		return True(conditionType, reasons.True, message)
	}
}

// Member is the condition of one object in an aggregate.
type Member struct {
	Name      string
	Condition *metav1.Condition
}

// Aggregate returns one condition for a condition of many objects of a kind, such as "Machine". The message names
// at most three objects for each problem. missingType is the type of the members' condition, for objects that do
// not report it.
func Aggregate(conditionType string, reasons Reasons, kind, missingType string, members []Member) metav1.Condition {
	worst := healthy
	texts := map[severity][]string{}
	names := map[string][]string{}
	for _, member := range members {
		part := Part{Type: missingType, Condition: member.Condition}
		level := part.severity()
		worst = max(worst, level)
		if level == healthy {
			continue
		}
		text := part.text()
		if len(names[text]) == 0 {
			texts[level] = append(texts[level], text)
		}
		names[text] = append(names[text], member.Name)
	}
	var lines []string
	for _, level := range []severity{issue, unknown} {
		for _, text := range texts[level] {
			lines = append(lines, fmt.Sprintf("%s: %s", nameList(kind, names[text]), strings.ReplaceAll(text, "\n", "\n  ")))
		}
	}
	message := bullets(lines)
	return condition(worst, conditionType, reasons, message)
}

// reportingGrace is the time that a new object has to report a condition.
const reportingGrace = 10 * time.Second

// Reporting returns the objects that count in an aggregate: they report the condition, or have had enough time to
// do so. Otherwise each new object would make the aggregate Unknown. recheck is the time at which the next object
// counts; zero when all do.
func Reporting[T metav1.Object](objects []T, of func(T) []metav1.Condition, conditionType string, now time.Time) (counting []T, recheck time.Time) {
	for _, object := range objects {
		due := object.GetCreationTimestamp().Add(reportingGrace)
		if Find(of(object), conditionType) != nil || !now.Before(due) {
			counting = append(counting, object)
		} else if recheck.IsZero() || due.Before(recheck) {
			recheck = due
		}
	}
	return counting, recheck
}

func nameList(kind string, names []string) string {
	slices.Sort(names)
	const shown = 3
	if len(names) == 1 {
		return kind + " " + names[0]
	}
	if len(names) <= shown {
		return kind + "s " + strings.Join(names, ", ")
	}
	return fmt.Sprintf("%ss %s, ... (%d more)", kind, strings.Join(names[:shown], ", "), len(names)-shown)
}

// messageLimit is the maximum length of the message of a metav1.Condition.
const messageLimit = 32768

func bullets(lines []string) string {
	if len(lines) == 1 && !strings.Contains(lines[0], "\n") {
		return lines[0]
	}
	for i, line := range lines {
		lines[i] = "* " + strings.ReplaceAll(line, "\n", "\n  ")
	}
	return strings.Join(lines, "\n")
}

// truncateMessage shortens a message to the limit of the API.
func truncateMessage(message string) string {
	const more = "..."
	if len(message) <= messageLimit {
		return message
	}
	return strings.ToValidUTF8(message[:messageLimit-len(more)], "") + more
}

// NodeReady reports whether a Node exists and is Ready.
func NodeReady(node *corev1.Node) bool {
	return node != nil && slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	})
}

// PodReady reports whether a Pod is Ready.
func PodReady(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}
