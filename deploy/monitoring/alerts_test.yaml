# SPDX-License-Identifier: Apache-2.0
# Run with: promtool test rules alerts_test.yaml
# A check without exp_alerts expects no alert.
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
- name: only initialized control planes are critical
  interval: 1m
  input_series:
  - {series: 'slipway_cluster_condition{namespace="team", cluster="a", condition="ControlPlaneInitialized"}', values: 1x9}
  - {series: 'slipway_cluster_condition{namespace="team", cluster="a", condition="ControlPlaneAvailable"}', values: 0x6 1}
  - {series: 'slipway_cluster_condition{namespace="team", cluster="b", condition="ControlPlaneInitialized"}', values: 1x9}
  - {series: 'slipway_cluster_condition{namespace="team", cluster="b", condition="ControlPlaneAvailable"}', values: 1x9}
  - {series: 'slipway_cluster_condition{namespace="team", cluster="b", condition="RemoteConnectionProbe"}', values: 0x6 1}
  - {series: 'slipway_cluster_condition{namespace="team", cluster="new", condition="ControlPlaneInitialized"}', values: 0x9}
  - {series: 'slipway_cluster_condition{namespace="team", cluster="new", condition="ControlPlaneAvailable"}', values: 0x9}
  - {series: 'slipway_cluster_condition{namespace="team", cluster="old", condition="ControlPlaneInitialized"}', values: 1x9}
  - {series: 'slipway_cluster_condition{namespace="team", cluster="old", condition="ControlPlaneAvailable"}', values: 0x9}
  - {series: 'slipway_cluster_condition{namespace="team", cluster="old", condition="Deleting"}', values: 1x9}
  alert_rule_test:
  - {alertname: SlipwayControlPlaneUnavailable, eval_time: 4m}
  - alertname: SlipwayControlPlaneUnavailable
    eval_time: 5m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: team, cluster: a}
      exp_annotations:
        summary: The control plane of cluster team/a is unavailable or unreachable.
        command: slipway why cluster/a -n team
    - exp_labels: {severity: critical, namespace: team, cluster: b}
      exp_annotations:
        summary: The control plane of cluster team/b is unavailable or unreachable.
        command: slipway why cluster/b -n team
  - {alertname: SlipwayControlPlaneUnavailable, eval_time: 7m}
- name: an alert survives a gap between two processes, and a pause in another management cluster
  interval: 1m
  input_series:
  - {series: 'slipway_cluster_condition{namespace="team", cluster="a", condition="Available", job="slipway", instance="one"}', values: 0x10 stale}
  - {series: 'slipway_cluster_condition{namespace="team", cluster="a", condition="Available", job="slipway", instance="two"}', values: _x13 0x20 1}
  - {series: 'slipway_cluster_condition{namespace="team", cluster="a", condition="Paused", job="slipway-b"}', values: 1x40}
  - {series: 'slipway_cluster_condition{namespace="team", cluster="a", condition="Available", job="slipway-b"}', values: 0x40}
  alert_rule_test:
  - {alertname: SlipwayClusterUnavailable, eval_time: 29m}
  - alertname: SlipwayClusterUnavailable
    eval_time: 30m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: team, cluster: a, job: slipway}
      exp_annotations:
        summary: Cluster team/a is not Available.
        command: slipway why cluster/a -n team
  - {alertname: SlipwayClusterUnavailable, eval_time: 35m}
- name: too few replicas alert, a surge does not
  interval: 1m
  input_series:
  - {series: 'slipway_cluster_replicas{namespace="team", cluster="a", role="worker", state="desired"}', values: 3x70}
  - {series: 'slipway_cluster_replicas{namespace="team", cluster="a", role="worker", state="ready"}', values: 2x60 4x9}
  - {series: 'slipway_cluster_replicas{namespace="team", cluster="b", role="worker", state="desired"}', values: 3x70}
  - {series: 'slipway_cluster_replicas{namespace="team", cluster="b", role="worker", state="ready"}', values: 0x70}
  - {series: 'slipway_cluster_condition{namespace="team", cluster="b", condition="Paused"}', values: 1x70}
  alert_rule_test:
  - {alertname: SlipwayReplicasMissing, eval_time: 59m}
  - alertname: SlipwayReplicasMissing
    eval_time: 1h
    exp_alerts:
    - exp_labels: {severity: warning, namespace: team, cluster: a, role: worker}
      exp_annotations:
        summary: Cluster team/a has too few ready worker replicas.
        command: slipway why cluster/a -n team
  - {alertname: SlipwayReplicasMissing, eval_time: 61m}
- name: a new phase of a Machine does not restart the wait
  interval: 1m
  input_series:
  - {series: 'slipway_machine_not_ready{namespace="team", cluster="a", machine="a-1", phase="Pending"}', values: 1x9 stale}
  - {series: 'slipway_machine_not_ready{namespace="team", cluster="a", machine="a-1", phase="Provisioning"}', values: _x10 1x20 stale}
  - {series: 'slipway_machine_not_ready{namespace="team", cluster="b", machine="b-1", phase="Deleting"}', values: 1x40}
  - {series: 'slipway_cluster_condition{namespace="team", cluster="b", condition="Deleting"}', values: 1x40}
  alert_rule_test:
  - {alertname: SlipwayMachineNotReady, eval_time: 29m}
  - alertname: SlipwayMachineNotReady
    eval_time: 30m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: team, cluster: a, machine: a-1}
      exp_annotations:
        summary: Machine a-1 of cluster team/a is not Ready.
        command: slipway why machine/a-1 -n team
  - {alertname: SlipwayMachineNotReady, eval_time: 34m}
- name: a failed update, and one whose Machine is replaced
  interval: 1m
  input_series:
  - {series: 'slipway_machine_update_failed{namespace="team", cluster="a", machine="a-1"}', values: 1x10}
  - {series: 'slipway_machine_update_failed{namespace="team", cluster="b", machine="b-1"}', values: 1 stale}
  alert_rule_test:
  - {alertname: SlipwayUpdateFailed, eval_time: 4m}
  - alertname: SlipwayUpdateFailed
    eval_time: 5m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: team, cluster: a, machine: a-1}
      exp_annotations:
        summary: The update in place of Machine a-1 of cluster team/a has failed.
        command: slipway why machine/a-1 -n team
- name: long rollouts, deletions and pauses
  interval: 1m
  input_series:
  - {series: 'slipway_cluster_condition{namespace="team", cluster="a", condition="RollingOut"}', values: 1x240}
  - {series: 'slipway_cluster_condition{namespace="team", cluster="b", condition="Deleting"}', values: 1x60}
  - {series: 'slipway_cluster_condition{namespace="team", cluster="c", condition="Paused"}', values: 1x1440}
  - {series: 'slipway_cluster_condition{namespace="team", cluster="c", condition="RollingOut"}', values: 1x240}
  - {series: 'slipway_cluster_condition{namespace="team", cluster="d", condition="RollingOut"}', values: 1x240}
  - {series: 'slipway_cluster_waits_for_window{namespace="team", cluster="d"}', values: 1x240}
  alert_rule_test:
  - {alertname: SlipwayRolloutSlow, eval_time: 239m}
  - alertname: SlipwayRolloutSlow
    eval_time: 4h
    exp_alerts:
    - exp_labels: {severity: warning, namespace: team, cluster: a}
      exp_annotations:
        summary: The rollout of cluster team/a has not finished.
        command: slipway why cluster/a -n team
  - {alertname: SlipwayDeletionSlow, eval_time: 59m}
  - alertname: SlipwayDeletionSlow
    eval_time: 1h
    exp_alerts:
    - exp_labels: {severity: warning, namespace: team, cluster: b}
      exp_annotations:
        summary: The deletion of cluster team/b has not finished.
        command: slipway why cluster/b -n team
  - {alertname: SlipwayClusterPaused, eval_time: 23h}
  - alertname: SlipwayClusterPaused
    eval_time: 1d
    exp_alerts:
    - exp_labels: {severity: warning, namespace: team, cluster: c}
      exp_annotations:
        summary: Cluster team/c is paused, which stops repairs and renewals.
        command: slipway why cluster/c -n team
- name: etcd at 80% and 79% of its quota, defragmented in time, without a quota, and with an alarm that is cleared
  interval: 1m
  input_series:
  - {series: 'slipway_etcd_size_bytes{namespace="team", cluster="a"}', values: 80x20}
  - {series: 'slipway_etcd_size_bytes{namespace="team", cluster="b"}', values: 79x20}
  - {series: 'slipway_etcd_size_bytes{namespace="team", cluster="c"}', values: 90x9 30x10}
  - {series: 'slipway_etcd_size_bytes{namespace="team", cluster="d"}', values: 500x20}
  - {series: 'slipway_etcd_quota_bytes{namespace="team", cluster="a"}', values: 100x20}
  - {series: 'slipway_etcd_quota_bytes{namespace="team", cluster="b"}', values: 100x20}
  - {series: 'slipway_etcd_quota_bytes{namespace="team", cluster="c"}', values: 100x20}
  - {series: 'slipway_etcd_alarm{namespace="team", cluster="c", alarm="NOSPACE"}', values: _x5 1x4 stale}
  alert_rule_test:
  - {alertname: SlipwayEtcdNearQuota, eval_time: 14m}
  - alertname: SlipwayEtcdNearQuota
    eval_time: 15m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: team, cluster: a}
      exp_annotations:
        summary: etcd of cluster team/a has reached 80% of its quota.
        command: slipway why cluster/a -n team
  - {alertname: SlipwayEtcdAlarm, eval_time: 4m}
  - alertname: SlipwayEtcdAlarm
    eval_time: 5m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: team, cluster: c, alarm: NOSPACE}
      exp_annotations:
        summary: etcd of cluster team/c has raised NOSPACE and refuses writes.
        command: slipway why cluster/c -n team
  - {alertname: SlipwayEtcdAlarm, eval_time: 13m}
- name: snapshots that stop, and others that fail for ten minutes
  interval: 1m
  input_series:
  - {series: 'slipway_etcd_snapshot_deadline_timestamp_seconds{namespace="team", cluster="a"}', values: 590x40}
  - {series: 'slipway_etcd_snapshot_deadline_timestamp_seconds{namespace="team", cluster="b"}', values: 590x10 7200x30}
  - {series: 'slipway_etcd_snapshot_failures{namespace="team", cluster="a"}', values: 1+1x40}
  - {series: 'slipway_etcd_snapshot_failures{namespace="team", cluster="b"}', values: 1x10 0x30}
  - {series: 'slipway_volume_backup_deadline_timestamp_seconds{namespace="team", cluster="a"}', values: 590x40}
  - {series: 'slipway_volume_backup_deadline_timestamp_seconds{namespace="team", cluster="b"}', values: 590x10 7200x30}
  alert_rule_test:
  - {alertname: SlipwayEtcdSnapshotOverdue, eval_time: 24m}
  - alertname: SlipwayVolumeBackupOverdue
    eval_time: 25m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: team, cluster: a}
      exp_annotations:
        summary: A volume of cluster team/a has no recent backup.
        command: slipway why cluster/a -n team
  - alertname: SlipwayEtcdSnapshotOverdue
    eval_time: 25m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: team, cluster: a}
      exp_annotations:
        summary: Cluster team/a has no recent snapshot of etcd.
        command: slipway why cluster/a -n team
  - {alertname: SlipwayEtcdSnapshotsFailing, eval_time: 29m}
  - alertname: SlipwayEtcdSnapshotsFailing
    eval_time: 30m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: team, cluster: a}
      exp_annotations:
        summary: Snapshots of cluster team/a keep failing.
        command: slipway why cluster/a -n team
- name: certificates with 31, 29, 6 and 0 days left, and one that renews itself
  interval: 1m
  input_series:
  - {series: 'slipway_certificate_expiry_timestamp_seconds{namespace="team", cluster="a", certificate="proxy", renewal="manual"}', values: 2678400x20}
  - {series: 'slipway_certificate_expiry_timestamp_seconds{namespace="team", cluster="a", certificate="ca", renewal="manual"}', values: 2505600x20}
  - {series: 'slipway_certificate_expiry_timestamp_seconds{namespace="team", cluster="a", certificate="etcd", renewal="manual"}', values: 518400x20}
  - {series: 'slipway_certificate_expiry_timestamp_seconds{namespace="team", cluster="a", certificate="machines", renewal="manual"}', values: 0x20}
  - {series: 'slipway_certificate_expiry_timestamp_seconds{namespace="team", cluster="a", certificate="kubeconfig", renewal="automatic"}', values: 0x20}
  alert_rule_test:
  - {alertname: SlipwayCertificateExpiring, eval_time: 14m}
  - alertname: SlipwayCertificateExpiring
    eval_time: 15m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: team, cluster: a, certificate: ca}
      exp_annotations:
        summary: Certificate ca of cluster team/a expires within 30 days.
        command: slipway why cluster/a -n team
  - {alertname: SlipwayCertificateExpiryImminent, eval_time: 4m}
  - alertname: SlipwayCertificateExpiryImminent
    eval_time: 5m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: team, cluster: a, certificate: etcd}
      exp_annotations:
        summary: Certificate etcd of cluster team/a expires within 7 days, or has expired.
        command: slipway why cluster/a -n team
    - exp_labels: {severity: critical, namespace: team, cluster: a, certificate: machines}
      exp_annotations:
        summary: Certificate machines of cluster team/a expires within 7 days, or has expired.
        command: slipway why cluster/a -n team
- name: no targets
  interval: 1m
  input_series: []
  alert_rule_test:
  - {alertname: SlipwayControllersDown, eval_time: 4m}
  - alertname: SlipwayControllersDown
    eval_time: 5m
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations:
        summary: No process reports that it manages clusters, so no alert on clusters can fire.
        command: slipway status
- name: one management cluster has an active process, the other only one that stands by
  interval: 1m
  input_series:
  - {series: 'up{job="slipway", instance="one"}', values: 1x10}
  - {series: 'up{job="slipway", instance="two"}', values: 0x10}
  - {series: 'slipway_clusters{job="slipway", instance="one"}', values: 0x10}
  - {series: 'up{job="slipway-b", instance="one"}', values: 1x10}
  - {series: 'up{job="slipway-b", instance="two"}', values: 0x10}
  - {series: 'up{job="other", instance="one"}', values: 0x10}
  alert_rule_test:
  - alertname: SlipwayControllersDown
    eval_time: 5m
    exp_alerts:
    - exp_labels: {severity: critical, job: slipway-b}
      exp_annotations:
        summary: No process reports that it manages clusters, so no alert on clusters can fire.
        command: slipway status
  - {alertname: SlipwayProcessDown, eval_time: 9m}
  - alertname: SlipwayProcessDown
    eval_time: 10m
    exp_alerts:
    - exp_labels: {severity: warning, job: slipway, instance: two}
      exp_annotations:
        summary: Process two cannot be scraped, so its clusters may be unmonitored.
        command: kubectl get pods -n kube-system -l app=slipway-controllers -o wide
- name: counters alert while they grow
  interval: 1m
  input_series:
  - {series: 'slipway_actions_held_total{reason="RunawayHeld"}', values: 1+1x5 6x30}
  - {series: 'slipway_plans_refused_total{controller="machine"}', values: 1+2x5 11x30}
  - {series: 'slipway_actions_total{result="error", controller="machine"}', values: 1+1x40}
  - {series: 'slipway_actions_total{result="error", controller="cluster"}', values: 1 5x40}
  - {series: 'slipway_actions_total{result="retry", controller="cluster"}', values: 1+1x40}
  alert_rule_test:
  - alertname: SlipwayReplacementsHeld
    eval_time: 1m
    exp_alerts:
    - exp_labels: {severity: warning, reason: RunawayHeld}
      exp_annotations:
        summary: A limit on the controllers has stopped the replacement of machines.
        command: kubectl get events -A --field-selector reason=RunawayHeld
  - {alertname: SlipwayReplacementsHeld, eval_time: 21m}
  - alertname: SlipwayPlansRefused
    eval_time: 1m
    exp_alerts:
    - exp_labels: {severity: warning, controller: machine}
      exp_annotations:
        summary: Plans of controller machine violate an invariant. Please report this defect.
        command: kubectl get events -A --field-selector reason=PlanRefused
  - {alertname: SlipwayPlansRefused, eval_time: 21m}
  - {alertname: SlipwayActionsFailing, eval_time: 30m}
  - alertname: SlipwayActionsFailing
    eval_time: 31m
    exp_alerts:
    - exp_labels: {severity: warning, controller: machine}
      exp_annotations:
        summary: Actions of controller machine keep failing.
        command: kubectl get events -A --field-selector type=Warning,reportingComponent=slipway-machine
- name: the level failed alerts across a gap and a new reason, and ends with its cause
  interval: 1m
  input_series:
  - {series: 'slipway_cluster_condition{namespace="team", cluster="a", condition="ControlPlaneInitialized"}', values: 1 stale 1x20}
  - {series: 'slipway_cluster_finding{namespace="team", cluster="a", level="failed", object="Machine/m", condition="Ready", reason="A"}', values: 1 stale}
  - {series: 'slipway_cluster_finding{namespace="team", cluster="a", level="failed", object="Machine/m", condition="Ready", reason="B"}', values: _ _ 1x9 stale}
  alert_rule_test:
  - {alertname: SlipwayClusterDegraded, eval_time: 1m}
  - alertname: SlipwayClusterDegraded
    eval_time: 2m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: team, cluster: a}
      exp_annotations:
        summary: A machine, host, etcd member, volume or add-on of cluster team/a has failed.
        command: slipway why cluster/a -n team
  - {alertname: SlipwayClusterDegraded, eval_time: 12m}
- name: the level blocked alerts across a gap and a new reason, and ends with its cause
  interval: 1m
  input_series:
  - {series: 'slipway_cluster_condition{namespace="team", cluster="a", condition="ControlPlaneInitialized"}', values: 1 stale 1x20}
  - {series: 'slipway_cluster_finding{namespace="team", cluster="a", level="blocked", object="Machine/m", condition="Ready", reason="A"}', values: 1 stale}
  - {series: 'slipway_cluster_finding{namespace="team", cluster="a", level="blocked", object="Machine/m", condition="Ready", reason="B"}', values: _ _ 1x9 stale}
  alert_rule_test:
  - {alertname: SlipwayClusterBlocked, eval_time: 4m}
  - alertname: SlipwayClusterBlocked
    eval_time: 5m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: team, cluster: a}
      exp_annotations:
        summary: Cluster team/a has a problem that remains until you act.
        command: slipway why cluster/a -n team
  - {alertname: SlipwayClusterBlocked, eval_time: 12m}
- name: the level stalled alerts across a gap and a new reason, and ends with its cause
  interval: 1m
  input_series:
  - {series: 'slipway_cluster_condition{namespace="team", cluster="a", condition="ControlPlaneInitialized"}', values: 1 stale 1x20}
  - {series: 'slipway_cluster_finding{namespace="team", cluster="a", level="stalled", object="Machine/m", condition="Ready", reason="A"}', values: 1 stale}
  - {series: 'slipway_cluster_finding{namespace="team", cluster="a", level="stalled", object="Machine/m", condition="Ready", reason="B"}', values: _ _ 1x9 stale}
  alert_rule_test:
  - {alertname: SlipwayClusterStalled, eval_time: 9m}
  - alertname: SlipwayClusterStalled
    eval_time: 10m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: team, cluster: a, object: Machine/m}
      exp_annotations:
        summary: Machine/m of cluster team/a makes no progress.
        command: slipway why cluster/a -n team
  - {alertname: SlipwayClusterStalled, eval_time: 12m}
- name: the level warning alerts across a gap and a new reason, and ends with its cause
  interval: 1m
  input_series:
  - {series: 'slipway_cluster_condition{namespace="team", cluster="a", condition="ControlPlaneInitialized"}', values: 1 stale 1x20}
  - {series: 'slipway_cluster_finding{namespace="team", cluster="a", level="warning", object="Machine/m", condition="Ready", reason="A"}', values: 1 stale}
  - {series: 'slipway_cluster_finding{namespace="team", cluster="a", level="warning", object="Machine/m", condition="Ready", reason="B"}', values: _ _ 1x9 stale}
  alert_rule_test:
  - {alertname: SlipwayClusterAtRisk, eval_time: 4m}
  - alertname: SlipwayClusterAtRisk
    eval_time: 5m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: team, cluster: a, condition: Ready}
      exp_annotations:
        summary: Cluster team/a has a warning about Ready.
        command: slipway why cluster/a -n team
  - {alertname: SlipwayClusterAtRisk, eval_time: 12m}
- name: backups of the management cluster
  interval: 1m
  input_series:
  - {series: 'slipway_backup_failing{job="fails"}', values: 1x70}
  - {series: 'slipway_backup_failing{job="works"}', values: 0x70}
  - {series: 'slipway_backup_due_timestamp_seconds{job="hangs"}', values: 0x70}
  - {series: 'slipway_backup_due_timestamp_seconds{job="works"}', values: 86400x70}
  - {series: 'slipway_backup_scheduled{job="none"}', values: 0x70}
  - {series: 'slipway_backup_scheduled{job="empty"}', values: 0x70}
  - {series: 'slipway_backup_scheduled{job="works"}', values: 1x70}
  - {series: 'slipway_clusters{job="none"}', values: 1x70}
  - {series: 'slipway_clusters{job="empty"}', values: 0x70}
  - {series: 'slipway_clusters{job="works"}', values: 1x70}
  alert_rule_test:
  - {alertname: SlipwayBackupFailing, eval_time: 4m}
  - alertname: SlipwayBackupFailing
    eval_time: 5m
    exp_alerts:
    - exp_labels: {severity: warning, job: fails}
      exp_annotations:
        summary: The last scheduled backup of the management cluster has failed.
        command: slipway status
  - {alertname: SlipwayBackupOverdue, eval_time: 60m}
  - alertname: SlipwayBackupOverdue
    eval_time: 61m
    exp_alerts:
    - exp_labels: {severity: critical, job: hangs}
      exp_annotations:
        summary: The backup of the management cluster is overdue.
        command: slipway status
  - {alertname: SlipwayBackupNotScheduled, eval_time: 59m}
  - alertname: SlipwayBackupNotScheduled
    eval_time: 60m
    exp_alerts:
    - exp_labels: {severity: warning, job: none}
      exp_annotations:
        summary: The management cluster has clusters, and no schedule of backups.
        command: slipway status
