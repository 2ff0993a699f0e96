// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"encoding/json"
	"strconv"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// storeVariables writes the defaults of variables to the Cluster; nil if it has them. The generation is the precondition, because
// the positions of workers in their lists must not have changed.
func storeVariables(cluster *clusterv1.Cluster, stored topology.StoredVariables) plan.Action {
	if len(stored.Lists) == 0 && stored.Record == cluster.Annotations[topology.VariablesAnnotation] {
		return nil
	}
	operations := []plan.PatchOperation{
		{Op: "test", Path: "/metadata/uid", Value: string(cluster.UID)}, {Op: "test", Path: "/metadata/generation", Value: cluster.Generation},
	}
	for _, list := range stored.Lists {
		operation := plan.PatchOperation{Op: "add", Path: list.Path, Value: list.Variables, Secret: true}
		if len(list.Variables) == 0 {
			// Overrides are the only field of their parent, which must not be empty.
			operation = plan.PatchOperation{Op: "remove", Path: strings.TrimSuffix(list.Path, "/overrides")}
		}
		operations = append(operations, operation)
	}
	const annotations = "/metadata/annotations"
	path := annotations + "/" + topology.EscapePointer(topology.VariablesAnnotation)
	switch recorded := cluster.Annotations[topology.VariablesAnnotation]; {
	case stored.Record == recorded:
	case stored.Record == "":
		operations = append(operations, plan.PatchOperation{Op: "remove", Path: path})
	case len(cluster.Annotations) == 0: // the test requires that there is still none
		operations = append(operations, plan.PatchOperation{Op: "test", Path: annotations, Value: json.RawMessage("null")},
			plan.PatchOperation{Op: "add", Path: annotations, Value: map[string]string{topology.VariablesAnnotation: stored.Record}, Secret: true})
	default:
		operations = append(operations, plan.PatchOperation{Op: "add", Path: path, Value: stored.Record, Secret: true})
	}
	return plan.Patch{Ref: plan.RefTo(kind, cluster), Operations: operations, Reason: "the Cluster keeps the defaults of its variables when the class gets others"}
}

// releaseVariables gives up the ownership of the stored defaults, so that a user's server-side apply of another value has no
// conflict; nil if they have no owner.
func releaseVariables(cluster *clusterv1.Cluster) plan.Action {
	for i, entry := range cluster.ManagedFields {
		if entry.Manager != topology.FieldManager || entry.Operation != metav1.ManagedFieldsOperationUpdate || entry.Subresource != "" {
			continue
		}
		path := "/metadata/managedFields/" + strconv.Itoa(i)
		return plan.Patch{Ref: plan.RefTo(kind, cluster), Reason: "users may replace the defaults of variables", Operations: []plan.PatchOperation{
			{Op: "test", Path: path + "/manager", Value: entry.Manager}, {Op: "test", Path: path + "/operation", Value: string(entry.Operation)}, {Op: "remove", Path: path},
		}}
	}
	return nil
}
