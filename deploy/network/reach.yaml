# Each agent may set the condition NetworkUnavailable of its own Node. The policy comes before the right that it limits.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: slipway-network-reach
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups: [""]
      apiVersions: [v1]
      operations: [UPDATE]
      resources: [nodes/status]
  matchConditions:
  - name: agent
    expression: request.userInfo.username == 'system:serviceaccount:kube-system:slipway-network'
  variables:
  - name: after
    expression: dyn(object.status)
  - name: before
    expression: dyn(oldObject.status)
  validations:
  - message: an agent of the Pod network can change only its own Node
    expression: >-
      request.userInfo.?extra['authentication.kubernetes.io/node-name'].orValue([]) == [oldObject.metadata.name] &&
      request.userInfo.?extra['authentication.kubernetes.io/node-uid'].orValue([]) == [dyn(oldObject.metadata).uid]
  - message: an agent of the Pod network can change only the condition NetworkUnavailable
    expression: >-
      ['labels', 'annotations', 'finalizers', 'ownerReferences', 'generateName'].all(field,
      dyn(object.metadata)[?field] == dyn(oldObject.metadata)[?field]) &&
      variables.after.all(field, field == 'conditions' || variables.after[?field] == variables.before[?field]) &&
      variables.before.all(field, field == 'conditions' || field in variables.after) &&
      variables.after.?conditions.orValue([]).filter(c, c.type != 'NetworkUnavailable') ==
      variables.before.?conditions.orValue([]).filter(c, c.type != 'NetworkUnavailable')
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: slipway-network-reach
spec:
  policyName: slipway-network-reach
  validationActions: [Deny]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: slipway-network-reach
rules:
- apiGroups: [""]
  resources: [nodes/status]
  verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: slipway-network-reach
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: slipway-network-reach
subjects:
- kind: ServiceAccount
  name: slipway-network
  namespace: kube-system
