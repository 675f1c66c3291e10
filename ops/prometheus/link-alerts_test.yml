# SPDX-License-Identifier: Apache-2.0
#
# For promtool test rules. All is well for ten minutes; then one fault follows the other.
rule_files: [link-alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: creto_link_open, values: '1x29 0x10'}
      - {series: creto_link_period_seconds, values: '900x40'}
      - {series: creto_link_expiry_seconds, values: '600x9 400x30'}
      - {series: creto_link_lag_seconds, values: '5x19 400x20'}
      - {series: creto_link_passed_over_total, values: '0x34 1x5'}
      - {series: 'up{job="creto-link"}', values: '1x40 0x10'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - {labels: '{alertname="CretoLinkExpires"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 21m
        exp_samples:
          - {labels: '{alertname="CretoLinkBehind"}', value: 1}
          - {labels: '{alertname="CretoLinkExpires"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 36m
        exp_samples:
          - {labels: '{alertname="CretoLinkClosed"}', value: 1}
          - {labels: '{alertname="CretoLinkPassesOver"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 47m
        exp_samples:
          - {labels: '{alertname="CretoLinkPassesOver"}', value: 1}
          - {labels: '{alertname="CretoLinkRelayerDown"}', value: 1}
  - interval: 1m
    input_series:
      - {series: creto_link_open, values: '1x30'}
      - {series: creto_link_period_unsafe, values: '0x9 1x20'}
      - {series: creto_link_prefix_lost, values: '0x9 1x20'}
      - {series: creto_link_strangers_total, values: '0x9 1x20'}
      - {series: creto_link_unchecked, values: '0x9 1x20'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 27m
        exp_samples:
          - {labels: '{alertname="CretoLinkPeriodUnsafe"}', value: 1}
          - {labels: '{alertname="CretoLinkPrefixLost"}', value: 1}
          - {labels: '{alertname="CretoLinkStranger"}', value: 1}
          - {labels: '{alertname="CretoLinkUnchecked"}', value: 1}
