// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	// NotesAnnotation on a Machine states whether its volumes may move, and their sizes, Pods and last backups, as JSON. The controllers write it
	// while a VolumePolicy applies, a folder is missing, or its Node has failed.
	NotesAnnotation = "storage.slipway.dev/volumes"
	// MovingReason is the reason of a deleted Machine that waits for the moves of its volumes.
	MovingReason = "MovingVolumes"
	// NewVolumeReason means that a claim with backups has got a new volume, which lacks their data, or that its volume was emptied.
	NewVolumeReason = "NewVolume"
)

// Notes bring a VolumePolicy to the owners of Machines, and to commands, which reach no machine.
type Notes struct {
	Moves  bool            `json:"moves,omitempty"`
	Claims map[string]Note `json:"claims,omitempty"`
	// Disk is set while the Node of a Machine with volumes has failed.
	Disk Disk `json:"disk,omitempty"`
}

// Disk states whether the agent of a Machine finds its volumes.
type Disk string

// The values of Disk.
const (
	DiskUnchecked Disk = "Unchecked"
	DiskReadable  Disk = "Readable"
	DiskSilent    Disk = "Silent"
)

// Valid implements records.Record.
func (Notes) Valid() bool { return true }

// Note describes the volume of a claim.
type Note struct {
	Usage
	// Volume has been a part of the schedule of backups from Since on.
	Volume string    `json:"volume,omitempty"`
	Since  time.Time `json:"since,omitzero"`
	Backup string    `json:"backup,omitempty"`
	Saved  time.Time `json:"saved,omitzero"`
	// Earlier is set while Volume is a new one that a user has neither restored nor accepted. Settled is true once that is ruled out.
	Earlier Earlier `json:"earlier,omitzero"`
	Settled bool    `json:"settled,omitempty"`
}

// Earlier is the last good backup of a claim whose present volume lacks that data.
type Earlier struct {
	Backup string    `json:"backup"`
	Saved  time.Time `json:"saved"`
	// Together is true if other claims were saved with it.
	Together bool `json:"together,omitempty"`
	// Emptied is true if a later backup has found the volume empty. Otherwise the volume is another one.
	Emptied bool `json:"emptied,omitempty"`
}

// IsNew reports whether an application runs on a volume that lacks the data of its claim's backups.
func (n Note) IsNew() bool { return n.Earlier.Backup != "" && !n.Missing }

// Usage is from the last survey of a Machine.
type Usage struct {
	Bytes int64  `json:"bytes,omitempty"`
	Pods  string `json:"pods,omitempty"`
	// Missing is true if the machine lacks the folder.
	Missing bool `json:"missing,omitempty"`
}

// NotesOf returns the zero value for unreadable notes, so their Machine is held.
func NotesOf(machine *clusterv1.Machine) (notes Notes) {
	if text := machine.Annotations[NotesAnnotation]; text != "" {
		notes, _ = records.Decode[Notes](text)
	}
	return notes
}

// InUse reports whether a volume is the present one of a claim.
func (v Volume) InUse() bool { return v.Claim != "" && !v.Released && !v.Copy && !v.Foreign }

// HasCopy reports whether a task that stops Pods works on a volume of a Machine.
func HasCopy(machine *clusterv1.Machine) bool {
	return slices.ContainsFunc(Guarded(machine), func(volume Volume) bool { return volume.Copy })
}

// Movable reports whether all volumes that hold a Machine will move when it is deleted.
func Movable(machine *clusterv1.Machine) bool {
	if !NotesOf(machine).Moves || !Readable(machine) {
		return false
	}
	list := AtRisk(machine)
	return len(list) > 0 && !slices.ContainsFunc(list, func(volume Volume) bool { return !volume.InUse() && !volume.Copy })
}

// Answers is false if the Node of a Machine is known to have failed. A lost connection to the cluster proves nothing.
func Answers(machine *clusterv1.Machine) bool {
	node := conditions.Find(machine.Status.Conditions, clusterv1.NodeReadyCondition)
	return node == nil || node.Status == metav1.ConditionTrue || node.Reason == clusterv1.ConnectionDownReason || node.Reason == clusterv1.InspectionFailedReason
}

// Readable reports whether the volumes of a Machine can be copied, which needs its agent and not its Node.
func Readable(machine *clusterv1.Machine) bool {
	return Answers(machine) || NotesOf(machine).Disk == DiskReadable
}

// Pinned is Held for the owners in a rollout or a scale-down. They may delete a Movable Machine, which keeps its host until it is not Held.
func Pinned(machine *clusterv1.Machine) bool { return Held(machine) && !Movable(machine) }

// OnlyPinned returns the Machines that are Pinned.
func OnlyPinned(list []*clusterv1.Machine) []*clusterv1.Machine {
	return slices.DeleteFunc(slices.Clone(list), func(machine *clusterv1.Machine) bool { return !Pinned(machine) })
}

// MoveWarning names the bytes and the Pods of a Movable Machine; empty for others.
func MoveWarning(machine *clusterv1.Machine) string {
	if !Movable(machine) {
		return ""
	}
	var moves []string
	notes := NotesOf(machine)
	for _, volume := range AtRisk(machine) {
		switch note := notes.Claims[volume.Claim]; {
		case volume.Copy:
		case note.Usage == Usage{}:
			moves = append(moves, volume.Claim+" (not measured yet; stops its Pods)")
		default:
			moves = append(moves, fmt.Sprintf("%s (about %s; stops %s)", volume.Claim, Size(note.Bytes), cmp.Or(note.Pods, "no Pod")))
		}
	}
	if len(moves) == 0 {
		return ""
	}
	return fmt.Sprintf("The volumes of Machine %s move before its deletion: %s", machine.Name, plan.JoinFirst(moves, maxNamed, ", "))
}

// Size formats a number of bytes.
func Size(bytes int64) string {
	switch {
	case bytes < 1<<20:
		return fmt.Sprintf("%d KiB", (bytes+1023)>>10)
	case bytes < 1<<30:
		return fmt.Sprintf("%.1f MiB", float64(bytes)/(1<<20))
	}
	return fmt.Sprintf("%.1f GiB", float64(bytes)/(1<<30))
}
