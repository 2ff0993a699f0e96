# SPDX-License-Identifier: Apache-2.0
# Keeps clusterctl from installing other controllers over the built-in providers. Generated; go test ./cmd/slipway -update writes it.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: slipway-controllers-built-in
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - apiGroups:
      - apps
      apiVersions:
      - v1
      operations:
      - CREATE
      resources:
      - deployments
    - apiGroups:
      - apiextensions.k8s.io
      apiVersions:
      - v1
      operations:
      - UPDATE
      resources:
      - customresourcedefinitions
  validations:
  - expression: request.kind.kind == "CustomResourceDefinition" && (dyn(object).spec.?conversion.?webhook.?clientConfig.?service.?name.orValue("slipway-controllers-conversion")
      == "slipway-controllers-conversion" || dyn(object).spec.?conversion.?webhook.?clientConfig.?service.?name
      == dyn(oldObject).spec.?conversion.?webhook.?clientConfig.?service.?name)
    message: 'slipway: Slipway is this provider, and a second controller must not
      manage its clusters; upgrade other providers by name, or see docs/guides/providers.md
      to replace a built-in one'
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: slipway-controllers-built-in
spec:
  matchResources:
    objectSelector:
      matchExpressions:
      - key: cluster.x-k8s.io/provider
        operator: In
        values:
        - cluster-api
        - bootstrap-kubeadm
        - control-plane-kubeadm
        - infrastructure-docker
  policyName: slipway-controllers-built-in
  validationActions:
  - Deny
