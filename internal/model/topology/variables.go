// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"errors"
	"fmt"
	"maps"
	"strings"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/json"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// builtinName is the variable with values that describe the cluster.
const builtinName = "builtin"

// resolver validates the variables of one Cluster and adds their defaults.
type resolver struct {
	class       *clusterv1.ClusterClass
	definitions map[string]*clusterv1.ClusterClassVariable
	budget      schemaBudget
	// before is the record in the Cluster's annotations, after the one for the resolved values.
	before, after record
	lists         []StoredList
	secrets       *secrets
}

func newResolver(class *clusterv1.ClusterClass, cluster *clusterv1.Cluster) *resolver {
	r := &resolver{
		class: class, definitions: map[string]*clusterv1.ClusterClassVariable{}, secrets: newSecrets(), budget: newSchemaBudget(),
		before: recordOf(cluster), after: newRecord(),
	}
	for i := range class.Spec.Variables {
		r.definitions[class.Spec.Variables[i].Name] = &class.Spec.Variables[i]
	}
	return r
}

// variableList is the variables of a topology, or the overrides of one part of it.
type variableList struct {
	// part names the part; it is empty for the topology. path is the JSON pointer to the list in the Cluster.
	part, path string
	given      []clusterv1.ClusterVariable
}

func (l variableList) key(name string) string {
	if l.part == "" {
		return name
	}
	return l.part + ": " + name
}

// resolve returns the values in a list together with the inherited ones that it does not override.
func (r *resolver) resolve(list variableList, inherited map[string]any) (map[string]any, error) {
	if list.part != "" && len(list.given) == 0 {
		return inherited, nil
	}
	values, written := map[string]any{}, map[string]clusterv1.JSON{}
	maps.Copy(values, inherited)
	var names, problems []string
	for _, variable := range list.given {
		names, written[variable.Name] = append(names, variable.Name), variable.Value
	}
	for i := range r.class.Spec.Variables {
		if _, isGiven := written[r.class.Spec.Variables[i].Name]; !isGiven && list.part == "" {
			names = append(names, r.class.Spec.Variables[i].Name)
		}
	}
	stored, changed := StoredList{Path: list.path}, false
	for _, name := range names {
		var given any
		// The API server stores only valid JSON, and null has no text.
		if text, isGiven := written[name]; isGiven && json.Unmarshal(text.Raw, &given) != nil {
			if definition := r.definitions[name]; definition == nil || definition.Schema.OpenAPIV3Schema.Type != "object" {
				problems = append(problems, name+": the value is null: set one, or leave the variable out to get its default")
				continue
			}
			given = map[string]any{} // server-side apply leaves null when it removes the last field
		}
		value, inSpec, err := r.resolveOne(list.key(name), name, given)
		if errors.Is(err, errTooMuchWork) {
			return nil, fmt.Errorf("variables of ClusterClass %s: %w", r.class.Name, err)
		} else if err != nil {
			problems = append(problems, err.Error())
			continue
		}
		changed = changed || !sameJSON(inSpec, given)
		if value != nil {
			values[name], stored.Variables = value, append(stored.Variables, map[string]any{"name": name, "value": inSpec})
		}
	}
	if len(problems) > 0 {
		const most = 20
		return nil, fmt.Errorf("variables of ClusterClass %s: %s", r.class.Name, plan.JoinFirst(problems, most, "; "))
	}
	if changed {
		r.lists = append(r.lists, stored)
	}
	return values, nil
}

// resolveOne returns the value of a variable with its defaults; nil if it has none. inSpec is the form that the Cluster
// stores. Stored defaults that the class does not accept any more give way to its present ones, because no user has chosen them.
func (r *resolver) resolveOne(key, name string, given any) (value, inSpec any, err error) {
	refilled, filled := r.before.refill(key, given)
	value, err = r.check(key, name, refilled)
	if err != nil && len(r.before.Filled[key]) > 0 && !errors.Is(err, errTooMuchWork) {
		given, filled = without(given, filled), nil
		value, err = r.check(key, name, given)
	}
	if err == nil {
		r.after.addFilled(key, given, value, filled)
	}
	return value, forSpec(given, value), err
}

func (r *resolver) check(key, name string, given any) (any, error) {
	definition := r.definitions[name]
	if definition == nil {
		if given == nil {
			return nil, nil
		}
		return nil, fmt.Errorf("%s: the class has no such variable; %s", name, definedNames(r.class))
	}
	compiled, err := schemaOf(*definition)
	if err != nil {
		return nil, fmt.Errorf("%s: the schema of the variable is invalid: %w", name, err)
	}
	value, err := compiled.resolve(given, r.before.Accepted[key], &r.budget)
	switch {
	case err != nil:
		return nil, err
	case value == nil && definition.Required != nil && *definition.Required:
		return nil, fmt.Errorf("%s: the class requires this variable: set it in spec.topology.variables", name)
	case value != nil && compiled.comparesWithOld:
		r.after.Accepted[key] = value
	}
	if !compiled.harmless {
		r.secrets.addVariable(name, value)
	}
	return value, nil
}

func definedNames(class *clusterv1.ClusterClass) string {
	const most = 20
	if len(class.Spec.Variables) == 0 {
		return "it defines none"
	}
	names := make([]string, len(class.Spec.Variables))
	for i := range class.Spec.Variables {
		names[i] = class.Spec.Variables[i].Name
	}
	return "it defines " + plan.JoinFirst(names, most, ", ")
}

// variableAt returns a value inside the variables by a path such as ports[0].number.
func variableAt(values map[string]any, path string) (any, error) {
	var current any = values
	rest := path
	for rest != "" {
		name := rest
		if end := strings.IndexAny(rest, ".["); end >= 0 {
			name, rest = rest[:end], rest[end:]
		} else {
			rest = ""
		}
		if name != "" {
			fields, ok := current.(map[string]any)
			if !ok {
				return nil, fmt.Errorf("variable %s: the value before .%s is no object", path, name)
			}
			current, ok = fields[name]
			if !ok {
				return nil, fmt.Errorf("variable %s has no value: set it, or give it a default in the ClusterClass", path)
			}
		}
		var err error
		if current, rest, err = itemAt(current, path, rest); err != nil {
			return nil, err
		}
		rest = strings.TrimPrefix(rest, ".")
	}
	return current, nil
}

// itemAt follows indexes such as [0] at the start of rest.
func itemAt(current any, path, rest string) (any, string, error) {
	for strings.HasPrefix(rest, "[") {
		index := 0
		text, after, closed := strings.Cut(rest[1:], "]")
		if _, err := fmt.Sscanf(text, "%d", &index); err != nil || !closed || fmt.Sprint(index) != text {
			return nil, "", fmt.Errorf("variable %s: %q is no index: write it like ports[0]", path, "["+text)
		}
		items, ok := current.([]any)
		if !ok || index < 0 || index >= len(items) {
			return nil, "", fmt.Errorf("variable %s: there is no item [%d]", path, index)
		}
		current, rest = items[index], after
	}
	return current, rest, nil
}

func copyJSON(value any) any { return runtime.DeepCopyJSONValue(value) }

// sameJSON compares values as they are stored, where 1.0 equals 1.
func sameJSON(a, b any) bool {
	left, errLeft := json.Marshal(a)
	right, errRight := json.Marshal(b)
	return errLeft == nil && errRight == nil && string(left) == string(right)
}
