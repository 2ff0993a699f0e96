// SPDX-License-Identifier: Apache-2.0

package mutant

// poolMutants are defects of MachinePools and of the provider's controller for pools.
var poolMutants = []Mutant{
	{
		Name: "pool-does-not-wait", Invariant: "enough Machines stay available",
		Step: "changes the image of the pool", Scenario: "stale caches during a rollout of a pool",
		Description: "a pool deletes an outdated host before its successor is available",
		File:        "internal/providers/pools/plan_scaledown.go",
		Old:         "len(s.outdated) + countAvailable(s.current) - s.replicas",
		New:         "len(s.outdated) + len(s.current) - s.replicas",
	},
	{
		Name: "pool-ignores-image", Invariant: "the clusters converge",
		Step: "changes the image of the pool", Scenario: "stale caches during a rollout of a pool",
		Description: "hosts with an earlier image count as up to date",
		File:        "internal/providers/pools/state.go",
		Old:         "backend.Docker.BootstrapTimeout = h.Spec.Backend.Docker.BootstrapTimeout",
		New:         "backend.Docker = h.Spec.Backend.Docker",
	},
	{
		Name: "pool-keeps-unhealthy", Invariant: "the clusters converge",
		Step: "an instance of a worker dies", Scenario: "dead machine of a pool",
		Description: "a MachinePool answers a health check, but does not delete the Machine",
		File:        "internal/controllers/machinepool/plan_machines.go",
		Old:         "if machines.AwaitsRemediation(machine) && problem == nil {",
		New:         "if machines.AwaitsRemediation(machine) && problem != nil {",
	},
}
