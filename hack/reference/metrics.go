// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"go/ast"
	"maps"
	"regexp"
	"slices"
	"strings"
)

type metric struct {
	name, kind, help string
	labels           []string
}

var (
	metricName = regexp.MustCompile(`^slipway_\w+$`)
	metricKind = regexp.MustCompile(`(?i)counter|gauge|histogram|summary`)
)

func metricsPage(s *source) (string, error) {
	metrics, err := findMetrics(s)
	var controllers, network page
	controllers.block("# Metrics")
	controllers.block("## Controllers")
	controllers.block("`slipway up` and `slipway controllers` serve these metrics at `/metrics` of `--metrics-bind-address`, " +
		"together with the metrics of controller-runtime and Go, such as `workqueue_depth`.")
	network.block("## Pod network")
	network.block("The agent of the default Pod network serves these metrics on each node, at `/metrics` of its `--health-address`.")
	for _, p := range []*page{&controllers, &network} {
		p.table("Metric", "Type", "Labels", "Meaning")
	}
	for _, name := range slices.Sorted(maps.Keys(metrics)) {
		m, p := metrics[name], &controllers
		if strings.HasPrefix(name, "slipway_network_") {
			p = &network
		}
		p.row(code(name), m.kind, codeList(m.labels), prose(m.help))
	}
	return controllers.String() + network.String(), err
}

// findMetrics fails for a name without a declaration that it can read, so that no metric is left out unseen.
func findMetrics(s *source) (map[string]metric, error) {
	metrics := map[string]metric{}
	var names []ast.Node
	for _, file := range s.files {
		for node := range ast.Preorder(file) {
			if m := declaredMetric(node); metricName.MatchString(m.name) && m.kind != "" && m.help != "" {
				metrics[m.name] = m
			} else if metricName.MatchString(literal(node)) {
				names = append(names, node)
			}
		}
	}
	var err error
	for _, node := range names {
		if _, found := metrics[literal(node)]; !found {
			err = errors.Join(err, fmt.Errorf("%s: metric %s needs its help text and labels as literals beside its name", s.set.Position(node.Pos()), literal(node)))
		}
	}
	return metrics, err
}

// declaredMetric reads a call of prometheus.New..., an engine.Gauge, or a row {name, type, help, ...} of the Pod network's agent.
func declaredMetric(node ast.Node) metric {
	switch node := node.(type) {
	case *ast.CallExpr:
		if len(node.Args) == 0 {
			break
		}
		if options, ok := node.Args[0].(*ast.CompositeLit); ok {
			var labels ast.Expr
			if len(node.Args) > 1 {
				labels = node.Args[1]
			}
			return metricOf(options, labels)
		}
	case *ast.CompositeLit:
		if lastName(node.Type) == "Gauge" {
			return metricOf(node, keyed(node, "Labels"))
		}
		if len(node.Elts) >= 3 {
			return metric{name: literal(node.Elts[0]), kind: metricKind.FindString(literal(node.Elts[1])), help: literal(node.Elts[2])}
		}
	}
	return metric{}
}

func metricOf(options *ast.CompositeLit, labels ast.Expr) metric {
	m := metric{name: literal(keyed(options, "Name")), help: literal(keyed(options, "Help"))}
	m.kind = strings.ToLower(metricKind.FindString(lastName(options.Type)))
	if list, ok := labels.(*ast.CompositeLit); ok {
		for _, label := range list.Elts {
			m.labels = append(m.labels, literal(label))
		}
	}
	if labels != nil && len(m.labels) == 0 || slices.Contains(m.labels, "") {
		return metric{}
	}
	return m
}
