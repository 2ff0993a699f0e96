# SPDX-License-Identifier: Apache-2.0
# For a Prometheus in a management cluster with the Helm chart or the manifests. The headless Service has an address for each ready Pod.
global:
  scrape_interval: 30s
  evaluation_interval: 30s
rule_files: [alerts.yaml]
scrape_configs:
- job_name: slipway
  dns_sd_configs:
  - names: [_metrics._tcp.slipway-controllers-metrics.kube-system.svc.cluster.local]
