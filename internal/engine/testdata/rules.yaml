- apiGroups:
  - ""
  resources:
  - secrets
  verbs:
  - create
  - get
- apiGroups:
  - apiextensions.k8s.io
  resources:
  - customresourcedefinitions
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - clusters
  verbs:
  - get
  - list
  - watch
- apiGroups:
  - cluster.x-k8s.io
  resources:
  - machines
  verbs:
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
  - delete
  - get
  - list
  - watch
- apiGroups:
  - infrastructure.slipway.dev
  resources:
  - hostclusters
  verbs:
  - delete
  - get
  - list
  - watch
- apiGroups:
  - infrastructure.slipway.dev
  resources:
  - hostclustertemplates
  verbs:
  - delete
  - get
  - list
  - watch
- apiGroups:
  - infrastructure.slipway.dev
  resources:
  - hostmachines
  verbs:
  - delete
  - get
  - list
  - watch
- apiGroups:
  - infrastructure.slipway.dev
  resources:
  - hostmachinetemplates
  verbs:
  - delete
  - get
  - list
  - watch
