// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"fmt"
	"time"

	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/safety/precedence"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// forOutage lists the ways back to an API that a failed update has stopped, those without losses first; nil for other causes.
func (a Advisor) forOutage(cause diagnosis.Problem) []Suggestion {
	machine := diagnosis.BrokenControlPlane(a.Tree)
	if machine == nil || !cause.NeedsAction {
		return nil
	}
	if machines.Deleting(machine) {
		return []Suggestion{advice("its deletion needs the API. Correct a wrong spec first, then take its data to a new Machine:"), a.recoverCommand()}
	}
	steps := a.forStoppedMachine(machine)
	if cause.Kind != clustertree.MachineKind.Kind {
		steps = []Suggestion{advice("correct the field that the root cause names:"), a.editSpec(cause.Object)}
	}
	update, cluster := inplace.RecordOf(machine), a.Tree.Cluster
	record, _ := snapshots.RecordOf(cluster)
	switch saved := record.Before(update.Version); {
	case update.Extension: // only the built-in updater keeps the earlier programs
	case !update.Irreversible && update.Version != "":
		steps = append(steps, advice("or start the machine as it was before the update, with its present data:"), a.recoverCommand())
	case saved.Name != "":
		steps = append(steps,
			advice(fmt.Sprintf("or return to %s and a snapshot from before; all writes since %s are lost. Add --key unless the policy has the key:",
				machine.Spec.Version, saved.Time.UTC().Format(time.RFC3339))),
			a.restoreCommand(saved.Name))
	}
	return steps
}

// recoverCommand also replaces a restore that is in progress.
func (a Advisor) recoverCommand() Suggestion {
	return run("slipway recover cluster %s%s%s", a.Tree.Cluster.Name, operations.NamespaceFlag(a.Tree.Cluster.Namespace), a.againFlag())
}

func (a Advisor) restoreCommand(snapshot string) Suggestion {
	return run("slipway snapshot restore %s%s --from %s%s", a.Tree.Cluster.Name, operations.NamespaceFlag(a.Tree.Cluster.Namespace), snapshot, a.againFlag())
}

// forBlockedRestore keeps the user's choice of data, and then offers other data, because the snapshot may be the problem.
func (a Advisor) forBlockedRestore() []Suggestion {
	steps := []Suggestion{advice("the restore continues when the cause is removed. If it cannot finish, start over:")}
	if record, _ := restore.RecordOf(a.Tree.Cluster); record != nil && record.Snapshot != nil {
		steps = append(steps, a.restoreCommand(record.Snapshot.Name), advice("or give this snapshot up, and use the newest data that is left:"))
	}
	return append(steps, a.recoverCommand())
}

func (a Advisor) againFlag() shell.Words {
	if precedence.Running(a.Tree.Cluster).Has(precedence.Restore) {
		return " --again"
	}
	return ""
}
