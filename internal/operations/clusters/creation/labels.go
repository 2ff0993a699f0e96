// SPDX-License-Identifier: Apache-2.0

package creation

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations"
)

// parseLabels reads the values of --label, each a list of KEY=VALUE with commas.
func parseLabels(given []string) (map[string]string, error) {
	if len(given) == 0 {
		return nil, nil
	}
	labels := map[string]string{}
	for pair := range strings.SplitSeq(strings.Join(given, ","), ",") {
		key, value, found := strings.Cut(pair, "=")
		earlier, repeated := labels[key]
		switch problems := append(validation.IsQualifiedName(key), validation.IsValidLabelValue(value)...); {
		case !found:
			return nil, operations.UsageErrorf("--label: %q is not KEY=VALUE, such as env=prod", pair)
		case len(problems) > 0:
			return nil, operations.UsageErrorf("--label: %q is not a valid label: %s", pair, problems[0])
		case repeated && earlier != value:
			return nil, operations.UsageErrorf("--label: %s has two values; pass one", key)
		case key == clusterv1.ClusterNameLabel || strings.HasPrefix(key, "topology."+clusterv1.GroupVersion.Group+"/"):
			return nil, operations.UsageErrorf("--label: the controllers set %s; omit it", key)
		}
		labels[key] = value
	}
	return labels, nil
}

// keepLabels replaces the requested labels with the ones that an earlier creation has given to an existing Cluster: an apply without them
// would remove them. Labels of other writers are left out, because sharing them would make their next apply a conflict.
func keepLabels(object, live *unstructured.Unstructured) {
	var fields map[string]any
	for _, entry := range live.GetManagedFields() {
		if entry.Manager == string(operations.FieldOwner) && entry.Operation == metav1.ManagedFieldsOperationApply && entry.FieldsV1 != nil {
			text, _ := json.Marshal(entry.FieldsV1)
			_ = json.Unmarshal(text, &fields) // the server writes valid JSON
		}
	}
	own, _, _ := unstructured.NestedMap(fields, "f:metadata", "f:labels")
	kept := map[string]string{}
	if value, found := object.GetLabels()[NetworkLabel]; found { // KeepPodMetadata decides on it
		kept[NetworkLabel] = value
	}
	for key, value := range live.GetLabels() {
		if own["f:"+key] != nil && key != NetworkLabel {
			kept[key] = value
		}
	}
	object.SetLabels(nil)
	if len(kept) > 0 {
		object.SetLabels(kept)
	}
}

// labelNotes names the requested labels that an existing Cluster does not have.
func labelNotes(spec Spec, cluster metav1.Object) []string {
	var missing []string
	for _, key := range slices.Sorted(maps.Keys(spec.Labels)) {
		if value, found := cluster.GetLabels()[key]; !found || value != spec.Labels[key] {
			missing = append(missing, key+"="+spec.Labels[key])
		}
	}
	if len(missing) == 0 {
		return nil
	}
	return []string{"The cluster keeps its labels and does not get " + strings.Join(missing, ", ") + "; to change them, see: slipway apply --help"}
}
