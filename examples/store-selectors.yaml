# Fills the empty selector of a new MachineDeployment or MachineSet with the labels that Cluster API's webhook would add.
# It needs a management cluster of Kubernetes 1.36 or newer. See docs/concepts/validation.md#empty-selectors.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: store-selectors
spec:
  failurePolicy: Ignore
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules:
    - {apiGroups: [cluster.x-k8s.io], apiVersions: [v1beta2], resources: [machinedeployments, machinesets], operations: [CREATE, UPDATE]}
  matchConditions:
  - name: empty
    expression: >-
      ["matchLabels", "matchExpressions"].all(field, dyn(object).spec.?selector[?field].orValue(null) == null || size(dyn(object).spec.selector[field]) == 0)
  - name: name-is-a-label-value
    expression: has(object.metadata.name) && size(object.metadata.name) <= 63
  # A selector cannot change. An update keeps the labels when the manifest is applied again.
  - name: new-or-filled
    expression: >-
      oldObject == null || size(oldObject.spec.?selector.matchLabels.orValue({})) == 2
  variables:
  - name: labels
    expression: >-
      {"cluster.x-k8s.io/cluster-name": string(object.spec.clusterName),
       "cluster.x-k8s.io/" + (object.kind == "MachineSet" ? "set-name" : "deployment-name"): string(object.metadata.name)}
  mutations:
  - patchType: JSONPatch
    jsonPatch:
      expression: '[JSONPatch{op: "add", path: "/spec/selector", value: {"matchLabels": variables.labels}}]'
  - patchType: ApplyConfiguration
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{template: Object.spec.template{metadata: Object.spec.template.metadata{labels: variables.labels}}}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: store-selectors
spec:
  policyName: store-selectors
