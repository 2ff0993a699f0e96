// SPDX-License-Identifier: Apache-2.0

package helmchartproxy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/templates"
)

// maxWork limits the templates of all Clusters of a chart to about five seconds.
const maxWork = 50_000_000

// reads spares most charts the objects of providers.
func reads(chart *helmv1.HelmChartProxy, role string) bool {
	_, actions, _ := strings.Cut(chart.Spec.ValuesTemplate, "{{")
	return strings.Contains(actions, role)
}

// renderValues sets Values or Problem of the targets. Only Helm's limited process parses the result, because YAML can expand.
func renderValues(ctx context.Context, reader engine.Reader, chart *helmv1.HelmChartProxy, targets []Target) {
	text, work := chart.Spec.ValuesTemplate, 0
	template, invalid := templates.ParseGeneralExact("valuesTemplate", text)
	render := func(cluster *clusterv1.Cluster) (string, error) {
		switch {
		case !strings.Contains(text, "{{"): // plain values may be longer than a template
			return text, nil
		case invalid != nil:
			return "", invalid
		case work > maxWork:
			return "", errors.New("it takes too long for all Clusters together; use fewer loops")
		}
		data, err := templateData(ctx, reader, chart, cluster)
		if err != nil {
			return "", err
		}
		values, err := template.ExecuteUntil(ctx.Done(), data)
		work += template.Work()
		return values, err
	}
	for i, target := range targets {
		if !target.Selected || !target.initialized() {
			continue
		}
		var err error
		if targets[i].Values, err = render(target.Cluster); err != nil {
			targets[i].Problem = err.Error()
		}
	}
}

func templateData(ctx context.Context, reader engine.Reader, chart *helmv1.HelmChartProxy, cluster *clusterv1.Cluster) (map[string]any, error) {
	data := map[string]any{clusterv1.ClusterKind: stableFields(plan.LiveObject(clusterKind, cluster))}
	refs := []contract.Ref{contract.RefFrom(cluster.Spec.ControlPlaneRef), contract.RefFrom(cluster.Spec.InfrastructureRef)}
	for i, role := range []string{roleControlPlane, roleInfrastructure} {
		if refs[i].IsZero() || !reads(chart, role) {
			continue
		}
		object, err := reader.Contract(ctx, role, refs[i], cluster.Namespace)
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", refs[i], err)
		}
		data[role] = stableFields(object.Unstructured)
	}
	return data, nil
}

// stableFields returns a copy without the metadata that each write or a move changes, because other values upgrade the release.
func stableFields(object *unstructured.Unstructured) map[string]any {
	fields := maps.Clone(object.Object)
	delete(fields, "metadata")
	stable := &unstructured.Unstructured{Object: runtime.DeepCopyJSON(fields)}
	stable.SetNamespace(object.GetNamespace())
	stable.SetName(object.GetName())
	stable.SetLabels(object.GetLabels())
	stable.SetAnnotations(object.GetAnnotations())
	stable.SetUID(lifecycle.FirstUID(object))
	stable.SetCreationTimestamp(lifecycle.Created(object))
	return stable.Object
}
