# Services of type LoadBalancer on the addresses of the nodes. The controller only writes their status, on which kube-proxy acts.
# docs/adr/0112-load-balancers-on-node-addresses.md says why. NodeAddresses in nodeaddresses.go fills in the two values in capitals.
apiVersion: v1
kind: Namespace
metadata:
  name: slipway-load-balancer
  labels:
    slipway.dev/addon: load-balancer
    # As for MetalLB, which shares the namespace.
    pod-security.kubernetes.io/enforce: privileged
---
# kube-proxy forwards a new port of a Service with addresses at once, so the controller would come too late.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: slipway-node-addresses
  labels:
    slipway.dev/addon: load-balancer
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [services, services/status]}
  matchConditions:
  - name: served
    expression: >-
      object.spec.type == 'LoadBalancer' && has(object.status.conditions) && object.status.conditions.exists(c, c.type == 'slipway.dev/Served')
  variables:
  - name: reserved
    expression: RESERVED_PORTS
  # The ports that this request would begin to forward. Others pass, so that a Service can always be corrected and deleted.
  - name: added
    expression: >-
      !has(object.status.loadBalancer.ingress) ? [] : object.spec.ports.filter(p,
      !has(oldObject.status.loadBalancer.ingress) || object.status.loadBalancer.ingress != oldObject.status.loadBalancer.ingress ||
      !oldObject.spec.ports.exists(o, o.port == p.port && o.protocol == p.protocol))
  - name: refused
    expression: >-
      variables.added.map(p, variables.reserved.filter(r, r.protocol == p.protocol && int(r.first) <= p.port && p.port <= int(r.last)).map(r,
      string(p.port) + '/' + r.protocol + ' for ' + r.use)).filter(uses, size(uses) > 0)
  validations:
  - expression: size(variables.refused) == 0
    messageExpression: >-
      'this Service answers on the addresses of the nodes, which need port ' + variables.refused[0][0] + '; choose another port'
    message: this Service answers on the addresses of the nodes, which need one of its ports; choose another port
  # The controller gives no Service an address until a dry run with this reason fails.
  - expression: "!object.status.conditions.exists(c, c.type == 'slipway.dev/Served' && c.reason == 'Probe')"
    message: the policy is in effect
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: slipway-node-addresses
  labels:
    slipway.dev/addon: load-balancer
spec: {policyName: slipway-node-addresses, validationActions: [Deny]}
---
# In the mode ipvs, each node would take the addresses of all others for its own, and no controller could reach the API to undo that.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: slipway-node-addresses-proxy
  labels:
    slipway.dev/addon: load-balancer
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [configmaps], resourceNames: [kube-proxy]}
  matchConditions:
  - {name: system, expression: "request.namespace == 'kube-system'"}
  variables:
  - name: ipvs
    expression: >-
      [object, oldObject].map(o, o != null && has(o.data) && 'config.conf' in o.data && o.data['config.conf'].matches('(?m)^mode: *.?ipvs'))
  validations:
  - expression: "!variables.ipvs[0] || variables.ipvs[1]"
    message: >-
      Services answer on the addresses of the nodes, so the mode ipvs would cut the nodes off from each other; use iptables or nftables,
      or first give the add-on load-balancer addresses of its own
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: slipway-node-addresses-proxy
  labels:
    slipway.dev/addon: load-balancer
spec: {policyName: slipway-node-addresses-proxy, validationActions: [Deny]}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: slipway-node-addresses
  namespace: slipway-load-balancer
  labels:
    slipway.dev/addon: load-balancer
data:
  config.json: CONFIGURATION
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: slipway-node-addresses
  namespace: slipway-load-balancer
  labels:
    slipway.dev/addon: load-balancer
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: slipway-node-addresses
  labels:
    slipway.dev/addon: load-balancer
rules:
- {apiGroups: [""], resources: [services, nodes], verbs: [list, watch]}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
- {apiGroups: [""], resources: [configmaps], resourceNames: [slipway-node-addresses, kube-proxy], verbs: [get, watch]}
- {apiGroups: [""], resources: [services/status], verbs: [patch]}
- {apiGroups: [""], resources: [events], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: slipway-node-addresses
  labels:
    slipway.dev/addon: load-balancer
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: slipway-node-addresses}
subjects:
- {kind: ServiceAccount, name: slipway-node-addresses, namespace: slipway-load-balancer}
---
# A cluster whose Deployment runs without these two does not get them, because an update of Slipway widens no rights.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: slipway-node-addresses-host-ports
  labels:
    slipway.dev/addon: load-balancer
rules:
- {apiGroups: [""], resources: [pods], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: slipway-node-addresses-host-ports
  labels:
    slipway.dev/addon: load-balancer
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: slipway-node-addresses-host-ports}
subjects:
- {kind: ServiceAccount, name: slipway-node-addresses, namespace: slipway-load-balancer}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: slipway-node-addresses
  namespace: slipway-load-balancer
  labels:
    slipway.dev/addon: load-balancer
spec:
  # Both work at once. No traffic passes through them.
  replicas: 2
  selector:
    matchLabels: {app.kubernetes.io/name: slipway-node-addresses}
  template:
    metadata:
      labels: {app.kubernetes.io/name: slipway-node-addresses, slipway.dev/addon: load-balancer}
    spec:
      serviceAccountName: slipway-node-addresses
      priorityClassName: system-cluster-critical
      terminationGracePeriodSeconds: 2
      nodeSelector: {kubernetes.io/os: linux}
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: DoNotSchedule
        nodeTaintsPolicy: Honor
        matchLabelKeys: [pod-template-hash]
        labelSelector:
          matchLabels: {app.kubernetes.io/name: slipway-node-addresses}
      tolerations:
      - {key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule}
      - {key: CriticalAddonsOnly, operator: Exists}
      # Short, because both Pods stay on the first Node of a cluster that has grown.
      - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 10}
      - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 10}
      containers:
      - name: controller
        image: slipway.dev/network:v0.3
        imagePullPolicy: Never
        args: [load-balancer]
        resources:
          requests: {cpu: 5m, memory: 24Mi}
        securityContext:
          runAsNonRoot: true
          runAsUser: 65532
          runAsGroup: 65532
          capabilities: {drop: [ALL]}
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          seccompProfile: {type: RuntimeDefault}
        readinessProbe:
          httpGet: {port: 8080, path: /readyz}
          periodSeconds: 3
          timeoutSeconds: 5
          failureThreshold: 20
        terminationMessagePolicy: FallbackToLogsOnError
