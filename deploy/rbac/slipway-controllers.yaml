# SPDX-License-Identifier: Apache-2.0
# Generated from the declarations of the controllers; go test ./cmd/slipway -update writes it.
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: slipway-controllers
  namespace: kube-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    cluster.x-k8s.io/aggregate-to-manager: "true"
  name: slipway-controllers-own
rules:
- apiGroups:
  - ""
  resources:
  - configmaps
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - create
  - delete
  - get
  - patch
- apiGroups:
  - addons.cluster.x-k8s.io
  resources:
  - clusterresourcesetbindings
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - addons.cluster.x-k8s.io
  resources:
  - clusterresourcesets
  verbs:
  - get
  - list
  - patch
  - watch
- apiGroups:
  - addons.cluster.x-k8s.io
  resources:
  - clusterresourcesets/finalizers
  verbs:
  - update
- apiGroups:
  - addons.cluster.x-k8s.io
  resources:
  - clusterresourcesets/status
  verbs:
  - patch
- apiGroups:
  - apiextensions.k8s.io
  resources:
  - customresourcedefinitions
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - bootstrap.cluster.x-k8s.io
  resources:
  - '*'
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - bootstrap.cluster.x-k8s.io
  resources:
  - kubeadmconfigs
  verbs:
  - create
  - get
  - list
  - patch
  - watch
- apiGroups:
  - bootstrap.cluster.x-k8s.io
  resources:
  - kubeadmconfigs/finalizers
  verbs:
  - update
- apiGroups:
  - bootstrap.cluster.x-k8s.io
  resources:
  - kubeadmconfigs/status
  verbs:
  - patch
- apiGroups:
  - bootstrap.cluster.x-k8s.io
  resources:
  - kubeadmconfigtemplates
  verbs:
  - get
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - clusterclasses
  verbs:
  - get
  - list
  - patch
  - watch
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - clusterclasses/finalizers
  verbs:
  - update
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - clusterclasses/status
  verbs:
  - patch
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - clusters
  verbs:
  - get
  - list
  - patch
  - watch
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - clusters/finalizers
  verbs:
  - update
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - clusters/status
  verbs:
  - patch
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - machinedeployments
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - machinedeployments/finalizers
  verbs:
  - update
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - machinedeployments/status
  verbs:
  - patch
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - machinedrainrules
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - machinehealthchecks
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - machinehealthchecks/finalizers
  verbs:
  - update
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - machinehealthchecks/status
  verbs:
  - patch
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - machinepools
  verbs:
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - machinepools/finalizers
  verbs:
  - update
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - machinepools/status
  verbs:
  - patch
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - machines
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - machines/finalizers
  verbs:
  - update
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - machines/status
  verbs:
  - patch
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - machinesets
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - machinesets/finalizers
  verbs:
  - update
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - machinesets/status
  verbs:
  - patch
- apiGroups:
  - controlplane.cluster.x-k8s.io
  resources:
  - '*'
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - controlplane.cluster.x-k8s.io
  resources:
  - kubeadmcontrolplanes
  verbs:
  - get
  - list
  - patch
  - watch
- apiGroups:
  - controlplane.cluster.x-k8s.io
  resources:
  - kubeadmcontrolplanes/finalizers
  verbs:
  - update
- apiGroups:
  - controlplane.cluster.x-k8s.io
  resources:
  - kubeadmcontrolplanes/status
  verbs:
  - patch
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
  - patch
- apiGroups:
  - infrastructure.cluster.x-k8s.io
  resources:
  - '*'
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - infrastructure.cluster.x-k8s.io
  resources:
  - devclusters
  verbs:
  - get
  - list
  - patch
  - watch
- apiGroups:
  - infrastructure.cluster.x-k8s.io
  resources:
  - devclusters/finalizers
  verbs:
  - update
- apiGroups:
  - infrastructure.cluster.x-k8s.io
  resources:
  - devclusters/status
  verbs:
  - patch
- apiGroups:
  - infrastructure.cluster.x-k8s.io
  resources:
  - devmachinepools
  verbs:
  - get
  - list
  - patch
  - watch
- apiGroups:
  - infrastructure.cluster.x-k8s.io
  resources:
  - devmachinepools/finalizers
  verbs:
  - update
- apiGroups:
  - infrastructure.cluster.x-k8s.io
  resources:
  - devmachinepools/status
  verbs:
  - patch
- apiGroups:
  - infrastructure.cluster.x-k8s.io
  resources:
  - devmachines
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - infrastructure.cluster.x-k8s.io
  resources:
  - devmachines/finalizers
  verbs:
  - update
- apiGroups:
  - infrastructure.cluster.x-k8s.io
  resources:
  - devmachines/status
  verbs:
  - patch
- apiGroups:
  - infrastructure.cluster.x-k8s.io
  resources:
  - dockerclusters
  verbs:
  - get
  - list
  - patch
  - watch
- apiGroups:
  - infrastructure.cluster.x-k8s.io
  resources:
  - dockerclusters/finalizers
  verbs:
  - update
- apiGroups:
  - infrastructure.cluster.x-k8s.io
  resources:
  - dockerclusters/status
  verbs:
  - patch
- apiGroups:
  - infrastructure.cluster.x-k8s.io
  resources:
  - dockermachinepools
  verbs:
  - get
  - list
  - patch
  - watch
- apiGroups:
  - infrastructure.cluster.x-k8s.io
  resources:
  - dockermachinepools/finalizers
  verbs:
  - update
- apiGroups:
  - infrastructure.cluster.x-k8s.io
  resources:
  - dockermachinepools/status
  verbs:
  - patch
- apiGroups:
  - infrastructure.cluster.x-k8s.io
  resources:
  - dockermachines
  verbs:
  - create
  - delete
  - get
  - list
  - patch
  - watch
- apiGroups:
  - infrastructure.cluster.x-k8s.io
  resources:
  - dockermachines/finalizers
  verbs:
  - update
- apiGroups:
  - infrastructure.cluster.x-k8s.io
  resources:
  - dockermachines/status
  verbs:
  - patch
- apiGroups:
  - ""
  resourceNames:
  - kube-system
  resources:
  - namespaces
  verbs:
  - get
---
aggregationRule:
  clusterRoleSelectors:
  - matchLabels:
      cluster.x-k8s.io/aggregate-to-manager: "true"
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: slipway-controllers
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: slipway-controllers-cluster
rules:
- apiGroups:
  - apiextensions.k8s.io
  resources:
  - customresourcedefinitions
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - ""
  resourceNames:
  - kube-system
  resources:
  - namespaces
  verbs:
  - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: slipway-controllers-cluster
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: slipway-controllers-cluster
subjects:
- apiGroup: rbac.authorization.k8s.io
  kind: User
  name: slipway:controllers
- kind: ServiceAccount
  name: slipway-controllers
  namespace: kube-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: slipway-controllers-leader
  namespace: kube-system
rules:
- apiGroups:
  - coordination.k8s.io
  resources:
  - leases
  verbs:
  - create
  - get
  - update
- apiGroups:
  - events.k8s.io
  resources:
  - events
  verbs:
  - create
  - patch
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: slipway-controllers-leader
  namespace: kube-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: slipway-controllers-leader
subjects:
- apiGroup: rbac.authorization.k8s.io
  kind: User
  name: slipway:controllers
- kind: ServiceAccount
  name: slipway-controllers
  namespace: kube-system
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: slipway-controllers-engine
  namespace: kube-system
rules:
- apiGroups:
  - ""
  resources:
  - configmaps
  verbs:
  - create
- apiGroups:
  - ""
  resourceNames:
  - slipway-controllers-engine
  resources:
  - configmaps
  verbs:
  - get
  - update
  - delete
- apiGroups:
  - ""
  resourceNames:
  - slipway-docker-policy
  resources:
  - configmaps
  verbs:
  - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: slipway-controllers-engine
  namespace: kube-system
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: slipway-controllers-engine
subjects:
- apiGroup: rbac.authorization.k8s.io
  kind: User
  name: slipway:controllers
- kind: ServiceAccount
  name: slipway-controllers
  namespace: kube-system
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: slipway-controllers-writes
spec:
  failurePolicy: Fail
  matchConditions:
  - expression: request.userInfo.username in ["slipway:controllers", "system:serviceaccount:kube-system:slipway-controllers"]
    name: controllers
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      - DELETE
      resources:
      - secrets
      - configmaps
    - apiGroups:
      - coordination.k8s.io
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      - DELETE
      resources:
      - leases
  validations:
  - expression: request.resource.resource != "secrets" || variables.object.type ==
      "cluster.x-k8s.io/secret" || variables.object.type.startsWith("slipway.dev/")
    message: 'slipway: the controllers write only Secrets of the types cluster.x-k8s.io/secret
      and slipway.dev/...'
    reason: Forbidden
  - expression: request.resource.resource != "configmaps" || variables.object.metadata.name
      == "default-network" || variables.object.metadata.name.endsWith("-lock") ||
      (request.namespace == "kube-system" && variables.object.metadata.name.matches("^slipway-controllers($|[.-])"))
    message: 'slipway: the controllers write only the ConfigMaps default-network and
      CLUSTER-lock, and their own in kube-system'
    reason: Forbidden
  - expression: request.resource.resource != "leases" || (request.namespace == "kube-system"
      && variables.object.metadata.name.matches("^slipway-controllers($|[.-])"))
    message: 'slipway: the controllers write only their own Leases'
    reason: Forbidden
  variables:
  - expression: 'object == null ? oldObject : object'
    name: object
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: slipway-controllers-writes
spec:
  policyName: slipway-controllers-writes
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: slipway-docker-policy
spec:
  failurePolicy: Ignore
  matchConditions:
  - expression: '!(request.userInfo.username in ["slipway:controllers", "system:serviceaccount:kube-system:slipway-controllers"])'
    name: users
  matchConstraints:
    resourceRules:
    - apiGroups:
      - infrastructure.cluster.x-k8s.io
      apiVersions:
      - '*'
      operations:
      - CREATE
      - UPDATE
      resources:
      - dockermachines
      - dockermachinetemplates
      - dockerclusters
      - dockerclustertemplates
      - devmachines
      - devmachinetemplates
      - devclusters
      - devclustertemplates
      - dockermachinepools
      - dockermachinepooltemplates
      - devmachinepools
      - devmachinepooltemplates
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  validations:
  - expression: size(variables.refusedMounts) == 0
    message: 'extraMounts: a host path is not allowed by ConfigMap kube-system/slipway-docker-policy'
    messageExpression: '"extraMounts: machines may not mount the host path " + variables.refusedMounts[0].hostPath
      + (variables.refusedMounts[0].?readOnly.orValue(false) ? "" : " for writing")
      + ", only: " + (size(variables.hostPaths) == 0 ? "none" : variables.hostPaths.join(",
      ")) + "; read-only with everything below: " + (size(variables.readOnlyHostPaths)
      == 0 ? "none" : variables.readOnlyHostPaths.join(", ")) + "; an administrator
      can add it to ConfigMap kube-system/slipway-docker-policy"'
  - expression: size(variables.refusedImages) == 0
    message: an image is not allowed by ConfigMap kube-system/slipway-docker-policy
    messageExpression: '"image " + variables.refusedImages[0] + " is not in the list
      of allowed images (" + (size(variables.images) == 0 ? "none" : variables.images.join(",
      ")) + "); use a listed image or one of slipway image build; an administrator
      can add it to ConfigMap kube-system/slipway-docker-policy"'
  variables:
  - expression: params.?data[?"hostPaths"].orValue("").split("\n").map(l, l.trim()).filter(l,
      l != "" && !l.startsWith("#"))
    name: hostPaths
  - expression: params.?data[?"readOnlyHostPaths"].orValue("").split("\n").map(l,
      l.trim()).filter(l, l != "" && !l.startsWith("#"))
    name: readOnlyHostPaths
  - expression: params.?data[?"images"].orValue("").split("\n").map(l, l.trim()).filter(l,
      l != "" && !l.startsWith("#"))
    name: images
  - expression: 'variables.images.map(i, i.matches(r"^(localhost|[^/]*[.:A-Z][^/]*)/")
      ? i : "docker.io/" + i).map(i, i.startsWith("index.docker.io/") ? i.substring(6)
      : i).map(i, i.matches(r"^docker[.]io/[^/*]+$") ? "docker.io/library/" + i.substring(10)
      : i).map(i, i.contains("@") ? i.find(r"^([^/@]*/)*[^:@/]+") + i.substring(i.indexOf("@"))
      : i)'
    name: normalizedImages
  - expression: 'dyn([object.?spec.?template.?spec.orValue(object.?spec.orValue({}))].map(s,
      has(s.backend) ? s.backend.?docker.orValue({}) : has(s.template) ? s.template
      : s)[0])'
    name: docker
  - expression: 'oldObject == null ? dyn({}) : dyn([oldObject.?spec.?template.?spec.orValue(oldObject.?spec.orValue({}))].map(s,
      has(s.backend) ? s.backend.?docker.orValue({}) : has(s.template) ? s.template
      : s)[0])'
    name: oldDocker
  - expression: '!params.?data[?"hostPaths"].hasValue() && !params.?data[?"readOnlyHostPaths"].hasValue()
      ? [] : variables.docker.?extraMounts.orValue([]).filter(m, !(m in variables.oldDocker.?extraMounts.orValue([]))
      && !(m.hostPath in variables.hostPaths) && !(m.?readOnly.orValue(false) && (m.hostPath
      == "/" || !m.hostPath.matches(r"/[.]{0,2}(/|$)")) && variables.readOnlyHostPaths.exists(p,
      m.hostPath == p || m.hostPath.startsWith(p == "/" ? p : p + "/"))))'
    name: refusedMounts
  - expression: '[[variables.oldDocker.?customImage.orValue("")].filter(i, i != "")
      + [[variables.oldDocker.?loadBalancer.?imageRepository.orValue(""), variables.oldDocker.?loadBalancer.?imageTag.orValue("")]].filter(b,
      b != ["", ""]).map(b, (b[0] == "" ? "slipway" : b[0].endsWith("/") ? b[0].substring(0,
      size(b[0]) - 1) : b[0]) + "/haproxy:" + (b[1] == "" ? "latest" : b[1]))].map(old,
      ([variables.docker.?customImage.orValue("")].filter(i, i != "") + [[variables.docker.?loadBalancer.?imageRepository.orValue(""),
      variables.docker.?loadBalancer.?imageTag.orValue("")]].filter(b, b != ["", ""]).map(b,
      (b[0] == "" ? "slipway" : b[0].endsWith("/") ? b[0].substring(0, size(b[0])
      - 1) : b[0]) + "/haproxy:" + (b[1] == "" ? "latest" : b[1]))).filter(i, !(i
      in old)))[0]'
    name: newImages
  - expression: '!params.?data[?"images"].hasValue() ? [] : variables.newImages.filter(i,
      !i.matches(r"^(((index[.])?docker[.]io/)?slipway|slipway[.]dev)/") && (i.matches(r"^(sha256:)?[0-9a-f]+$")
      || ![i].map(i, i.matches(r"^(localhost|[^/]*[.:A-Z][^/]*)/") ? i : "docker.io/"
      + i).map(i, i.startsWith("index.docker.io/") ? i.substring(6) : i).map(i, i.matches(r"^docker[.]io/[^/*]+$")
      ? "docker.io/library/" + i.substring(10) : i).map(i, i.contains("@") ? i.find(r"^([^/@]*/)*[^:@/]+")
      + i.substring(i.indexOf("@")) : i).map(n, [n.find(r"^([^/@]*/)*[^:@/]+"), string(n)]).exists(n,
      variables.normalizedImages.exists(e, e == n[0] || e == (n[0] == n[1] ? n[1]
      + ":latest" : n[1]) || (e.endsWith("/*") && n[1].startsWith(e.substring(0, size(e)
      - 1)))))))'
    name: refusedImages
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: slipway-docker-policy
spec:
  paramRef:
    name: slipway-docker-policy
    namespace: kube-system
    parameterNotFoundAction: Allow
  policyName: slipway-docker-policy
  validationActions:
  - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: slipway-docker-policy-lists
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
    - apiGroups:
      - ""
      apiVersions:
      - v1
      operations:
      - CREATE
      - UPDATE
      resourceNames:
      - slipway-docker-policy
      resources:
      - configmaps
  validations:
  - expression: object.?data.orValue({}).all(k, k in ["hostPaths", "readOnlyHostPaths",
      "images"])
    message: 'unknown key: use hostPaths, readOnlyHostPaths and images'
  - expression: (variables.hostPaths + variables.readOnlyHostPaths).all(p, p == "/"
      || p.startsWith("/") && !p.matches(r"/[.]{0,2}(/|$)"))
    message: write host paths as absolute paths without . and .., and without / at
      the end
  - expression: 'variables.hostPaths.all(w, !(w in variables.readOnlyHostPaths) &&
      !(variables.hostPaths + variables.readOnlyHostPaths).exists(o, o.startsWith(w
      == "/" ? w : w + "/") && o != w || w.startsWith(o == "/" ? o : o + "/") && o
      != w))'
    message: 'a path in hostPaths overlaps with another one: a machine could place
      a symbolic link there that leads to any path'
  variables:
  - expression: object.?data[?"hostPaths"].orValue("").split("\n").map(l, l.trim()).filter(l,
      l != "" && !l.startsWith("#"))
    name: hostPaths
  - expression: object.?data[?"readOnlyHostPaths"].orValue("").split("\n").map(l,
      l.trim()).filter(l, l != "" && !l.startsWith("#"))
    name: readOnlyHostPaths
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: slipway-docker-policy-lists
spec:
  policyName: slipway-docker-policy-lists
  validationActions:
  - Deny
