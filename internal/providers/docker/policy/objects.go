// SPDX-License-Identifier: Apache-2.0

package policy

import (
	"fmt"
	"strings"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Parameter returns the ConfigMap without lists. While it is missing, the API server looks for it in etcd at each write of a machine.
// A server-side apply of it owns no list, and so removes none. Manifests must not contain it: Helm and pruning would delete the lists.
func Parameter() client.Object {
	return &corev1.ConfigMap{
		TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "ConfigMap"},
		ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: ConfigMapName},
	}
}

// Objects returns the ValidatingAdmissionPolicy that applies the administrator's ConfigMap to new objects and changed fields.
// Objects of the controllers pass: their condition then explains the problem, and they continue when the administrator extends
// the lists.
func Objects(controllers []string) []client.Object {
	ignore, allow := admissionv1.Ignore, admissionv1.AllowAction
	policy := &admissionv1.ValidatingAdmissionPolicy{
		TypeMeta:   metav1.TypeMeta{APIVersion: admissionv1.SchemeGroupVersion.String(), Kind: "ValidatingAdmissionPolicy"},
		ObjectMeta: metav1.ObjectMeta{Name: ConfigMapName},
		Spec: admissionv1.ValidatingAdmissionPolicySpec{
			// The controllers apply the lists again. A server that has just started has not read its ConfigMaps yet, and
			// would refuse all writes with Fail.
			FailurePolicy: &ignore,
			ParamKind:     &admissionv1.ParamKind{APIVersion: "v1", Kind: "ConfigMap"},
			MatchConstraints: &admissionv1.MatchResources{ResourceRules: []admissionv1.NamedRuleWithOperations{{RuleWithOperations: admissionv1.RuleWithOperations{
				Operations: []admissionv1.OperationType{admissionv1.Create, admissionv1.Update},
				Rule: admissionv1.Rule{APIGroups: []string{"infrastructure.cluster.x-k8s.io"}, APIVersions: []string{"*"}, Resources: []string{
					"dockermachines", "dockermachinetemplates", "dockerclusters", "dockerclustertemplates", "devmachines", "devmachinetemplates", "devclusters", "devclustertemplates",
					"dockermachinepools", "dockermachinepooltemplates", "devmachinepools", "devmachinepooltemplates",
				}},
			}}}},
			MatchConditions: []admissionv1.MatchCondition{{Name: "users", Expression: fmt.Sprintf(`!(request.userInfo.username in ["%s"])`, strings.Join(controllers, `", "`))}},
			Variables:       variables(),
			Validations: []admissionv1.Validation{
				{
					Expression: `size(variables.refusedMounts) == 0`, Message: "extraMounts: a host path is not allowed by " + where,
					MessageExpression: fmt.Sprintf(`"extraMounts: machines may not mount the host path " + variables.refusedMounts[0].hostPath + (variables.refusedMounts[0].?readOnly.orValue(false) ? "" : " for writing") + ", only: " + %s + "; read-only with everything below: " + %s + "; an administrator can add it to %s"`,
						listExpression("hostPaths"), listExpression("readOnlyHostPaths"), where),
				},
				{
					Expression: `size(variables.refusedImages) == 0`, Message: "an image is not allowed by " + where,
					MessageExpression: fmt.Sprintf(`"image " + variables.refusedImages[0] + " is not in the list of allowed images (" + %s + "); use a listed image or one of slipway image build; an administrator can add it to %s"`,
						listExpression("images"), where),
				},
			},
		},
	}
	binding := &admissionv1.ValidatingAdmissionPolicyBinding{
		TypeMeta:   metav1.TypeMeta{APIVersion: admissionv1.SchemeGroupVersion.String(), Kind: "ValidatingAdmissionPolicyBinding"},
		ObjectMeta: metav1.ObjectMeta{Name: ConfigMapName},
		Spec: admissionv1.ValidatingAdmissionPolicyBindingSpec{
			PolicyName: ConfigMapName, ValidationActions: []admissionv1.ValidationAction{admissionv1.Deny},
			ParamRef: &admissionv1.ParamRef{Namespace: metav1.NamespaceSystem, Name: ConfigMapName, ParameterNotFoundAction: &allow},
		},
	}
	return append([]client.Object{policy, binding}, listObjects()...)
}

// listObjects returns a ValidatingAdmissionPolicy that refuses mistakes in the lists when they are written. Parse reports the same
// ones, and invalid images.
func listObjects() []client.Object {
	const name = ConfigMapName + "-lists"
	ignore := admissionv1.Ignore
	lines := func(key string) admissionv1.Variable {
		return admissionv1.Variable{Name: key, Expression: linesExpression("object", key)}
	}
	below := func(path, directory string) string {
		return fmt.Sprintf(`%[1]s.startsWith(%[2]s == "/" ? %[2]s : %[2]s + "/")`, path, directory)
	}
	return []client.Object{
		&admissionv1.ValidatingAdmissionPolicy{
			TypeMeta:   metav1.TypeMeta{APIVersion: admissionv1.SchemeGroupVersion.String(), Kind: "ValidatingAdmissionPolicy"},
			ObjectMeta: metav1.ObjectMeta{Name: name},
			Spec: admissionv1.ValidatingAdmissionPolicySpec{
				FailurePolicy: &ignore,
				MatchConstraints: &admissionv1.MatchResources{ResourceRules: []admissionv1.NamedRuleWithOperations{{
					ResourceNames: []string{ConfigMapName}, RuleWithOperations: admissionv1.RuleWithOperations{
						Operations: []admissionv1.OperationType{admissionv1.Create, admissionv1.Update},
						Rule:       admissionv1.Rule{APIGroups: []string{""}, APIVersions: []string{"v1"}, Resources: []string{"configmaps"}},
					},
				}}},
				Variables: []admissionv1.Variable{lines(HostPathsKey), lines(ReadOnlyHostPathsKey)},
				Validations: []admissionv1.Validation{
					{
						Expression: fmt.Sprintf(`object.?data.orValue({}).all(k, k in ["%s", "%s", "%s", "%s"])`, HostPathsKey, ReadOnlyHostPathsKey, ImagesKey, AllowFilesKey),
						Message:    "unknown key: use " + knownKeys,
					},
					{
						Expression: `(variables.hostPaths + variables.readOnlyHostPaths).all(p, p == "/" || p.startsWith("/") && !p.matches(r"` + uncleanPattern + `"))`,
						Message:    "write host paths as absolute paths without . and .., and without / at the end",
					},
					{
						Expression: `variables.hostPaths.all(w, !(w in variables.readOnlyHostPaths) && !(variables.hostPaths + variables.readOnlyHostPaths).exists(o, ` + below("o", "w") + ` && o != w || ` + below("w", "o") + ` && o != w))`,
						Message:    "a path in " + HostPathsKey + " overlaps with another one: a machine could place a symbolic link there that leads to any path",
					},
				},
			},
		},
		&admissionv1.ValidatingAdmissionPolicyBinding{
			TypeMeta:   metav1.TypeMeta{APIVersion: admissionv1.SchemeGroupVersion.String(), Kind: "ValidatingAdmissionPolicyBinding"},
			ObjectMeta: metav1.ObjectMeta{Name: name},
			Spec:       admissionv1.ValidatingAdmissionPolicyBindingSpec{PolicyName: name, ValidationActions: []admissionv1.ValidationAction{admissionv1.Deny}},
		},
	}
}

// uncleanPattern matches paths with ".", "..", "//" or a slash at the end.
const uncleanPattern = `/[.]{0,2}(/|$)`

// linesExpression returns an expression for the entries of a list in a ConfigMap.
func linesExpression(configMap, key string) string {
	return fmt.Sprintf(`%s.?data[?"%s"].orValue("").split("\n").map(l, l.trim()).filter(l, l != "" && !l.startsWith("#"))`, configMap, key)
}

// listExpression returns an expression for the entries of a list in a message.
func listExpression(name string) string {
	return fmt.Sprintf(`(size(variables.%[1]s) == 0 ? "none" : variables.%[1]s.join(", "))`, name)
}

// normalizeExpression is normalizeImage for each item of a list.
const normalizeExpression = `.map(i, i.matches(r"` + registryPattern + `") ? i : "docker.io/" + i)` +
	`.map(i, i.startsWith("index.docker.io/") ? i.substring(6) : i)` +
	`.map(i, i.matches(r"` + officialPattern + `") ? "docker.io/library/" + i.substring(10) : i)` +
	`.map(i, i.contains("@") ? i.find(r"` + repositoryPattern + `") + i.substring(i.indexOf("@")) : i)`

// variables are the lists and the parts of the object to check. Unchanged parts of existing objects are not checked.
func variables() []admissionv1.Variable {
	// docker is the part of an object, or of a template's object, that configures the container. In a DockerMachinePool it is
	// spec.template.
	docker := func(object string) string {
		return fmt.Sprintf(`[%[1]s.?spec.?template.?spec.orValue(%[1]s.?spec.orValue({}))].map(s, has(s.backend) ? s.backend.?docker.orValue({}) : has(s.template) ? s.template : s)[0]`, object)
	}
	images := func(docker string) string {
		return fmt.Sprintf(`[%[1]s.?customImage.orValue("")].filter(i, i != "") + `+
			`[[%[1]s.?loadBalancer.?imageRepository.orValue(""), %[1]s.?loadBalancer.?imageTag.orValue("")]].filter(b, b != ["", ""]).map(b, `+
			`(b[0] == "" ? "slipway" : b[0].endsWith("/") ? b[0].substring(0, size(b[0]) - 1) : b[0]) + "/haproxy:" + (b[1] == "" ? "latest" : b[1]))`, docker)
	}
	return []admissionv1.Variable{
		{Name: HostPathsKey, Expression: linesExpression("params", HostPathsKey)},
		{Name: ReadOnlyHostPathsKey, Expression: linesExpression("params", ReadOnlyHostPathsKey)},
		{Name: ImagesKey, Expression: linesExpression("params", ImagesKey)},
		{Name: "normalizedImages", Expression: "variables.images" + normalizeExpression},
		{Name: "docker", Expression: "dyn(" + docker("object") + ")"},
		{Name: "oldDocker", Expression: "oldObject == null ? dyn({}) : dyn(" + docker("oldObject") + ")"},
		{Name: "refusedMounts", Expression: fmt.Sprintf(`!params.?data[?"%s"].hasValue() && !params.?data[?"%s"].hasValue() ? [] : `+
			`variables.docker.?extraMounts.orValue([]).filter(m, !(m in variables.oldDocker.?extraMounts.orValue([])) && !(m.hostPath in variables.hostPaths) && `+
			`!(m.?readOnly.orValue(false) && (m.hostPath == "/" || !m.hostPath.matches(r"`+uncleanPattern+`")) && `+
			`variables.readOnlyHostPaths.exists(p, m.hostPath == p || m.hostPath.startsWith(p == "/" ? p : p + "/"))))`, HostPathsKey, ReadOnlyHostPathsKey)},
		{Name: "newImages", Expression: fmt.Sprintf(`[%s].map(old, (%s).filter(i, !(i in old)))[0]`, images("variables.oldDocker"), images("variables.docker"))},
		{Name: "refusedImages", Expression: fmt.Sprintf(`!params.?data[?"%s"].hasValue() ? [] : variables.newImages.filter(i, !i.matches(r"%s") && (i.matches(r"%s") || `+
			`![i]%s.map(n, [n.find(r"%s"), string(n)]).exists(n, variables.normalizedImages.exists(e, `+
			`e == n[0] || e == (n[0] == n[1] ? n[1] + ":latest" : n[1]) || (e.endsWith("/*") && n[1].startsWith(e.substring(0, size(e) - 1)))))))`,
			ImagesKey, builtLocallyPattern, idPattern, normalizeExpression, repositoryPattern)},
	}
}
