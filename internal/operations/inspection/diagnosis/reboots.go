// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// RebootProgress describes the reboots of a cluster's hosts; empty if there are none.
func RebootProgress(tree clustertree.Tree) string {
	run, done, left := hostcare.RunOf(tree.Cluster), 0, 0
	if !run.Active() {
		return ""
	}
	detail := cmp.Or(run.Stopped, run.Waiting)
	for i := range tree.Machines {
		machine := &tree.Machines[i]
		if record := hostcare.RecordOf(machine); !record.Maintenance && !record.In("", hostcare.Waiting) {
			detail = cmp.Or(detail, record.Message(machine))
		}
		if hostcare.LastOf(machine).Run == run.ID {
			done++
		} else if run.Awaits(machine) {
			left++
		}
	}
	summary := fmt.Sprintf("%d of %s rebooted", done, phrase.Plural(done+left, "host"))
	if run.Policy != "" {
		summary = "MaintenancePolicy " + run.Policy + " reboots the hosts that ask"
	}
	return strings.TrimSuffix(summary+"; "+detail, "; ")
}

// RebootNotes returns the reboots and maintenances that no condition of a Cluster or Machine shows.
func RebootNotes(tree clustertree.Tree, object clustertree.Object) (notes []string) {
	isCluster := object.Kind == clustertree.ClusterKind.Kind
	if run := hostcare.RunOf(object); isCluster && run.Active() && run.Stopped == "" {
		notes = append(notes, RebootProgress(tree))
	}
	for i := range tree.Machines {
		machine := &tree.Machines[i]
		switch record := hostcare.RecordOf(machine); {
		case !isCluster && machine.UID != object.GetUID():
		case record.Step != "" && !record.OutOfService() && (record.Maintenance || !isCluster):
			notes = append(notes, record.Message(machine))
		case hostcare.LastOf(machine).StillAsks:
			notes = append(notes, "the host of Machine "+machine.Name+" asked for a reboot right after its last one, so no policy reboots it until it stops asking")
		}
	}
	return notes
}
