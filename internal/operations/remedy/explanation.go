// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/conditions"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/operations/diagnosis"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Explanation is the output of slipway why.
type Explanation struct {
	Object string `json:"object"`
	Ready  bool   `json:"done"`
	// Chain begins with the object and ends with the root cause.
	Chain     []explainedCause `json:"chain,omitempty"`
	RootCause string           `json:"rootCause,omitempty"`
	// NeedsAction is true if the root cause remains until a user acts.
	NeedsAction bool `json:"needsAction"`
	// Replacement explains how the Machine is replaced, if that solves the problem without a user.
	Replacement string       `json:"replacement,omitempty"`
	Next        []Suggestion `json:"next,omitempty"`
	// Child explains a part of the object that is not ready, if the object itself waits for nothing.
	Child *Explanation `json:"but,omitempty"`
	Notes []string     `json:"notes,omitempty"`
	// Warnings are problems that will stop the object unless a user acts.
	Warnings []explainedCause `json:"warnings,omitempty"`
	// AlsoNotReady lists other objects that are not ready.
	AlsoNotReady []string `json:"notDoneEither,omitempty"`

	ordinaryUntil time.Time
}

// InProgress reports whether the root cause is a normal step of a creation, a rollout or an update, and has not taken unusually long.
func (e Explanation) InProgress(now time.Time) bool {
	return !e.NeedsAction && now.Before(e.ordinaryUntil)
}

// Messages returns the message of each link of the Chain, without the parts that follow again.
func (e Explanation) Messages() []string {
	messages := make([]string, len(e.Chain))
	for i, link := range e.Chain {
		messages[i] = link.Condition.Message
	}
	messages = diagnosis.StateOnce(messages, e.RootCause)
	if e.Replacement != "" { // the root cause is this message without its needless advice
		messages[len(messages)-1] = ""
	}
	return messages
}

type explainedCause struct {
	Object    string           `json:"object"`
	Condition metav1.Condition `json:"condition"`
}

// ExplainWithWarnings also reports what will stop the object later.
func (a Advisor) ExplainWithWarnings(start clustertree.Object) Explanation {
	e := a.Explain(start)
	e.Notes = append(e.Notes, diagnosis.RebootNotes(a.Tree, start)...)
	e.Notes = append(e.Notes, a.windowNotes(start, e)...)
	if saved := conditions.Find(start.Conditions, etcdv1.EtcdSnapshotCurrentCondition); saved != nil && saved.Status != metav1.ConditionFalse {
		e.Notes = append(e.Notes, saved.Message)
	}
	e.Notes = append(e.Notes, AddonNotes(start)...)
	e.Notes = append(e.Notes, diagnosis.RepairNotes(a.Tree, start)...)
	for _, warning := range diagnosis.Warnings(a.Tree, start) {
		e.Warnings = append(e.Warnings, explainedCause{Object: warning.String(), Condition: warning.Condition})
	}
	return e
}

// Explain explains why an object is not ready. If the object itself is ready, as a usable Cluster is, it explains the
// worst of its children that are not ready.
func (a Advisor) Explain(start clustertree.Object) Explanation {
	chain := diagnosis.RootCause(a.Tree, start)
	if len(chain.Problems) > 0 {
		return a.explainProblem(start, chain)
	}
	e := Explanation{Object: start.String(), Ready: true, AlsoNotReady: chain.AlsoNotReady}
	if child := a.worstOf(chain.AlsoNotReady); child != nil {
		e.Child, e.Ready = child, false
		e.AlsoNotReady = slices.DeleteFunc(chain.AlsoNotReady, func(other string) bool {
			return other == child.Object || slices.Contains(child.AlsoNotReady, other)
		})
	}
	return e
}

// worstOf prefers an object that needs action, then the control plane, then the first. It returns nil without objects.
func (a Advisor) worstOf(objects []string) (worst *Explanation) {
	for _, candidate := range objects {
		kind, name, _ := strings.Cut(candidate, "/")
		object := a.Tree.Find(kind, name)
		if object == nil {
			continue
		}
		e, isControlPlane := a.Explain(*object), a.Tree.ControlPlane != nil && candidate == clustertree.Of(a.Tree.ControlPlane).String()
		if worst == nil || e.NeedsAction && !worst.NeedsAction || isControlPlane && e.NeedsAction == worst.NeedsAction {
			worst = &e
		}
	}
	return worst
}

func (a Advisor) explainProblem(start clustertree.Object, chain diagnosis.Chain) Explanation {
	cause := chain.Problems[len(chain.Problems)-1]
	e := Explanation{
		Object: start.String(), RootCause: diagnosis.CauseText(cause), Next: a.Suggest(cause), AlsoNotReady: chain.AlsoNotReady,
		// Controllers do not create missing objects, whatever the conditions report.
		NeedsAction: cause.NeedsAction || a.missingReference(cause.Object) != nil,
	}
	if cause.Replacement != nil {
		e.Replacement = cause.Replacement.String()
	}
	for _, problem := range chain.Problems {
		e.Chain = append(e.Chain, explainedCause{Object: problem.String(), Condition: problem.Condition})
	}
	e.stateConnectionOnce(cause)
	e.ordinaryUntil = diagnosis.OrdinaryUntil(a.Tree, cause)
	if paused := diagnosis.RolloutPaused(start); paused != nil && chain.Problems[0].Condition.Type != paused.Type {
		e.Notes = append(e.Notes, fmt.Sprintf("%s is also paused (spec.paused) and does not replace machines; resume it with: slipway rollout resume machinedeployment/%s%s",
			start, shell.Quote(start.GetName()), operations.NamespaceFlag(start.GetNamespace())))
	}
	return e
}
