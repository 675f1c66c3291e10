# SPDX-License-Identifier: Apache-2.0
#
# For relayers of links, in the job creto-link.
groups:
  - name: creto-link
    rules:
      - alert: CretoLinkClosed
        expr: creto_link_open == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'the link takes no imports and fails every check'
          runbook: contracts/link/relayer.md#alerts

      - alert: CretoLinkExpires
        expr: creto_link_open == 1 and creto_link_expiry_seconds < creto_link_period_seconds / 2
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'half of the trusting period has passed without an advance'
          runbook: contracts/link/relayer.md#alerts

      - alert: CretoLinkBehind
        expr: creto_link_open == 1 and creto_link_lag_seconds > 300
        labels: {severity: warning}
        annotations:
          summary: 'changes of the source have not arrived for five minutes'
          runbook: contracts/link/relayer.md#alerts

      - alert: CretoLinkPassesOver
        expr: increase(creto_link_passed_over_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: 'a key of the source is too long for the link'
          runbook: contracts/link/relayer.md#alerts

      - alert: CretoLinkRelayerDown
        expr: up{job="creto-link"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'the relayer does not answer'
          runbook: contracts/link/relayer.md#alerts

      - alert: CretoLinkPrefixLost
        expr: creto_link_prefix_lost == 1
        labels: {severity: critical}
        annotations:
          summary: 'the prefix is free at the source, or has changed hands'
          runbook: contracts/link/relayer.md#alerts

      - alert: CretoLinkStranger
        expr: increase(creto_link_strangers_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: 'a linked record is not from a writer of the link'
          runbook: contracts/link/relayer.md#alerts

      - alert: CretoLinkPeriodUnsafe
        expr: creto_link_period_unsafe == 1
        labels: {severity: warning}
        annotations:
          summary: 'the period is too long for the unbonding time of the source'
          runbook: contracts/link/relayer.md#alerts

      - alert: CretoLinkUnchecked
        expr: creto_link_open == 1 and creto_link_unchecked > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'the watcher cannot compare what the link has accepted'
          runbook: contracts/link/relayer.md#alerts
