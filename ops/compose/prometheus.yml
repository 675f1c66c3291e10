# SPDX-License-Identifier: Apache-2.0
global: {scrape_interval: 5s, evaluation_interval: 5s}
rule_files: [alerts.yml]
scrape_configs:
  - job_name: creto
    static_configs:
      - targets: ['node0:7080', 'node1:7080', 'node2:7080', 'node3:7080']
