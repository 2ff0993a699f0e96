# PostgreSQL from Debian's package on a volume, behind a LoadBalancer and a NetworkPolicy. Apply it to a workload cluster; docs/guides/workloads.md has the steps.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: postgres}
spec:
  selector: {matchLabels: {app: postgres}}
  template:
    metadata: {labels: {app: postgres}}
    spec:
      securityContext: {runAsUser: 65534, runAsGroup: 65534}
      containers:
      - name: postgres
        image: postgres-debian:15
        env:
        - {name: PATH, value: "/usr/lib/postgresql/15/bin:/usr/bin"}
        - {name: PGDATA, value: /data/15}
        command:
        - sh
        - -ec
        - |
          if [ ! -d "$PGDATA" ]; then
            rm -rf /data/new
            initdb /data/new --username=postgres --pwfile=/secret/password --auth=scram-sha-256 --encoding=UTF8
            echo "host all all all scram-sha-256" >>/data/new/pg_hba.conf
            mv /data/new "$PGDATA"
          fi
          exec postgres -h 0.0.0.0 -k /tmp
        lifecycle: {preStop: {exec: {command: [pg_ctl, stop, --mode=fast, --no-wait]}}}
        readinessProbe: {exec: {command: [pg_isready, --host=/tmp]}, periodSeconds: 3, timeoutSeconds: 3}
        volumeMounts:
        - {name: data, mountPath: /data}
        - {name: secret, mountPath: /secret}
      volumes:
      - {name: secret, secret: {secretName: postgres}}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec:
      accessModes: [ReadWriteOnce]
      resources: {requests: {storage: 1Gi}}
---
apiVersion: v1
kind: Service
metadata: {name: postgres}
spec:
  type: LoadBalancer
  # Clients keep their addresses, so that the policy can distinguish them.
  externalTrafficPolicy: Local
  selector: {app: postgres}
  ports: [{port: 5432}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: postgres}
spec:
  podSelector: {matchLabels: {app: postgres}}
  ingress:
  - ports: [{port: 5432}]
    from:
    - podSelector: {matchLabels: {uses: postgres}}
    # Clients outside the cluster. The exception is the range of the cluster's Pods.
    - ipBlock: {cidr: 0.0.0.0/0, except: [10.244.0.0/16]}
