# SPDX-License-Identifier: Apache-2.0
# Besides slipway-controllers.yaml, for processes with --share (docs/guides/on-kubernetes.md). Generated; go test ./cmd/slipway -update writes it.
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: slipway-controllers-shards
  namespace: kube-system
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: slipway-controllers
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: has(request.userInfo.extra) && "slipway-shard" in request.userInfo.extra
    name: shared
  matchConstraints:
    resourceRules:
    - apiGroups:
      - cluster.x-k8s.io
      - bootstrap.cluster.x-k8s.io
      - controlplane.cluster.x-k8s.io
      - infrastructure.cluster.x-k8s.io
      - addons.cluster.x-k8s.io
      - infrastructure.slipway.dev
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      - DELETE
      resources:
      - '*/*'
    - apiGroups:
      - ""
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      - DELETE
      resourceNames:
      - slipway-controllers-shards
      resources:
      - configmaps
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  validations:
  - expression: has(params.data) && request.userInfo.extra["slipway-shard"][0] in
      params.data && params.data[request.userInfo.extra["slipway-shard"][0]] == request.userInfo.extra["slipway-shard"][1]
    message: 'slipway: another process looks after this cluster now'
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: slipway-controllers
spec:
  paramRef:
    name: slipway-controllers-shards
    namespace: kube-system
    parameterNotFoundAction: Allow
  policyName: slipway-controllers
  validationActions:
  - Deny
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: slipway-controllers-shards
  namespace: kube-system
rules:
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - create
  - get
  - list
  - update
  - patch
  - delete
- apiGroups:
  - ""
  resources:
  - configmaps
  verbs:
  - create
- apiGroups:
  - ""
  resourceNames:
  - slipway-controllers-shards
  resources:
  - configmaps
  verbs:
  - get
  - update
  - patch
- apiGroups:
  - ""
  resourceNames:
  - slipway-controllers
  resources:
  - serviceaccounts
  verbs:
  - impersonate
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: slipway-controllers-shards
  namespace: kube-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: slipway-controllers-shards
subjects:
- apiGroup: rbac.authorization.k8s.io
  kind: User
  name: slipway:controllers
- kind: ServiceAccount
  name: slipway-controllers
  namespace: kube-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: slipway-controllers-shards
rules:
- apiGroups:
  - ""
  resourceNames:
  - slipway:controllers
  resources:
  - users
  verbs:
  - impersonate
- apiGroups:
  - authentication.k8s.io
  resources:
  - userextras/slipway-shard
  verbs:
  - impersonate
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: slipway-controllers-shards
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: slipway-controllers-shards
subjects:
- apiGroup: rbac.authorization.k8s.io
  kind: User
  name: slipway:controllers
- kind: ServiceAccount
  name: slipway-controllers
  namespace: kube-system
