# SPDX-License-Identifier: Apache-2.0
#
# For promtool test rules. All is well for an hour, and then all goes wrong.
rule_files: [evm-alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: creto_evm_chosen_set, values: '0x60 2x60'}
      - {series: creto_evm_inbox_stopped, values: '0x60 1x60'}
      - {series: creto_evm_set_conflict, values: '0x60 1x60'}
      - {series: creto_evm_unproven_keys, values: '0x60 1x60'}
      - {series: creto_evm_open_vote_seconds, values: '60x60 1000x60'}
      - {series: creto_evm_unsigned_seconds, values: '60x60 1000x60'}
      - {series: creto_evm_stalled, values: '0x60 1x60'}
      - {series: creto_evm_missed_total, values: '0x60 1x60'}
      - {series: creto_evm_balance, values: '100000-1x60 99000-1000x60'}
      - {series: creto_evm_failing, values: '0x55 1x64'}
      - {series: 'up{job="creto-evm"}', values: '1x60 0x60'}
      - {series: 'creto_evm_balance{bridge="without fees"}', values: '0x120'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 60m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 61m
        exp_samples:
          - {labels: '{alertname="CretoEvmSetChosen"}', value: 1}
          - {labels: '{alertname="CretoEvmInboxStopped"}', value: 1}
          - {labels: '{alertname="CretoEvmNodeOmitsLogs"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 110m
        exp_samples:
          - {labels: '{alertname="CretoEvmSetChosen"}', value: 1}
          - {labels: '{alertname="CretoEvmInboxStopped"}', value: 1}
          - {labels: '{alertname="CretoEvmSetConflict"}', value: 1}
          - {labels: '{alertname="CretoEvmKeyUnproven"}', value: 1}
          - {labels: '{alertname="CretoEvmEventWaits"}', value: 1}
          - {labels: '{alertname="CretoEvmMessageWaits"}', value: 1}
          - {labels: '{alertname="CretoEvmNodeStandsStill"}', value: 1}
          - {labels: '{alertname="CretoEvmNodeOmitsLogs"}', value: 1}
          - {labels: '{alertname="CretoEvmBalanceLow"}', value: 1}
          - {labels: '{alertname="CretoEvmFailing"}', value: 1}
          - {labels: '{alertname="CretoEvmAttestorDown"}', value: 1}
