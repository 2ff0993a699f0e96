# PostgreSQL with its log on a second claim, and a client in another Pod that prints each acknowledged row.
# Each row also changes a random page of a table. The small buffers bring these changes to the files at once.
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: wal}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
apiVersion: v1
kind: Pod
metadata: {name: postgres, labels: {app: postgres}}
spec:
  terminationGracePeriodSeconds: 1
  tolerations: [{operator: Exists}]
  securityContext: {runAsUser: 65534, runAsGroup: 65534}
  volumes: [{name: data, persistentVolumeClaim: {claimName: data}}, {name: wal, persistentVolumeClaim: {claimName: wal}}]
  containers:
  - name: postgres
    image: "{{ .Image }}"
    env: [{name: PATH, value: "/usr/lib/postgresql/15/bin:/usr/bin"}, {name: PGDATA, value: /data/15}]
    command:
    - sh
    - -ec
    - |
      initdb --username=postgres --auth=trust --data-checksums --waldir=/wal/15 --wal-segsize=1 --no-sync
      echo "host all all all trust" >>$PGDATA/pg_hba.conf
      postgres --single -c wal_level=minimal -c max_wal_senders=0 -c exit_on_error=on postgres <<END
      create table rows (id int primary key)
      create table pages with (fillfactor = 10) as select id, 0 as count, repeat(md5(id::text), 20) from generate_series(0, {{ .Pages }}) id
      create unique index on pages (id)
      END
      exec postgres -h 0.0.0.0 -k /tmp -c shared_buffers=512kB -c min_wal_size=2MB -c max_wal_size=16MB -c autovacuum=off
    readinessProbe: {tcpSocket: {port: 5432}, periodSeconds: 2}
    {{- if .Probes }}
    startupProbe: {tcpSocket: {port: 5432}, periodSeconds: 2, failureThreshold: 200}
    livenessProbe: {exec: {command: [pg_isready, -h, /tmp, -U, postgres]}, periodSeconds: 4, timeoutSeconds: 4, failureThreshold: 4}
    {{- end }}
    volumeMounts: [{name: data, mountPath: /data}, {name: wal, mountPath: /wal}]
---
{apiVersion: v1, kind: Service, metadata: {name: postgres}, spec: {selector: {app: postgres}, ports: [{port: 5432}]}}
---
apiVersion: v1
kind: Pod
metadata: {name: client}
spec:
  terminationGracePeriodSeconds: 1
  tolerations: [{operator: Exists}]
  containers:
  - name: writer
    image: "{{ .Image }}"
    env: [{name: PATH, value: "/usr/lib/postgresql/15/bin:/usr/bin"}, {name: PGHOST, value: postgres}, {name: PGUSER, value: postgres}]
    command:
    - sh
    - -ec
    - |
      until pg_isready -q; do sleep 1; done
      perl -e '$| = 1; for (1..1e9) { $page = int rand {{ .Pages }}; select undef, undef, undef, 0.02;
        print "with changed as (update pages set count = count + 1 where id = $page) insert into rows values ($_) returning id;\n" }' |
        psql --quiet --no-align --tuples-only --set=ON_ERROR_STOP=1
