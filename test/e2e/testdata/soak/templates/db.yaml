apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      securityContext: {runAsUser: 65534, runAsGroup: 65534}
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            preference: {matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: ["{{ .Values.databaseNode }}"]}]}
      containers:
      - name: db
        image: "{{ .Values.image }}"
        env:
        - {name: PATH, value: "/usr/lib/postgresql/15/bin:/usr/bin"}
        - {name: PGDATA, value: /data/15}
        command:
        - sh
        - -ec
        - |
          if [ ! -d "$PGDATA" ]; then
            rm -rf /data/new
            initdb /data/new --username=postgres --auth=trust
            echo "host all all all trust" >>/data/new/pg_hba.conf
            echo "create table rows (id int primary key)" | postgres --single -D /data/new postgres
            mv /data/new "$PGDATA"
          fi
          exec postgres -h 0.0.0.0 -k /tmp
        readinessProbe: {tcpSocket: {port: 5432}, periodSeconds: 3, timeoutSeconds: 3}
        volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
  - metadata: {name: data}
    spec:
      accessModes: [ReadWriteOnce]
      resources: {requests: {storage: 1Gi}}
---
apiVersion: v1
kind: Service
metadata: {name: db}
spec:
  selector: {app: db}
  ports: [{port: 5432}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: db}
spec:
  podSelector: {matchLabels: {app: db}}
  ingress:
  - from: [{podSelector: {matchLabels: {app: web}}}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: db}
spec:
  minAvailable: 1
  selector: {matchLabels: {app: db}}
