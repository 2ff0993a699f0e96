// SPDX-License-Identifier: Apache-2.0

// Package verdicts checks that slipway why comes to the same decisions with other messages.
package verdicts

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	"github.com/slipway-project/slipway/test/messages"
)

// Difference compares the verdict on an object with that for scrambled messages, and is empty if they are equal. It accepts a tree with the
// events of older controllers, whose fallback reads messages.
func Difference(advisor remedy.Advisor, start clustertree.Object) string {
	if len(advisor.Tree.BlockedEvents)+len(advisor.Tree.FailureEvents) > 0 {
		return ""
	}
	foreign := map[string]bool{}
	for _, object := range append(advisor.Tree.Objects(), start) {
		foreign[object.Kind] = diagnosis.IsOfOtherProvider(object)
	}
	type input struct {
		Tree  clustertree.Tree
		Start clustertree.Object
	}
	scrambled, other := messages.Scrambled(input{advisor.Tree, start}, foreign), advisor
	other.Tree = scrambled.Tree
	return cmp.Diff(decisions(advisor, start), decisions(other, scrambled.Start))
}

func decisions(advisor remedy.Advisor, start clustertree.Object) string {
	var out strings.Builder
	top := advisor.ExplainWithWarnings(start)
	for e := &top; e != nil; e = e.Child {
		fmt.Fprintf(&out, "%s: ready %t, needs action %t, in progress %t\n", e.Object, e.Ready, e.NeedsAction, e.InProgress(advisor.Tree.Now))
		for _, link := range e.Chain {
			fmt.Fprintln(&out, link.Object, link.Condition.Type, link.Condition.Reason)
		}
	}
	for _, found := range top.Findings {
		fmt.Fprintln(&out, found.Object, found.Condition, found.Reason, found.NeedsAction, found.Failed)
	}
	for _, command := range top.Commands {
		fmt.Fprintln(&out, command.Command)
	}
	return out.String()
}

// Explain is ExplainWithWarnings for tests, which fail if a message decides.
func Explain(t testing.TB, advisor remedy.Advisor, start clustertree.Object) remedy.Explanation {
	t.Helper()
	if difference := Difference(advisor, start); difference != "" {
		t.Errorf("the verdict on %s changes with other messages (-these +other):\n%s", start, difference)
	}
	return advisor.ExplainWithWarnings(start)
}
