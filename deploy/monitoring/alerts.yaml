# SPDX-License-Identifier: Apache-2.0
# Alert rules for Prometheus; docs/guides/monitoring.md describes them. Each management cluster needs a job whose name starts with "slipway".
# Rules on clusters drop the label instance and look back three minutes, so an alert continues when another process takes over.
groups:
- name: slipway-clusters
  rules:
  - alert: SlipwayControlPlaneUnavailable
    expr: |-
      min by (job, namespace, cluster) (last_over_time(slipway_cluster_condition{condition=~"ControlPlaneAvailable|RemoteConnectionProbe"}[3m])) == 0
      and on (job, namespace, cluster) last_over_time(slipway_cluster_condition{condition="ControlPlaneInitialized"}[3m]) == 1
      unless on (job, namespace, cluster) last_over_time(slipway_cluster_condition{condition=~"Paused|Deleting"}[3m]) == 1
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: The control plane of cluster {{ $labels.namespace }}/{{ $labels.cluster }} is unavailable or unreachable.
      command: slipway why cluster/{{ $labels.cluster }} -n {{ $labels.namespace }}
  - alert: SlipwayClusterUnavailable
    expr: |-
      max by (job, namespace, cluster) (last_over_time(slipway_cluster_condition{condition="Available"}[3m])) == 0
      unless on (job, namespace, cluster) last_over_time(slipway_cluster_condition{condition=~"Paused|Deleting"}[3m]) == 1
    for: 30m
    labels: {severity: warning}
    annotations:
      summary: Cluster {{ $labels.namespace }}/{{ $labels.cluster }} is not Available.
      command: slipway why cluster/{{ $labels.cluster }} -n {{ $labels.namespace }}
  - alert: SlipwayReplicasMissing
    expr: |-
      max by (job, namespace, cluster, role) (last_over_time(slipway_cluster_replicas{state="desired"}[3m]))
      - max by (job, namespace, cluster, role) (last_over_time(slipway_cluster_replicas{state="ready"}[3m])) > 0
      unless on (job, namespace, cluster) last_over_time(slipway_cluster_condition{condition=~"Paused|Deleting"}[3m]) == 1
    for: 1h
    labels: {severity: warning}
    annotations:
      summary: Cluster {{ $labels.namespace }}/{{ $labels.cluster }} has too few ready {{ $labels.role }} replicas.
      command: slipway why cluster/{{ $labels.cluster }} -n {{ $labels.namespace }}
  - alert: SlipwayMachineNotReady
    expr: |-
      max by (job, namespace, cluster, machine) (last_over_time(slipway_machine_not_ready[3m]))
      unless on (job, namespace, cluster) last_over_time(slipway_cluster_condition{condition=~"Paused|Deleting"}[3m]) == 1
    for: 30m
    labels: {severity: warning}
    annotations:
      summary: Machine {{ $labels.machine }} of cluster {{ $labels.namespace }}/{{ $labels.cluster }} is not Ready.
      command: slipway why machine/{{ $labels.machine }} -n {{ $labels.namespace }}
  - alert: SlipwayUpdateFailed
    expr: max by (job, namespace, cluster, machine) (last_over_time(slipway_machine_update_failed[3m]))
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: The update in place of Machine {{ $labels.machine }} of cluster {{ $labels.namespace }}/{{ $labels.cluster }} has failed.
      command: slipway why machine/{{ $labels.machine }} -n {{ $labels.namespace }}
  - alert: SlipwayRolloutSlow
    expr: |-
      max by (job, namespace, cluster) (last_over_time(slipway_cluster_condition{condition="RollingOut"}[3m])) == 1
      unless on (job, namespace, cluster) last_over_time(slipway_cluster_waits_for_window[3m])
      unless on (job, namespace, cluster) last_over_time(slipway_cluster_condition{condition=~"Paused|Deleting"}[3m]) == 1
    for: 4h
    labels: {severity: warning}
    annotations:
      summary: The rollout of cluster {{ $labels.namespace }}/{{ $labels.cluster }} has not finished.
      command: slipway why cluster/{{ $labels.cluster }} -n {{ $labels.namespace }}
  - alert: SlipwayDeletionSlow
    expr: max by (job, namespace, cluster) (last_over_time(slipway_cluster_condition{condition="Deleting"}[3m])) == 1
    for: 1h
    labels: {severity: warning}
    annotations:
      summary: The deletion of cluster {{ $labels.namespace }}/{{ $labels.cluster }} has not finished.
      command: slipway why cluster/{{ $labels.cluster }} -n {{ $labels.namespace }}
  - alert: SlipwayClusterPaused
    expr: max by (job, namespace, cluster) (last_over_time(slipway_cluster_condition{condition="Paused"}[3m])) == 1
    for: 1d
    labels: {severity: warning}
    annotations:
      summary: Cluster {{ $labels.namespace }}/{{ $labels.cluster }} is paused, which stops repairs and renewals.
      command: slipway why cluster/{{ $labels.cluster }} -n {{ $labels.namespace }}
# These report the findings of slipway why. They look back only while no process reports the cluster, so they end with their cause.
- name: slipway-findings
  rules:
  - alert: SlipwayClusterDegraded
    expr: |-
      max by (job, namespace, cluster) (slipway_cluster_finding{level="failed"}
        or (last_over_time(slipway_cluster_finding{level="failed"}[3m]) unless on (job, namespace, cluster) slipway_cluster_condition))
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: A machine, host, etcd member, volume or add-on of cluster {{ $labels.namespace }}/{{ $labels.cluster }} has failed.
      command: slipway why cluster/{{ $labels.cluster }} -n {{ $labels.namespace }}
  - alert: SlipwayClusterBlocked
    expr: |-
      max by (job, namespace, cluster) (slipway_cluster_finding{level="blocked"}
        or (last_over_time(slipway_cluster_finding{level="blocked"}[3m]) unless on (job, namespace, cluster) slipway_cluster_condition))
      unless on (job, namespace, cluster) last_over_time(slipway_cluster_condition{condition="Paused"}[3m]) == 1
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: Cluster {{ $labels.namespace }}/{{ $labels.cluster }} has a problem that remains until you act.
      command: slipway why cluster/{{ $labels.cluster }} -n {{ $labels.namespace }}
  - alert: SlipwayClusterStalled
    expr: |-
      max by (job, namespace, cluster, object) (slipway_cluster_finding{level="stalled"}
        or (last_over_time(slipway_cluster_finding{level="stalled"}[3m]) unless on (job, namespace, cluster) slipway_cluster_condition))
      and on (job, namespace, cluster) last_over_time(slipway_cluster_condition{condition="ControlPlaneInitialized"}[3m]) == 1
      unless on (job, namespace, cluster) last_over_time(slipway_cluster_condition{condition=~"Paused|Deleting"}[3m]) == 1
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: '{{ $labels.object }} of cluster {{ $labels.namespace }}/{{ $labels.cluster }} makes no progress.'
      command: slipway why cluster/{{ $labels.cluster }} -n {{ $labels.namespace }}
  - alert: SlipwayClusterAtRisk
    expr: |-
      max by (job, namespace, cluster, condition) (slipway_cluster_finding{level="warning"}
        or (last_over_time(slipway_cluster_finding{level="warning"}[3m]) unless on (job, namespace, cluster) slipway_cluster_condition))
      unless on (job, namespace, cluster) last_over_time(slipway_cluster_condition{condition=~"Paused|Deleting"}[3m]) == 1
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: Cluster {{ $labels.namespace }}/{{ $labels.cluster }} has a warning about {{ $labels.condition }}.
      command: slipway why cluster/{{ $labels.cluster }} -n {{ $labels.namespace }}
- name: slipway-backups
  rules:
  - alert: SlipwayBackupFailing
    expr: max by (job) (slipway_backup_failing) == 1
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: The last scheduled backup of the management cluster has failed.
      command: slipway status
  - alert: SlipwayBackupOverdue
    expr: max by (job) (slipway_backup_due_timestamp_seconds) < time() - 30 * 60
    for: 30m
    labels: {severity: critical}
    annotations:
      summary: The backup of the management cluster is overdue.
      command: slipway status
  - alert: SlipwayBackupNotScheduled
    expr: max by (job) (slipway_backup_scheduled) == 0 and on (job) slipway_clusters > 0
    for: 1h
    labels: {severity: warning}
    annotations:
      summary: The management cluster has clusters, and no schedule of backups.
      command: slipway status
- name: slipway-etcd-care
  rules:
  - alert: SlipwayEtcdNearQuota
    expr: |-
      max by (job, namespace, cluster) (last_over_time(slipway_etcd_size_bytes[3m]) / last_over_time(slipway_etcd_quota_bytes[3m])) >= 0.8
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: etcd of cluster {{ $labels.namespace }}/{{ $labels.cluster }} has reached 80% of its quota.
      command: slipway why cluster/{{ $labels.cluster }} -n {{ $labels.namespace }}
  - alert: SlipwayEtcdAlarm
    expr: max by (job, namespace, cluster, alarm) (last_over_time(slipway_etcd_alarm[3m])) == 1
    labels: {severity: critical}
    annotations:
      summary: etcd of cluster {{ $labels.namespace }}/{{ $labels.cluster }} has raised {{ $labels.alarm }} and refuses writes.
      command: slipway why cluster/{{ $labels.cluster }} -n {{ $labels.namespace }}
- name: slipway-certificates
  rules:
  - alert: SlipwayCertificateExpiring
    expr: |-
      max by (job, namespace, cluster, certificate) (last_over_time(slipway_certificate_expiry_timestamp_seconds{renewal="manual"}[3m])) - time()
      < 30 * 86400 >= 7 * 86400
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: Certificate {{ $labels.certificate }} of cluster {{ $labels.namespace }}/{{ $labels.cluster }} expires within 30 days.
      command: slipway why cluster/{{ $labels.cluster }} -n {{ $labels.namespace }}
  - alert: SlipwayCertificateExpiryImminent
    expr: |-
      max by (job, namespace, cluster, certificate) (last_over_time(slipway_certificate_expiry_timestamp_seconds{renewal="manual"}[3m])) - time()
      < 7 * 86400
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: Certificate {{ $labels.certificate }} of cluster {{ $labels.namespace }}/{{ $labels.cluster }} expires within 7 days, or has expired.
      command: slipway why cluster/{{ $labels.cluster }} -n {{ $labels.namespace }}
- name: slipway-snapshots
  rules:
  - alert: SlipwayEtcdSnapshotOverdue
    expr: max by (job, namespace, cluster) (last_over_time(slipway_etcd_snapshot_deadline_timestamp_seconds[3m])) < time()
    for: 15m
    labels: {severity: critical}
    annotations:
      summary: Cluster {{ $labels.namespace }}/{{ $labels.cluster }} has no recent snapshot of etcd.
      command: slipway why cluster/{{ $labels.cluster }} -n {{ $labels.namespace }}
  - alert: SlipwayEtcdSnapshotsFailing
    expr: max by (job, namespace, cluster) (last_over_time(slipway_etcd_snapshot_failures[3m])) > 0
    for: 30m
    labels: {severity: warning}
    annotations:
      summary: Snapshots of cluster {{ $labels.namespace }}/{{ $labels.cluster }} keep failing.
      command: slipway why cluster/{{ $labels.cluster }} -n {{ $labels.namespace }}
  - alert: SlipwayVolumeBackupOverdue
    expr: max by (job, namespace, cluster) (last_over_time(slipway_volume_backup_deadline_timestamp_seconds[3m])) < time()
    for: 15m
    labels: {severity: critical}
    annotations:
      summary: A volume of cluster {{ $labels.namespace }}/{{ $labels.cluster }} has no recent backup.
      command: slipway why cluster/{{ $labels.cluster }} -n {{ $labels.namespace }}
- name: slipway-controllers
  rules:
  - alert: SlipwayControllersDown
    expr: |-
      (group by (job) (up{job=~"slipway.*"}) unless on (job) slipway_clusters)
      or absent(up{job=~"slipway.*"})
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: No process reports that it manages clusters, so no alert on clusters can fire.
      command: slipway status
  - alert: SlipwayProcessDown
    expr: up{job=~"slipway.*"} == 0 and on (job) slipway_clusters
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: Process {{ $labels.instance }} cannot be scraped, so its clusters may be unmonitored.
      command: kubectl get pods -n kube-system -l app=slipway-controllers -o wide
  - alert: SlipwayReplacementsHeld
    expr: sum by (job, reason) (increase(slipway_actions_held_total[15m])) > 0
    labels: {severity: warning}
    annotations:
      summary: A limit on the controllers has stopped the replacement of machines.
      command: kubectl get events -A --field-selector reason={{ $labels.reason }}
  - alert: SlipwayPlansRefused
    expr: sum by (job, controller) (increase(slipway_plans_refused_total[15m])) > 0
    labels: {severity: warning}
    annotations:
      summary: Plans of controller {{ $labels.controller }} violate an invariant. Please report this defect.
      command: kubectl get events -A --field-selector reason=PlanRefused
  - alert: SlipwayActionsFailing
    expr: sum by (job, controller) (increase(slipway_actions_total{result="error"}[10m])) > 0
    for: 30m
    labels: {severity: warning}
    annotations:
      summary: Actions of controller {{ $labels.controller }} keep failing.
      command: kubectl get events -A --field-selector type=Warning,reportingComponent=slipway-{{ $labels.controller }}
