// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/providerinfo"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

func (t *tool) whyCommand() *cobra.Command {
	var flags targetFlags
	var output format
	command := &cobra.Command{
		Use:   "why KIND/NAME",
		Short: "Explain why an object is not ready",
		Long: `Find the root cause of a problem. The command follows the chain of objects that wait for each other: from a
Cluster to its control plane and MachineDeployments, then to their Machines, and then to the bootstrap and
infrastructure objects. Each line shows a condition, its reason and its age. The output ends with the next
steps.

KIND is written as for kubectl. It can be the kind of any object of a cluster, including that of another
provider, or a ClusterClass, a chart, a policy, ClusterSettings or a VolumeTask.`,
		Example: `  slipway why cluster/demo
  slipway why machine/demo-workers-x7k2p-4zq8d
  slipway why host/node-1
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
	_, err = io.WriteString(t.out, explanationText(found, t.now(), terminalWidth(t.out)))
	return err
}

func (t *tool) explain(ctx context.Context, flags targetFlags, word, name string) (remedy.Explanation, error) {
	m, err := t.connect(ctx, flags)
	if err != nil {
		return remedy.Explanation{}, err
	}
	if err := m.checkInstalled(); err != nil {
		return remedy.Explanation{}, err
	}
	kind, err := m.findKind(word)
	if err != nil {
		return remedy.Explanation{}, err
	}
	namespace, err := t.findNamespace(ctx, m, kind, name, harmlessUse)
	if err != nil {
		return remedy.Explanation{}, err
	}
	object, err := m.getObject(ctx, kind, client.ObjectKey{Namespace: namespace, Name: name})
	if err != nil {
		return remedy.Explanation{}, err
	}
	tree, err := m.readClusterTreeOf(ctx, object)
	if err != nil {
		return remedy.Explanation{}, err
	}
	tree.Now, tree.StartControllers = t.now(), t.startControllers(ctx, m, flags)
	tree.Provider = providerinfo.Read(ctx, m.client, tree, func(provider string) string {
		if state, local := findLocalState(ctx, m, kubeconfigHomes(flags.kubeconfig)); local {
			return datadir.Dir(state.Home).LogPath(provider)
		}
		return ""
	})
	related, err := listAll(ctx, m.client, diagnosis.RelatedKinds(kind), namespace)
	if err != nil {
		return remedy.Explanation{}, err
	}
	start := diagnosis.Subject(&tree, object, related)
	return remedy.Advisor{
		Tree: tree, ManagementID: m.id, ReadTemplate: clustertree.NewTemplateReader(ctx, m.client, namespace),
		ReadCluster: func(key client.ObjectKey) (clustertree.Tree, error) { return m.treeReader(key)(ctx) },
	}.ExplainWithWarnings(start), nil
}

// readClusterTreeOf reads the tree that contains an object; an empty tree if the object belongs to no Cluster.
func (m *managementCluster) readClusterTreeOf(ctx context.Context, object *unstructured.Unstructured) (clustertree.Tree, error) {
	cluster := &clusterv1.Cluster{}
	key := client.ObjectKey{Namespace: object.GetNamespace(), Name: clustertree.ClusterNameOf(object)}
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

// explanationText formats an explanation for a terminal of the given width; 0 without a terminal.
func explanationText(e remedy.Explanation, now time.Time, width int) string {
	var text strings.Builder
	line := func(format string, values ...any) {
		text.WriteString(terminal.EscapeLine(fmt.Sprintf(format, values...)) + "\n")
	}
	switch {
	case e.NoStatus:
		line("%s exists, and has no status. The Clusters, classes and Machines that use it report its problems.", e.Object)
	case e.Ready && len(e.Warnings) > 0:
		line("%s is ready, but has %s.", e.Object, phrase.Plural(len(e.Warnings), "warning"))
	case e.Ready:
		line("%s is ready.", e.Object)
	case e.Child != nil:
		line("%s itself waits for nothing.", e.Object)
	}
	text.WriteString(chainText(e, now, width))
	if e.RootCause != "" {
		text.WriteString("\n")
		title := "Root cause: "
		if e.InProgress(now) {
			title = "In progress: "
		}
		cause := title + phrase.OneLine(e.RootCause)
		if width == 0 {
			line("%s", cause)
		} else {
			text.WriteString(strings.TrimPrefix(indentForeignText(cause, width), margin))
		}
		switch {
		case e.NeedsAction:
			line("This needs action. Next:")
		case e.InProgress(now):
			line("This is a normal step, and needs no action. If it lasts for minutes:")
		case e.AwaitsWindow():
			line("No action is needed: the controllers continue then. For details:")
		case e.Proceeds():
			line("No action is needed: the controllers continue by themselves.")
		case e.Replacement != "":
			line("No action is needed: %s. For details:", e.Replacement)
		default:
			line("The controllers continue when this is resolved. For details:")
		}
		text.WriteString(nextStepsText(e.Next))
	}
	if e.Child != nil {
		line("But its %s is not ready:", e.Child.Object)
		text.WriteString("\n")
		text.WriteString(explanationText(*e.Child, now, width))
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
		line("Warning: %s: %s%s", warning.Object, warning.Condition.Reason, sinceText(now, warning.Condition))
		text.WriteString(indentForeignText(warning.Condition.Message, width) + nextStepsText(warning.Next))
	}
	return text.String()
}

func nextStepsText(steps []remedy.Suggestion) (text string) {
	for _, step := range steps {
		prompt := "  "
		if step.Command {
			prompt = "  $ "
		}
		text += terminal.EscapeLine(prompt+step.Text) + "\n"
	}
	return text
}

// chainText leaves out the messages for a change in progress, because they only list its later steps.
func chainText(e remedy.Explanation, now time.Time, width int) string {
	var text strings.Builder
	lead := ""
	for i, message := range e.Messages() {
		c := e.Chain[i].Condition
		fmt.Fprintln(&text, terminal.EscapeLine(fmt.Sprintf("%s%s: %s is %s (%s%s)", lead, e.Chain[i].Object, c.Type, c.Status, c.Reason, sinceText(now, c))))
		lead = "└─ because of "
		if e.InProgress(now) {
			lead = "└─ waits for "
		} else if message != "" {
			text.WriteString(indentForeignText(message, width))
		}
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

// sinceText is empty for a finding that no controller has reported.
func sinceText(now time.Time, c metav1.Condition) string {
	if c.LastTransitionTime.IsZero() {
		return ""
	}
	return ", since " + age(now, c.LastTransitionTime.Time)
}
