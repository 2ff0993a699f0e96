# SPDX-License-Identifier: Apache-2.0
# Each built-in class has a Cluster with its defaults, and one with all variables. The recording deletes the settings "dropped", so that
# their values exist only in the records of the Clusters.
apiVersion: config.slipway.dev/v1alpha1
kind: ClusterSettings
metadata: {name: hosts, namespace: default}
spec:
  clusterName: hosts-tuned
  network: {provider: Default, policies: false, closeInternalPorts: false}
  addons: [metrics, load-balancer, storage]
  loadBalancer: {addresses: [192.0.2.200-192.0.2.220, 192.0.2.224/28], subnet: 192.0.2.0/24}
  registries: {secretName: mirrors}
  safeDefaults: true
  runPodsWithoutWorkers: false
  volumes: {moveWithRollouts: true, allowOutage: true}
  updateStrategy: InPlaceOnly
---
apiVersion: config.slipway.dev/v1alpha1
kind: ClusterSettings
metadata: {name: dropped, namespace: default}
spec:
  clusterSelector: {matchLabels: {example.com/settings: plain}}
  network: {provider: None}
  addons: []
  safeDefaults: true
  behavior: ClusterAPI
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: hosts, namespace: default}
spec:
  topology:
    classRef: {name: slipway-hosts-v1}
    version: v1.37.3
    controlPlane: {replicas: 1}
    workers:
      machineDeployments: [{class: worker, name: a, replicas: 1}]
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: hosts-tuned, namespace: default}
spec:
  topology:
    classRef: {name: slipway-hosts-v1}
    version: v1.37.3
    controlPlane: {replicas: 3}
    workers:
      machineDeployments:
      - {class: worker, name: a, replicas: 1}
      - {class: worker, name: b, replicas: 1, variables: {overrides: [{name: hostSelector, value: {disk: large}}]}}
    variables:
    - {name: endpoint, value: 192.0.2.100}
    - {name: endpointPort, value: 8443}
    - {name: endpointType, value: LoadBalancer}
    - {name: site, value: north}
    - {name: hostSelector, value: {rack: a, example.com/owner: shop}}
    - {name: certNames, value: [api.example.com, localhost, 192.0.2.1]}
    - {name: apiServerFlags, value: {event-ttl: 2h, audit-log-path: "-"}}
    - {name: controllerManagerFlags, value: {terminated-pod-gc-threshold: "1000000"}}
    - {name: schedulerFlags, value: {v: "2"}}
    - {name: kubeletFlags, value: {max-pods: "64", eviction-hard: "memory.available<5%"}}
    - {name: nodeLabels, value: {example.com/rack: a, example.com/empty: ""}}
    - {name: nodeTaints, value: [{key: dedicated, value: shop, effect: NoSchedule}, {key: slow, effect: PreferNoSchedule}]}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: containers, namespace: default}
spec:
  topology:
    classRef: {name: slipway-containers-v1}
    version: v1.37.3
    controlPlane: {replicas: 1}
    workers:
      machineDeployments: [{class: worker, name: a, replicas: 1}]
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: containers-tuned, namespace: default, labels: {example.com/settings: plain}}
spec:
  topology:
    classRef: {name: slipway-containers-v1}
    version: v1.37.3
    controlPlane: {replicas: 3}
    workers:
      machineDeployments: [{class: worker, name: a, replicas: 1}]
    variables:
    - {name: image, value: "example.com/node:v1.37.3"}
    - {name: certNames, value: [api.example.com]}
    - {name: apiServerFlags, value: {event-ttl: 2h, audit-log-path: "-"}}
    - {name: controllerManagerFlags, value: {terminated-pod-gc-threshold: "1000000"}}
    - {name: schedulerFlags, value: {v: "2"}}
    - {name: kubeletFlags, value: {max-pods: "64", image-gc-high-threshold: "90"}}
    - {name: nodeLabels, value: {example.com/rack: a, example.com/empty: ""}}
    - {name: nodeTaints, value: [{key: dedicated, value: shop, effect: NoExecute}]}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: memory, namespace: default}
spec:
  topology:
    classRef: {name: slipway-memory-v1}
    version: v1.37.3
    controlPlane: {replicas: 1}
    workers:
      machineDeployments: [{class: worker, name: a, replicas: 1}]
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: memory-tuned, namespace: default, labels: {example.com/settings: plain}}
spec:
  topology:
    classRef: {name: slipway-memory-v1}
    version: v1.37.3
    controlPlane: {replicas: 3}
    workers:
      machineDeployments: [{class: worker, name: a, replicas: 1}]
    variables:
    - {name: apiServerFlags, value: {event-ttl: 2h, audit-log-path: "-"}}
    - {name: controllerManagerFlags, value: {terminated-pod-gc-threshold: "1000000"}}
    - {name: schedulerFlags, value: {v: "2"}}
    - {name: kubeletFlags, value: {max-pods: "64"}}
    - {name: nodeLabels, value: {example.com/rack: a, example.com/empty: ""}}
    - {name: nodeTaints, value: [{key: dedicated, value: shop, effect: NoSchedule}]}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: hosts-second, namespace: default}
spec:
  topology:
    classRef: {name: slipway-hosts-v2}
    version: v1.37.3
    controlPlane: {replicas: 3}
    workers:
      machineDeployments:
      - {class: worker, name: a, replicas: 1}
      - {class: worker, name: b, replicas: 1, variables: {overrides: [{name: hostSelector, value: {disk: large}}]}}
    variables:
    - {name: endpoint, value: 192.0.2.100}
    - {name: endpointPort, value: 8443}
    - {name: endpointType, value: LoadBalancer}
    - {name: site, value: north}
    - {name: hostSelector, value: {rack: a, example.com/owner: shop}}
    - {name: certNames, value: [api.example.com, localhost, 192.0.2.1]}
    - {name: apiServerFlags, value: {event-ttl: 2h}}
    - {name: controllerManagerFlags, value: {terminated-pod-gc-threshold: "1000000"}}
    - {name: schedulerFlags, value: {v: "2"}}
    - {name: kubeletFlags, value: {max-pods: 64, eviction-hard: "memory.available<5%"}}
    - {name: nodeLabels, value: {example.com/rack: a, node-role.kubernetes.io/shop: ""}}
    - {name: nodeTaints, value: [{key: dedicated, value: shop, effect: NoSchedule}, {key: slow, effect: PreferNoSchedule}]}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: containers-second, namespace: default, labels: {example.com/settings: plain}}
spec:
  topology:
    classRef: {name: slipway-containers-v2}
    version: v1.37.3
    controlPlane: {replicas: 3}
    workers:
      machineDeployments: [{class: worker, name: a, replicas: 1}]
    variables:
    - {name: image, value: "example.com/node:v1.37.3"}
    - {name: certNames, value: [api.example.com]}
    - {name: apiServerFlags, value: {event-ttl: 2h}}
    - {name: controllerManagerFlags, value: {terminated-pod-gc-threshold: "1000000"}}
    - {name: schedulerFlags, value: {v: "2"}}
    - {name: kubeletFlags, value: {max-pods: 64, image-gc-high-threshold: "90"}}
    - {name: nodeLabels, value: {example.com/rack: a, node-role.kubernetes.io/shop: ""}}
    - {name: nodeTaints, value: [{key: dedicated, value: shop, effect: NoExecute}]}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: memory-second, namespace: default, labels: {example.com/settings: plain}}
spec:
  topology:
    classRef: {name: slipway-memory-v2}
    version: v1.37.3
    controlPlane: {replicas: 3}
    workers:
      machineDeployments: [{class: worker, name: a, replicas: 1}]
    variables:
    - {name: apiServerFlags, value: {event-ttl: 2h}}
    - {name: controllerManagerFlags, value: {terminated-pod-gc-threshold: "1000000"}}
    - {name: schedulerFlags, value: {v: "2"}}
    - {name: kubeletFlags, value: {max-pods: 64}}
    - {name: nodeLabels, value: {example.com/rack: a, node-role.kubernetes.io/shop: ""}}
    - {name: nodeTaints, value: [{key: dedicated, value: shop, effect: NoSchedule}]}
