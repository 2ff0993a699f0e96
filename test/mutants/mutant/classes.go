// SPDX-License-Identifier: Apache-2.0

package mutant

// classMutants are defects of clusters with a ClusterClass.
var classMutants = []Mutant{
	{
		Name: "class-labels-rotate", Invariant: "changed labels of a class replace no machine", Step: "changes labels in the class", Scenario: "a class that is edited, deleted and restored",
		Description: "changed labels in a template make another template of machines",
		File:        "internal/model/topology/compare.go",
		Old:         `path := []string{"spec", "template", "metadata"}`,
		New:         `path := []string{"spec", "metadata"}`,
	},
	{
		Name: "class-shows-value", Invariant: "no secret is exposed", Step: "sets a secret variable", Scenario: "mistakes in a secret variable",
		Description: "the message about an unknown variable contains its value",
		File:        "internal/model/topology/variables.go",
		Old:         `name, definedNames(r.class))`,
		New:         `fmt.Sprint(name, given), definedNames(r.class))`,
	},
	{
		Name: "class-never-updates", Invariant: "the clusters converge", Step: "upgrades the topology", Scenario: "restarts during an upgrade by class",
		Description: "existing objects do not follow their class",
		File:        "internal/controllers/clustertopology/plan.go",
		Old:         "if topology.NeedsApply(existing, wanted) {",
		New:         "if existing.GetName() == \"\" {",
	},
	{
		Name: "class-waves-overlap", Invariant: "a wave never exceeds its size", Step: "changes the control planes of the class", Scenario: "waves with restarts, taken back",
		Description: "a wave starts before the last cluster of the previous one is complete",
		File:        "internal/controllers/clusterclass/plan_revisions.go",
		Old:         "case done != p.revision || m.Unhealthy:",
		New:         "case m.Unhealthy:",
	},
	{
		Name: "class-keeps-templates", Invariant: "a class leaves no orphans", Step: "dies between two templates", Scenario: "a crash between two templates",
		Description: "unused templates of workers are kept",
		File:        "internal/controllers/clustertopology/plan_workers.go",
		Old:         "case slices.Contains(c.UsedTemplates, template.GetName()):",
		New:         "case len(c.UsedTemplates) > 0:",
	},
}
