// SPDX-License-Identifier: Apache-2.0

package helmchild

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
	valuesutil "helm.sh/helm/v4/pkg/chart/common/util"
	chartv2 "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	releasecommon "helm.sh/helm/v4/pkg/release/common"
	releasev1 "helm.sh/helm/v4/pkg/release/v1"

	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// load unpacks the chart in memory, where links lead nowhere, and merges the values.
func (o *operation) load() error {
	if err := cmp.Or(o.loadValues(), o.loadChart()); err != nil {
		return helm.WithReason(helm.ReasonChartInvalid, err)
	}
	return nil
}

func (o *operation) loadValues() (err error) {
	if o.values, err = loader.LoadValues(strings.NewReader(o.Values)); err != nil {
		return fmt.Errorf("read the values: %w", err)
	}
	for i, text := range o.SecretValues {
		values, err := loader.LoadValues(strings.NewReader(text))
		if err != nil {
			// The parser's message can quote the text.
			if line := foreign.YAMLLine(err.Error()); line > 0 {
				return fmt.Errorf("entry %d of valuesFrom is no map in YAML: check its line %d", i+1, line)
			}
			return fmt.Errorf("entry %d of valuesFrom is no map in YAML: check its content", i+1)
		}
		o.hidden.addExcept(values, nil)
		for _, revision := range o.history {
			o.hidden.addReplaced(revision.Config, values)
		}
		o.values = loader.MergeMaps(o.values, values)
	}
	return nil
}

func (o *operation) loadChart() (err error) {
	if o.chart, err = loader.LoadArchive(bytes.NewReader(o.Payload)); err != nil {
		return fmt.Errorf("read the chart: %w", err)
	}
	if o.chart.Metadata.Type == "library" {
		return fmt.Errorf("chart %s is a library, which cannot be installed", o.chart.Name())
	}
	for _, needed := range o.chart.Metadata.Dependencies {
		if !slices.ContainsFunc(o.chart.Dependencies(), func(c *chartv2.Chart) bool { return c.Name() == needed.Name }) {
			return fmt.Errorf("the chart lacks its dependency %s; build it with helm package --dependency-update", needed.Name)
		}
	}
	return dropOpenSchemas(o.chart)
}

// dropOpenSchemas removes each schema that refers to another document, because Helm would read that file or URL. A refusal
// would exclude the many charts that refer to Kubernetes' schemas. Helm's own compiler finds all forms of references.
func dropOpenSchemas(chart *chartv2.Chart) error {
	if chart.Schema != nil {
		const location = "file:///values.schema.json" // as in Helm
		var outside refusingLoader
		compiler := jsonschema.NewCompiler()
		compiler.UseLoader(&outside)
		schema, err := jsonschema.UnmarshalJSON(bytes.NewReader(chart.Schema))
		if err == nil {
			err = compiler.AddResource(location, schema)
		}
		if err == nil {
			_, err = compiler.Compile(location)
		}
		if outside.called {
			chart.Schema = nil
		} else if err != nil {
			return fmt.Errorf("values.schema.json of chart %s: %w", chart.Name(), err)
		}
	}
	for _, dependency := range chart.Dependencies() {
		if err := dropOpenSchemas(dependency); err != nil {
			return err
		}
	}
	return nil
}

type refusingLoader struct{ called bool }

func (l *refusingLoader) Load(string) (any, error) {
	l.called = true
	return nil, errors.ErrUnsupported
}

func (o *operation) unchanged() bool {
	return len(o.history) > 0 && o.history[0].Info.Status == releasecommon.StatusDeployed && o.sameInputs(o.history[0])
}

// sameInputs does not compare manifests, because templates can be random.
func (o *operation) sameInputs(revision *releasev1.Release) bool {
	values := o.values
	if o.reusesValues() {
		values = valuesutil.CoalesceTables(copyMaps(values), copyMaps(revision.Config))
	}
	return revision.Chart.Name() == o.chart.Name() && revision.Chart.Metadata.Version == o.chart.Metadata.Version &&
		cmp.Or(revision.Labels[digestLabel], o.shortDigest()) == o.shortDigest() && maps.Equal(templates(revision.Chart), templates(o.chart)) &&
		reflect.DeepEqual(copyMaps(values), copyMaps(revision.Config))
}

// copyMaps never returns nil.
func copyMaps(values map[string]any) map[string]any {
	copied := map[string]any{}
	for key, value := range values {
		if nested, ok := value.(map[string]any); ok {
			value = copyMaps(nested)
		}
		copied[key] = value
	}
	return copied
}

func templates(chart *chartv2.Chart) map[string]string {
	texts := map[string]string{}
	for _, file := range chart.Templates {
		texts[file.Name] = string(file.Data)
	}
	return texts
}
