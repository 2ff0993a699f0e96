# SPDX-License-Identifier: Apache-2.0
# Appended to infrastructure-components.yaml, these objects add a second Deployment with the needs of Azure Service Operator.
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: operator, namespace: rack-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: rack-operator}
rules:
- {apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], verbs: [get, create, update]}
- {apiGroups: [""], resources: [configmaps, events], verbs: [get, create]}
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: rack-operator}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: rack-operator}
subjects: [{kind: ServiceAccount, name: operator, namespace: rack-system}]
---
apiVersion: v1
kind: Service
metadata: {name: operator, namespace: rack-system}
spec:
  selector: {app: operator}
  ports: [{port: 443, targetPort: 9443}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: operator, namespace: rack-system}
spec:
  replicas: 2
  selector:
    matchLabels: {app: operator}
  template:
    metadata:
      labels: {app: operator}
    spec:
      serviceAccountName: operator
      initContainers:
      - name: migrate
        image: slipway.dev/rack:v0.1.0
        command: [/manager]
        args: [migrate, "${RACK_MIGRATION:=migrated}"]
      containers:
      - name: manager
        image: slipway.dev/operator:v2.0.0
        args:
        - --metrics-addr=127.0.0.1:8443
        - --health-addr=:8081
        - --enable-leader-election
        - --webhook-port=9443
        - --webhook-cert-dir=/tmp/k8s-webhook-server/serving-certs
        env:
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        - {name: IDENTITY_FILE, value: /var/run/secrets/tokens/identity}
        ports: [{name: webhook-server, containerPort: 9443}]
        readinessProbe:
          httpGet: {path: /readyz, port: 8081}
        volumeMounts:
        - {name: certificate, mountPath: /tmp/k8s-webhook-server/serving-certs}
        - {name: identity, mountPath: /var/run/secrets/tokens}
      volumes:
      - name: certificate
        secret: {secretName: operator-certificate}
      - name: identity
        projected:
          sources: [{serviceAccountToken: {audience: racks, expirationSeconds: 3600, path: identity}}]
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: operator, namespace: rack-system}
spec:
  dnsNames: [operator.rack-system.svc]
  issuerRef: {kind: Issuer, name: rack}
  secretName: operator-certificate
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: rack-operator
  annotations: {cert-manager.io/inject-ca-from: rack-system/operator}
webhooks:
- name: shelves.racks.example.com
  admissionReviewVersions: [v1]
  sideEffects: None
  clientConfig:
    service: {name: operator, namespace: rack-system, path: /validate-shelf}
  rules:
  - {apiGroups: [racks.example.com], apiVersions: ["*"], resources: [shelves], operations: [CREATE]}
