# The API metrics.k8s.io for kubectl top and autoscalers, by metrics-server.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: slipway-metrics-server
  namespace: kube-system
  labels:
    slipway.dev/addon: metrics
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: slipway-metrics-server
  labels:
    slipway.dev/addon: metrics
rules:
- {apiGroups: [""], resources: [nodes, pods], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [nodes/metrics], verbs: [get]}
- {apiGroups: [authentication.k8s.io], resources: [tokenreviews], verbs: [create]}
- {apiGroups: [authorization.k8s.io], resources: [subjectaccessreviews], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: slipway-metrics-server
  labels:
    slipway.dev/addon: metrics
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "slipway-metrics-server"}
subjects:
- {kind: ServiceAccount, name: slipway-metrics-server, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: slipway-metrics-server
  namespace: kube-system
  labels:
    slipway.dev/addon: metrics
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: "extension-apiserver-authentication-reader"}
subjects:
- {kind: ServiceAccount, name: slipway-metrics-server, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: slipway-metrics-reader
  labels:
    slipway.dev/addon: metrics
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
- {apiGroups: [metrics.k8s.io], resources: [nodes, pods], verbs: [get, list, watch]}
---
# Gets each kubelet a serving certificate of the cluster's authority; docs/adr/0068-serving-certificates-of-kubelets.md has the reasons.
# It has no readiness probe, because a node works while its request waits.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: slipway-kubelet-certificate
  namespace: kube-system
  labels:
    slipway.dev/addon: metrics
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: slipway-kubelet-certificate
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 100%
  template:
    metadata:
      labels:
        slipway.dev/addon: metrics
        app.kubernetes.io/name: slipway-kubelet-certificate
    spec:
      automountServiceAccountToken: false
      priorityClassName: system-node-critical
      hostNetwork: true
      # Kubelets before v1.36 need a restart. The default profiles of AppArmor and SELinux would forbid the signal.
      hostPID: true
      securityContext:
        appArmorProfile:
          type: Unconfined
        seLinuxOptions:
          type: spc_t
        seccompProfile:
          type: RuntimeDefault
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
      - operator: Exists
      terminationGracePeriodSeconds: 2
      containers:
      - name: agent
        image: slipway.dev/network:v0.2
        imagePullPolicy: Never
        args: [kubelet-certificate]
        env:
        - name: NODE_NAME
          valueFrom:
            fieldRef:
              fieldPath: spec.nodeName
        resources:
          requests:
            cpu: 1m
            memory: 12Mi
          limits:
            memory: 64Mi
        securityContext:
          runAsUser: 0
          runAsGroup: 0
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts:
        - name: pki
          mountPath: /var/lib/kubelet/pki
        - name: kubelet-kubeconfig
          mountPath: /etc/kubernetes/kubelet.conf
          readOnly: true
        - name: authorities
          mountPath: /etc/authorities
          readOnly: true
      volumes:
      - name: pki
        hostPath:
          path: /var/lib/kubelet/pki
          type: DirectoryOrCreate
      - name: kubelet-kubeconfig
        hostPath:
          path: /etc/kubernetes/kubelet.conf
          type: File
      - name: authorities
        configMap:
          name: kube-root-ca.crt
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: slipway-metrics-server
  namespace: kube-system
  labels:
    slipway.dev/addon: metrics
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: slipway-metrics-server}
  template:
    metadata:
      labels: {app.kubernetes.io/name: slipway-metrics-server, slipway.dev/addon: metrics}
      annotations: {cluster-autoscaler.kubernetes.io/safe-to-evict: "true"}
    spec:
      serviceAccountName: slipway-metrics-server
      priorityClassName: system-cluster-critical
      terminationGracePeriodSeconds: 2
      nodeSelector: {kubernetes.io/os: linux}
      tolerations:
      - {key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule}
      - {key: CriticalAddonsOnly, operator: Exists}
      - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 60}
      - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 60}
      containers:
      - name: metrics-server
        image: slipway.dev/metrics-server:v1
        imagePullPolicy: Never
        args:
        - --secure-port=10250
        # The certificate stays in memory. With an emptyDir for it, kubectl drain would refuse the node.
        - --cert-dir=
        - --kubelet-preferred-address-types=InternalIP,ExternalIP,Hostname
        - --kubelet-use-node-status-port
        - --metric-resolution=15s
        - --profiling=false
        resources:
          requests: {cpu: 10m, memory: 48Mi}
        securityContext:
          runAsNonRoot: true
          capabilities: {drop: [ALL]}
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          seccompProfile: {type: RuntimeDefault}
        # Ready before it has metrics, because no namespace can be deleted while an API is unavailable.
        startupProbe:
          httpGet: {scheme: HTTPS, port: 10250, path: "/readyz?exclude=metric-storage-ready"}
          periodSeconds: 1
          timeoutSeconds: 5
          failureThreshold: 300
        livenessProbe:
          httpGet: {scheme: HTTPS, port: 10250, path: /livez}
          periodSeconds: 20
          timeoutSeconds: 5
          failureThreshold: 6
        terminationMessagePolicy: FallbackToLogsOnError
---
apiVersion: v1
kind: Service
metadata:
  name: slipway-metrics-server
  namespace: kube-system
  labels:
    slipway.dev/addon: metrics
spec:
  selector: {app.kubernetes.io/name: slipway-metrics-server}
  ports:
  - {name: https, port: 443, targetPort: 10250}
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata:
  name: v1beta1.metrics.k8s.io
  labels:
    slipway.dev/addon: metrics
spec:
  group: metrics.k8s.io
  version: v1beta1
  service: {name: slipway-metrics-server, namespace: kube-system}
  # The server signs its own certificate at each start.
  insecureSkipTLSVerify: true
  groupPriorityMinimum: 100
  versionPriority: 100
