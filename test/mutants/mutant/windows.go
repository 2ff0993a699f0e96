// SPDX-License-Identifier: Apache-2.0

package mutant

// windowMutants are defects of maintenance windows.
var windowMutants = []Mutant{
	{
		Name: "window-gates-first-machine-only", Invariant: "no planned disruption starts outside a window", Seed: 10,
		Description: "the rollout of a control plane ignores the end of the window once it has replaced a Machine",
		File:        "internal/controllers/kubeadmcontrolplane/plan_window.go",
		Old:         "slices.ContainsFunc(s.active, s.cannotWait) {",
		New:         "slices.ContainsFunc(s.active, s.cannotWait) || len(s.outdated)+len(s.staying) < len(s.active) {",
	},
}
