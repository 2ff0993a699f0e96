# SPDX-License-Identifier: Apache-2.0
# Gives the controllers rights in some namespaces only, so that they read no Secrets in others. The administrator binds their role in
# each namespace (docs/concepts/rbac.md).
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
- target:
    kind: Deployment
    name: slipway-controllers
  patch: |
    - {op: test, path: /spec/template/spec/containers/0/args/1, value: --share}
    - {op: replace, path: /spec/template/spec/containers/0/args/1, value: "--namespaces=team-a,team-b"} # your namespaces
- patch: |
    apiVersion: rbac.authorization.k8s.io/v1
    kind: ClusterRoleBinding
    metadata:
      name: slipway-controllers-own
    $patch: delete
- patch: |
    apiVersion: rbac.authorization.k8s.io/v1
    kind: ClusterRoleBinding
    metadata:
      name: slipway-controllers
    $patch: delete
