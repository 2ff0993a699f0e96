// SPDX-License-Identifier: Apache-2.0

package volumepolicy

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

// maxNamed limits the Machines and the tasks in a message.
const maxNamed = 3

// availability returns VolumesAvailable while it is false. For stopped Pods its time is that of the oldest stop, so that a series of short
// ones does not look like a long one.
func (p *planner) availability() []metav1.Condition {
	const name = storagev1.VolumesAvailableCondition
	was := conditions.Find(p.Cluster.Status.Conditions, name)
	lacking := was != nil && was.Reason == storagev1.FolderMissingReason
	missing, fresh := p.missingFolders(), p.newVolumes()
	var stops []string
	since := metav1.NewTime(p.Now)
	for _, t := range p.tasks {
		if stopped := t.stoppedPods(); stopped != nil {
			stops = append(stops, fmt.Sprintf("the Pods of %s have not returned since VolumeTask %s has stopped them", t.Spec.Claim, t.Name))
			if stopped.LastTransitionTime.Before(&since) {
				since = stopped.LastTransitionTime
			}
		}
	}
	message := plan.JoinFirst(slices.Concat(missing, fresh, stops), maxNamed, "; ")
	update := func(before []metav1.Condition, reason, message string) []metav1.Condition {
		return conditions.Update(before, p.Cluster.Generation, since.Time, conditions.False(name, reason, strings.ToUpper(message[:1])+message[1:]))
	}
	switch {
	case len(missing) > 0:
		return update(p.Cluster.Status.Conditions, storagev1.FolderMissingReason, message)
	case lacking && p.StrandedUnknown && was.Message != "": // a lost connection repairs nothing
		return update(p.Cluster.Status.Conditions, was.Reason, was.Message)
	case len(fresh) > 0:
		return update(p.Cluster.Status.Conditions, volumes.NewVolumeReason, message)
	case len(stops) > 0:
		return update(nil, storagev1.PodsStoppedReason, message)
	}
	return nil
}

func (p *planner) newVolumes() (list []string) {
	for _, c := range p.claims {
		if earlier := c.note.Earlier; c.volume != "" && c.note.IsNew() {
			state := "has a new volume, without"
			if earlier.Emptied {
				state = "was emptied, and lacks"
			}
			list = append(list, fmt.Sprintf("the claim %s %s the data of its backup %s of %s",
				c.name, state, earlier.Backup, earlier.Saved.UTC().Format(time.RFC3339)))
		}
	}
	return list
}

func (p *planner) missingFolders() (list []string) {
	folders := func(lost []volumes.Volume) string {
		if len(lost) == 1 {
			return "the folder of " + volumes.Names(lost)
		}
		return "the folders of " + volumes.Names(lost)
	}
	byMachine := map[string][]volumes.Volume{}
	for _, c := range p.claims {
		if c.note.Missing {
			byMachine[c.machine.Name] = append(byMachine[c.machine.Name], volumes.Volume{Claim: c.name})
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byMachine)) {
		list = append(list, fmt.Sprintf("Machine %s lacks %s", name, folders(byMachine[name])))
	}
	for _, host := range slices.Sorted(maps.Keys(p.Stranded)) {
		list = append(list, fmt.Sprintf("the host %s with %s is no Machine any more", host, folders(p.Stranded[host])))
	}
	return list
}
