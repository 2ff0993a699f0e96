# SQLite reads its database through a mapping, and writes the index of its log through another. The writer prints each committed row.
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: sqlite}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
apiVersion: v1
kind: Pod
metadata: {name: sqlite}
spec:
  terminationGracePeriodSeconds: 1
  tolerations: [{operator: Exists}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: sqlite}}]
  containers:
  - name: writer
    image: "{{ .Image }}"
    command:
    - sh
    - -ec
    - |
      perl -e '$| = 1; print "pragma journal_mode = wal; pragma mmap_size = 1000000000; pragma synchronous = off; pragma wal_autocheckpoint = 50;
        create table rows (id integer primary key, fill); create index fills on rows (fill);\n";
        for (1..1e9) { print "insert into rows values ($_, randomblob(200)); select $_;\n"; select undef, undef, undef, 0.01 }' |
        sqlite3 -bail /data/db
    volumeMounts: [{name: data, mountPath: /data, subPath: sub}]
  - name: http
    image: "{{ .Image }}"
    command: [busybox, httpd, -f, -p, "8080", -h, /etc]
    livenessProbe: {httpGet: {port: 8080, path: /debian_version}, periodSeconds: 4, timeoutSeconds: 4, failureThreshold: 4}
  - name: tcp
    image: "{{ .Image }}"
    command: [busybox, httpd, -f, -p, "8081", -h, /etc]
    livenessProbe: {tcpSocket: {port: 8081}, periodSeconds: 4, timeoutSeconds: 4, failureThreshold: 4}
