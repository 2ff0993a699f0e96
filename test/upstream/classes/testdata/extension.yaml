# The components of ../manager, as a vendor would publish them.
apiVersion: apps/v1
kind: Deployment
metadata: {namespace: test-system, name: test, labels: {cluster.x-k8s.io/provider: runtime-extension-test}}
spec:
  selector: {matchLabels: {app: test}}
  template:
    metadata: {labels: {app: test}}
    spec:
      serviceAccountName: test
      containers:
      - name: manager
        image: registry.invalid/test:v0.1.0
        imagePullPolicy: Never
        command: [/manager]
        volumeMounts: [{name: cert, mountPath: /tmp/k8s-webhook-server/serving-certs}]
      volumes: [{name: cert, secret: {secretName: test-cert}}]
---
apiVersion: v1
kind: ServiceAccount
metadata: {namespace: test-system, name: test}
---
apiVersion: v1
kind: Service
metadata: {namespace: test-system, name: test}
spec: {selector: {app: test}, ports: [{port: 443, targetPort: 9443}]}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {namespace: test-system, name: test}
spec: {secretName: test-cert, dnsNames: [test.test-system.svc]}
---
apiVersion: runtime.cluster.x-k8s.io/v1alpha1
kind: ExtensionConfig
metadata:
  name: test
  annotations: {runtime.cluster.x-k8s.io/inject-ca-from-secret: test-system/test-cert}
spec:
  clientConfig: {service: {namespace: test-system, name: test}}
  namespaceSelector: {matchExpressions: [{key: plain, operator: DoesNotExist}]}
  settings: {log: "${EXTENSION_LOG}"}
