// SPDX-License-Identifier: Apache-2.0

package classes

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// deliberate is a difference that Slipway has on purpose.
type deliberate struct {
	id string
	// explanation is a part of the sentence in docs/concepts/class-rules.md that explains it.
	explanation string
	matches     func(d difference) bool
}

var deliberateDifferences = []deliberate{
	{"own-annotations", "annotations that begin with `slipway.dev/`", func(d difference) bool {
		return d.aspect == aspectObject && d.upstream == "" && strings.HasPrefix(d.path, "/metadata/annotations/slipway.dev/")
	}},
	{"generated-names", "Generated names of templates and of a pool's objects, and shortened names", func(d difference) bool {
		shortened := len(d.slipway) == len(`""`)+63 && len(d.upstream) == len(d.slipway) && d.upstream[:50] == d.slipway[:50]
		return d.path == "/metadata/name" && (shortened || strings.HasSuffix(d.role, " infrastructure") || strings.HasSuffix(d.role, " bootstrap"))
	}},
	{"version-as-written", "`spec.topology.version` stays as it was written", func(d difference) bool {
		return d.path == "/spec/topology/version" && d.upstream == `"v`+strings.TrimPrefix(d.slipway, `"`)
	}},
	{"stated-defaults", "Other defaults are visible in a MachineDeployment", func(d difference) bool {
		return d.role == "MachineDeployment" && (strings.HasPrefix(d.path, "/spec/rollout/strategy/rollingUpdate") && d.slipway == "" ||
			d.upstream == "" && (d.path == "/spec/template/spec/deletion" && d.slipway == `{"nodeDeletionTimeoutSeconds":10}` ||
				d.path == "/spec/template/spec/deletion/nodeDeletionTimeoutSeconds" && d.slipway == "10"))
	}},
	{"replicas-stay", "A number of machines that is removed from the topology stays", func(d difference) bool {
		return d.path == "/spec/replicas" && (d.upstream == "" && d.role == controlPlaneRole && get(d.inputs.Cluster, "/spec/topology/controlPlane/replicas") == nil ||
			d.upstream == "1" && (d.role == "MachineDeployment" && d.lacksReplicas(deploymentsOfCluster) || d.role == "MachinePool" && d.lacksReplicas(poolsOfCluster)))
	}},
	{"autoscaler-minimum", "The autoscaler's minimum reaches new workers a moment later", func(d difference) bool {
		return d.path == "/spec/replicas" && d.isProbe("new workers for the autoscaler") && d.upstream == "3" && d.slipway == "1"
	}},
	{"path-outside-spec", "A path such as `/special` is refused", func(d difference) bool {
		return d.aspect == aspectRefusal && d.isProbe("path that begins with spec") && strings.Contains(d.slipway, "must start with /spec")
	}},
	{"exact-integers", "Integers stay exact", func(d difference) bool {
		return d.aspect == aspectObject && d.upstream != "" && (withFloats(d.upstream) == withFloats(d.slipway) ||
			strings.HasSuffix(d.path, "/integer_printed_with_d") && d.slipway == `"2"` || strings.HasSuffix(d.path, "/type_of_an_integer") && d.slipway == `"int64 true"`)
	}},
	{"empty-builtins", "`builtin` has empty objects", func(d difference) bool {
		empty := (d.upstream == "" || d.upstream == `"null"`) && (d.slipway == "{}" || d.slipway == `"{}"`)
		return empty && fromBuiltins.MatchString(d.path) || d.acceptsMore("from a missing network", "from missing annotations")
	}},
	{"max-in-flight", "`maxInFlight` in a Cluster leaves the checks of the class in place", func(d difference) bool {
		return d.role == "MachineDeployment health check" && slices.ContainsFunc(listAt(d.inputs.Cluster, deploymentsOfCluster), func(workers any) bool {
			remediation, _ := get(workers, "/healthCheck/remediation").(object)
			return get(workers, "/healthCheck/checks") == nil && len(remediation) == 1 && remediation["maxInFlight"] != nil
		})
	}},
	{"rollout-after", "`rollout.after` in a Cluster leaves the strategy of the class in place", func(d difference) bool {
		return d.role == "MachineDeployment" && strings.HasPrefix(d.path, "/spec/rollout/strategy") && slices.ContainsFunc(listAt(d.inputs.Cluster, deploymentsOfCluster), func(workers any) bool {
			return get(workers, "/rollout/after") != nil && get(workers, "/rollout/strategy") == nil
		})
	}},
	{"pool-bootstrap", "get a new bootstrap configuration when it changes", func(d difference) bool {
		return d.aspect == aspectReplacement && d.role == "MachinePool" && d.upstream == "" && d.slipway == "bootstrap"
	}},
	{"template-metadata", "`spec.template.metadata` of a machine's template changes in place", func(d difference) bool {
		others := slices.DeleteFunc(strings.Split(d.upstream, ", "), func(cause string) bool { return strings.HasSuffix(cause, sameSpec) })
		return d.aspect == aspectReplacement && d.slipway == strings.Join(others, ", ")
	}},
	{"scaling-during-upgrades", "Groups that wait for their upgrade are scaled at once", func(d difference) bool {
		return d.role == "MachineDeployment" && d.path == "/spec/replicas" && d.isProbe("changes during a held upgrade") && d.slipway == "9"
	}},
	{"upgrade-step", "`topology.internal.cluster.x-k8s.io/upgrade-step`", func(d difference) bool {
		return d.slipway == "" && strings.HasSuffix(d.path, "/annotations/topology.internal.cluster.x-k8s.io/upgrade-step")
	}},
	{"outdated-default", "A stored default that a changed schema refuses is replaced", func(d difference) bool {
		return d.acceptsMore("default outside a stricter schema")
	}},
	{"exact-patches", "Patches apply as written", func(d difference) bool {
		return d.aspect == aspectObject && (d.isProbe("remove spec") && d.role == infrastructureRole && d.slipway == "null" ||
			d.isProbe("patch of the machine template") && strings.HasPrefix(d.path, "/spec/machineTemplate/") && d.upstream == "" ||
			strings.HasSuffix(d.path, "/from_two_indexes") && d.upstream == "["+d.slipway+"]")
	}},
	{"defaults-in-lists", "Defaults in items of lists are not in the Cluster's spec", func(d difference) bool {
		_, inVariable, found := strings.Cut(d.path, "/variables/")
		if _, inValue, isOverride := strings.Cut(inVariable, "/value"); isOverride {
			inVariable = inValue
		}
		return found && d.role == clusterRole && d.slipway == "" && listIndex.MatchString(inVariable)
	}},
	{"kept-default", "a default that an apply removes returns with its value", func(d difference) bool { return d.aspect == aspectKeptDefault }},
	{"empty-output", "A template without output leaves its field unset", func(d difference) bool {
		return d.aspect == aspectObject && d.upstream == "null" && d.slipway == "" && d.isProbe("empty template", "only a comment") ||
			d.aspect == aspectReplacement && d.slipway == "" && d.isProbe("empty template", "only a comment") ||
			d.acceptsMore("empty template for a list", "empty template for a string", "empty template in the control plane") ||
			d.isProbe("empty template for an item") && strings.Contains(d.slipway, "no value for the item")
	}},
	{"defaults-of-providers", "even if the provider's CRD sets it again", func(d difference) bool {
		return d.aspect == aspectReplacement && d.upstream == "" && strings.HasSuffix(d.slipway, sameSpec) && d.isProbe("empty template for a default")
	}},
	{"other-machines", "A class can change the kind of its machines and of their bootstrap configurations", func(d difference) bool {
		return d.acceptsMore("other kind of machines", "other kind of bootstrap", "removed machines of the control plane")
	}},
	{"patched-metadata", "A patch of `/spec/template/metadata` keeps the labels and annotations of the class and the Cluster", func(d difference) bool {
		return (d.role == controlPlaneRole || strings.HasPrefix(d.role, "MachinePool ")) && d.upstream == "" &&
			(strings.HasPrefix(d.path, "/metadata/labels/") || strings.HasPrefix(d.path, "/metadata/annotations/")) &&
			strings.Contains(toJSON(get(d.inputs.Class, "/spec/patches")), `"path":"/spec/template/metadata"`)
	}},
	{"reversed-range", "`unhealthyInRange: \"[3-1]\"` is refused", func(d difference) bool {
		return d.aspect == aspectRefusal && d.isProbe("reversed range") && strings.Contains(d.slipway, "unhealthyInRange has to go from")
	}},
	{"null-for-empty", "An object whose last field is removed can be `null`", func(d difference) bool {
		return d.aspect == aspectObject && d.upstream == "{}" && d.slipway == "null"
	}},
	{"empty-taints", "`taints: []` is accepted", func(d difference) bool { return d.acceptsMore("empty taints") }},
	{"unused-template", "A missing template stops only the Clusters that use it", func(d difference) bool {
		return d.acceptsMore("missing template of unused workers")
	}},
	{"pool-taints", "MachinePools can have taints", func(d difference) bool {
		return d.acceptsMore() && strings.Contains(d.upstream, "taints feature for MachinePools")
	}},
	{"builds", "Any build of the same release can follow", func(d difference) bool { return d.acceptsMore("later build", "earlier build") }},
	{"null-value", "`value: null` of a variable is refused", func(d difference) bool {
		return d.aspect == aspectRefusal && d.isProbe("null value") && (strings.Contains(d.slipway, "value: Required value") || strings.Contains(d.slipway, "the value is null"))
	}},
	{"lenient-templates", "Templates accept more", func(d difference) bool {
		return d.acceptsMore("negative repeat", "negative indent", "integer compared with an integer", "integer as an argument", "enabledIf with invalid YAML")
	}},
	{"real-cost", "Rules are limited by their real cost", func(d difference) bool { return d.acceptsMore("expensive rule") }},
	{"lenient-patches", "Patches accept more", func(d difference) bool {
		return d.acceptsMore("add below a missing parent", "add at index 1", "replace at an index", "remove at an index", "replace below an index", "number as a key",
			"add spec", "from builtin classRef", "from one label", "from one network", "patch named inline")
	}},
	{"impure-functions", "Functions for time, random numbers and keys", func(d difference) bool {
		return d.aspect == aspectRefusal && d.upstream == "" && impureFunction.MatchString(d.slipway)
	}},
}

var (
	fromBuiltins   = regexp.MustCompile(`/(builtin\w+/metadata|clusterMetadata)/annotations$|/clusterNetwork$`)
	impureFunction = regexp.MustCompile(`function "((must)?[tT]oDate|must(DateM|_date_m)odify|unixEpoch|ago|shuffle|randInt|bcrypt|htpasswd|encryptAES|derivePassword|buildCustomCert|gen\w+)" not defined`)
	number         = regexp.MustCompile(`\d+(\.\d+)?e\+\d+|\d{7,}`)
)

// withFloats writes the large numbers in a text as upstream's templates do.
func withFloats(text string) string {
	return number.ReplaceAllStringFunc(text, func(digits string) string {
		value, _ := strconv.ParseFloat(digits, 64) // the pattern matches only numbers
		return fmt.Sprint(value)
	})
}

// acceptsMore reports whether only upstream refuses the edit, which must be one of some probes, if any are given.
func (d difference) acceptsMore(probes ...string) bool {
	return d.aspect == aspectRefusal && d.slipway == "" && (len(probes) == 0 || d.isProbe(probes...))
}

// lacksReplicas reports whether a group in a list of the Cluster states no number of machines.
func (d difference) lacksReplicas(list string) bool {
	return slices.ContainsFunc(listAt(d.inputs.Cluster, list), func(workers any) bool { return get(workers, "/replicas") == nil })
}

func (d difference) isProbe(probes ...string) bool {
	name, _, _ := strings.Cut(d.edit, ", then")
	return slices.Contains(probes, name)
}

// explain returns the id of the deliberate difference that matches; empty if there is none.
func explain(d difference) string {
	for _, known := range deliberateDifferences {
		if known.matches(d) {
			return known.id
		}
	}
	return ""
}

func TestDeliberateDifferencesAreDocumented(t *testing.T) {
	text, err := os.ReadFile("../../../docs/concepts/class-rules.md")
	if err != nil {
		t.Fatal(err)
	}
	manual := strings.Join(strings.Fields(string(text)), " ")
	for _, known := range deliberateDifferences {
		if known.explanation == "" || !strings.Contains(manual, known.explanation) {
			t.Errorf("docs/concepts/class-rules.md does not explain the difference %q: it lacks %q", known.id, known.explanation)
		}
	}
}
