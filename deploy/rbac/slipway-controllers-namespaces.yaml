# SPDX-License-Identifier: Apache-2.0
# Besides slipway-controllers.yaml, rights in all namespaces; docs/concepts/rbac.md describes fewer. Generated; go test ./cmd/slipway -update writes it.
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: slipway-controllers-own
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: slipway-controllers-own
subjects:
- apiGroup: rbac.authorization.k8s.io
  kind: User
  name: slipway:controllers
- kind: ServiceAccount
  name: slipway-controllers
  namespace: kube-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: slipway-controllers
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: slipway-controllers
subjects:
- apiGroup: rbac.authorization.k8s.io
  kind: User
  name: slipway:controllers
- kind: ServiceAccount
  name: slipway-controllers
  namespace: kube-system
