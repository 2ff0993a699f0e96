// SPDX-License-Identifier: Apache-2.0

package charts

import (
	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/helm"
	"github.com/slipway-project/slipway/internal/model/records"
)

// Resolved is the answer of a repository, and the value of helmv1.ResolvedAnnotation.
type Resolved struct {
	Version string `json:"version"`
	Digest  string `json:"digest,omitempty"`
	// For identifies the repository, the chart and the version or range in the spec.
	For string `json:"for"`
}

// Valid implements records.Record.
func (r Resolved) Valid() bool { return r.Version != "" }

// NewResolved ties an answer to the current spec.
func NewResolved(chart *helmv1.HelmChartProxy, answer helm.Chart) Resolved {
	return Resolved{Version: answer.Version, Digest: answer.Digest, For: Hash(chart.Spec.RepoURL, chart.Spec.ChartName, chart.Spec.Version)}
}

// ResolvedOf returns the version for the releases of a chart. Until the repository has answered, that is the one in the spec, and known is false.
func ResolvedOf(chart *helmv1.HelmChartProxy) (_ Resolved, known bool) {
	asked := NewResolved(chart, helm.Chart{Version: chart.Spec.Version})
	if record, err := records.Decode[Resolved](chart.Annotations[helmv1.ResolvedAnnotation]); err == nil && record.For == asked.For {
		return record, true
	}
	return asked, false
}
