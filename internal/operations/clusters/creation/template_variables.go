// SPDX-License-Identifier: Apache-2.0

package creation

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/management/components"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/redaction"
)

// The variables that clusterctl sets from its arguments.
const (
	nameVariable          = "CLUSTER_NAME"
	namespaceVariable     = "NAMESPACE"
	versionVariable       = "KUBERNETES_VERSION"
	controlPlanesVariable = "CONTROL_PLANE_MACHINE_COUNT"
	workersVariable       = "WORKER_MACHINE_COUNT"
)

// variableFlags are the flags that set variables.
var variableFlags = map[string]string{
	versionVariable: "kubernetes-version", controlPlanesVariable: "control-plane-machine-count", workersVariable: "worker-machine-count",
}

// variables belong to a template and its class.
type variables struct {
	// set has the values of flags, which take precedence over environment.
	set         map[string]string
	environment func(string) (string, bool)
	// optional has all variables, with true for the ones with a default. values has the ones with a value.
	optional map[string]bool
	values   map[string]string
}

// assignment does not match most secrets that lack their name, such as base64 with its padding.
var assignment = regexp.MustCompile(`(?s)^([A-Za-z_]\w*)=([^=].*)?$`)

func (r TemplateRequest) variables(environment func(string) (string, bool)) (variables, error) {
	v := variables{
		set: map[string]string{}, environment: environment, optional: map[string]bool{},
		values: map[string]string{nameVariable: r.Name, namespaceVariable: r.Namespace},
	}
	for name, value := range map[string]any{versionVariable: r.Version, controlPlanesVariable: r.ControlPlanes, workersVariable: r.Request.Workers} {
		if r.Given(variableFlags[name]) {
			v.set[name] = fmt.Sprint(value)
		}
	}
	for _, one := range r.Values {
		parts := assignment.FindStringSubmatch(one)
		if parts == nil {
			return v, operations.UsageErrorf("--set: write it as NAME=VALUE, such as AWS_REGION=eu-west-1")
		}
		switch _, twice := v.set[parts[1]]; {
		case parts[1] == nameVariable || parts[1] == namespaceVariable:
			return v, operations.UsageErrorf("--set %s: the name of the cluster and --namespace set this variable; omit it", parts[1])
		case twice:
			return v, operations.UsageErrorf("--set %s: another flag sets this variable too; omit one of them", parts[1])
		}
		v.set[parts[1]] = parts[2]
	}
	return v, nil
}

// use adds the variables of a template, with clusterctl's precedence and defaults.
func (v variables) use(template components.Template) {
	for name, optional := range template.Variables {
		earlier, seen := v.optional[name]
		v.optional[name] = optional && (earlier || !seen)
		value, found := v.set[name]
		if !found {
			value, found = v.environment(name)
		}
		switch name {
		case nameVariable, namespaceVariable:
		case controlPlanesVariable:
			v.values[name] = cmp.Or(value, "1")
		case workersVariable:
			v.values[name] = cmp.Or(value, "0")
		case versionVariable: // a default of the template is as unlikely to have a machine image as ours
			v.optional[name] = false
			if value != "" {
				v.values[name] = value
			}
		default:
			if found {
				v.values[name] = value
			}
		}
	}
}

func (v variables) has(name string) bool {
	_, found := v.optional[name]
	return found
}

// unused returns the variables of flags that no template has.
func (v variables) unused() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(v.set)), v.has)
}

func (v variables) missing() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(v.optional)), func(name string) bool {
		_, found := v.values[name]
		return found || v.optional[name]
	})
}

func (v variables) withMissing(value string) map[string]string {
	values := maps.Clone(v.values)
	for _, name := range v.missing() {
		values[name] = value
	}
	return values
}

// complete refuses unknown and missing variables, and copies the version and the numbers to spec.
func (v variables) complete(r TemplateRequest, spec *Spec, file string) (err error) {
	if unused := v.unused(); len(unused) > 0 {
		name := unused[0]
		if flag := variableFlags[name]; flag != "" && r.Given(flag) {
			return operations.UsageErrorf("--%s: %s has no variable %s; omit the flag, or choose another --flavor", flag, file, name)
		}
		others := slices.DeleteFunc(slices.Sorted(maps.Keys(v.optional)), func(name string) bool { return name == nameVariable || name == namespaceVariable })
		return operations.UsageErrorf("--set: %s has no variable %s; it has: %s", file, shownName(name, v.set[name]), cmp.Or(strings.Join(others, ", "), "none"))
	}
	if missing := v.missing(); len(missing) > 0 {
		advice := "export them as the provider's documentation describes, or pass each with --set NAME=VALUE"
		if slices.Contains(missing, versionVariable) {
			advice += ". --kubernetes-version sets " + versionVariable + ": choose a version for which the provider has a machine image"
		}
		return operations.UsageErrorf("these variables of %s have no value: %s; %s", file, strings.Join(missing, ", "), advice)
	}
	origin := func(name string) string {
		if r.Given(variableFlags[name]) {
			return "--" + variableFlags[name]
		}
		return name
	}
	if v.has(versionVariable) {
		if spec.Version, err = operations.ParseVersionFlag(origin(versionVariable), v.values[versionVariable]); err != nil {
			return err
		}
		v.values[versionVariable] = spec.Version
	}
	for _, count := range []struct {
		name  string
		least int64
		into  *int32
	}{{controlPlanesVariable, 1, &spec.ControlPlanes}, {workersVariable, 0, &spec.Workers}} {
		if !v.has(count.name) {
			continue
		}
		number, err := strconv.ParseInt(v.values[count.name], 10, 32)
		if err != nil || number < count.least || number > maxMachines {
			return operations.UsageErrorf("%s: use a number from %d to %d", origin(count.name), count.least, maxMachines)
		}
		*count.into, v.values[count.name] = int32(number), strconv.FormatInt(number, 10) // YAML reads 010 as 8
	}
	return nil
}

// shownName hides a name that may be a key in base64 with one byte of padding.
func shownName(name, value string) string {
	if value == "" && name != strings.ToUpper(name) {
		return "of that name"
	}
	return name
}

// minHidden is the length below which a value occurs in other texts by chance.
const minHidden = 4

// replacer returns a Replacer that puts ${NAME} in the place of the chosen values, also of their lines, and as Go quotes them.
func (v variables) replacer(chosen func(name string) bool) *strings.Replacer {
	var pairs [][2]string
	for name, value := range v.values {
		fromCommandLine := name == nameVariable || name == namespaceVariable || variableFlags[name] != ""
		isBoolean := value == "true" || value == "false"
		if fromCommandLine || isBoolean || !chosen(name) {
			continue
		}
		for _, text := range append(strings.Split(value, "\n"), value) {
			quoted := strconv.Quote(text)
			for _, form := range []string{text, quoted[1 : len(quoted)-1], strings.Trim(text, "\"' \t\r")} {
				if len(strings.TrimSpace(form)) >= minHidden {
					pairs = append(pairs, [2]string{strings.TrimSpace(form), "${" + name + "}"})
				}
			}
		}
	}
	slices.SortFunc(pairs, func(a, b [2]string) int { return cmp.Or(len(b[0])-len(a[0]), slices.Compare(a[:], b[:])) })
	var list []string
	for _, pair := range pairs {
		list = append(list, pair[:]...)
	}
	return strings.NewReplacer(list...)
}

// HideText removes the values of all variables and Secrets from a message of a parser or a server, which quote rejected values.
func (t *Rendered) HideText(text string) string {
	learner := redaction.NewLearner()
	for name, value := range t.values {
		if isCredential(name) {
			learner.Learn(value)
		}
	}
	for _, object := range t.Objects {
		for _, field := range []string{"data", "stringData"} {
			if isSecret(object) {
				entries, _ := object.Object[field].(map[string]any)
				for _, value := range entries {
					learner.Learn(fmt.Sprint(value))
				}
			}
		}
	}
	return learner.Redactor().Text(t.replacer(func(string) bool { return true }).Replace(text))
}

// Hide is HideText for an error.
func (t *Rendered) Hide(err error) error { return errors.New(t.HideText(operations.ErrorText(err))) }

var (
	credentialName = regexp.MustCompile(`PASSW|PASSPHRASE|(^|_)(PASS|PWD?)(_|$)|SECRET|TOKEN|CREDENTIAL|(API|ACCESS|PRIVATE|AUTH|LICENSE)_?KEY|CLOUDS?_YAML`)
	referenceName  = regexp.MustCompile(`_(NAME|NAMESPACE|REF|TTL)$`)
)

func isCredential(variable string) bool {
	variable = strings.ToUpper(variable)
	return credentialName.MatchString(variable) && !referenceName.MatchString(variable)
}

func isSecret(object *unstructured.Unstructured) bool {
	return object.GetAPIVersion() == "v1" && object.GetKind() == "Secret"
}

// Printable returns objects of the template without Secrets, and with ${NAME} in the place of credentials. The notes name both.
func (t *Rendered) Printable(objects []*unstructured.Unstructured) (shown []*unstructured.Unstructured, notes []string) {
	credentials := t.replacer(isCredential)
	for _, object := range objects {
		if isSecret(object) {
			notes = append(notes, fmt.Sprintf("Secret %s is not printed; if you apply this output, also create that Secret.", object.GetName()))
			continue
		}
		changed := false
		shown = append(shown, &unstructured.Unstructured{Object: mapScalars(object.Object, func(value any) any {
			text := credentials.Replace(fmt.Sprint(value))
			if text == fmt.Sprint(value) {
				return value
			}
			changed = true
			return text
		}).(map[string]any)})
		if changed {
			notes = append(notes, fmt.Sprintf("%s %s has credentials, which are printed as ${NAME}; fill them in before you apply this output.",
				object.GetKind(), shown[len(shown)-1].GetName()))
		}
	}
	return shown, notes
}

func mapScalars(value any, change func(any) any) any {
	switch value := value.(type) {
	case map[string]any:
		fields := make(map[string]any, len(value))
		for name, inner := range value {
			fields[name] = mapScalars(inner, change)
		}
		return fields
	case []any:
		items := make([]any, len(value))
		for i, item := range value {
			items[i] = mapScalars(item, change)
		}
		return items
	case nil:
		return nil
	}
	return change(value)
}
