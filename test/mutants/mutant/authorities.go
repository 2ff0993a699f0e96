// SPDX-License-Identifier: Apache-2.0

package mutant

// authorityMutants are defects of the rotation of certificate authorities.
var authorityMutants = []Mutant{
	{
		Name: "rotation-skips-pools", Invariant: "machines trust each other",
		Step: "rotates the authorities", Scenario: "rotation of the authorities with a pool",
		Description: "the Machines of a pool are not marked, and keep the old authority",
		File:        "internal/controllers/authorityrotation/plan_machines.go",
		Old:         "&& !machines.HasOutdatedAuthorities(machine) {",
		New:         "&& !machines.HasOutdatedAuthorities(machine) && !machines.InPool(machine) {",
	},
	{
		Name: "rotation-empties-pool", Invariant: "enough Machines stay available",
		Step: "rotates the authorities", Scenario: "rotation of the authorities with a pool",
		Description: "the next Machine of a pool is deleted before the last replacement is available",
		File:        "internal/controllers/authorityrotation/plan_pools.go",
		Old:         "machines.Unreachable(machine), !marked && !available:",
		New:         "machines.Unreachable(machine):",
	},
	{
		Name: "rotation-ends-early", Invariant: "the clusters converge",
		Step: "rotates the authorities", Scenario: "rotation of the authorities with a pool",
		Description: "the last step is left out, so the control plane still trusts the old authorities",
		File:        "internal/controllers/authorityrotation/plan.go",
		Old:         "if progress.Step < len(authorities.Steps()) {",
		New:         "if progress.Step+1 < len(authorities.Steps()) {",
	},
}
