// SPDX-License-Identifier: Apache-2.0

package charts

import (
	"strings"

	"github.com/Masterminds/semver/v3"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/internal/model/objects/records"
)

// TemplateAnnotation on a HelmReleaseProxy identifies the valuesTemplate of its values, so that dependent releases wait for an edit. The controllers write it.
const TemplateAnnotation = "slipway.dev/values-template"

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

// IsExact reports whether the spec of a chart names this version, and no range.
func (r Resolved) IsExact(chart *helmv1.HelmChartProxy) bool {
	return strings.TrimPrefix(r.Version, "v") == strings.TrimPrefix(chart.Spec.Version, "v")
}

// IsOlder compares two versions of a chart; false if one is invalid.
func IsOlder(a, b string) bool {
	left, errLeft := semver.NewVersion(a)
	right, errRight := semver.NewVersion(b)
	return errLeft == nil && errRight == nil && left.LessThan(right)
}

// TemplateOf returns the value of TemplateAnnotation; empty for plain values, which can be compared directly.
func TemplateOf(chart *helmv1.HelmChartProxy) string {
	if !strings.Contains(chart.Spec.ValuesTemplate, "{{") {
		return ""
	}
	return Hash(chart.Spec.ValuesTemplate)
}

// Outdated reports whether an edit of a chart, or of its content, has not reached a release yet.
func Outdated(release *helmv1.HelmReleaseProxy, chart *helmv1.HelmChartProxy, get Getter) bool {
	if Once(release) {
		return false
	}
	wanted, template := release.Spec, TemplateOf(chart)
	resolved, _ := ResolvedOf(chart)
	wanted.RepoURL, wanted.ChartName, wanted.Version = chart.Spec.RepoURL, chart.Spec.ChartName, resolved.Version
	if template == "" {
		wanted.Values = chart.Spec.ValuesTemplate
	}
	content, err := ReadContent(chart.Namespace, chart.Spec.ReleaseSettings, get)
	wanted.ContentDigest = content.Digest
	return err != nil || Mark(wanted) != Mark(release.Spec) || release.Annotations[TemplateAnnotation] != template
}
