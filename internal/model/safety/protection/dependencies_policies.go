// SPDX-License-Identifier: Apache-2.0

package protection

import (
	"fmt"
	"slices"
	"strings"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

const (
	// garbageCollectors are the users of the garbage collector, without and with an account of its own.
	garbageCollectors = `["system:kube-controller-manager", "system:serviceaccount:kube-system:generic-garbage-collector"]`
	// deletedObject names the deleted object. The request for a collection has no name.
	deletedObject = `"slipway: " + request.kind.kind + " " + oldObject.metadata.name`
	// consentCommand gives the Consent for the deleted object.
	consentCommand = `"kubectl annotate --overwrite " + request.resource.resource + (request.resource.group == "" ? "" : "." + request.resource.group) + ` +
		`" " + oldObject.metadata.name + (has(oldObject.metadata.namespace) ? " -n " + oldObject.metadata.namespace : "") + " ` + Consent + `"`
)

func celList(texts []string) string { return `["` + strings.Join(texts, `", "`) + `"]` }

// notChecked matches the deletions that Slipway has not checked. It names the users of the controllers for earlier versions, which lack the mark.
func notChecked(controllers []string) admissionv1.MatchCondition {
	return admissionv1.MatchCondition{Name: "others", Expression: fmt.Sprintf(
		`!(request.userInfo.username in %s) && request.?options.?gracePeriodSeconds.orValue(0) != %d`, celList(controllers), Checked)}
}

// withoutConsent matches the objects whose deletion has neither begun nor been allowed.
func withoutConsent() admissionv1.MatchCondition {
	return admissionv1.MatchCondition{Name: "without-consent", Expression: fmt.Sprintf(`!has(oldObject.metadata.deletionTimestamp) && `+
		`oldObject.metadata.?annotations[?%q].orValue("") != "false" && !oldObject.metadata.?annotations[?%q].hasValue()`,
		clusterv1.DeletionProtectionAnnotation, clusterv1.DeleteForMoveAnnotation)}
}

// dependencyVariables is Index.Holder in CEL. The variable role is empty for an object that a controller can rebuild, or that no cluster needs.
func dependencyVariables() []admissionv1.Variable {
	is := func(group string, kinds ...string) string {
		return fmt.Sprintf(`request.kind.group == %q && request.kind.kind in %s`, group, celList(kinds))
	}
	core := clusterv1.GroupVersion.Group
	return []admissionv1.Variable{
		{Name: "controller", Expression: `oldObject.metadata.?ownerReferences.orValue([]).filter(o, o.?controller.orValue(false)).map(o, string(o.kind)).join("")`},
		{Name: "label", Expression: fmt.Sprintf(`string(oldObject.metadata.?labels[?%q].orValue(""))`, clusterv1.ClusterNameLabel)},
		{Name: "suffix", Expression: fmt.Sprintf(`string(oldObject.metadata.name).find(%q)`, keySuffix)},
		{Name: "role", Expression: strings.Join([]string{
			is("", "Secret") + ` ? "key"`,
			is(hostsv1.GroupVersion.Group, hostsv1.HostKind) + fmt.Sprintf(` && oldObject.spec.?claim.?phase.orValue("") == %q ? "host"`, hostsv1.ClaimActive),
			is(core, groupKinds...) + ` ? (oldObject.spec.?replicas.orValue(1) + oldObject.?status.?replicas.orValue(0) > 0 ? "group" : "")`,
			is(core, clusterv1.MachineKind) + ` ? "machine"`,
			fmt.Sprintf(`request.kind.group != "" && variables.controller in %s && !request.kind.kind.endsWith(%q) ? "part"`, celList(machineKinds), remediationSuffix),
			`""`,
		}, " : ")},
		{Name: "cluster", Expression: strings.Join([]string{
			`variables.role == "key" && variables.suffix != "" ? ` +
				`string(oldObject.metadata.name).substring(0, size(oldObject.metadata.name) - size(variables.suffix))`,
			`variables.role == "host" ? string(oldObject.spec.claim.?cluster.orValue(""))`,
			`variables.role in ["group", "machine"] ? string(oldObject.spec.clusterName)`,
			`variables.role == "part" ? variables.label`,
			`""`,
		}, " : ")},
		{Name: "index", Expression: `"\n" + string(params.?data[?oldObject.metadata.namespace].orValue(""))`},
		{Name: "entry", Expression: fmt.Sprintf(`variables.index.split("\n%s" + oldObject.metadata.name + " ", 2)`, secretEntry)},
		{Name: "user", Expression: `variables.role == "key" && size(variables.entry) == 2 ? variables.entry[1].split("\n", 2)[0] : ""`},
		{Name: "holder", Expression: fmt.Sprintf(`variables.cluster != "" && variables.index.contains("\n%s" + variables.cluster + " ") ? variables.cluster : `+
			`variables.user == %q ? "" : variables.user`, clusterEntry, noHolder)},
	}
}

// byItsController is true in CEL if the controller of an object deletes it: the garbage collector after the object's owner, which needed consent
// itself, or another provider that replaces the machines of its control plane or pool. Keys and Hosts do not go with an owner.
func byItsController() string {
	own := slices.Concat(groupKinds, []string{clusterv1.ClusterKind, clusterv1.MachineKind, controlplanev1.KubeadmControlPlaneKind})
	inPool := fmt.Sprintf(`variables.role == "machine" && variables.controller == %q || variables.controller == %q && oldObject.metadata.?labels[?%q].hasValue()`,
		clusterv1.MachinePoolKind, clusterv1.MachineKind, clusterv1.MachinePoolNameLabel)
	return fmt.Sprintf(`!(variables.role in ["key", "host"]) && variables.controller != "" && (request.userInfo.username in %s || `+
		`request.userInfo.username.startsWith("system:serviceaccount:") && (!(variables.controller in %s) || %s))`, garbageCollectors, celList(own), inPool)
}

// dependenciesPolicy refuses the deletion of the keys, groups, machines and Hosts of a protected Cluster.
func dependenciesPolicy(controllers []string) []client.Object {
	return forDependencies(name+"-dependencies", admissionv1.Deny, controllers, admissionv1.Validation{
		Expression: `variables.holder == "" || ` + byItsController(), Reason: new(metav1.StatusReasonForbidden),
		Message: "slipway: a Cluster that is protected from deletion needs this object; to delete only this one, annotate it with " + Consent,
		MessageExpression: deletedObject + ` + " belongs to Cluster " + variables.holder + ", which is protected from deletion; ` +
			`to delete only this object, first run: " + ` + consentCommand,
	})
}

// forDependencies returns a policy with dependencyVariables. One binding has the objects with a Cluster's label, because the kinds of providers
// can be in any API group. The other has the kinds that can lack the label. Failures are ignored, or a starting server would delete no Secret.
func forDependencies(name string, action admissionv1.ValidationAction, controllers []string, validations ...admissionv1.Validation) []client.Object {
	match := deletionsOf("*", "*")
	match.ResourceRules[0].Scope = new(admissionv1.NamespacedScope)
	policy := newPolicy(name, admissionv1.Ignore, match, validations)
	policy.Spec.MatchConditions, policy.Spec.Variables = []admissionv1.MatchCondition{notChecked(controllers), withoutConsent()}, dependencyVariables()
	labeled, others := bindToIndex(name, policy), bindToIndex(name+"-unlabeled", policy)
	labeled.Spec.MatchResources = &admissionv1.MatchResources{ObjectSelector: withClusterLabel(metav1.LabelSelectorOpExists)}
	others.Spec.MatchResources = &admissionv1.MatchResources{
		ObjectSelector: withClusterLabel(metav1.LabelSelectorOpDoesNotExist),
		ResourceRules: slices.Concat(deletionsOf("", "secrets").ResourceRules, deletionsOf(clusterv1.GroupVersion.Group, "*").ResourceRules,
			deletionsOf(hostsv1.GroupVersion.Group, "hosts").ResourceRules),
	}
	labeled.Spec.ValidationActions[0], others.Spec.ValidationActions[0] = action, action
	return []client.Object{policy, labeled, others}
}

func withClusterLabel(operator metav1.LabelSelectorOperator) *metav1.LabelSelector {
	return &metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{{Key: clusterv1.ClusterNameLabel, Operator: operator}}}
}

// bindToIndex makes the Index the params of a policy. Without it, as beside Cluster API's own controllers, the policy has no effect.
func bindToIndex(name string, policy *admissionv1.ValidatingAdmissionPolicy) *admissionv1.ValidatingAdmissionPolicyBinding {
	policy.Spec.ParamKind = &admissionv1.ParamKind{APIVersion: "v1", Kind: "ConfigMap"}
	binding := newBinding(name, policy)
	binding.Spec.ParamRef = &admissionv1.ParamRef{Namespace: metav1.NamespaceSystem, Name: IndexName, ParameterNotFoundAction: new(admissionv1.AllowAction)}
	return binding
}

// definitionsPolicy refuses the deletion of the CRDs that a protected Cluster needs, which would delete their objects without admission, and
// that of the Index. Slipway's own groups have no provider's label, and count as the core.
func definitionsPolicy(controllers []string) []client.Object {
	match := deletionsOfDefinitions()
	index := deletionsOf("", "configmaps").ResourceRules[0]
	index.ResourceNames = []string{IndexName}
	match.ResourceRules = append(match.ResourceRules, index)
	policy := newPolicy(name+"-definitions", admissionv1.Fail, match, []admissionv1.Validation{{
		Expression: `size(variables.holders) == 0`, Reason: new(metav1.StatusReasonForbidden),
		Message: "slipway: a Cluster that is protected from deletion needs this object; first delete or move that Cluster",
		MessageExpression: deletedObject + ` + " is needed by Cluster " + variables.holders[0] + ", which is protected from deletion; ` +
			`first delete or move that Cluster. If it is gone and no controllers run, run: " + ` + consentCommand,
	}})
	policy.Spec.MatchConditions = []admissionv1.MatchCondition{notChecked(controllers), withoutConsent()}
	policy.Spec.Variables = []admissionv1.Variable{
		{Name: "entry", Expression: fmt.Sprintf(`request.kind.kind == "ConfigMap" ? (oldObject.metadata.namespace == %[1]q ? %[2]q : "none") : `+
			`string(oldObject.spec.group).matches(r"^(addons\.)?cluster\.x-k8s\.io$|\.slipway\.dev$") ? %[2]q : `+
			`oldObject.metadata.?labels[?%[3]q].orValue("") != "" ? %[4]q + string(oldObject.metadata.labels[%[3]q]) : %[5]q + string(oldObject.metadata.name)`,
			metav1.NamespaceSystem, coreProviderEntry, clusterv1.ProviderNameLabel, providerEntry, definitionEntry)},
		{Name: "line", Expression: `"\n" + variables.entry + " "`},
		{Name: "holders", Expression: `params.?data.orValue({}).filter(n, string(params.data[n]).contains(variables.line)).` +
			`map(n, string(n) + "/" + string(params.data[n]).split(variables.line, 2)[1].split("\n", 2)[0])`},
	}
	return []client.Object{policy, bindToIndex(policy.Name, policy)}
}

func deletionsOfDefinitions() *admissionv1.MatchResources {
	return deletionsOf("apiextensions.k8s.io", "customresourcedefinitions")
}
