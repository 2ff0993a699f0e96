// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/disclosure"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/shell"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

func clustersOf(class *clusterv1.ClusterClass, all []clusterv1.Cluster) []*clusterv1.Cluster {
	var found []*clusterv1.Cluster
	for i := range all {
		if all[i].Spec.Topology.IsDefined() && topology.ClassOf(&all[i]) == client.ObjectKeyFromObject(class) {
			found = append(found, &all[i])
		}
	}
	slices.SortFunc(found, func(a, b *clusterv1.Cluster) int {
		return strings.Compare(a.Namespace+"/"+a.Name, b.Namespace+"/"+b.Name)
	})
	return found
}

func (t *tool) describeClassCommand() *cobra.Command {
	var flags targetFlags
	command := &cobra.Command{
		Use:   "class NAME",
		Short: "Show the variables of a ClusterClass, its clusters, and the progress of a change",
		Example: `  slipway describe class small
  slipway describe class shared/small`,
		Args: oneName("class"),
		RunE: func(command *cobra.Command, arguments []string) error {
			return t.describeClass(command.Context(), flags, arguments[0])
		},
		ValidArgsFunction: t.completeNames(&flags, classKind),
	}
	flags.addFlags(command)
	return command
}

func (t *tool) describeClass(ctx context.Context, flags targetFlags, name string) error {
	m, err := t.connect(ctx, flags)
	if err != nil {
		return err
	}
	class, err := t.findClass(ctx, m, classFlags{class: name}, m.namespace)
	if err != nil {
		return err
	}
	clusters := &clusterv1.ClusterList{}
	if err := m.listVisible(ctx, clusters, m.namespace); err != nil {
		return fmt.Errorf("list Clusters: %w", err)
	}
	state := diagnosis.ClassState(class)
	if class.ResourceVersion == "" {
		state = "built in; the controllers create it for the first Cluster that uses it"
	}
	fmt.Fprintf(t.out, "ClusterClass %s/%s: %s\n", class.Namespace, class.Name, state)
	for _, condition := range class.Status.Conditions {
		if condition.Message != "" && condition.Type != clusterv1.ReconcilingCondition {
			fmt.Fprintf(t.out, "  %s is %s: %s\n", terminal.EscapeLine(condition.Type), condition.Status, terminal.EscapeLine(condition.Message))
		}
	}
	deployments, pools := topology.WorkerClasses(class)
	if len(deployments) > 0 {
		fmt.Fprintf(t.out, "Classes of workers: %s\n", terminal.EscapeLine(strings.Join(deployments, ", ")))
	}
	if len(pools) > 0 {
		fmt.Fprintf(t.out, "Classes of pools: %s\n", terminal.EscapeLine(strings.Join(pools, ", ")))
	}
	if len(topology.VariablesOf(class)) > 0 {
		fmt.Fprintln(t.out)
		if err := writeTable(t.out, variableRows(class)); err != nil {
			return err
		}
	}
	used := clustersOf(class, clusters.Items)
	if len(used) == 0 {
		if class.Namespace != m.namespace {
			name = class.Namespace + "/" + class.Name
		}
		fmt.Fprintf(t.out, "\nNo cluster uses it. Create one with: slipway create cluster demo%s --class %s --wait\n", operations.NamespaceFlag(m.namespace), shell.Quote(name))
		return nil
	}
	fmt.Fprintln(t.out)
	return writeTable(t.out, classClusterRows(used))
}

func variableRows(class *clusterv1.ClusterClass) [][]string {
	rows := [][]string{{"VARIABLE", "TYPE", "DEFAULT", "REQUIRED", "DESCRIPTION"}}
	for _, variable := range topology.VariablesOf(class) {
		rows = appendVariable(rows, variable.Name, variable.Schema.OpenAPIV3Schema, ptr.Deref(variable.Required, false), disclosure.IsPublic(class, variable.Name), 0)
	}
	return rows
}

// appendVariable adds a variable and the fields of objects, down to two levels.
func appendVariable(rows [][]string, name string, schema clusterv1.JSONSchemaProps, required, public bool, level int) [][]string {
	const maxLevel = 2
	value := "-"
	if schema.Default != nil {
		value = defaultText(schema, public)
	}
	kind := schema.Type
	if schema.Type == "array" && schema.Items != nil {
		kind = "array of " + schema.Items.Type
	}
	rows = append(rows, []string{name, orDash(kind), value, map[bool]string{true: "yes", false: "no"}[required], schema.Description})
	if level == maxLevel {
		return rows
	}
	fields := make([]string, 0, len(schema.Properties))
	for field := range schema.Properties {
		fields = append(fields, field)
	}
	slices.Sort(fields)
	for _, field := range fields {
		rows = appendVariable(rows, name+"."+field, schema.Properties[field], slices.Contains(schema.Required, field), public, level+1)
	}
	return rows
}

// defaultText returns the default of a variable as JSON. Like any value of a variable, it may be a secret.
func defaultText(schema clusterv1.JSONSchemaProps, public bool) string {
	var value any
	if public || slices.ContainsFunc(schema.Enum, func(member clusterv1.JSON) bool { return bytes.Equal(member.Raw, schema.Default.Raw) }) {
		return string(schema.Default.Raw)
	}
	_ = utiljson.Unmarshal(schema.Default.Raw, &value) // the server stores only JSON
	text, _ := json.Marshal(plan.Redactor{}.Variable(value))
	return strings.ReplaceAll(string(text), strconv.Quote(plan.Redacted), plan.Redacted)
}

func classClusterRows(clusters []*clusterv1.Cluster) [][]string {
	rows := [][]string{{"CLUSTER", "VERSION", "AVAILABLE", "REVISION", "STATE"}}
	for _, cluster := range clusters {
		available, state := "Unknown", "-"
		if condition := conditions.Find(cluster.Status.Conditions, clusterv1.AvailableCondition); condition != nil {
			available = string(condition.Status)
		}
		if condition := conditions.Find(cluster.Status.Conditions, clusterv1.TopologyReconciledCondition); condition != nil {
			state = condition.Reason
			if condition.Message != "" {
				state += ": " + condition.Message
			}
		}
		revision := cluster.Annotations[topology.RevisionAnnotation]
		if done := cluster.Annotations[topology.DoneRevisionAnnotation]; done != revision && done != "" {
			revision = done + " -> " + revision
			if state == clusterv1.ReconcileSucceededReason {
				state = clusterv1.RollingOutReason
			}
		}
		rows = append(rows, []string{cluster.Namespace + "/" + cluster.Name, cluster.Spec.Topology.Version, available, orDash(revision), state})
	}
	return rows
}
