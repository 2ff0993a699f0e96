// SPDX-License-Identifier: Apache-2.0

package mutant

// chartMutants are defects of the waves of charts.
var chartMutants = []Mutant{
	{
		Name: "chart-forgets-failure", Invariant: "a broken chart reaches one Cluster", Step: "deletes the failed Cluster",
		Description: "a failure leaves with its Cluster",
		File:        "internal/controllers/helmchartproxy/plan_waves.go",
		Old:         "actions := p.Record",
		New:         "actions := p.Record[:0]",
	},
}
