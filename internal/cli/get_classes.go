// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

func (t *tool) getClassesCommand() *cobra.Command {
	return t.listCommand(&cobra.Command{
		Use: "classes [NAME...]", Aliases: []string{"class", "clusterclasses"}, Short: "List ClusterClasses",
		Example: "  slipway get classes --all-namespaces\n  slipway get class small -o yaml",
	}, listedKind{
		kind: classKind, empty: &clusterv1.ClusterClassList{}, plural: "classes", rows: classRows,
		none: func(context.Context, *lister) string {
			return "No classes; apply one, such as examples/class, or see all with: slipway get classes --all-namespaces"
		},
	})
}

func classRows(ctx context.Context, l *lister, objects []client.Object) ([][]string, error) {
	clusters := &clusterv1.ClusterList{}
	if err := l.m.listVisible(ctx, clusters, l.m.namespace); err != nil {
		return nil, fmt.Errorf("list Clusters: %w", err)
	}
	rows := [][]string{{"NAMESPACE", "NAME", "CLUSTERS", "VARIABLES", "STATE", "AGE", "LABELS"}}
	const narrow = 6
	for _, class := range valuesOf[clusterv1.ClusterClass](objects) {
		rows = append(rows, []string{
			class.Namespace, class.Name, strconv.Itoa(len(clustersOf(&class, clusters.Items))), strconv.Itoa(len(topology.VariablesOf(&class))),
			diagnosis.ClassState(&class), age(l.now(), class.CreationTimestamp.Time), labels.Set(class.Labels).String(),
		})
	}
	return selectColumns(rows, narrow, true, l.output.format == formatWide), nil
}
