// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
	"github.com/slipway-project/slipway/internal/operations/changes"
	"github.com/slipway-project/slipway/internal/operations/inspection/fleet"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

func (t *tool) getChartsCommand() *cobra.Command {
	return t.listCommand(&cobra.Command{
		Use: "charts [NAME...]", Aliases: []string{"chart", "helmchartproxies"}, Short: "List Helm charts",
		Example: "  slipway get charts --all-namespaces",
	}, listedKind{
		kind: charts.ChartKind, empty: &helmv1.HelmChartProxyList{}, plural: "charts", rows: chartRows,
		none: func(context.Context, *lister) string { return "No charts; apply one, such as examples/charts.yaml" },
	})
}

func chartRows(_ context.Context, l *lister, objects []client.Object) ([][]string, error) {
	rows := [][]string{{"NAMESPACE", "NAME", "CHART", "VERSION", "CLUSTERS", "STATE", "AGE", "MESSAGE"}}
	const narrow = 7
	for _, chart := range valuesOf[helmv1.HelmChartProxy](objects) {
		state, message := readyState(&chart, chart.Status.Conditions)
		rows = append(rows, []string{
			chart.Namespace, chart.Name, orDash(chart.Spec.ChartName), orDash(chart.Spec.Version), strconv.Itoa(len(chart.Status.MatchingClusters)), state,
			age(l.now(), chart.CreationTimestamp.Time), message,
		})
	}
	return selectColumns(rows, narrow, true, l.output.format == formatWide), nil
}

func readyState(object client.Object, all []metav1.Condition) (state, message string) {
	described := fleet.DescribeChart(object, all)
	return described.State, described.Message
}

func (t *tool) describeChartCommand() *cobra.Command {
	var flags targetFlags
	command := &cobra.Command{
		Use: "chart NAME", Short: "Show the release of a Helm chart on each cluster", Example: "  slipway describe chart shop", Args: oneName("chart"),
		RunE: func(command *cobra.Command, arguments []string) error {
			m, key, err := t.findChart(command.Context(), flags, arguments[0])
			if err != nil {
				return err
			}
			return t.describeChart(command.Context(), m, key)
		},
		ValidArgsFunction: t.completeNames(&flags, charts.ChartKind),
	}
	flags.addFlags(command)
	return command
}

func (t *tool) findChart(ctx context.Context, flags targetFlags, name string) (m *managementCluster, key client.ObjectKey, err error) {
	if m, err = t.connect(ctx, flags); err == nil {
		key.Namespace, err = t.findNamespace(ctx, m, charts.ChartKind, name, harmlessUse)
	}
	key.Name = name
	if err == nil {
		_, err = m.getObject(ctx, charts.ChartKind, key)
	}
	return m, key, err
}

func (t *tool) describeChart(ctx context.Context, m *managementCluster, key client.ObjectKey) error {
	chart, releases := &helmv1.HelmChartProxy{}, &helmv1.HelmReleaseProxyList{}
	if err := cmp.Or(m.client.Get(ctx, key, chart),
		m.client.List(ctx, releases, client.InNamespace(key.Namespace), client.MatchingLabels{helmv1.HelmChartProxyLabel: key.Name})); err != nil {
		return fmt.Errorf("read HelmChartProxy %s and its releases: %w", key, err)
	}
	state, message := readyState(chart, chart.Status.Conditions)
	fmt.Fprintf(t.out, "%s\n\n", terminal.EscapeLine(strings.TrimSuffix(fmt.Sprintf("HelmChartProxy %s: %s: %s", key, state, message), ": ")))
	rows := [][]string{{"CLUSTER", "VERSION", "REVISION", "STATE", "MESSAGE"}}
	for _, release := range releases.Items {
		state, message := readyState(&release, release.Status.Conditions)
		rows = append(rows, []string{release.Spec.ClusterRef.Name, orDash(release.Spec.Version), fmt.Sprint(release.Status.Revision), state, message})
	}
	return writeTable(t.out, rows)
}

func (t *tool) chartStatus(ctx context.Context, flags targetFlags, name string, watch bool, deadline time.Time) error {
	m, key, err := t.findChart(ctx, flags, name)
	if err != nil {
		return err
	} else if !watch {
		return t.describeChart(ctx, m, key)
	}
	return changes.Planner{Client: m.client, Now: t.now}.AwaitChart(ctx, key, deadline, func(state string) { fmt.Fprintln(t.err, state) })
}
