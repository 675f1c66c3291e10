# SPDX-License-Identifier: Apache-2.0
# Alerts for the nodes of one chain, scraped as the job "creto". Each names its runbook in docs/guides.
#
# A series with labels appears when it first differs from 0, and increase() does not see that first step. So a
# rule about such a counter also asks whether the series is new. It looks back over a day, because a failed
# scrape hides a series.
groups:
  - name: creto-node
    rules:
      - alert: CretoNodeDown
        expr: up{job="creto"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} does not answer'
          runbook: docs/guides/runbooks.md#cretonodedown

      - alert: CretoNodeNotReady
        expr: creto_ready == 0 unless creto_following == 1
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} runs, but is not ready'
          runbook: docs/guides/runbooks.md#cretonodenotready

      - alert: CretoSafetyHalt
        expr: creto_degraded_level == 4
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has halted'
          runbook: docs/guides/runbooks.md#cretosafetyhalt

      - alert: CretoChainStalled
        expr: creto_stalled == 1 or (changes(creto_commit_index[5m]) == 0 and creto_commit_index offset 5m)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} commits nothing'
          runbook: docs/guides/runbooks.md#cretochainstalled

      # The votes that are not connected, plus those of the largest validator that is, are a third or more.
      - alert: CretoQuorumAtRisk
        expr: >-
          sum without (validator) (creto_stake_power_ratio > 0 and creto_peer_up == 0)
          + max without (validator) (creto_stake_power_ratio unless creto_peer_up == 0) > 0.3333
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has no quorum after one more failure'
          runbook: docs/guides/runbooks.md#cretoquorumatrisk

      - alert: CretoDiskNearlyFull
        expr: >
          (creto_disk_shortage_ratio > creto_disk_used_ratio or creto_disk_used_ratio)
          and creto_disk_level >= 2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'the disk of {{ $labels.instance }} is {{ $value | humanizePercentage }} full'
          runbook: docs/guides/runbooks.md#cretodisknearlyfull

      - alert: CretoProofsFail
        expr: creto_proofs_failing > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} cannot vote on epochs, or store their certificates'
          runbook: docs/guides/runbooks.md#cretoproofsfail

      - alert: CretoHistoryAtRisk
        expr: >
          creto_pruning_stalled + creto_history_damaged_pieces + creto_history_missing_commits > 0
          or creto_lacks_certificates + creto_lacks_cosigner_keys > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot complete its history or its proofs, or prune its log'
          runbook: docs/guides/runbooks.md#cretohistoryatrisk

      - alert: CretoSavesFail
        expr: increase(creto_state_saves_failed_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot save its state'
          runbook: docs/guides/runbooks.md#cretosavesfail

      - alert: CretoMachineFaulty
        expr: >-
          creto_sign_failures_total > 0 or creto_cross_check_mismatches_total > 0
          or creto_log_repaired_total > 0 or creto_log_lost_records > 0
          or creto_log_unreadable_total > 0 or creto_scrub_damage_total > 0
        labels: {severity: critical}
        annotations:
          summary: 'memory, processor or disk of {{ $labels.instance }} gives wrong results'
          runbook: docs/guides/runbooks.md#cretomachinefaulty

      - alert: CretoProgramTooOld
        expr: creto_protocol_too_old == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} does not know the next protocol'
          runbook: docs/guides/runbooks.md#cretoprogramtooold

      - alert: CretoNodeBehind
        expr: creto_executed_index < creto_commit_index_quorum offset 1m
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is more than a minute behind'
          runbook: docs/guides/runbooks.md#cretonodebehind

      - alert: CretoDiskSlow
        expr: rate(creto_sync_seconds_sum[5m]) / rate(creto_sync_seconds_count[5m]) > 0.02
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'a sync takes {{ $value | humanizeDuration }} at {{ $labels.instance }}'
          runbook: docs/guides/runbooks.md#cretodiskslow

      - alert: CretoDiskFillsUp
        expr: creto_disk_free_bytes + 4 * delta(creto_disk_free_bytes[6h]) < 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: 'the disk of {{ $labels.instance }} will be full within a day'
          runbook: docs/guides/runbooks.md#cretodiskfillsup

      - alert: CretoCapacityLow
        expr: >-
          label_replace(creto_disk_full_seconds / 86400 < 30, "what", "disk", "", "")
          or label_replace(creto_memory_full_seconds / 86400 < 30, "what", "memory", "", "")
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: 'the {{ $labels.what }} of {{ $labels.instance }} will be full in {{ $value }} days'
          runbook: docs/guides/runbooks.md#cretocapacitylow

      # These causes come and go within seconds, so a scrape without one does not end the alert.
      - alert: CretoOverloaded
        expr: max without (cause) (max_over_time(creto_degraded_cause{cause=~"mempool|signatures|overloaded"}[2m]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} gets more transactions than it can take'
          runbook: docs/guides/runbooks.md#cretooverloaded

      - alert: CretoFinalitySlow
        expr: max without (cause) (max_over_time(creto_degraded_cause{cause="slow-finality"}[2m]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'transactions wait too long at {{ $labels.instance }}'
          runbook: docs/guides/runbooks.md#cretofinalityslow

      - alert: CretoNothingScraped
        expr: absent(up{job="creto"})
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: 'Prometheus has no target in the job creto'
          runbook: docs/guides/runbooks.md#cretonothingscraped

  # All nodes report the same state, so these alerts do not name a node.
  - name: creto-chain
    rules:
      - alert: CretoInvariantBroken
        expr: max without (instance) (creto_stake_invariant_failures_total) > 0
        labels: {severity: critical}
        annotations:
          summary: 'an epoch has ended with invariant {{ $labels.invariant }} broken'
          runbook: docs/guides/runbooks.md#cretoinvariantbroken

      - alert: CretoOffenceRecorded
        expr: >-
          max without (instance) (creto_validator_offence) == 1
          unless max without (instance) (max_over_time(creto_validator_offence[1d] offset 1h)) == 1
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.validator }} has signed two things that contradict each other'
          runbook: docs/guides/runbooks.md#cretooffencerecorded

      - alert: CretoValidatorSlashed
        expr: >-
          max without (instance) (
            increase(creto_stake_slashed_tokens_total[1h]) > 0
            or (creto_stake_slashed_tokens_total unless last_over_time(creto_stake_slashed_tokens_total[1d] offset 1h)))
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.validator }} has lost stake for an offence: {{ $labels.kind }}'
          runbook: docs/guides/runbooks.md#cretovalidatorslashed

      - alert: CretoValidatorTombstoned
        expr: >-
          max without (instance) (
            increase(creto_reputation_penalties_total{kind=~"equivocation|epoch"}[1h]) > 0
            or (creto_reputation_penalties_total{kind=~"equivocation|epoch"}
              unless last_over_time(creto_reputation_penalties_total[1d] offset 1h)))
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.validator }} is tombstoned: {{ $labels.kind }}'
          runbook: docs/guides/runbooks.md#cretovalidatortombstoned

      - alert: CretoValidatorJailed
        expr: max without (instance, state) (creto_stake_validators{state="jailed"}) > 0
        labels: {severity: warning}
        annotations:
          summary: 'validators in jail: {{ $value }}'
          runbook: docs/guides/runbooks.md#cretovalidatorjailed

      # A new validator begins at 0.25, and one without votes stays there.
      - alert: CretoReputationLow
        expr: max without (instance) (creto_reputation_ratio < 0.2 and creto_stake_power_ratio > 0)
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.validator }} has a reputation of {{ $value }}'
          runbook: docs/guides/runbooks.md#cretoreputationlow

      - alert: CretoValidatorUnreachable
        expr: count without (instance) (creto_peer_up == 0 and creto_stake_power_ratio > 0)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'nodes without a connection to {{ $labels.validator }}: {{ $value }}'
          runbook: docs/guides/runbooks.md#cretovalidatorunreachable

      - alert: CretoStandbyUnreachable
        expr: count without (instance) (creto_peer_up == 0 and creto_standby == 1)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            nodes without a connection to the standby {{ $labels.validator }}: {{ $value }}.
            Before protocol 4 a dead standby can get votes: start it, or have the decider run
            'creto validator remove {{ $labels.validator }}'
          runbook: docs/guides/runbooks.md#cretostandbyunreachable

      - alert: CretoValidatorLate
        expr: >-
          max without (instance) (
            max without (why) (creto_validator_suspended) == 1 and creto_stake_power_ratio > 0
            unless creto_peer_up == 0)
        for: 20m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.validator }} is connected, but its vertices are late or missing'
          runbook: docs/guides/runbooks.md#cretovalidatorlate

      # The median of the nodes: one with a slow connection sees other clocks as behind, one that catches up reports 0.
      - alert: CretoClockWrong
        expr: quantile without (instance) (0.5, abs(creto_validator_clock_ahead_seconds)) >= 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'the clock of {{ $labels.validator }} is wrong by {{ $value | humanizeDuration }}'
          runbook: docs/guides/runbooks.md#cretoclockwrong

      # The other reasons occur between correct nodes, too.
      - alert: CretoPeerMisbehaves
        expr: >-
          max without (instance, reason) (
            creto_peer_faults_total{reason=~"bad-(frame|signature|payload)|client-signatures|forged-range"}
            unless (increase(creto_peer_faults_total[1h]) == 0
              and last_over_time(creto_peer_faults_total[1d] offset 1h)))
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.validator }} sends messages that no correct node sends'
          runbook: docs/guides/runbooks.md#cretopeermisbehaves

  - name: creto-access
    rules:
      - alert: CretoCertificateExpires
        expr: creto_api_certificate_expiry_seconds != 0 < 7 * 86400
        labels: {severity: warning}
        annotations:
          summary: 'the certificate of {{ $labels.instance }} expires within a week'
          runbook: docs/guides/runbooks.md#cretocertificateexpires

      - alert: CretoReloadFailed
        expr: creto_api_reload_failed == 1
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} still uses its old certificate and tokens'
          runbook: docs/guides/runbooks.md#cretoreloadfailed
