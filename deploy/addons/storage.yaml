# Volumes in folders of the nodes, by local-path-provisioner.
# Its helper Pods mount a folder of the node. In kube-system, it could start Pods with the accounts of the control plane.
apiVersion: v1
kind: Namespace
metadata:
  name: slipway-storage
  labels:
    slipway.dev/addon: storage
    pod-security.kubernetes.io/enforce: privileged
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: slipway-local-path
  namespace: slipway-storage
  labels:
    slipway.dev/addon: storage
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: slipway-local-path
  labels:
    slipway.dev/addon: storage
rules:
- {apiGroups: [""], resources: [nodes], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, list, watch, update]}
- {apiGroups: [""], resources: [persistentvolumes], verbs: [get, list, watch, create, update, patch, delete]}
- {apiGroups: [storage.k8s.io], resources: [storageclasses], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [events], verbs: [create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: slipway-local-path
  labels:
    slipway.dev/addon: storage
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "slipway-local-path"}
subjects:
- {kind: ServiceAccount, name: slipway-local-path, namespace: slipway-storage}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: slipway-local-path
  namespace: slipway-storage
  labels:
    slipway.dev/addon: storage
rules:
- {apiGroups: [""], resources: [pods], verbs: [get, list, create, delete]}
- {apiGroups: [""], resources: [pods/log], verbs: [get]}
- {apiGroups: [""], resources: [configmaps], verbs: [get, list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: slipway-local-path
  namespace: slipway-storage
  labels:
    slipway.dev/addon: storage
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: "slipway-local-path"}
subjects:
- {kind: ServiceAccount, name: slipway-local-path, namespace: slipway-storage}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: slipway-local-path
  namespace: slipway-storage
  labels:
    slipway.dev/addon: storage
data:
  config.json: |
    {"nodePathMap": [{"node": "DEFAULT_PATH_FOR_NON_LISTED_NODES", "paths": ["/var/lib/slipway-volumes"]}]}
  # A Pod of any user can write to its volume. The parent folder keeps the users of the node out.
  setup: |
    set -eu
    chmod 0700 "${VOL_DIR%/*}"
    mkdir -p -m 0777 "$VOL_DIR"
  teardown: |
    set -eu
    rm -rf "$VOL_DIR" "$VOL_DIR.partial"
  # Root, to remove the files of any user. The provisioner refuses templates that drop all capabilities and add some.
  helperPod.yaml: |
    apiVersion: v1
    kind: Pod
    metadata:
      name: volume
    spec:
      priorityClassName: system-node-critical
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 2
      tolerations:
      - {operator: Exists}
      containers:
      - name: helper-pod
        image: slipway.dev/busybox:v1
        imagePullPolicy: Never
        securityContext:
          capabilities:
            drop: [AUDIT_WRITE, CHOWN, FSETID, KILL, MKNOD, NET_BIND_SERVICE, NET_RAW, SETFCAP, SETGID, SETPCAP, SETUID, SYS_CHROOT]
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          seccompProfile: {type: RuntimeDefault}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: slipway-local-path
  namespace: slipway-storage
  labels:
    slipway.dev/addon: storage
spec:
  # It elects no leader, so two must not run at once.
  strategy: {type: Recreate}
  selector:
    matchLabels: {app.kubernetes.io/name: slipway-local-path}
  template:
    metadata:
      labels: {app.kubernetes.io/name: slipway-local-path, slipway.dev/addon: storage}
    spec:
      serviceAccountName: slipway-local-path
      priorityClassName: system-cluster-critical
      terminationGracePeriodSeconds: 2
      nodeSelector: {kubernetes.io/os: linux}
      tolerations:
      - {key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule}
      - {key: CriticalAddonsOnly, operator: Exists}
      - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 60}
      - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 60}
      containers:
      - name: provisioner
        image: slipway.dev/local-path-provisioner:v1
        imagePullPolicy: Never
        args:
        - start
        - --provisioner-name=slipway.dev/local-path
        - --namespace=slipway-storage
        - --configmap-name=slipway-local-path
        - --service-account-name=default
        - --helper-image=slipway.dev/busybox:v1
        # Without a limit, because a node can be down for long.
        - --provisioning-retry-count=0
        - --deletion-retry-count=0
        resources:
          requests: {cpu: 10m, memory: 24Mi}
        securityContext:
          runAsNonRoot: true
          capabilities: {drop: [ALL]}
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          seccompProfile: {type: RuntimeDefault}
        startupProbe:
          httpGet: {port: 8080, path: /ready}
          periodSeconds: 1
          timeoutSeconds: 5
          failureThreshold: 300
        livenessProbe:
          httpGet: {port: 8080, path: /health}
          periodSeconds: 20
          timeoutSeconds: 5
          failureThreshold: 6
        terminationMessagePolicy: FallbackToLogsOnError
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: slipway-local
  labels:
    slipway.dev/addon: storage
  annotations:
    storageclass.kubernetes.io/is-default-class: "true"
    # Unlike hostPath, it supports fsGroup, and a missing folder is an error instead of an empty volume.
    defaultVolumeType: local
provisioner: slipway.dev/local-path
volumeBindingMode: WaitForFirstConsumer
reclaimPolicy: Delete
