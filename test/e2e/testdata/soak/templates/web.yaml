{{- define "server" }}
      terminationGracePeriodSeconds: 3
      tolerations: [{key: node-role.kubernetes.io/control-plane, operator: Exists}]
      volumes: [{name: scripts, configMap: {name: scripts, defaultMode: 0755}}]
      containers:
      - name: server
        image: "{{ .Values.image }}"
        command: [busybox, httpd, -f, -p, "8080", -h, /srv]
        readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 3, timeoutSeconds: 3}
        volumeMounts: [{name: scripts, mountPath: /srv/cgi-bin}]
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata: {name: scripts}
data:
  # Each request resolves a name and opens a connection, so that no old connection hides a fault.
  sql: |
    #!/bin/sh
    printf 'Content-Type: text/plain\r\n\r\n'
    exec /usr/lib/postgresql/15/bin/psql 'postgres://postgres@db?connect_timeout=2&gssencmode=disable&sslmode=disable' \
      --no-align --tuples-only --command "$(busybox httpd -d "$QUERY_STRING")" 2>&1
  relay: |
    #!/bin/sh
    printf 'Content-Type: text/plain\r\n\r\n'
    exec timeout 3 busybox wget -q -O - 'http://web/cgi-bin/sql?select+1' 2>&1
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  strategy: {rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web, revision: "{{ .Values.revision }}"}}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: web}}}
      {{- template "server" . }}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  type: LoadBalancer
  selector: {app: web}
  ports: [{port: 80, targetPort: 8080}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec:
  minAvailable: 1
  selector: {matchLabels: {app: web}}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: edge}
spec:
  selector: {matchLabels: {app: edge}}
  template:
    metadata: {labels: {app: edge}}
    spec:
      {{- template "server" . }}
        ports: [{containerPort: 8080, hostPort: 8081}]
