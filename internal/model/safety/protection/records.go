// SPDX-License-Identifier: Apache-2.0

package protection

import (
	"fmt"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// ByOthers is true in CEL for a request that neither a controller nor a command of Slipway has sent.
const ByOthers = `!request.?options.?fieldManager.orValue("").startsWith("slipway-")`

// RecordObjects returns the policy that keeps other clients from changing the records of unfinished operations. It is against accidents, so
// it recognizes Slipway by the field manager: commands run with the rights of their users. Moves guard their Clusters themselves.
func RecordObjects() []client.Object {
	outdated := fmt.Sprintf(`oldObject.?status.?conditions.orValue([]).exists(c, c.type == %q)`, restore.OutdatedRecord.Condition(facts.Subject{}, "").Type)
	core := clusterv1.GroupVersion.Group
	policy := newPolicy("slipway-records", admissionv1.Ignore, &admissionv1.MatchResources{}, nil)
	policy.Spec.MatchConditions = []admissionv1.MatchCondition{
		{Name: "others", Expression: ByOthers},
		{Name: "not-deleted", Expression: `!has(oldObject.metadata.deletionTimestamp)`},
	}
	// CEL cannot parse JSON. The expression idle recognizes the text of a record on which no operation depends.
	for _, record := range []struct{ group, resource, key, operation, idle string }{
		{core, "clusters", clusterv1.EtcdRestoreAnnotation, "restore of etcd", `text.contains('"step":"Done"') || ` + outdated},
		{core, "clusters", clusterv1.AuthorityRotationAnnotation, "rotation of authorities", `!text.contains('"step":')`},
		{core, "machines", inplace.RecordAnnotation, "update in place", `text.contains('"step":"RolledBack"')`},
		{core, "clusters", hostcare.RequestAnnotation, "reboot of hosts", `text.contains('"ended":')`},
		{volumetasks.TaskKind.Group, "volumetasks", volumetasks.RecordAnnotation, "task of a volume", `false`},
		{core, "machines", hostcare.RecordAnnotation, "reboot or maintenance", `false`},
		{core, "machines", healing.RecordAnnotation, "repair", `text.contains('"step":"Done"') || text.contains('"step":"Failed"')`},
		{core, "machinesets", inplace.RolloutAnnotation, "rollout in place", `false`},
		{controlplanev1.GroupVersion.Group, "kubeadmcontrolplanes", controlplanev1.EtcdCareAnnotation, "defragmentation", `!text.endsWith('"done":false}]}')`},
		{hostsv1.GroupVersion.Group, "hosts", clusterv1.MoveAnnotation, "move", `false`},
	} {
		match := policy.Spec.MatchConstraints
		match.ResourceRules = append(match.ResourceRules, requestsFor(admissionv1.Update, record.group, record.resource).ResourceRules...)
		policy.Spec.Validations = append(policy.Spec.Validations, admissionv1.Validation{
			Expression: fmt.Sprintf(
				`request.resource.resource != %[1]q || oldObject%[2]s == object%[2]s || [oldObject%[2]s, object%[2]s].all(text, text == "" || %[3]s)`,
				record.resource, fmt.Sprintf(`.metadata.?annotations[?%q].orValue("")`, record.key), record.idle),
			Reason: new(metav1.StatusReasonForbidden),
			Message: fmt.Sprintf("slipway: the annotation %s records an unfinished %s; use kubectl apply with a manifest that lacks it, or wait for the end. "+
				"To change it on purpose, add --field-manager=%s", record.key, record.operation, records.RepairManager),
		})
	}
	return []client.Object{policy, newBinding(policy.Name, policy)}
}
