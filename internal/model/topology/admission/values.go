// SPDX-License-Identifier: Apache-2.0

package admission

import (
	"encoding/json"
	"fmt"

	admissionv1 "k8s.io/api/admissionregistration/v1"

	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// valuesOf returns an expression for the variables of a topology with all overrides.
func valuesOf(topology string) string {
	return fmt.Sprintf(`%[1]s.?variables.orValue([]) + ([%[1]s.?controlPlane.orValue({})] + %[1]s.?workers.?machineDeployments.orValue([]) + %[1]s.?workers.?machinePools.orValue([]))
		.map(p, p.?variables.?overrides.orValue([])).flatten()`, topology)
}

// problem describes why the value c.v violates the schema c.s; empty if it does not. Rules that depend on defaults, such as an
// enum of objects, are left to the controller.
const problem = `
	has(c.s.type) && !(c.s.type == "string" ? type(c.v) == string : c.s.type == "boolean" ? type(c.v) == bool : c.s.type == "array" ? type(c.v) == list :
		c.s.type == "object" ? type(c.v) == map : type(c.v) == int || type(c.v) == double) ? "must be of type " + string(c.s.type) :
	type(c.v) == map ? (c.s.?required.orValue([]).filter(f, !(f in c.v) && !c.s.?properties[?f].?default.hasValue()).map(f, "must have the field " + string(f)) +
		(has(c.s.additionalProperties) || c.s[?"x-kubernetes-preserve-unknown-fields"].orValue(false) ? [] :
			c.v.filter(f, !(f in c.s.?properties.orValue({}))).map(f, "the schema has no field " + string(f))) + [""])[0] :
	type(c.v) == list ? (size(c.v) < c.s.?minItems.orValue(0) ? "must have at least " + string(c.s.minItems) + " items" :
		has(c.s.maxItems) && size(c.v) > c.s.maxItems ? "must have at most " + string(c.s.maxItems) + " items" : "") :
	size(c.s.?enum.orValue([])) > 0 && !(c.v in c.s.enum) ? "must be one of " + c.s.enum.map(e, string(e)).join(", ") :
	type(c.v) == string ? (size(c.v) < c.s.?minLength.orValue(0) ? "must have at least " + string(c.s.minLength) + " characters" :
		has(c.s.maxLength) && size(c.v) > c.s.maxLength ? "must have at most " + string(c.s.maxLength) + " characters" :
		has(c.s.pattern) && !c.v.matches(c.s.pattern) ? "must match " + string(c.s.pattern) : "") :
	type(c.v) == bool ? "" :
	has(c.s.minimum) && c.v < c.s.minimum ? "must be at least " + string(c.s.minimum) :
	has(c.s.maximum) && c.v > c.s.maximum ? "must be at most " + string(c.s.maximum) : ""`

// childrenOf returns an expression for the fields and items of some values, each with its name n, value v and schema s. CEL has no
// recursion, so each level needs a variable.
func childrenOf(level string) string {
	return level + `.map(c, type(c.v) == map ? c.v.filter(f, f in c.s.?properties.orValue({})).map(f, {"n": dyn(c.n + "." + f), "v": dyn(c.v[f]), "s": dyn(c.s.properties[f])}) :
		type(c.v) == list && has(c.s.items) && !c.s[?"x-kubernetes-preserve-unknown-fields"].orValue(false) ? c.v.map(i, {"n": dyn(c.n + "[]"), "v": dyn(i), "s": dyn(c.s.items)}) : []).flatten()`
}

// addedVariables returns an expression for the variables that a built-in class gets from the controllers when a Cluster uses one.
func addedVariables() string {
	byClass := map[string][]string{}
	for _, class := range builtin.Current {
		byClass[class] = builtin.AddedVariables(class)
	}
	text, _ := json.Marshal(byClass) // it has only strings
	return string(text) + `[?string(params.metadata.name)].orValue([])`
}

// valueVariables define the lists unknown, missing and invalid.
func valueVariables() []admissionv1.Variable {
	return []admissionv1.Variable{
		variable("defined", `dyn(params.spec).?variables.orValue([])`),
		variable("oldValues", valuesOf("variables.before")),
		// The controller replaces stored defaults that another class does not accept.
		variable("defaults", `oldObject == null ? "" : oldObject.metadata.?annotations[?"`+topology.VariablesAnnotation+`"].orValue("")`),
		variable("storedValues", valuesOf("dyn(oldObject.spec.topology)")),
		variable("changed", "("+valuesOf("variables.after")+`).filter(v, !(v in variables.oldValues) &&
			!(variables.defaults.contains(v.name + '":{') && v in variables.storedValues))`),
		// The controller checks the variables of extensions.
		variable("unknown", `dyn(params.spec).?patches.orValue([]).exists(p, p.?external.?discoverVariablesExtension.hasValue()) ? [] :
			variables.changed.filter(v, !variables.defined.exists(d, d.name == v.name) && !(v.name in `+addedVariables()+`))`),
		variable("missing", `variables.defined.filter(d, d.required && !has(d.schema.openAPIV3Schema.default) && !variables.after.?variables.orValue([]).exists(v, v.name == d.name) &&
			(variables.joins || variables.before.?variables.orValue([]).exists(v, v.name == d.name))).map(d, d.name)`),
		variable("level1", `variables.changed.map(v, variables.defined.filter(d, d.name == v.name).map(d, {"n": dyn(v.name), "v": dyn(v.value), "s": dyn(d.schema.openAPIV3Schema)})).flatten()`),
		variable("level2", childrenOf("variables.level1")),
		variable("level3", childrenOf("variables.level2")),
		variable("invalid", `(variables.level1 + variables.level2 + variables.level3).filter(c, c.v != null).map(c, [`+problem+`].filter(p, p != "").map(p,
			string(c.n) + ((type(c.v) == int || type(c.v) == double) && c.s.?type.orValue("") in ["integer", "number"] && !has(c.s.format) ? " = " + string(c.v) : "") + ": " + p)).flatten()`),
	}
}
