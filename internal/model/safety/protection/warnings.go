// SPDX-License-Identifier: Apache-2.0

package protection

import (
	"fmt"
	"slices"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

const warningsName = "slipway-losses"

// isKeyInUse is true in CEL, with dependencyVariables, for a key of any Cluster.
const isKeyInUse = `variables.role == "key" && (variables.user != "" || variables.cluster != "" && variables.cluster == variables.label)`

// warningObjects returns the policies that name a loss, and refuse nothing.
func warningObjects(controllers []string) []client.Object {
	return slices.Concat(dependencyWarnings(controllers), definitionWarning(), keyChangeWarning())
}

// dependencyWarnings are for Clusters without protection. The deletion of a Machine or a Cluster gets none, because it has no other purpose.
func dependencyWarnings(controllers []string) []client.Object {
	var validations []admissionv1.Validation
	for _, loss := range []struct{ condition, text string }{
		{isKeyInUse, "has a key that a cluster or its backups need; only a copy can bring it back"},
		{`variables.role == "group"`, "takes all its Machines with it, at once"},
		{`variables.role == "host"`, "runs a node; the deletion cannot be taken back, and ends when that Machine is gone"},
		{`variables.role == "part"`, "is a part of running machines, which may be lost with it and without a drain"},
		{fmt.Sprintf(`variables.role == "" && request.kind.kind.matches(".(ControlPlane|Cluster)$") && size(%s) == 0 && `+
			`oldObject.metadata.?ownerReferences.orValue([]).exists(o, o.kind == %q)`, keysIn("oldObject"), clusterv1.ClusterKind),
			"is a part of a Cluster, which cannot run without it"},
	} {
		validations = append(validations, admissionv1.Validation{
			Expression:        fmt.Sprintf(`!(%s) || variables.holder != "" || request.userInfo.username in %s`, loss.condition, garbageCollectors),
			Message:           "slipway: this object " + loss.text,
			MessageExpression: fmt.Sprintf("%s + %q", deletedObject, " "+loss.text),
		})
	}
	return forDependencies(warningsName, admissionv1.Warn, controllers, validations...)
}

func definitionWarning() []client.Object {
	policy := newPolicy(warningsName+"-definitions", admissionv1.Ignore, deletionsOfDefinitions(), []admissionv1.Validation{{
		Expression: fmt.Sprintf(`!string(oldObject.spec.group).matches(r"(^|\.)(cluster\.x-k8s\.io|slipway\.dev)$") && `+
			`!oldObject.metadata.?labels[?%q].hasValue()`, clusterv1.ProviderNameLabel),
		Message: "slipway: the deletion of this CRD deletes all objects of its kind, and with them the clusters and machines that they describe",
	}})
	return warning(policy)
}

// keyChangeWarning also applies to protected Clusters, because an update is the way to replace a wrong key.
func keyChangeWarning() []client.Object {
	policy := newPolicy(warningsName+"-keys", admissionv1.Ignore, requestsFor(admissionv1.Update, "", "secrets"), []admissionv1.Validation{{
		Expression: `!(` + isKeyInUse + `) && variables.holder == "" || ` +
			`!has(oldObject.data) || oldObject.data.all(k, has(object.data) && k in object.data && object.data[k] == oldObject.data[k])`,
		Message: "slipway: this overwrites a key that a cluster or its backups use; only a copy can bring the earlier one back",
	}})
	policy.Spec.MatchConditions, policy.Spec.Variables = []admissionv1.MatchCondition{{Name: "others", Expression: ByOthers}}, dependencyVariables()
	binding := bindToIndex(policy.Name, policy)
	binding.Spec.ValidationActions = []admissionv1.ValidationAction{admissionv1.Warn}
	return []client.Object{policy, binding}
}

func warning(policy *admissionv1.ValidatingAdmissionPolicy) []client.Object {
	binding := newBinding(policy.Name, policy)
	binding.Spec.ValidationActions = []admissionv1.ValidationAction{admissionv1.Warn}
	return []client.Object{policy, binding}
}
