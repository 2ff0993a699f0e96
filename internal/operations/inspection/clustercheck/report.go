// SPDX-License-Identifier: Apache-2.0

package clustercheck

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Status is the outcome of one check.
type Status string

// Only Failed makes the whole check fail.
const (
	Passed  Status = "passed"
	Failed  Status = "failed"
	Skipped Status = "skipped"
	Warning Status = "warning"
)

// Report is the output of slipway check cluster.
type Report struct {
	Namespace string   `json:"namespace"`
	Cluster   string   `json:"cluster"`
	Passed    bool     `json:"passed"`
	Seconds   float64  `json:"seconds"`
	Checks    []Result `json:"checks"`
}

// Result is one line of a report.
type Result struct {
	Name    string `json:"name"`
	Status  Status `json:"status"`
	Message string `json:"message"`
	// Advice has the likely cause of a failure, or the way to get a skipped check.
	Advice string `json:"advice,omitempty"`
	// Nodes has all nodes on which the check fails; Message names only a few.
	Nodes []string `json:"nodes,omitempty"`
}

// Named returns the names of the checks that have a status.
func (r Report) Named(status Status) (names []string) {
	for _, check := range r.Checks {
		if check.Status == status {
			names = append(names, check.Name)
		}
	}
	return names
}

func passed(format string, values ...any) Result {
	return Result{Status: Passed, Message: fmt.Sprintf(format, values...)}
}

// failed has the advice unless the error shows a cause outside of the check's subject.
func failed(err error, advice string) Result {
	switch {
	case errors.Is(err, errExec):
		advice = kubeletAdvice
	case errors.Is(err, errImage):
		advice = "Copy an image with busybox to the nodes with `slipway image load IMAGE --cluster NAME`, or choose one that they can pull, and pass it as --image."
	case errors.Is(err, errNoResult):
		advice = "A slow cluster needs a longer --timeout. " + advice
	}
	return Result{Status: Failed, Message: addons.Excerpt(err.Error()), Advice: advice}
}

// problems has an error for each node on which a check fails.
type problems map[string]error

func (p problems) result(success Result, advice string) Result {
	if len(p) == 0 {
		return success
	}
	nodes := slices.Sorted(maps.Keys(p))
	result := failed(fmt.Errorf("on %s: %w", nodes[0], p[nodes[0]]), advice)
	result.Nodes = nodes
	if len(nodes) > 1 {
		result.Message += "; it also fails on " + plan.JoinFirst(nodes[1:], 3, ", ")
	}
	return result
}
