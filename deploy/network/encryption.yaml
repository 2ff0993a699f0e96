# Each agent may set one annotation of its own Node. The policy comes first, and owns the right, so that the right never exists without it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: slipway-network-keys
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [UPDATE]
      resources: [nodes]
  matchConditions:
  - name: agent
    expression: request.userInfo.username == 'system:serviceaccount:kube-system:slipway-network'
  variables:
  - name: after
    expression: object.metadata.?annotations.orValue({})
  - name: before
    expression: oldObject.metadata.?annotations.orValue({})
  validations:
  - message: an agent of the Pod network can change only its own Node
    expression: >-
      request.userInfo.?extra['authentication.kubernetes.io/node-name'].orValue([]) == [oldObject.metadata.name] &&
      request.userInfo.?extra['authentication.kubernetes.io/node-uid'].orValue([]) == [dyn(oldObject.metadata).uid]
  - message: an agent of the Pod network can change only the annotation slipway.dev/wireguard
    expression: >-
      object.spec == oldObject.spec &&
      ['labels', 'finalizers', 'ownerReferences', 'generateName'].all(field, dyn(object.metadata)[?field] == dyn(oldObject.metadata)[?field]) &&
      variables.after.all(key, key == 'slipway.dev/wireguard' || key in variables.before && variables.after[key] == variables.before[key]) &&
      variables.before.all(key, key == 'slipway.dev/wireguard' || key in variables.after)
  - message: the annotation slipway.dev/wireguard is too long
    expression: size(variables.after[?'slipway.dev/wireguard'].orValue('')) <= 2048
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: slipway-network-keys
spec:
  policyName: slipway-network-keys
  validationActions: [Deny]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: slipway-network-keys
rules:
- apiGroups: [""]
  resources: [nodes]
  verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: slipway-network-keys
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: slipway-network-keys
subjects:
- kind: ServiceAccount
  name: slipway-network
  namespace: kube-system
