// SPDX-License-Identifier: Apache-2.0

package conversion

import (
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

var (
	stringSchema  = props{Type: "string"}
	booleanSchema = props{Type: "boolean"}
	int32Schema   = props{Type: "integer", Format: "int32"}
)

// duration is text such as 5m in v1beta1, and a number of seconds in v1beta2.
type duration struct{}

// durationPattern accepts the syntax of time.ParseDuration, with few enough digits that the sum cannot overflow. Go clients
// cannot read a list that contains other text.
const durationPattern = `^[-+]?(0|([0-9]{1,6}(\.[0-9]*)?h)?([0-9]{1,7}(\.[0-9]*)?m)?([0-9]{1,9}(\.[0-9]*)?s)?([0-9]{1,9}(\.[0-9]*)?(ms|us|µs|ns))?)$`

func (duration) toStored(_ environment, old any) any {
	text, _ := old.(string)
	parsed, err := time.ParseDuration(text)
	if err != nil {
		return nil
	}
	if parsed > 0 && parsed < time.Second {
		return int64(1) // 0 means no limit
	}
	return max(min(int64(parsed/time.Second), math.MaxInt32), math.MinInt32)
}

func (duration) toOld(_ environment, stored any) any {
	seconds, ok := stored.(int64)
	if !ok {
		return nil
	}
	return (time.Duration(seconds) * time.Second).String()
}

func (duration) schema(props) props {
	return props{Type: "string", Pattern: durationPattern, MinLength: new(int64(1))}
}

func (duration) changes(string, string) []change { return nil }

// seconds is a duration that v1beta2 keeps below a parent, with the suffix Seconds.
func seconds(old, parent string) field {
	return converted(old, join(parent, old)+"Seconds", duration{})
}

// byName is a map in v1beta1, and in v1beta2 a list whose items have the key as their name.
type byName struct {
	// value is the field of an item that holds the map's value; empty if the other fields of the item are the value.
	value string
}

func (n byName) toStored(_ environment, old any) any {
	values, ok := old.(object)
	if !ok {
		return nil
	}
	items := []any{}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		item, _ := values[name].(object)
		if n.value != "" {
			item = object{n.value: values[name]}
		} else if item == nil {
			item = object{}
		}
		item["name"] = name
		items = append(items, item)
	}
	return items
}

func (n byName) toOld(_ environment, stored any) any {
	items, _ := stored.([]any)
	values := object{}
	for _, one := range items {
		item, _ := one.(object)
		name, named := take(item, "name").(string)
		if named && n.value == "" {
			values[name] = item
		} else if named && item[n.value] != nil {
			values[name] = item[n.value]
		}
	}
	return values
}

func (n byName) schema(stored props) props {
	value := *stored.Items.Schema
	delete(value.Properties, "name")
	if n.value != "" {
		value = value.Properties[n.value]
	}
	return props{Type: "object", AdditionalProperties: &apiextensionsv1.JSONSchemaPropsOrBool{Allows: true, Schema: &value}}
}

func (n byName) changes(old, stored string) []change {
	return []change{{old: old, stored: stored, advice: "a list of items with a name"}}
}

// group is the apiVersion of a reference in v1beta1, and its apiGroup in v1beta2. contractReference adds the version.
type group struct{}

func (group) toStored(_ environment, old any) any {
	apiVersion, _ := old.(string)
	name, _, _ := strings.Cut(apiVersion, "/")
	return name
}

func (group) toOld(_ environment, stored any) any { return stored }

func (group) schema(props) props { return stringSchema }

func (group) changes(string, string) []change { return nil }

// objectReferenceFields are the fields of Kubernetes' ObjectReference that no reference of v1beta2 has.
var objectReferenceFields = []field{
	removed("namespace", stringSchema, ""), removed("uid", stringSchema, ""), removed("resourceVersion", stringSchema, ""), removed("fieldPath", stringSchema, ""),
}

// reference returns the form of a reference to an object in the same namespace. Clients of v1beta1 expect the namespace
// in it.
func reference(differences ...field) *mapping {
	m := fields(objectReferenceFields, differences)
	m.afterToOld = func(e environment, old object) {
		if e.namespace != "" && old["name"] != nil {
			old["namespace"] = e.namespace
		}
	}
	return m
}

// contractReference returns the form of a reference whose version v1beta2 finds in the labels of the CRD.
func contractReference() *mapping {
	m := reference(converted("apiVersion", "apiGroup", group{}))
	addNamespace := m.afterToOld
	m.afterToOld = func(e environment, old object) {
		addNamespace(e, old)
		if kind := (schema.GroupKind{Group: getString(old, "apiVersion"), Kind: getString(old, "kind")}); kind.Group != "" {
			old["apiVersion"] = kind.Group + "/" + e.versions.of(kind)
		}
	}
	return m
}

func nodeReference() *mapping {
	m := fields(objectReferenceFields, []field{removed("apiVersion", stringSchema, ""), removed("kind", stringSchema, "")})
	m.afterToOld = func(_ environment, old object) { old["apiVersion"], old["kind"] = "v1", "Node" }
	return m
}
