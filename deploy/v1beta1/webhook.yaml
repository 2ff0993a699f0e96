# SPDX-License-Identifier: Apache-2.0
# Generated; go test ./cmd/slipway -update writes it.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: slipway-controllers-conversion
webhooks:
- admissionReviewVersions:
  - v1
  clientConfig:
    service:
      name: slipway-controllers-conversion
      namespace: kube-system
      path: /validate
      port: 443
  failurePolicy: Fail
  matchPolicy: Exact
  name: v1beta1.slipway.dev
  rules:
  - apiGroups:
    - addons.cluster.x-k8s.io
    apiVersions:
    - v1beta1
    operations:
    - CREATE
    - UPDATE
    resources:
    - clusterresourcesetbindings
    - clusterresourcesets
    - clusterresourcesets/status
    scope: Namespaced
  - apiGroups:
    - bootstrap.cluster.x-k8s.io
    apiVersions:
    - v1beta1
    operations:
    - CREATE
    - UPDATE
    resources:
    - kubeadmconfigs
    - kubeadmconfigs/status
    - kubeadmconfigtemplates
    scope: Namespaced
  - apiGroups:
    - cluster.x-k8s.io
    apiVersions:
    - v1beta1
    operations:
    - CREATE
    - UPDATE
    resources:
    - clusterclasses
    - clusterclasses/status
    - clusters
    - clusters/status
    - machinedeployments
    - machinedeployments/status
    - machinedrainrules
    - machinehealthchecks
    - machinehealthchecks/status
    - machinepools
    - machinepools/status
    - machines
    - machines/status
    - machinesets
    - machinesets/status
    scope: Namespaced
  - apiGroups:
    - controlplane.cluster.x-k8s.io
    apiVersions:
    - v1beta1
    operations:
    - CREATE
    - UPDATE
    resources:
    - kubeadmcontrolplanes
    - kubeadmcontrolplanes/status
    - kubeadmcontrolplanetemplates
    scope: Namespaced
  - apiGroups:
    - infrastructure.cluster.x-k8s.io
    apiVersions:
    - v1beta1
    operations:
    - CREATE
    - UPDATE
    resources:
    - devclusters
    - devclusters/status
    - devclustertemplates
    - devmachines
    - devmachines/status
    - devmachinetemplates
    - devmachinetemplates/status
    - dockerclusters
    - dockerclusters/status
    - dockerclustertemplates
    - dockermachinepools
    - dockermachinepools/status
    - dockermachinepooltemplates
    - dockermachines
    - dockermachines/status
    - dockermachinetemplates
    - dockermachinetemplates/status
    scope: Namespaced
  - apiGroups:
    - ipam.cluster.x-k8s.io
    apiVersions:
    - v1beta1
    operations:
    - CREATE
    - UPDATE
    resources:
    - ipaddressclaims
    - ipaddressclaims/status
    - ipaddresses
    scope: Namespaced
  sideEffects: None
