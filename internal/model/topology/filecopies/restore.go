// SPDX-License-Identifier: Apache-2.0

package filecopies

import (
	"maps"

	corev1 "k8s.io/api/core/v1"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Template has the files of a control plane or a bootstrap template, and the files that its part of the Cluster should have now.
type Template struct{ Has, Wants []bootstrapv1.File }

// Restore stores the entries that templates refer to and that a deleted store has taken along; nil if there are none. Without them, no machine
// can start while the new names wait for a permission or a window. Such an entry gets the present content of its path. That may be a newer
// one, but the names of the new salt differ in any case, so a rollout makes all machines equal.
func (c Copies) Restore(templates []Template) plan.Action {
	if len(c.Entries) == 0 {
		return nil
	}
	store, data := StoreName(c.cluster.Name), maps.Clone(c.needed)
	successors := map[string]map[string]bool{} // of each lost entry
	for _, template := range templates {
		wanted := map[string]string{}
		for _, file := range template.Wants {
			if from := file.ContentFrom.Secret; from.Name == store {
				wanted[file.Path] = from.Key
			}
		}
		for _, file := range template.Has {
			from := file.ContentFrom.Secret
			if _, exists := data[from.Key]; exists || from.Name != store || wanted[file.Path] == "" {
				continue
			}
			if successors[from.Key] == nil {
				successors[from.Key] = map[string]bool{}
			}
			successors[from.Key][wanted[file.Path]] = true
		}
	}
	for lost, entries := range successors {
		for entry := range entries {
			if len(entries) == 1 { // otherwise one path would get the content of another
				data[lost] = c.current[entry]
			}
		}
	}
	if len(data) == len(c.needed) || sizeOf(data) > maxStoreBytes {
		return nil
	}
	return c.write(data, "the existing templates refer to copies that are gone")
}

// IsRestored reports whether an entry of a store comes from Restore, so that a machine with the same entry may have another content.
func IsRestored(store *corev1.Secret, entry string) bool {
	content, exists := store.Data[entry]
	return exists && store.Type == storeSecretType && entryOf(store.Data[saltKey], content) != entry
}
