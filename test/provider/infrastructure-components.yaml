# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
kind: Namespace
metadata:
  name: rack-system
  labels: {cluster.x-k8s.io/provider: infrastructure-rack}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: rackclusters.infrastructure.cluster.x-k8s.io
  labels: {cluster.x-k8s.io/v1beta1: v1beta1}
spec:
  group: infrastructure.cluster.x-k8s.io
  names: {kind: RackCluster, plural: rackclusters}
  scope: Namespaced
  versions:
  - name: v1beta1
    served: true
    storage: true
    subresources: {status: {}}
    schema:
      openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: rackclustertemplates.infrastructure.cluster.x-k8s.io, labels: {cluster.x-k8s.io/v1beta1: v1beta1}}
spec:
  group: infrastructure.cluster.x-k8s.io
  names: {kind: RackClusterTemplate, plural: rackclustertemplates}
  scope: Namespaced
  versions: [{name: v1beta1, served: true, storage: true, subresources: {status: {}}, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: rackmachines.infrastructure.cluster.x-k8s.io, labels: {cluster.x-k8s.io/v1beta1: v1beta1}}
spec:
  group: infrastructure.cluster.x-k8s.io
  names: {kind: RackMachine, plural: rackmachines}
  scope: Namespaced
  versions: [{name: v1beta1, served: true, storage: true, subresources: {status: {}}, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: rackmachinetemplates.infrastructure.cluster.x-k8s.io, labels: {cluster.x-k8s.io/v1beta1: v1beta1}}
spec:
  group: infrastructure.cluster.x-k8s.io
  names: {kind: RackMachineTemplate, plural: rackmachinetemplates}
  scope: Namespaced
  versions: [{name: v1beta1, served: true, storage: true, subresources: {status: {}}, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: rackcontrolplanes.controlplane.cluster.x-k8s.io, labels: {cluster.x-k8s.io/v1beta1: v1beta1}}
spec:
  group: controlplane.cluster.x-k8s.io
  names: {kind: RackControlPlane, plural: rackcontrolplanes}
  scope: Namespaced
  versions: [{name: v1beta1, served: true, storage: true, subresources: {status: {}}, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: rackcontrolplanetemplates.controlplane.cluster.x-k8s.io, labels: {cluster.x-k8s.io/v1beta1: v1beta1}}
spec:
  group: controlplane.cluster.x-k8s.io
  names: {kind: RackControlPlaneTemplate, plural: rackcontrolplanetemplates}
  scope: Namespaced
  versions: [{name: v1beta1, served: true, storage: true, subresources: {status: {}}, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: rack, namespace: rack-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: rack}
rules:
- {apiGroups: [infrastructure.cluster.x-k8s.io], resources: [rackclusters, rackclusters/status], verbs: [get, list, watch, patch]}
- {apiGroups: [infrastructure.cluster.x-k8s.io], resources: [rackmachines, rackmachines/status], verbs: [get, list, watch, create, patch]}
- {apiGroups: [controlplane.cluster.x-k8s.io], resources: [rackcontrolplanes, rackcontrolplanes/status, rackcontrolplanes/finalizers], verbs: [get, list, watch, update, patch]}
- {apiGroups: [cluster.x-k8s.io], resources: [clusters], verbs: [get]}
- {apiGroups: [cluster.x-k8s.io], resources: [machines, machines/status], verbs: [get, create, update, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: rack}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: rack}
subjects: [{kind: ServiceAccount, name: rack, namespace: rack-system}]
---
apiVersion: v1
kind: Secret
metadata: {name: "${RACK_SECRET:=credentials}", namespace: rack-system}
stringData: {token: "${RACK_TOKEN}"}
---
apiVersion: v1
kind: Service
metadata: {name: rack, namespace: rack-system}
spec:
  selector: {app: rack}
  ports: [{port: 443, targetPort: 9443}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: rack, namespace: rack-system}
spec:
  selector:
    matchLabels: {app: rack}
  template:
    metadata:
      labels: {app: rack}
    spec:
      serviceAccountName: rack
      containers:
      - name: manager
        image: slipway.dev/rack:v0.1.0
        imagePullPolicy: Never
        command: [/manager]
        terminationMessagePolicy: FallbackToLogsOnError
        env:
        - name: RACK_TOKEN
          valueFrom:
            secretKeyRef: {name: "${RACK_SECRET:=credentials}", key: token}
        readinessProbe:
          httpGet: {path: /readyz, port: 9440}
          periodSeconds: 1
        volumeMounts: [{name: certificate, mountPath: /tmp/k8s-webhook-server/serving-certs}]
      volumes:
      - name: certificate
        secret: {secretName: rack-certificate}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: rack, namespace: rack-system}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: rack, namespace: rack-system}
spec:
  dnsNames: [rack.rack-system.svc]
  issuerRef: {kind: Issuer, name: rack}
  secretName: rack-certificate
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: rack
  annotations: {cert-manager.io/inject-ca-from: rack-system/rack}
webhooks:
- name: racks.slipway.dev
  admissionReviewVersions: [v1]
  sideEffects: None
  timeoutSeconds: 3
  clientConfig:
    caBundle: Cg==
    service: {name: rack, namespace: rack-system, path: /validate}
  rules:
  - {apiGroups: [infrastructure.cluster.x-k8s.io], apiVersions: [v1beta1], resources: [rackclusters], operations: [CREATE, UPDATE]}
