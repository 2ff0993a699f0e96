// SPDX-License-Identifier: Apache-2.0

package overrides

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"

	"github.com/slipway-project/slipway/internal/model/objects/appliers"
)

// Lines have a sentence for each annotation.
func (c Conversion) Lines() (lines []string) {
	for _, o := range c.Moved {
		if value := c.wanted[o.Field]; o.needsField() {
			lines = append(lines, fmt.Sprintf("%s becomes %s=%s of %s.", o.Name, o.Field, cmp.Or(value.Text, `""`), value.Source))
		} else {
			lines = append(lines, o.Name+" goes, because it only asks for the default.")
		}
	}
	for _, o := range c.Kept {
		lines = append(lines, fmt.Sprintf("%s stays: %s.", o.Name, o.Obstacle))
	}
	return lines
}

// Result describes the cluster after Run.
func (c Conversion) Result() string {
	follows := fmt.Sprintf("Cluster %s/%s follows its ClusterSettings", c.tree.Cluster.Namespace, c.tree.Cluster.Name)
	var kept []string
	for _, o := range c.Kept {
		kept = append(kept, o.Name)
	}
	if len(kept) > 0 {
		follows += " only in part, because these annotations stay and take precedence: " + strings.Join(kept, ", ")
	}
	return follows + ". Keep the ClusterSettings in your files, and apply no earlier manifest that has the converted annotations."
}

// Warnings name the files whose next apply would undo the conversion.
func (c Conversion) Warnings() (warnings []string) {
	if _, refused := toolOf(c.edit.live); c.edit.live != nil && !refused {
		warnings = append(warnings, fmt.Sprintf("Replace ClusterSettings %s in your file with the printed object. The earlier one lacks these values of %s, "+
			"and its apply would change the cluster.", c.edit.live.GetName(), strings.Join(c.edit.fields, ", ")))
	}
	check := func(kind string, object metav1.Object) {
		var names []string
		for _, o := range c.Moved {
			if slices.ContainsFunc(managersOf(object, o.Name), isOfFile) {
				names = append(names, o.Name)
			}
		}
		if len(names) > 0 {
			warnings = append(warnings, fmt.Sprintf("Remove %s from %s %s in your file. Its next apply would set that again, and override the settings.",
				strings.Join(names, ", "), kind, object.GetName()))
		}
	}
	check("Cluster", c.tree.Cluster)
	for _, owner := range c.tree.SettingOwners() {
		check(owner.Kind, owner)
	}
	return warnings
}

// isOfFile reports whether a user or a tool has applied the fields. The managers of Slipway's commands and controllers have one prefix.
func isOfFile(entry metav1.ManagedFieldsEntry) bool {
	_, isTool := appliers.Tools[entry.Manager]
	applies := entry.Operation == metav1.ManagedFieldsOperationApply && !strings.HasPrefix(entry.Manager, "slipway-")
	return entry.Subresource == "" && (applies || isTool || entry.Manager == "kubectl-client-side-apply")
}

// managersOf returns the managers of an annotation anywhere in an object, as in the topology of a Cluster.
func managersOf(object metav1.Object, annotation string) []metav1.ManagedFieldsEntry {
	return slices.DeleteFunc(slices.Clone(object.GetManagedFields()), func(entry metav1.ManagedFieldsEntry) bool {
		owns := false
		appliers.Fields(entry).Iterate(func(path fieldpath.Path) {
			last := path[len(path)-1].FieldName
			owns = owns || last != nil && *last == annotation
		})
		return !owns
	})
}

// toolOf returns the tool that applies an object, which may be nil.
func toolOf(object *unstructured.Unstructured) (_ appliers.Tool, found bool) {
	if object == nil {
		return appliers.Tool{}, false
	}
	return appliers.Of(object, "spec", "clusterName")
}
