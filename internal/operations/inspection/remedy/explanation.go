// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/foreign"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Explanation is the output of slipway why.
type Explanation struct {
	Object string `json:"object"`
	Ready  bool   `json:"done"`
	// NoStatus is true for a template or another object on which no controller reports. Ready then only means that it exists.
	NoStatus bool `json:"noStatus,omitempty"`
	// Chain begins with the object and ends with the root cause.
	Chain     []explainedCause `json:"chain,omitempty"`
	RootCause string           `json:"rootCause,omitempty"`
	// NeedsAction is true if the root cause remains until a user acts.
	NeedsAction bool `json:"needsAction"`
	// Overdue is true if that is so only because the root cause has lasted far longer than usual.
	Overdue bool `json:"overdue,omitempty"`
	// Replacement explains how the Machine is replaced, if that solves the problem without a user.
	Replacement string       `json:"replacement,omitempty"`
	Next        []Suggestion `json:"next,omitempty"`
	// Child explains a part of the object that is not ready, if the object itself waits for nothing.
	Child *Explanation `json:"but,omitempty"`
	Notes []string     `json:"notes,omitempty"`
	// Warnings are the findings besides the root cause.
	Warnings []explainedCause `json:"warnings,omitempty"`
	// AlsoNotReady lists other objects that are not ready.
	AlsoNotReady []string `json:"notDoneEither,omitempty"`
	// Findings and Commands repeat the causes and the next steps of all parts, for programs. An object without findings is fine.
	Findings []Finding `json:"findings,omitempty"`
	Commands []Command `json:"commands,omitempty"`

	ordinaryUntil time.Time
	proceeds      bool
}

// Proceeds reports whether the root cause ends with time.
func (e Explanation) Proceeds() bool { return e.proceeds }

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
	return foreign.StateOnce(messages, e.RootCause)
}

type explainedCause struct {
	Object    string           `json:"object"`
	Condition metav1.Condition `json:"condition"`
	// Next is set for some warnings.
	Next []Suggestion `json:"next,omitempty"`
}

// Finding is a diagnosis.Finding.
type Finding struct {
	Object      string `json:"object"`
	Condition   string `json:"condition"`
	Reason      string `json:"reason"`
	Message     string `json:"message"`
	NeedsAction bool   `json:"needsAction"`
	// Failed is true for a part that has stopped working.
	Failed bool `json:"failed"`
}

// ExplainWithWarnings also reports all other findings.
func (a Advisor) ExplainWithWarnings(start clustertree.Object) Explanation {
	e := a.Explain(start)
	e.Notes = append(e.Notes, diagnosis.RebootNotes(a.Tree, start)...)
	e.Notes = append(e.Notes, a.windowNotes(start, e)...)
	for _, name := range []string{etcdv1.EtcdSnapshotCurrentCondition, storagev1.VolumeBackupsCurrentCondition} {
		if saved := conditions.Find(start.Conditions, name); saved != nil && saved.Status != metav1.ConditionFalse {
			e.Notes = append(e.Notes, saved.Message)
		}
	}
	e.Notes = slices.Concat(e.Notes, AddonNotes(start), diagnosis.SettingNotes(a.Tree, start), kindNotes(start))
	e.Notes = slices.Concat(e.Notes, diagnosis.RepairNotes(a.Tree, start), diagnosis.ReplacementNotes(a.Tree, start))
	for part := &e; part != nil; part = part.Child {
		e.Commands = append(e.Commands, commandsIn(part.Next)...)
	}
	for _, found := range diagnosis.Findings(a.Tree, start) {
		c := found.Condition
		found.NeedsAction = found.NeedsAction || found.Root && e.NeedsAction
		e.Findings = append(e.Findings, Finding{found.String(), c.Type, c.Reason, c.Message, found.NeedsAction, found.LevelAt(time.Now()) == diagnosis.Failed})
		if !found.Root {
			next := a.forWarning(found)
			e.Warnings, e.Commands = append(e.Warnings, explainedCause{found.String(), c, next}), append(e.Commands, commandsIn(next)...)
		}
	}
	return e
}

// forWarning offers no step that loses data, because the root cause may explain the finding. Most warnings have their remedy in the message.
// The restore of missing folders overwrites nothing, and no other cause explains a new volume.
func (a Advisor) forWarning(found diagnosis.Finding) []Suggestion {
	if !found.NeedsAction || found.Level == diagnosis.Warning && found.Kind != hostsv1.HostMachineKind {
		return nil
	}
	steps := a.Suggest(found.Problem)
	if found.Condition.Type != storagev1.VolumesAvailableCondition {
		return beforeLoss(steps)
	}
	return steps
}

// Explain explains why an object is not ready. If the object itself is ready, as a usable Cluster is, it explains the
// worst of its children that are not ready.
func (a Advisor) Explain(start clustertree.Object) Explanation {
	chain := diagnosis.RootCause(a.Tree, start)
	if len(chain.Problems) > 0 {
		return a.explainProblem(start, chain)
	}
	e := Explanation{Object: start.String(), Ready: true, NoStatus: diagnosis.HasNoStatus(start), AlsoNotReady: chain.AlsoNotReady}
	if worst := diagnosis.WorstChild(a.Tree, chain); worst != nil {
		child := new(a.Explain(*worst))
		e.Child, e.Ready, e.NeedsAction = child, false, child.NeedsAction
		e.AlsoNotReady = slices.DeleteFunc(chain.AlsoNotReady, func(other string) bool {
			return other == child.Object || slices.Contains(child.AlsoNotReady, other)
		})
	}
	return e
}

func (a Advisor) explainProblem(start clustertree.Object, chain diagnosis.Chain) Explanation {
	cause := chain.Problems[len(chain.Problems)-1]
	e := Explanation{
		Object: start.String(), RootCause: diagnosis.CauseText(cause), Next: a.Suggest(cause), AlsoNotReady: chain.AlsoNotReady,
		NeedsAction: cause.NeedsAction, Overdue: cause.Overdue,
	}
	if cause.Overdue {
		e.Notes = append(e.Notes, "This has lasted far longer than usual, without progress.")
	}
	if cause.Replacement != nil {
		e.Replacement = cause.Replacement.String()
	}
	for _, problem := range chain.Problems {
		e.Chain = append(e.Chain, explainedCause{Object: problem.String(), Condition: problem.Condition})
	}
	e.ordinaryUntil, e.proceeds = diagnosis.OrdinaryUntil(a.Tree, cause), cause.Proceeds()
	if blocking := a.blockedCluster(cause); blocking != "" {
		e.NeedsAction, e.Notes = true, append(e.Notes, blocking)
	}
	if paused := diagnosis.RolloutPaused(start); paused != nil && chain.Problems[0].Condition.Type != paused.Type {
		e.Notes = append(e.Notes, fmt.Sprintf("%s is also paused (spec.paused) and does not replace machines; resume it with: slipway rollout resume "+
			"machinedeployment/%s%s",
			start, shell.Quote(start.GetName()), operations.NamespaceFlag(start.GetNamespace())))
	}
	return e
}

// blockedCluster describes the root cause of the Cluster for which an object waits; empty if that needs no action.
func (a Advisor) blockedCluster(cause diagnosis.Problem) string {
	key, found := cause.AwaitedCluster()
	if !found || a.ReadCluster == nil {
		return ""
	}
	explained := cause.NeedsAction || cause.Proceeds() || cause.IsHeld()
	if explained {
		return ""
	}
	tree, err := a.ReadCluster(key)
	if err != nil { // the next step shows it
		return ""
	}
	for _, finding := range diagnosis.Findings(tree, clustertree.OfCluster(tree.Cluster)) {
		if finding.Root && finding.NeedsAction {
			return fmt.Sprintf("Cluster %s needs action: %s", key.Name, diagnosis.CauseText(finding.Problem))
		}
	}
	return ""
}
