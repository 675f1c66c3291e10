# SPDX-License-Identifier: Apache-2.0
#
# For attestors of bridges to EVM chains, in the job creto-evm.
groups:
  - name: creto-evm
    rules:
      - alert: CretoEvmSetChosen
        expr: creto_evm_chosen_set > 0
        labels: {severity: critical}
        annotations:
          summary: 'a new set will control the inbox within a day'
          runbook: bridges/evm/attestor.md#alerts

      - alert: CretoEvmInboxStopped
        expr: creto_evm_inbox_stopped == 1
        labels: {severity: critical}
        annotations:
          summary: 'the inbox takes no messages'
          runbook: bridges/evm/attestor.md#alerts

      - alert: CretoEvmSetConflict
        expr: creto_evm_set_conflict == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'the inbox and Creto do not agree on the newest set'
          runbook: bridges/evm/attestor.md#alerts

      - alert: CretoEvmKeyUnproven
        expr: creto_evm_unproven_keys > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: 'a member of the newest set has not proved its key'
          runbook: bridges/evm/attestor.md#alerts

      - alert: CretoEvmEventWaits
        expr: creto_evm_open_vote_seconds > 900
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'an event has votes, but gets no quorum'
          runbook: bridges/evm/attestor.md#alerts

      - alert: CretoEvmMessageWaits
        expr: creto_evm_unsigned_seconds > 900
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'too few attestors sign a message'
          runbook: bridges/evm/attestor.md#alerts

      - alert: CretoEvmNodeStandsStill
        expr: creto_evm_stalled == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'the EVM node gets no new final blocks'
          runbook: bridges/evm/attestor.md#alerts

      - alert: CretoEvmNodeOmitsLogs
        expr: increase(creto_evm_missed_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: 'the EVM node has left events out of an answer'
          runbook: bridges/evm/attestor.md#alerts

      - alert: CretoEvmBalanceLow
        expr: predict_linear(creto_evm_balance[1d], 7 * 86400) < 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: 'the money for fees lasts less than a week'
          runbook: bridges/evm/attestor.md#alerts

      - alert: CretoEvmFailing
        expr: creto_evm_failing > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'a part of the attestor fails again and again'
          runbook: bridges/evm/attestor.md#alerts

      - alert: CretoEvmAttestorDown
        expr: up{job="creto-evm"} == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'the attestor does not answer'
          runbook: bridges/evm/attestor.md#alerts
