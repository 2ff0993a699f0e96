# SPDX-License-Identifier: Apache-2.0

# The test replaces each PLANT by another secret, PLANT64 by one in base64, and QUOTES by all of them.
- apiVersion: cluster.x-k8s.io/v1beta2
  kind: Cluster
  metadata:
    name: demo
    uid: demo
    labels: {tier: production}
    annotations:
      note: PLANT
      kubectl.kubernetes.io/last-applied-configuration: '{"value": "PLANT"}'
      slipway.dev/variables: '[{"value": "PLANT"}]'
      cluster.x-k8s.io/conversion-data: '{"spec": "PLANT"}'
      slipway.dev/in-place-update: '{"problem": "QUOTES"}'
  spec:
    topology:
      version: v1.37.1
      classRef: {name: base, namespace: classes}
      variables:
      - {name: text, value: PLANT}
      - {name: object, value: {name: PLANT, labels: {a: PLANT}, list: [PLANT]}}
      workers:
        machineDeployments:
        - {name: a, metadata: {annotations: {a: PLANT}}, variables: {overrides: [{name: text, value: PLANT}]}}
  status:
    conditions:
    - {type: Available, status: "False", reason: NotAvailable, message: "refused: QUOTES", lastTransitionTime: "2026-01-01T00:00:00Z"}
- {apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {name: other, namespace: elsewhere, annotations: {a: PLANT}}}
- apiVersion: cluster.x-k8s.io/v1beta2
  kind: ClusterClass
  metadata: {name: base, namespace: classes}
  spec:
    variables:
    - {name: text, schema: {openAPIV3Schema: {default: PLANT, example: {name: PLANT}, enum: [PLANT], pattern: PLANT}}}
    patches:
    - enabledIf: '{{ eq .text "PLANT" }}'
      external: {settings: {name: PLANT}}
      definitions: [{jsonPatches: [{value: {path: PLANT}}, {valueFrom: {template: "a: PLANT"}}]}]
  status: {variables: [{definitions: [{schema: {openAPIV3Schema: {default: PLANT}}}]}]}
- apiVersion: bootstrap.cluster.x-k8s.io/v1beta2
  kind: KubeadmConfig
  metadata: {name: worker}
  spec:
    files:
    - {path: /etc/license, content: "first\nkey = PLANT\n"}
    - {path: /etc/encoded, encoding: base64, content: PLANT64}
    bootCommands: [enroll PLANT]
    preKubeadmCommands: ["curl 'https://example.com/?a=PLANT&b=c'"]
    postKubeadmCommands: [A=PLANT enroll]
    users: [{name: guest, passwd: PLANT, gecos: PLANT, sshAuthorizedKeys: [PLANT]}]
    mounts: [[//server/share, /mnt, cifs, "user=a,pass=PLANT"]]
    diskSetup: {filesystems: [{extraOpts: [PLANT]}]}
    ignition: {containerLinuxConfig: {additionalConfig: "a: PLANT"}}
    clusterConfiguration:
      apiServer: {extraArgs: [{name: oidc, value: PLANT}], extraEnvs: [{name: A, value: PLANT}]}
      etcd: {external: {endpoints: ["https://user:PLANT@etcd"]}}
    initConfiguration: {bootstrapTokens: [{token: PLANT}]}
    joinConfiguration:
      nodeRegistration: {kubeletExtraArgs: [{name: a, value: PLANT}]}
      discovery:
        tlsBootstrapToken: PLANT
        bootstrapToken: {token: PLANT}
        file: {kubeConfig: {user: {authProvider: {config: {name: PLANT}}, exec: {args: [PLANT], env: [{name: A, value: PLANT}]}}}}
- apiVersion: infrastructure.cluster.x-k8s.io/v1beta2
  kind: CloudCluster
  metadata: {name: demo}
  spec: {key: PLANT, anything: {new: PLANT}}
  status: {bastion: {userData: PLANT64}}
- apiVersion: runtime.cluster.x-k8s.io/v1beta2
  kind: ExtensionConfig
  metadata: {name: hooks}
  spec: {clientConfig: {url: "https://example.com/PLANT"}, settings: {a: PLANT}}
- {apiVersion: etcd.slipway.dev/v1alpha1, kind: EtcdSnapshotPolicy, metadata: {name: daily}, spec: {store: {s3: {endpoint: "https://a:PLANT@s3"}}}}
- {apiVersion: addons.cluster.x-k8s.io/v1alpha1, kind: HelmChartProxy, metadata: {name: db}, spec: {repoURL: "oci://a:PLANT@b", valuesTemplate: "a: PLANT"}}
- {apiVersion: addons.cluster.x-k8s.io/v1alpha1, kind: HelmReleaseProxy, metadata: {name: db}, spec: {values: "a: PLANT\nb: {name: PLANT}"}}
- {apiVersion: v1, kind: Secret, metadata: {name: ssh, annotations: {a: PLANT}}, data: {name: PLANT64, ssh-privatekey: PLANT64}}
- {apiVersion: v1, kind: Namespace, metadata: {name: cloud-system, labels: {cluster.x-k8s.io/provider: infrastructure-cloud}}}
- {apiVersion: v1, kind: Secret, metadata: {name: account, namespace: cloud-system}, data: {credentials: PLANT64}}
- {apiVersion: v1, kind: ConfigMap, metadata: {name: addon}, data: {a.yaml: "kind: Secret\ndata:\n  a: PLANT64\n  b: PLANT"}, binaryData: {b: PLANT64}}
- {apiVersion: events.k8s.io/v1, kind: Event, metadata: {name: a}, regarding: {kind: Cluster, name: demo, uid: demo}, note: "refused: QUOTES"}
- {apiVersion: events.k8s.io/v1, kind: Event, metadata: {name: b}, regarding: {name: demo-gone, uid: gone}, note: "runcmd[0]: a\nplanted-and-deleted"}
- apiVersion: cluster.x-k8s.io/v1beta2
  kind: Machine
  metadata: {name: ready}
  spec: {clusterName: demo, infrastructureRef: {apiGroup: infrastructure.slipway.dev, kind: HostMachine, name: ready}}
  status: {conditions: [{type: Ready, status: "True"}]}
- apiVersion: cluster.x-k8s.io/v1beta2
  kind: Machine
  metadata: {name: stuck}
  spec: {clusterName: demo, infrastructureRef: {apiGroup: infrastructure.slipway.dev, kind: HostMachine, name: stuck}}
