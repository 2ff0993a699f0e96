// SPDX-License-Identifier: Apache-2.0

package charts

import (
	"cmp"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/records"
)

// maxReleaseName is Helm's limit.
const maxReleaseName = 53

// Place names a release in its workload cluster.
type Place struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
}

func (p Place) String() string { return p.Namespace + "/" + p.Name }

// PlaceOf returns the place in the spec of a release.
func PlaceOf(release *helmv1.HelmReleaseProxy) Place {
	return PlaceFor(release.Spec.ReleaseSettings, cmp.Or(ChartOf(release), release.Name))
}

// PlaceFor fills in the defaults for the object with a name.
func PlaceFor(settings helmv1.ReleaseSettings, name string) Place {
	if len(name) > maxReleaseName {
		name = strings.TrimRight(name[:maxReleaseName-6], ".-") + "-" + Hash(name)[:5]
	}
	return Place{Namespace: cmp.Or(settings.ReleaseNamespace, metav1.NamespaceDefault), Name: cmp.Or(settings.ReleaseName, name)}
}

// HasOwnName reports whether only the object of a release knows its name: the add-on provider has generated it, or the chart had it earlier.
func HasOwnName(release *helmv1.HelmReleaseProxy, chart *helmv1.HelmChartProxy) bool {
	return chart.Spec.ReleaseName == "" && PlaceOf(release).Name != PlaceFor(chart.Spec.ReleaseSettings, chart.Name).Name
}

// Record is the value of helmv1.ReleaseAnnotation.
type Record struct {
	// Place is written before Helm runs. It differs from the spec until the release with the earlier name is uninstalled.
	Place
	// Restore is the ID of the last restore of etcd after which a release with InstallOnce was deployed.
	Restore int64 `json:"restore,omitempty"`
}

// Valid implements records.Record.
func (r Record) Valid() bool { return r.Namespace != "" && r.Name != "" }

// RecordOf returns the place of the spec if a release has no record yet.
func RecordOf(release *helmv1.HelmReleaseProxy) (Record, error) {
	if text, found := release.Annotations[helmv1.ReleaseAnnotation]; found {
		return records.Decode[Record](text)
	}
	return Record{Place: PlaceOf(release)}, nil
}
