// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
	"github.com/slipway-project/slipway/internal/operations/diagnosis"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

func (t *tool) whyCommand() *cobra.Command {
	var flags targetFlags
	var output format
	command := &cobra.Command{
		Use:   "why KIND/NAME",
		Short: "Explain why an object is not ready",
		Long: `Follow the objects that an object waits for to the root cause: from a Cluster to its control plane and
MachineDeployments, their Machines, and the bootstrap and infrastructure objects of those. Each line has the
condition, its reason and its age. At the end are the next steps.

KIND is any kind of a cluster, including those of other providers, written as for kubectl.`,
		Example: `  slipway why cluster/demo
  slipway why machine/demo-workers-x7k2p-4zq8d
  slipway why kcp/demo-control-plane -o json`,
		Args: oneObject,
		RunE: func(command *cobra.Command, arguments []string) error {
			kind, name, err := parseObjectArgument(command, arguments)
			if err != nil {
				return err
			}
			return t.why(command.Context(), flags, kind, name, output)
		},
		ValidArgsFunction: cobra.NoFileCompletions,
	}
	flags.addFlags(command)
	output.addFlag(command)
	return command
}

func (t *tool) why(ctx context.Context, flags targetFlags, word, name string, output format) error {
	found, err := t.explain(ctx, flags, word, name)
	if err != nil {
		return err
	}
	if output != formatTable {
		return output.print(t.out, found)
	}
	return found.write(t.out, t.now())
}

func (t *tool) explain(ctx context.Context, flags targetFlags, word, name string) (explanation, error) {
	m, err := t.connect(ctx, flags)
	if err != nil {
		return explanation{}, err
	}
	if err := m.checkInstalled(); err != nil {
		return explanation{}, err
	}
	kind, err := m.findKind(word)
	if err != nil {
		return explanation{}, err
	}
	namespace, err := t.findNamespace(ctx, m, kind, name, harmlessUse)
	if err != nil {
		return explanation{}, err
	}
	object, err := m.getObject(ctx, kind, client.ObjectKey{Namespace: namespace, Name: name})
	if err != nil {
		return explanation{}, err
	}
	tree, err := m.readClusterTreeOf(ctx, object)
	if err != nil {
		return explanation{}, err
	}
	start := tree.Find(kind.Kind, name)
	if start == nil {
		outside := clustertree.OfUnstructured(object)
		start = &outside
	}
	return advisor{tree: tree, managementID: m.id, readTemplate: m.templateReader(ctx, namespace)}.explainWithWarnings(*start), nil
}

// readClusterTreeOf reads the tree that contains an object; an empty tree if the object belongs to no Cluster.
func (m *managementCluster) readClusterTreeOf(ctx context.Context, object *unstructured.Unstructured) (clustertree.Tree, error) {
	cluster := &clusterv1.Cluster{}
	key := client.ObjectKey{Namespace: object.GetNamespace(), Name: clusterNameOf(object)}
	if key.Name == "" {
		return clustertree.Tree{}, nil
	}
	if err := m.client.Get(ctx, key, cluster); client.IgnoreNotFound(err) != nil {
		return clustertree.Tree{}, fmt.Errorf("read Cluster %s: %w", key, err)
	}
	// Some objects may remain after the Cluster was deleted.
	cluster.Namespace, cluster.Name = key.Namespace, key.Name
	return m.readClusterTree(ctx, cluster)
}

// explanation is the output of slipway why.
type explanation struct {
	Object string `json:"object"`
	Ready  bool   `json:"done"`
	// Chain begins with the object and ends with the root cause.
	Chain     []explainedCause `json:"chain,omitempty"`
	RootCause string           `json:"rootCause,omitempty"`
	// NeedsAction is true if the root cause remains until a user acts.
	NeedsAction bool `json:"needsAction"`
	// Replacement explains how the Machine is replaced, if that solves the problem without a user.
	Replacement string       `json:"replacement,omitempty"`
	Next        []suggestion `json:"next,omitempty"`
	// Child explains a part of the object that is not ready, if the object itself waits for nothing.
	Child *explanation `json:"but,omitempty"`
	Notes []string     `json:"notes,omitempty"`
	// Warnings are problems that will stop the object unless a user acts.
	Warnings []explainedCause `json:"warnings,omitempty"`
	// AlsoNotReady lists other objects that are not ready.
	AlsoNotReady []string `json:"notDoneEither,omitempty"`
}

type explainedCause struct {
	Object    string           `json:"object"`
	Condition metav1.Condition `json:"condition"`
}

// explainWithWarnings also reports what will stop the object later.
func (a advisor) explainWithWarnings(start clustertree.Object) explanation {
	e := a.explain(start)
	for _, warning := range diagnosis.Warnings(a.tree, start) {
		e.Warnings = append(e.Warnings, explainedCause{Object: warning.String(), Condition: warning.Condition})
	}
	return e
}

// explain explains why an object is not ready. If the object itself is ready, as a usable Cluster is, it explains the
// control plane or else the first child that is not ready.
func (a advisor) explain(start clustertree.Object) explanation {
	chain := diagnosis.RootCause(a.tree, start)
	if len(chain.Problems) > 0 {
		return a.explainProblem(start, chain)
	}
	e := explanation{Object: start.String(), Ready: true, AlsoNotReady: chain.AlsoNotReady}
	if len(chain.AlsoNotReady) == 0 {
		return e
	}
	chosen := chain.AlsoNotReady[0]
	if a.tree.ControlPlane != nil {
		if controlPlane := clustertree.Of(a.tree.ControlPlane).String(); slices.Contains(chain.AlsoNotReady, controlPlane) {
			chosen = controlPlane
		}
	}
	kind, name, _ := strings.Cut(chosen, "/")
	if object := a.tree.Find(kind, name); object != nil {
		child := a.explain(*object)
		e.Child, e.Ready = &child, false
		e.AlsoNotReady = slices.DeleteFunc(chain.AlsoNotReady, func(other string) bool { return other == chosen || slices.Contains(child.AlsoNotReady, other) })
	}
	return e
}

func (a advisor) explainProblem(start clustertree.Object, chain diagnosis.Chain) explanation {
	cause := chain.Problems[len(chain.Problems)-1]
	e := explanation{
		Object: start.String(), RootCause: causeText(cause), Next: a.suggest(cause), AlsoNotReady: chain.AlsoNotReady,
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
	if paused := diagnosis.RolloutPaused(start); paused != nil && chain.Problems[0].Condition.Type != paused.Type {
		e.Notes = append(e.Notes, fmt.Sprintf("%s is also paused (spec.paused) and does not replace machines; resume it with: slipway rollout resume machinedeployment/%s%s",
			start, shellQuote(start.GetName()), namespaceFlag(start.GetNamespace())))
	}
	return e
}

// write prints an explanation for people.
func (e explanation) write(out io.Writer, now time.Time) error {
	_, err := io.WriteString(out, e.text(now, terminalWidth(out)))
	return err
}

// text formats an explanation for a terminal of the given width; 0 without a terminal.
func (e explanation) text(now time.Time, width int) string {
	var text strings.Builder
	line := func(format string, values ...any) {
		text.WriteString(terminal.EscapeLine(fmt.Sprintf(format, values...)) + "\n")
	}
	switch {
	case e.Ready:
		line("%s is ready.", e.Object)
	case e.Child != nil:
		line("%s itself waits for nothing.", e.Object)
	}
	for i, each := range e.Chain {
		lead := ""
		if i > 0 {
			lead = "└─ because of "
		}
		since := ""
		if at := each.Condition.LastTransitionTime; !at.IsZero() {
			since = ", since " + age(now, at.Time)
		}
		line("%s%s: %s is %s (%s%s)", lead, each.Object, each.Condition.Type, each.Condition.Status, each.Condition.Reason, since)
		if each.Condition.Message != "" {
			text.WriteString(indentForeignText(each.Condition.Message, width))
		}
	}
	if e.RootCause != "" {
		text.WriteString("\n")
		if cause := "Root cause: " + oneLine(e.RootCause); width == 0 {
			line("%s", cause)
		} else {
			text.WriteString(strings.TrimPrefix(indentForeignText(cause, width), margin))
		}
		switch {
		case e.NeedsAction:
			line("This needs action. Next:")
		case e.Replacement != "":
			line("No action is needed: %s. For details:", e.Replacement)
		default:
			line("The controllers continue when this is resolved. For details:")
		}
		for _, step := range e.Next {
			prompt := ""
			if step.command {
				prompt = "$ "
			}
			line("  %s%s", prompt, step.text)
		}
	}
	if e.Child != nil {
		line("But its %s is not ready:", e.Child.Object)
		text.WriteString("\n")
		text.WriteString(e.Child.text(now, width))
	}
	for _, note := range e.Notes {
		text.WriteString("\n")
		line("%s", note)
	}
	if len(e.AlsoNotReady) > 0 {
		text.WriteString("\n")
		line("Also not ready: %s", strings.Join(e.AlsoNotReady, ", "))
	}
	for _, warning := range e.Warnings {
		text.WriteString("\n")
		line("Warning: %s: %s, since %s", warning.Object, warning.Condition.Reason, age(now, warning.Condition.LastTransitionTime.Time))
		text.WriteString(indentForeignText(warning.Condition.Message, width))
	}
	return text.String()
}

// margin indents foreign text. Slipway's own lines never have this indentation.
const margin = "     "

// indentForeignText indents text by the margin and wraps it at the terminal's width: a line that the terminal wraps
// continues at the left edge and could imitate a suggestion.
func indentForeignText(text string, width int) string {
	limit, longest := maxMessageWidth, maxCellWidth
	if width > 0 {
		longest = max(width-len(margin), minTerminalWidth/2)
		limit = min(limit, longest)
	}
	var out strings.Builder
	for _, line := range wrapText(text, limit) {
		for line != "" {
			part := terminal.Prefix(line, longest)
			out.WriteString(margin + part + "\n")
			line = line[len(part):]
		}
	}
	return out.String()
}

// indentFollowingLines indents all lines but the first by the margin.
func indentFollowingLines(text string) string { return strings.ReplaceAll(text, "\n", "\n"+margin) }
