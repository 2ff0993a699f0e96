# SPDX-License-Identifier: Apache-2.0
# For a Prometheus on the machine of: slipway up --metrics-bind-address 127.0.0.1:8080
global:
  scrape_interval: 30s
  evaluation_interval: 30s
rule_files: [alerts.yaml]
scrape_configs:
- job_name: slipway
  static_configs:
  - targets: ["127.0.0.1:8080"]
