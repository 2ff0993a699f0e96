{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- /* With the default values this is deploy/controllers/controllers.yaml; a test compares them. */ -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: slipway-controllers
  namespace: kube-system
  labels:
    app: slipway-controllers
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels:
      app: slipway-controllers
  template:
    metadata:
      labels:
        app: slipway-controllers
      annotations: {{- merge (dict) (default (dict) .Values.podAnnotations) (dict "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes" "tmp") | toYaml | nindent 8 }}
    spec:
      serviceAccountName: slipway-controllers
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 6 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
        {{- if .Values.docker.socket }}
        supplementalGroups: [{{ int64 .Values.docker.socketGroup }}]
        {{- end }}
        {{- if .Values.docker.tlsSecret }}
        fsGroup: 65532
        {{- end }}
      containers:
      - name: controllers
        image: {{ printf "%s:%s" .Values.image.repository (default .Chart.AppVersion .Values.image.tag) | quote }}
        imagePullPolicy: {{ .Values.image.pullPolicy }}
        args:
        - controllers
        {{- if .Values.namespaces }}
        - --namespaces={{ join "," .Values.namespaces }}
        {{- else if .Values.share }}
        - --share
        {{- end }}
        - --health-probe-bind-address=:8081
        - --conversion-bind-address=:9443
        {{- if .Values.metrics.enabled }}
        - --metrics-bind-address=:{{ int .Values.metrics.port }}
        {{- end }}
        {{- if not .Values.controllers.defaultNetwork }}
        - --default-network=false
        {{- end }}
        {{- if eq (toString .Values.controllers.charts) "false" }}
        - --disable=charts
        {{- end }}
        {{- if not .Values.docker.enabled }}
        - --disable=docker{{ if not .Values.controllers.inMemoryClusters }},memory{{ end }}
        {{- end }}
        {{- if .Values.controllers.inMemoryClusters }}
        - --in-memory-clusters
        {{- end }}
        {{- if ne (float64 .Values.controllers.runawayLimit) 1.0 }}
        - --runaway-limit={{ .Values.controllers.runawayLimit }}
        {{- end }}
        {{- if .Values.controllers.debug }}
        - --debug
        {{- end }}
        {{- with .Values.extraArgs }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        env:
        - name: SLIPWAY_NODE_NAME
          valueFrom:
            fieldRef:
              fieldPath: spec.nodeName
        - name: SLIPWAY_NODE_ADDRESS
          valueFrom:
            fieldRef:
              fieldPath: status.hostIP
        {{- if .Values.docker.host }}
        - name: DOCKER_HOST
          value: {{ .Values.docker.host | quote }}
        {{- else if .Values.docker.socket }}
        - name: DOCKER_HOST
          value: unix:///var/run/docker.sock
        {{- end }}
        {{- if .Values.docker.tlsSecret }}
        - name: DOCKER_CERT_PATH
          value: /etc/docker-tls
        - name: DOCKER_TLS_VERIFY
          value: "1"
        {{- end }}
        {{- if .Values.docker.isolated }}
        - name: SLIPWAY_DOCKER_ISOLATED
          value: "true"
        {{- end }}
        {{- with .Values.extraEnv }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        ports:
        - name: health
          containerPort: 8081
        - name: conversion
          containerPort: 9443
        {{- if .Values.metrics.enabled }}
        - name: metrics
          containerPort: {{ int .Values.metrics.port }}
        {{- end }}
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
        {{- with .Values.resources }}
        resources: {{- toYaml . | nindent 10 }}
        {{- end }}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop:
            - ALL
        volumeMounts:
        {{- if .Values.docker.socket }}
        - name: docker-socket
          mountPath: /var/run/docker.sock
        {{- end }}
        {{- if .Values.docker.tlsSecret }}
        - name: docker-tls
          mountPath: /etc/docker-tls
          readOnly: true
        {{- end }}
        - name: tmp
          mountPath: /tmp
      volumes:
      {{- if .Values.docker.socket }}
      - name: docker-socket
        hostPath:
          path: {{ .Values.docker.socket | quote }}
          type: Socket
      {{- end }}
      {{- if .Values.docker.tlsSecret }}
      - name: docker-tls
        secret:
          secretName: {{ .Values.docker.tlsSecret }}
          defaultMode: 0440
      {{- end }}
      - name: tmp
        emptyDir: {}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 6 }}
      {{- end }}
      affinity:
        {{- if .Values.affinity }}
        {{- toYaml .Values.affinity | nindent 8 }}
        {{- else }}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app: slipway-controllers
        {{- end }}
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
{{- if .Values.metrics.enabled }}
---
apiVersion: v1
kind: Service
metadata:
  name: slipway-controllers-metrics
  namespace: kube-system
  labels:
    app: slipway-controllers
spec:
  clusterIP: None
  selector:
    app: slipway-controllers
  ports:
  - name: metrics
    port: {{ int .Values.metrics.port }}
    targetPort: metrics
{{- end }}
