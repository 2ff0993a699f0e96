# SPDX-License-Identifier: Apache-2.0
# The processes of "slipway controllers". deploy/kustomization.yaml installs them with all that they need.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: slipway-controllers
  namespace: kube-system
  labels:
    app: slipway-controllers
spec:
  replicas: 2
  selector:
    matchLabels:
      app: slipway-controllers
  template:
    metadata:
      labels:
        app: slipway-controllers
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: tmp
    spec:
      serviceAccountName: slipway-controllers
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: controllers
        image: localhost/slipway-controllers
        imagePullPolicy: IfNotPresent
        args:
        - controllers
        - --share
        - --health-probe-bind-address=:8081
        - --conversion-bind-address=:9443
        - --metrics-bind-address=:8080
        env:
        # If this node is itself a container of the engine that runs the clusters, the controllers connect it to the clusters' network.
        - name: SLIPWAY_NODE_NAME
          valueFrom:
            fieldRef:
              fieldPath: spec.nodeName
        - name: SLIPWAY_NODE_ADDRESS
          valueFrom:
            fieldRef:
              fieldPath: status.hostIP
        ports:
        - name: health
          containerPort: 8081
        - name: conversion
          containerPort: 9443
        - name: metrics
          containerPort: 8080
        livenessProbe:
          httpGet:
            path: /healthz
            port: health
          initialDelaySeconds: 10
        readinessProbe:
          httpGet:
            path: /readyz
            port: health
          periodSeconds: 5
        resources:
          requests:
            cpu: 100m
            memory: 256Mi
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop:
            - ALL
        volumeMounts:
        - name: tmp
          mountPath: /tmp
      volumes:
      - name: tmp # snapshots of etcd pass through it
        emptyDir: {}
      affinity:
        podAntiAffinity: # the failure of a node stops one process only
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app: slipway-controllers
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: slipway-controllers
  namespace: kube-system
  labels:
    app: slipway-controllers
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: slipway-controllers
---
apiVersion: v1
kind: Service
metadata:
  name: slipway-controllers-metrics
  namespace: kube-system
  labels:
    app: slipway-controllers
spec:
  clusterIP: None # each process has its own metrics
  selector:
    app: slipway-controllers
  ports:
  - name: metrics
    port: 8080
    targetPort: metrics
---
apiVersion: v1
kind: Service
metadata:
  name: slipway-controllers-conversion
  namespace: kube-system
  labels:
    app: slipway-controllers
spec:
  selector:
    app: slipway-controllers
  ports:
  - name: conversion
    port: 443
    targetPort: conversion
