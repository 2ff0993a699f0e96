# The default pod network: routes between the nodes, masquerading, and the CNI configuration of each node.
# The nodes must be on one network. Its program is nodeimage/network; docs/adr/0006-default-pod-network.md says why.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: slipway-network
  namespace: kube-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: slipway-network
rules:
- apiGroups: [""]
  resources: [nodes]
  verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: slipway-network
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: slipway-network
subjects:
- kind: ServiceAccount
  name: slipway-network
  namespace: kube-system
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: slipway-network
  namespace: kube-system
  labels:
    app.kubernetes.io/name: slipway-network
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: slipway-network
  updateStrategy:
    type: RollingUpdate
    rollingUpdate:
      maxUnavailable: 10%
  template:
    metadata:
      labels:
        app.kubernetes.io/name: slipway-network
    spec:
      serviceAccountName: slipway-network
      priorityClassName: system-node-critical
      hostNetwork: true
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
      - operator: Exists
      terminationGracePeriodSeconds: 5
      securityContext:
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: agent
        # By its series, which the node images of later versions hold too: a cluster keeps the manifest that it was made
        # with. The image is on the node or nowhere: no registry may be asked for a name that nobody there has reserved.
        image: slipway.dev/network:v0.1
        imagePullPolicy: Never
        env:
        - name: NODE_NAME
          valueFrom:
            fieldRef:
              fieldPath: spec.nodeName
        - name: GOMEMLIMIT
          value: 96MiB
        resources:
          requests:
            cpu: 10m
            memory: 32Mi
          limits:
            memory: 128Mi
        securityContext:
          # Root, because the mounts below belong to root; all that root may do but this is dropped.
          runAsUser: 0
          runAsGroup: 0
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
            add: [NET_ADMIN]
        livenessProbe:
          httpGet:
            host: 127.0.0.1
            port: 10283
            path: /healthz
          periodSeconds: 20
          timeoutSeconds: 5
          failureThreshold: 6
        readinessProbe:
          httpGet:
            host: 127.0.0.1
            port: 10283
            path: /readyz
          periodSeconds: 5
          timeoutSeconds: 5
        terminationMessagePolicy: FallbackToLogsOnError
        volumeMounts:
        - name: cni-results
          mountPath: /var/lib/cni/results
          readOnly: true
        - name: sysctl-net
          mountPath: /run/sysctl-net
        - name: cni-config
          mountPath: /etc/cni/net.d
        - name: kubelet-kubeconfig
          mountPath: /etc/kubernetes/kubelet.conf
          readOnly: true
      volumes:
      # From these two, lost host ports, routes to Pods and forwarding return. The agent also runs without them.
      - name: cni-results
        hostPath:
          path: /var/lib/cni/results
          type: DirectoryOrCreate
      - name: sysctl-net
        hostPath:
          path: /proc/sys/net
      - name: cni-config
        hostPath:
          path: /etc/cni/net.d
          type: DirectoryOrCreate
      # For the API server's address alone: until kube-proxy runs, the service address leads nowhere.
      - name: kubelet-kubeconfig
        hostPath:
          path: /etc/kubernetes/kubelet.conf
          type: File
