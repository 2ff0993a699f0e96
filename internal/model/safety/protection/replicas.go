// SPDX-License-Identifier: Apache-2.0

package protection

import (
	"fmt"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology"
)

const revertedText = "slipway: the topology of the Cluster sets this number back; change it with: slipway scale "

// ReplicasObjects returns the policies that warn of a change of replicas which the topology of a Cluster reverts.
func ReplicasObjects() []client.Object {
	// A Scale has neither labels nor managed fields, so this policy is evaluated for each Cluster in the namespace. No controller of
	// Slipway uses the subresource. That of a MachinePool has no selector either, so only the default name shows its group.
	scale, binding := replicasPolicy("slipway-class-scale", "/scale", fmt.Sprintf(`request.resource.resource == "machinedeployments" ? `+
		`params.spec.?topology.?workers.?machineDeployments.orValue([]).exists(g, g.?replicas.orValue(%[1]s) != %[1]s && `+
		`["%[2]s=" + params.metadata.name, "%[3]s=" + g.name].all(label, label in dyn(oldObject).?status.?selector.orValue("").split(","))) : `+
		`request.resource.resource == "machinepools" ? `+
		`params.spec.?topology.?workers.?machinePools.orValue([]).exists(g, g.?replicas.orValue(%[1]s) != %[1]s && `+
		`request.name.matches("^" + params.metadata.name + "-" + g.name + "-[a-z0-9]{5}$")) : `+
		`params.spec.?controlPlaneRef.?name.orValue("") == request.name && params.spec.?topology.?controlPlane.?replicas.orValue(%[1]s) != %[1]s`,
		newReplicas, clusterv1.ClusterNameLabel, clusterv1.ClusterTopologyMachineDeploymentNameLabel))
	scale.Spec.ParamKind = &admissionv1.ParamKind{APIVersion: clusterv1.GroupVersion.String(), Kind: "Cluster"}
	binding.Spec.ParamRef = &admissionv1.ParamRef{Selector: &metav1.LabelSelector{}, ParameterNotFoundAction: new(admissionv1.AllowAction)}

	// This one has no parameters, and ends at its first condition for the writes of controllers.
	edit, editBinding := replicasPolicy("slipway-class-replicas", "", fmt.Sprintf(`dyn(oldObject.metadata).?managedFields.orValue([]).exists(m, `+
		`m.manager == %q && m.?fieldsV1[?"f:spec"][?"f:replicas"].hasValue())`, topology.FieldManager))
	edit.Spec.MatchConstraints.ObjectSelector = &metav1.LabelSelector{
		MatchExpressions: []metav1.LabelSelectorRequirement{{Key: clusterv1.ClusterTopologyOwnedLabel, Operator: metav1.LabelSelectorOpExists}},
	}
	edit.Spec.MatchConditions = []admissionv1.MatchCondition{{
		Name: "scaled-by-others", Expression: ByOthers + ` && oldObject.?spec.?replicas.orValue(0) != ` + newReplicas,
	}}
	return []client.Object{scale, binding, edit, editBinding}
}

// newReplicas has a default, because a Scale omits the number 0.
const newReplicas = `object.?spec.?replicas.orValue(0)`

func replicasPolicy(name, subresource, reverted string) (*admissionv1.ValidatingAdmissionPolicy, *admissionv1.ValidatingAdmissionPolicyBinding) {
	match := requestsFor(admissionv1.Update, controlplanev1.GroupVersion.Group, "*"+subresource)
	for _, resource := range []string{"machinedeployments", "machinepools"} {
		match.ResourceRules = append(match.ResourceRules, requestsFor(admissionv1.Update, clusterv1.GroupVersion.Group, resource+subresource).ResourceRules...)
	}
	policy := newPolicy(name, admissionv1.Ignore, match, []admissionv1.Validation{{
		Expression: "!(" + reverted + ")", Message: revertedText + "KIND/NAME --replicas NUMBER",
		MessageExpression: fmt.Sprintf(`%q + request.resource.resource + "/" + request.name + " -n " + request.namespace + " --replicas " + string(%s)`,
			revertedText, newReplicas),
	}})
	binding := newBinding(name, policy)
	binding.Spec.ValidationActions = []admissionv1.ValidationAction{admissionv1.Warn}
	return policy, binding
}
