// SPDX-License-Identifier: Apache-2.0

// Package volumes lists the volumes on the disks of Machines, runs VolumeTasks for commands, and records a user's consent to their loss.
package volumes

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Entry is a volume with its Machine.
type Entry struct {
	volumes.Volume
	Machine string `json:"machine"`
	// State is Guarded, Discarded or Unguarded.
	State string `json:"state"`
	// Saved is the time of the last backup.
	Saved time.Time `json:"saved,omitzero"`
	// Missing is true if the machine lacks the folder.
	Missing bool `json:"missing,omitempty"`
	// New is true if the volume lacks the data of its claim's backups.
	New bool `json:"new,omitempty"`
}

// List returns the volumes in the records of Machines.
func List(list ...clusterv1.Machine) []Entry {
	entries := []Entry{}
	for i := range list {
		notes := volumes.NotesOf(&list[i])
		for _, volume := range volumes.RecordOf(&list[i]).Volumes {
			entry := Entry{Volume: volume, Machine: list[i].Name, State: "Guarded"}
			if volume.InUse() {
				note := notes.Claims[volume.Claim]
				entry.Saved, entry.Missing, entry.New = note.Saved, note.Missing, note.IsNew()
			}
			if volume.Foreign {
				entry.State = "Unguarded"
			} else if volumes.Discards(&list[i], volume.Name) {
				entry.State = "Discarded"
			}
			entries = append(entries, entry)
		}
	}
	return entries
}

// Discard consents to the loss of the volumes that the Machine had when it was read, and returns the command that withdraws the consent.
func Discard(ctx context.Context, writer client.Writer, machine *clusterv1.Machine) (undo string, err error) {
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{
		"uid": machine.UID, "annotations": map[string]string{volumes.ConsentAnnotation: volumes.Consent(volumes.Guarded(machine))},
	}})
	if err == nil {
		err = writer.Patch(ctx, machine.DeepCopy(), client.RawPatch(types.MergePatchType, patch), client.FieldOwner("slipway-volume"))
	}
	if err != nil {
		return "", fmt.Errorf("annotate Machine %s: %w", machine.Name, err)
	}
	return shell.Command("kubectl annotate machine.%s %s%s %s-",
		clusterv1.GroupVersion.Group, machine.Name, operations.NamespaceFlag(machine.Namespace), volumes.ConsentAnnotation), nil
}

// Unguarded explains why a Machine must stay with controllers that guard volumes; empty if it need not. Others would continue a rollout that waits.
func Unguarded(object metav1.Object) string {
	meta := metav1.ObjectMeta{Namespace: object.GetNamespace(), Name: object.GetName(), Annotations: object.GetAnnotations()}
	return volumes.Message(volumes.CopyData, &clusterv1.Machine{ObjectMeta: meta})
}

// CheckRotation refuses to start a rotation of the authorities that would wait for volumes, because it can be neither undone nor done in place.
func CheckRotation(cluster *clusterv1.Cluster, list []clusterv1.Machine) error {
	all := make([]*clusterv1.Machine, len(list))
	for i := range list {
		all[i] = &list[i]
	}
	if held := volumes.Message("set moveWithRollouts in a VolumePolicy", volumes.OnlyPinned(all)...); held != "" && !authorities.Pending(cluster) {
		return fmt.Errorf("a rotation replaces all machines and cannot be undone, and %s\n"+
			"For such a policy, see: slipway volume move --help", held)
	}
	return nil
}
