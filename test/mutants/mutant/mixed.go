// SPDX-License-Identifier: Apache-2.0

package mutant

// mixedMutants are defects of waiting and of advice. Their names begin with "mixed-".
var mixedMutants = []Mutant{
	{
		Name: "mixed-waits-for-restore", Invariant: "the API returns without the API",
		Scenario:    "a flag is corrected during a recovery",
		Description: "the correction of the restored machine waits for the restore",
		File:        "internal/model/safety/precedence/running.go",
		Old:         "record.Step == restore.Fencing",
		New:         "record.Step != restore.Done",
	},
	{
		Name: "mixed-waits-for-quorum", Invariant: "the API returns without the API",
		Scenario:    "a second member is lost beside a broken one",
		Description: "the correction waits for the quorum",
		File:        "internal/controllers/kubeadmcontrolplane/plan_update.go",
		Old:         "case machine.needsCorrection, mayBeDown",
		New:         "case mayBeDown",
	},
	{
		Name: "mixed-waits-for-snapshot", Invariant: "the API returns without the API",
		Scenario:    "a second member is lost beside a broken one",
		Description: "the correction waits for a snapshot",
		File:        "internal/controllers/kubeadmcontrolplane/plan_correction.go",
		Old:         "cmp.Or(followUpdateOf(s, machine),",
		New:         `cmp.Or(followUpdateOf(s, machine), waitFor(s, "waiting for a snapshot"),`,
	},
	{
		Name: "mixed-waits-for-successor", Invariant: "the API returns without the API",
		Scenario:    "a broken control plane is to be replaced",
		Description: "a broken Machine is only replaced",
		File:        "internal/controllers/kubeadmcontrolplane/state_update.go",
		Old:         "len(reasons) > 0 && !machine.needsCorrection",
		New:         "len(reasons) > 0",
	},
	{
		Name: "mixed-restart-loses-quorum", Invariant: "advice works",
		Scenario:    "a flag is corrected without an API",
		Description: "the restart of the only member counts as a lost quorum",
		File:        "internal/controllers/etcdrestore/plan_quorum.go",
		Old:         "== restore.Stopped && !machines.Deleting(machine)",
		New:         "== restore.Stopped && false",
	},
	{
		Name: "mixed-reverts-converted-data", Invariant: "no rollback after the point of no return",
		Scenario:    "a flag is corrected during a recovery",
		Description: "a recovery gives converted data to the earlier etcd",
		File:        "internal/controllers/etcdrestore/plan_update.go",
		Old:         "!update.Irreversible && update.Version",
		New:         "update.Version",
	},
	{
		Name: "mixed-advises-downgrade", Invariant: "advice works",
		Scenario:    "the API server exits behind the point of no return",
		Description: "the advice is to undo an upgrade behind its point of no return",
		File:        "internal/operations/inspection/remedy/updates.go",
		Old:         "inplace.DataVersion(&other)",
		New:         "other.Spec.Version",
	},
	{
		Name: "mixed-hides-outage", Invariant: "advice works",
		Scenario:    "the only control plane is deleted without an API",
		Description: "a deletion without an API counts as a normal wait",
		File:        "internal/operations/inspection/diagnosis/outage.go",
		Old:         "machines.Deleting(machine) || Stopped",
		New:         "Stopped",
	},
	{
		Name: "mixed-hides-refusal", Invariant: "advice works",
		Scenario:    "a correction needs new Machines",
		Description: "the advice of a Machine hides the refusal of its owner",
		File:        "internal/operations/inspection/diagnosis/rootcause.go",
		Old:         "if a.needsAction(object) || updateOf",
		New:         "if updateOf",
	},
}
