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
          runbook: docs/guides/link.md#alerts

      - alert: CretoLinkExpires
        expr: creto_link_open == 1 and creto_link_expiry_seconds < creto_link_period_seconds / 2
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'half of the trusting period has passed without an advance'
          runbook: docs/guides/link.md#alerts

      - alert: CretoLinkBehind
        expr: creto_link_open == 1 and creto_link_lag_seconds > 300
        labels: {severity: warning}
        annotations:
          summary: 'changes of the source have not arrived for five minutes'
          runbook: docs/guides/link.md#alerts

      - alert: CretoLinkPassesOver
        expr: increase(creto_link_passed_over_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: 'a key of the source is too long for the link'
          runbook: docs/guides/link.md#alerts

      - alert: CretoLinkRelayerDown
        expr: up{job="creto-link"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'the relayer does not answer'
          runbook: docs/guides/link.md#alerts
