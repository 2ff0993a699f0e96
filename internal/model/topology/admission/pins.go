// SPDX-License-Identifier: Apache-2.0

package admission

import (
	"fmt"

	admissionv1 "k8s.io/api/admissionregistration/v1"

	"github.com/slipway-project/slipway/internal/model/versions"
)

// groupsOf returns an expression for the groups of workers of a Cluster, each with its name and its version, which can be empty.
func groupsOf(cluster string) string {
	const list = `%s.spec.topology.?workers.?machine%[2]ss.orValue([]).map(g,
		{"name": "Machine%[2]s " + string(g.name), "version": string(g.?version.orValue(""))})`
	return "(" + fmt.Sprintf(list, cluster, "Deployment") + " + " + fmt.Sprintf(list, cluster, "Pool") + ")"
}

// release leaves out the suffixes of providers, which have no order.
func release(version string) string {
	return `semver(` + version + `.find("[0-9]+[.][0-9]+[.][0-9]+"))`
}

// pinsPolicy keeps pinned workers within the supported skew. It also refuses to remove a pin that still delays an upgrade, because an
// outdated manifest would then replace the machines.
func pinsPolicy() policy {
	const pinned = `"spec.topology.workers pins " + x.name + " to " + x.version`
	pin, target := release("g.version"), release("variables.version")
	return policy{
		name: "slipway-topology-pins", resource: "clusters", action: admissionv1.Deny,
		match: `has(object.spec.topology) && has(oldObject.spec.topology) && object.spec.topology != oldObject.spec.topology && ` + isActive,
		variables: []admissionv1.Variable{
			variable("version", `string(object.spec.topology.version)`), variable("oldVersion", `string(oldObject.spec.topology.version)`),
			variable("groups", groupsOf("object")), variable("oldPins", groupsOf("oldObject")+`.filter(g, g.version != "")`),
			variable("changed", `variables.groups.filter(g, g.version != "" && (variables.version != variables.oldVersion || !(g in variables.oldPins)))`),
			variable("ahead", fmt.Sprintf(`variables.changed.filter(g, %s.isGreaterThan(%s))`, pin, target)),
			variable("behind", fmt.Sprintf(`variables.changed.filter(g, %s.minor() + %d < %s.minor())`, pin, versions.MaxKubeletSkew, target)),
			variable("removed", fmt.Sprintf(`variables.oldPins.filter(g, variables.groups.exists(n, n.name == g.name && n.version == "") &&
				%[1]s.isLessThan(%[2]s) && %[1]s.isLessThan(%[3]s))`, pin, target, release("variables.oldVersion"))),
		},
		validations: []admissionv1.Validation{
			none("ahead", "pinned workers cannot be newer than the control plane",
				pinned+` + ", and workers cannot be newer than the control plane: raise spec.topology.version, or correct the version of the group"`),
			none("behind", "pinned workers are too old for spec.topology.version",
				fmt.Sprintf(`%s + ", more than %d minor versions behind " + variables.version + ": upgrade the group first"`, pinned, versions.MaxKubeletSkew)),
			none("removed", "upgrade pinned workers before you remove their version",
				pinned+` + ", and without that it would be upgraded: set its version to " + variables.oldVersion + " before you remove it"`),
		},
	}
}
