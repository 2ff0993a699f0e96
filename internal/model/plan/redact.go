// SPDX-License-Identifier: Apache-2.0

package plan

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Redacted replaces values that may be secret, because plans are logged.
const Redacted = "(not shown)"

const (
	coreGroup = "cluster.x-k8s.io"
	// ownedLabel marks the objects of a ClusterClass, and their clones.
	ownedLabel = "topology.cluster.x-k8s.io/owned"
)

// Redactor hides the values of charts and of variables in one object, and all that a patch of a ClusterClass may have filled from them.
// Any of them can be a password. Booleans, numbers, versions, members of enums and names of objects are harmless.
type Redactor struct {
	kind schema.GroupKind
	// patched is true if patches of a class can reach the object.
	patched bool
	// EnumMembers are further harmless texts.
	EnumMembers []string
}

// RedactorFor returns the Redactor for one or more states of an object.
func RedactorFor(states ...*unstructured.Unstructured) Redactor {
	var r Redactor
	for _, object := range states {
		r.kind = object.GroupVersionKind().GroupKind()
		_, owned := object.GetLabels()[ownedLabel]
		r.patched = r.patched || owned && r.kind.Group != coreGroup
	}
	return r
}

// Value returns a copy of the value at a path, without its secrets. Paths have no elements for the items of lists.
func (r Redactor) Value(path []string, value any) any {
	return r.walk(path, value, func(string) {})
}

// Variable is Value for the value of a variable.
func (r Redactor) Variable(value any) any {
	r.kind = schema.GroupKind{Group: coreGroup, Kind: "Cluster"}
	return r.Value([]string{"variables", "value"}, value)
}

func (r Redactor) walk(path []string, value any, hidden func(string)) any {
	switch value := value.(type) {
	case map[string]any:
		shown := make(map[string]any, len(value))
		for name, inner := range value {
			shown[name] = r.walk(append(slices.Clip(path), name), inner, hidden)
		}
		return shown
	case []any:
		shown := make([]any, len(value))
		for i, inner := range value {
			shown[i] = r.walk(path, inner, hidden)
		}
		return shown
	case string:
		if r.hides(path, value) {
			hidden(value)
			return Redacted
		}
	}
	return value
}

var (
	// harmlessText matches versions, booleans and the empty text.
	harmlessText = regexp.MustCompile(`^(v?[0-9]+\.[0-9]+(\.[0-9]+(-(alpha|beta|rc)?\.?[0-9]+)?)?|true|false|)$`)
	// copyAnnotation matches the annotations that hold a copy of the spec, or of parts of it.
	copyAnnotation = regexp.MustCompile(`^slipway\.dev/variables$|last-applied-configuration$|v1beta1-fields$|^v1beta2\.slipway\.dev/`)
	// harmlessField matches the last two elements of the paths of names and of the APIs' own enums.
	harmlessField = regexp.MustCompile(`(?:[rR]ef|[rR]eferences|[sS]ecret|Args|Envs|Volumes) (?:name|namespace|key|uid)$|` +
		` (?:apiVersion|apiGroup|kind|clusterName|customImage|[a-zA-Z]*ecretName|conditionType|polarity|effect|propagation|encryptionAlgorithm|imagePullPolicy|pathType|encoding|contentFormat)$|` +
		`^(?:strategy type|(?:spec|kubeadmConfigSpec) format|metadata (?:name|namespace|uid|resourceVersion|finalizers))$|^(?:labels|annotations) \S*(?:cluster\.x-k8s\.io|slipway\.dev)/`)
)

func (r Redactor) hides(path []string, text string) bool {
	if len(path) < 2 || harmlessText.MatchString(text) || slices.Contains(r.EnumMembers, text) {
		return false
	}
	parent, field := path[len(path)-2], path[len(path)-1]
	var inVariables []string
	if at := slices.Index(path, "variables"); at >= 0 {
		inVariables = path[at+1:]
	}
	switch {
	case parent == "annotations" && copyAnnotation.MatchString(field):
		return true
	case r.kind.Group == "addons."+coreGroup && strings.HasPrefix(r.kind.Kind, "Helm"):
		return parent == "spec" && (field == "values" || field == "valuesTemplate" || field == "repoURL" && strings.ContainsAny(text, "@?"))
	case r.kind.Group != coreGroup:
		return r.patched && !harmlessField.MatchString(parent+" "+field)
	case r.kind.Kind == "ClusterClass":
		return slices.Contains(inVariables, "default") || slices.Contains(inVariables, "example")
	}
	return len(inVariables) > 0 && !slices.Contains([]string{"name", "overrides.name"}, strings.Join(inVariables, "."))
}

// patchValue returns the value of an operation without its secrets. A Patch does not show whether a class made its object.
// Settings of a control plane also reach the workload cluster, but not its Nodes.
func patchValue(ref Ref, pointer string, value any) any {
	var path []string
	for _, element := range strings.Split(pointer, "/")[1:] {
		if _, err := strconv.Atoi(element); err != nil && element != "-" {
			path = append(path, strings.ReplaceAll(element, "~1", "/"))
		}
	}
	r := Redactor{kind: ref.GroupKind(), patched: !strings.HasPrefix(pointer, "/metadata") && ref.Kind != "Node"}
	return r.Value(path, value)
}

var (
	quotedText = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
	// dumpedValue is how server-side apply prints a value of a wrong type.
	dumpedValue = regexp.MustCompile(`, got &.*`)
)

// RedactError removes the secrets of an object from an error about it, because API servers and webhooks quote rejected
// values. It returns the error itself if that has none.
func RedactError(err error, object *unstructured.Unstructured) error {
	if err == nil {
		return nil
	}
	if text := RedactText(err.Error(), object); text != err.Error() {
		return redactedError{error: err, text: text}
	}
	return err
}

// RedactText is RedactError for a message.
func RedactText(text string, object *unstructured.Unstructured) string {
	var secrets []string
	RedactorFor(object).walk(nil, object.Object, func(secret string) { secrets = append(secrets, secret) })
	if len(secrets) == 0 {
		return text
	}
	// Shorter texts also occur by chance.
	const minPart, minUnquoted = 4, 8
	text = quotedText.ReplaceAllStringFunc(text, func(quoted string) string {
		part, err := strconv.Unquote(quoted)
		reveals := func(secret string) bool {
			return part == secret || len(part) >= minPart && strings.Contains(secret, part)
		}
		if err != nil || part == object.GetName() || !slices.ContainsFunc(secrets, reveals) {
			return quoted
		}
		return Redacted
	})
	slices.SortFunc(secrets, func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) })
	for _, secret := range secrets {
		if len(secret) >= minUnquoted && !strings.Contains(object.GetName(), secret) {
			text = strings.ReplaceAll(text, secret, Redacted)
		}
	}
	return dumpedValue.ReplaceAllString(text, "")
}
