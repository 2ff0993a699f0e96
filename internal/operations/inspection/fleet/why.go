// SPDX-License-Identifier: Apache-2.0

package fleet

import (
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

// Why is the answer of slipway why.
type Why struct {
	Object string `json:"object"`
	Ready  bool   `json:"ready"`
	// Chain ends with the root cause.
	Chain       []Link `json:"chain,omitempty"`
	Cause       string `json:"cause,omitempty"`
	NeedsAction bool   `json:"needsAction"`
	// Replacement explains why no action is needed.
	Replacement string   `json:"replacement,omitempty"`
	Next        []Step   `json:"next,omitempty"`
	Notes       []string `json:"notes,omitempty"`
	Warnings    []string `json:"warnings,omitempty"`
}

// Link is an object that is not ready.
type Link struct {
	Object  string `json:"object"`
	Status  string `json:"status"`
	Message string `json:"message,omitempty"`
}

// Step is a command, or an explanation of the commands after it.
type Step struct {
	Text    string `json:"text"`
	Command bool   `json:"command"`
}

func explain(advisor remedy.Advisor, object clustertree.Object) Why {
	e := rootOf(advisor.ExplainWithWarnings(object))
	why := Why{Object: object.String(), Ready: e.Ready, Cause: e.RootCause, NeedsAction: e.NeedsAction, Replacement: e.Replacement, Notes: e.Notes}
	for _, cause := range e.Chain {
		why.Chain = append(why.Chain, Link{cause.Object, diagnosis.ConditionStatus(cause.Condition), cause.Condition.Message})
	}
	for _, step := range e.Next {
		// Commands are pasted into terminals.
		why.Next = append(why.Next, Step{terminal.EscapeLine(step.Text), step.Command})
	}
	for _, warning := range e.Warnings {
		why.Warnings = append(why.Warnings, warning.Object+": "+warning.Condition.Message)
	}
	if len(e.AlsoNotReady) > 0 {
		why.Notes = append(why.Notes, "Also not ready: "+plan.JoinFirst(e.AlsoNotReady, 5, ", "))
	}
	return why
}
