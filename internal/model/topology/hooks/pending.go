// SPDX-License-Identifier: Apache-2.0

package hooks

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// QueueUpgradesAnnotation with the value "false" on a Cluster refuses another version until the hook AfterClusterUpgrade has ended the
// current upgrade, as Cluster API does. Without it, the version is accepted and waits for the hooks.
const QueueUpgradesAnnotation = "slipway.dev/queue-upgrades"

// Pending returns the hooks that are still due for an object.
func Pending(object plan.Object) []Hook {
	var pending []Hook
	for name := range strings.SplitSeq(object.GetAnnotations()[runtimev1.PendingHooksAnnotation], ",") {
		name = strings.TrimSpace(name)
		if name != "" {
			pending = append(pending, Hook(name))
		}
	}
	return pending
}

// Join returns the value of the annotation for pending hooks.
func Join(pending []Hook) string {
	names := make([]string, len(pending))
	for i, hook := range pending {
		names[i] = string(hook)
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), ",")
}

// Record sets annotations, and removes the ones with an empty value. It is a patch, because Cluster API's managers or a move may own
// them. All observed annotations are its precondition.
func Record(kind schema.GroupVersionKind, object plan.Object, values map[string]string, reason string) plan.Patch {
	const root = "/metadata/annotations"
	observed := object.GetAnnotations()
	operations := []plan.PatchOperation{
		{Op: "test", Path: "/metadata/uid", Value: string(object.GetUID())}, {Op: "test", Path: root, Value: observed, Secret: true},
	}
	if len(observed) == 0 {
		operations[1].Value = json.RawMessage("null")
		operations = append(operations, plan.PatchOperation{Op: "add", Path: root, Value: map[string]string{}})
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		switch path := root + "/" + strings.ReplaceAll(name, "/", "~1"); values[name] {
		case observed[name]:
		case "":
			operations = append(operations, plan.PatchOperation{Op: "remove", Path: path})
		default:
			operations = append(operations, plan.PatchOperation{Op: "add", Path: path, Value: values[name]})
		}
	}
	return plan.Patch{Ref: plan.RefTo(kind, object), Operations: operations, Reason: reason}
}
