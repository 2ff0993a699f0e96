// SPDX-License-Identifier: Apache-2.0

package mutant

var extensionMutants = []Mutant{
	{
		Name: "extension-holds-nothing", Invariant: "each step follows its hook",
		Description: "versions change while a hook blocks",
		File:        "internal/controllers/clustertopology/plan.go",
		Old:         `found.Hold(input.Existing,`,
		New:         `new(topology.Upgrade).Hold(input.Existing,`,
	},
	{
		Name: "extension-undiscovered", Seed: 4, Invariant: "each step follows its hook",
		Description: "an extension whose handlers are unknown counts as one without any",
		File:        "internal/engine/extensions/handlers.go",
		Old:         `case selected && !known:`,
		New:         `case selected && !known && hook == "":`,
	},
	{
		Name: "extension-garbage-allows", Seed: 6, Invariant: "each step follows its hook",
		Description: "a response without a status counts as a success",
		File:        "internal/engine/extensions/calls.go",
		Old:         `case response.Status != hooks.Success:`,
		New:         `case response.Status != hooks.Success && response.Status != "":`,
	},
	{
		Name: "extension-workers-early", Invariant: "each step follows its hook",
		Description: "AfterWorkersUpgrade does not wait for the machines",
		File:        "internal/controllers/clustertopology/plan_hooks.go",
		Old:         `(workersDue || !q.route.WorkersStable)`,
		New:         `workersDue`,
	},
	{
		Name: "extension-ignores-patch", Invariant: "no template lacks its external patch",
		Description: "failurePolicy Ignore skips patches",
		File:        "internal/engine/extensions/calls.go",
		Old:         `err != nil && handler.Optional &&`,
		New:         `err != nil && handler.Hook == hooks.GeneratePatches &&`,
	},
}
