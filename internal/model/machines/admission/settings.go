// SPDX-License-Identifier: Apache-2.0

package admission

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
)

// settingPolicy is keys.Mistakes in CEL, for the annotations that a request adds or changes. Each warning names one of them.
func settingPolicy() []client.Object {
	var records, table []string
	for _, key := range keys.Annotations {
		if key.Role == keys.Record {
			records = append(records, strconv.Quote(key.Name))
			continue
		}
		pattern, on := "", slices.DeleteFunc(slices.Clone(keys.Kinds), func(kind string) bool { return !key.IsOn(kind) })
		if key.Type.Pattern != nil {
			pattern = key.Type.Pattern.String()
		}
		table = append(table, fmt.Sprintf(`%q: {"role": %q, "on": %q, "pattern": %q, "type": %q, "similar": %q}`,
			key.Name, key.Role, cmp.Or(strings.Join(on, ", "), key.On), pattern, key.Type.Text, key.SimilarPattern()))
	}
	first := func(among, wrong, message string) admissionv1.Validation {
		return admissionv1.Validation{
			Expression: fmt.Sprintf(`!%s.exists(k, %s)`, among, wrong), MessageExpression: fmt.Sprintf(`%s.map(k, %s, %s)[0]`, among, wrong, message),
		}
	}
	const meant = `variables.table.filter(name, k.matches(variables.table[name].similar))`
	policy, binding := warning(keys.Policy, clusterv1.GroupVersion, nil,
		first("variables.unknown", "size("+meant+") > 0", `"the annotation " + k + " is unknown; did you mean " + `+meant+`.join(" or ") + "?"`),
		first("variables.unknown", fmt.Sprintf("k.matches(%q) && size(%s) == 0", keys.OwnPattern, meant), `"the annotation " + k + " is unknown"`),
		first("variables.known", `!object.metadata.annotations[k].matches(variables.table[k].pattern)`,
			`"the value of the annotation " + k + " is not understood; set it to " + variables.table[k].type`),
		first("variables.known", `!(request.kind.kind in variables.table[k].on.split(", "))`,
			`"the annotation " + k + " has no effect here; it is for: " + variables.table[k].on`),
		first("object.metadata.?labels.orValue({})", fmt.Sprintf(`k in variables.table && variables.table[k].role == %q`, keys.Setting),
			"k + "+strconv.Quote(keys.IsLabel)),
	)
	policy.Spec.MatchConditions = []admissionv1.MatchCondition{{Name: "others", Expression: protection.ByOthers}}
	policy.Spec.Variables = []admissionv1.Variable{
		{Name: "table", Expression: "{" + strings.Join(table, ",\n") + "}"},
		{Name: "changed", Expression: `object.metadata.?annotations.orValue({}).filter(k, !k.contains("k8s.io/") && !k.contains("kubernetes.io/") && ` +
			`(oldObject == null || oldObject.metadata.?annotations[?k] != object.metadata.?annotations[?k]))`},
		{Name: "known", Expression: `variables.changed.filter(k, k in variables.table)`},
		{Name: "unknown", Expression: `variables.changed.filter(k, !(k in variables.table) && !(k in [` + strings.Join(records, ", ") + `]))`},
	}
	rule := &policy.Spec.MatchConstraints.ResourceRules[0]
	rule.APIVersions, rule.APIGroups = []string{"*"}, []string{
		clusterv1.GroupVersion.Group, controlplanev1.GroupVersion.Group, helmv1.GroupVersion.Group, maintenancev1.GroupVersion.Group, hostsv1.GroupVersion.Group,
	}
	for _, kind := range keys.Kinds {
		plural, _ := meta.UnsafeGuessKindToResource(schema.GroupVersionKind{Kind: kind})
		rule.Resources = append(rule.Resources, plural.Resource)
	}
	return []client.Object{policy, binding}
}
