# Addresses for Services of type LoadBalancer, by MetalLB in layer 2 mode.
# MetalLB reads all Secrets of its namespace, so it has its own. Speakers use the network of their nodes.
apiVersion: v1
kind: Namespace
metadata:
  name: slipway-load-balancer
  labels:
    slipway.dev/addon: load-balancer
    pod-security.kubernetes.io/enforce: privileged
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: slipway-metallb-controller
  namespace: slipway-load-balancer
  labels:
    slipway.dev/addon: load-balancer
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: slipway-metallb-controller
  labels:
    slipway.dev/addon: load-balancer
rules:
- {apiGroups: [""], resources: [services, namespaces], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [services/status], verbs: [update]}
- {apiGroups: [metallb.io], resources: [configurationstates], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [events], verbs: [create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: slipway-metallb-controller
  labels:
    slipway.dev/addon: load-balancer
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "slipway-metallb-controller"}
subjects:
- {kind: ServiceAccount, name: slipway-metallb-controller, namespace: slipway-load-balancer}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: slipway-metallb-controller
  namespace: slipway-load-balancer
  labels:
    slipway.dev/addon: load-balancer
rules:
- {apiGroups: [""], resources: [pods], verbs: [get]}
- {apiGroups: [""], resources: [secrets], verbs: [list, create]}
- {apiGroups: [apps], resources: [deployments], verbs: [get]}
- {apiGroups: [metallb.io], resources: [ipaddresspools, communities], verbs: [get, list, watch]}
- {apiGroups: [metallb.io], resources: [ipaddresspools/status], verbs: [update]}
- {apiGroups: [metallb.io], resources: [configurationstates, configurationstates/status], verbs: [create, update, patch, delete]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: slipway-metallb-controller
  namespace: slipway-load-balancer
  labels:
    slipway.dev/addon: load-balancer
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: "slipway-metallb-controller"}
subjects:
- {kind: ServiceAccount, name: slipway-metallb-controller, namespace: slipway-load-balancer}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: slipway-metallb-speaker
  namespace: slipway-load-balancer
  labels:
    slipway.dev/addon: load-balancer
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: slipway-metallb-speaker
  labels:
    slipway.dev/addon: load-balancer
rules:
- {apiGroups: [""], resources: [services, nodes, namespaces], verbs: [get, list, watch]}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [get, list, watch]}
- {apiGroups: [metallb.io], resources: [configurationstates, servicel2statuses], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [events], verbs: [create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: slipway-metallb-speaker
  labels:
    slipway.dev/addon: load-balancer
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "slipway-metallb-speaker"}
subjects:
- {kind: ServiceAccount, name: slipway-metallb-speaker, namespace: slipway-load-balancer}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: slipway-metallb-speaker
  namespace: slipway-load-balancer
  labels:
    slipway.dev/addon: load-balancer
rules:
- {apiGroups: [""], resources: [pods], verbs: [get, list]}
- {apiGroups: [""], resources: [secrets, configmaps], verbs: [get, list, watch]}
- {apiGroups: [metallb.io], resources: [ipaddresspools, l2advertisements, communities], verbs: [get, list, watch]}
- {apiGroups: [metallb.io], resources: [bfdprofiles, bgpadvertisements, bgppeers, servicebgpstatuses], verbs: [get, list, watch]}
- {apiGroups: [metallb.io], resources: [configurationstates, configurationstates/status], verbs: [create, update, patch, delete]}
- {apiGroups: [metallb.io], resources: [servicel2statuses, servicel2statuses/status], verbs: [create, update, patch, delete]}
- {apiGroups: [metallb.io], resources: [servicebgpstatuses, servicebgpstatuses/status], verbs: [create, update, patch, delete]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: slipway-metallb-speaker
  namespace: slipway-load-balancer
  labels:
    slipway.dev/addon: load-balancer
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: "slipway-metallb-speaker"}
subjects:
- {kind: ServiceAccount, name: slipway-metallb-speaker, namespace: slipway-load-balancer}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: slipway-metallb-speaker
  namespace: slipway-load-balancer
  labels:
    slipway.dev/addon: load-balancer
data:
  # Without it, a speaker listens on the interface of every Pod.
  excludel2.yaml: |
    announcedInterfacesToExclude: ["^(veth|cali|lxc|cni|docker|slipway|kube-ipvs)"]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: slipway-metallb-controller
  namespace: slipway-load-balancer
  labels:
    slipway.dev/addon: load-balancer
spec:
  # It elects no leader, so two must not run at once.
  strategy: {type: Recreate}
  selector:
    matchLabels: {app.kubernetes.io/name: slipway-metallb-controller}
  template:
    metadata:
      labels: {app.kubernetes.io/name: slipway-metallb-controller, slipway.dev/addon: load-balancer}
    spec:
      serviceAccountName: slipway-metallb-controller
      priorityClassName: system-cluster-critical
      terminationGracePeriodSeconds: 2
      nodeSelector: {kubernetes.io/os: linux}
      tolerations:
      - {key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule}
      - {key: CriticalAddonsOnly, operator: Exists}
      - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 60}
      - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 60}
      containers:
      - name: controller
        image: slipway.dev/metallb:v1
        imagePullPolicy: Never
        command: [metallb-controller]
        args:
        - --webhook-mode=disabled
        - --port=0
        - --log-level=warn
        - --deployment=slipway-metallb-controller
        - --ml-secret-name=slipway-metallb-members
        env:
        - {name: METALLB_POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        resources:
          requests: {cpu: 10m, memory: 32Mi}
        securityContext:
          runAsNonRoot: true
          capabilities: {drop: [ALL]}
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          seccompProfile: {type: RuntimeDefault}
        startupProbe:
          httpGet: {port: 17472, path: /readyz}
          periodSeconds: 1
          timeoutSeconds: 5
          failureThreshold: 300
        livenessProbe:
          httpGet: {port: 17472, path: /healthz}
          periodSeconds: 20
          timeoutSeconds: 5
          failureThreshold: 6
        terminationMessagePolicy: FallbackToLogsOnError
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: slipway-metallb-speaker
  namespace: slipway-load-balancer
  labels:
    slipway.dev/addon: load-balancer
spec:
  updateStrategy:
    rollingUpdate: {maxUnavailable: 10%}
  selector:
    matchLabels: {app.kubernetes.io/name: slipway-metallb-speaker}
  template:
    metadata:
      labels: {app.kubernetes.io/name: slipway-metallb-speaker, slipway.dev/addon: load-balancer}
    spec:
      serviceAccountName: slipway-metallb-speaker
      priorityClassName: system-node-critical
      terminationGracePeriodSeconds: 2
      nodeSelector: {kubernetes.io/os: linux}
      tolerations:
      # Not all taints: a speaker must not start before its node is ready to forward traffic.
      - {key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule}
      - {key: CriticalAddonsOnly, operator: Exists}
      hostNetwork: true
      volumes:
      - {name: members, secret: {secretName: slipway-metallb-members}}
      - {name: config, configMap: {name: slipway-metallb-speaker}}
      containers:
      - name: speaker
        image: slipway.dev/metallb:v1
        imagePullPolicy: Never
        command: [metallb-speaker]
        args:
        # kubeadm excludes control planes from load balancers, and a cluster may have no other nodes.
        - --ignore-exclude-lb
        - --port=0
        - --log-level=warn
        # Not MetalLB's usual ports, so that a user's own copy can start before this one has left.
        - --health-probe-port=17473
        - --ml-bindport=7947
        - --ml-labels=app.kubernetes.io/name=slipway-metallb-speaker
        - --ml-secret-key-path=/etc/members
        env:
        - {name: METALLB_POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: METALLB_NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
        - {name: METALLB_ML_BIND_ADDR, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        volumeMounts:
        - {name: members, mountPath: /etc/members, readOnly: true}
        - {name: config, mountPath: /etc/metallb, readOnly: true}
        resources:
          requests: {cpu: 10m, memory: 32Mi}
        securityContext:
          # Only root gets added capabilities, and ARP needs this one.
          runAsUser: 0
          capabilities: {drop: [ALL], add: [NET_RAW]}
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          seccompProfile: {type: RuntimeDefault}
        startupProbe:
          httpGet: {host: 127.0.0.1, port: 17473, path: /readyz}
          periodSeconds: 1
          timeoutSeconds: 5
          failureThreshold: 300
        livenessProbe:
          httpGet: {host: 127.0.0.1, port: 17473, path: /healthz}
          periodSeconds: 20
          timeoutSeconds: 5
          failureThreshold: 6
        terminationMessagePolicy: FallbackToLogsOnError
