# SPDX-License-Identifier: Apache-2.0
# For `promtool test rules`: each alert fires when it should, and not in a case that looks alike.
rule_files: [alerts.yml]
tests:
  - name: a node is down, another only restarts
    interval: 1m
    input_series:
      - {series: 'up{job="creto",instance="a"}', values: '1 0x5'}
      - {series: 'up{job="creto",instance="b"}', values: '1 1 1 0 0 1'}
    alert_rule_test:
      - eval_time: 4m
        alertname: CretoNodeDown
        exp_alerts:
          - exp_labels: {severity: critical, job: creto, instance: a}
            exp_annotations:
              summary: 'a does not answer'
              runbook: docs/guides/runbooks.md#cretonodedown

  - name: a validator signs nothing, a standby follows
    interval: 1m
    input_series:
      - {series: 'creto_ready{instance="a"}', values: '0x12'}
      - {series: 'creto_ready{instance="b"}', values: '0x12'}
      - {series: 'creto_following{instance="b"}', values: '1x12'}
    alert_rule_test:
      - eval_time: 11m
        alertname: CretoNodeNotReady
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: 'a runs, but is not ready'
              runbook: docs/guides/runbooks.md#cretonodenotready

  - name: a node halts, another is read-only
    interval: 1m
    input_series:
      - {series: 'creto_degraded_level{instance="a"}', values: '0 4'}
      - {series: 'creto_degraded_level{instance="b"}', values: '0 3'}
    alert_rule_test:
      - eval_time: 1m
        alertname: CretoSafetyHalt
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: 'a has halted'
              runbook: docs/guides/runbooks.md#cretosafetyhalt

  - name: commits end; a node that has only just started is not stalled
    interval: 1m
    input_series:
      - {series: 'creto_commit_index{instance="a"}', values: '1+1x3 4x9'}
      - {series: 'creto_commit_index{instance="b"}', values: '_x9 7x3'}
    alert_rule_test:
      - {eval_time: 5m, alertname: CretoChainStalled, exp_alerts: []}
      - eval_time: 12m
        alertname: CretoChainStalled
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: 'a commits nothing'
              runbook: docs/guides/runbooks.md#cretochainstalled

  - name: rounds go on without commits
    interval: 1m
    input_series:
      - {series: 'creto_stalled{instance="a"}', values: '0 1x3'}
    alert_rule_test:
      - eval_time: 2m
        alertname: CretoChainStalled
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: 'a commits nothing'
              runbook: docs/guides/runbooks.md#cretochainstalled

  - name: one of four is down
    interval: 1m
    input_series:
      - {series: 'creto_stake_power_ratio{instance="a",validator="a"}', values: '0.25x20'}
      - {series: 'creto_stake_power_ratio{instance="a",validator="b"}', values: '0.25x20'}
      - {series: 'creto_stake_power_ratio{instance="a",validator="c"}', values: '0.25x20'}
      - {series: 'creto_stake_power_ratio{instance="a",validator="d"}', values: '0.25x20'}
      - {series: 'creto_peer_up{instance="a",validator="d"}', values: '1x9 0x10'}
    alert_rule_test:
      - {eval_time: 9m, alertname: CretoQuorumAtRisk, exp_alerts: []}
      - eval_time: 16m
        alertname: CretoQuorumAtRisk
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: 'a has no quorum after one more failure'
              runbook: docs/guides/runbooks.md#cretoquorumatrisk

  - name: a small validator is down, then also a large one
    interval: 1m
    input_series:
      - {series: 'creto_stake_power_ratio{instance="a",validator="a"}', values: '0.24x20'}
      - {series: 'creto_stake_power_ratio{instance="a",validator="b"}', values: '0.24x20'}
      - {series: 'creto_stake_power_ratio{instance="a",validator="c"}', values: '0.24x20'}
      - {series: 'creto_stake_power_ratio{instance="a",validator="d"}', values: '0.24x20'}
      - {series: 'creto_stake_power_ratio{instance="a",validator="e"}', values: '0.04x20'}
      - {series: 'creto_peer_up{instance="a",validator="e"}', values: '0x20'}
      - {series: 'creto_peer_up{instance="a",validator="d"}', values: '1x9 0x10'}
    alert_rule_test:
      - {eval_time: 9m, alertname: CretoQuorumAtRisk, exp_alerts: []}
      - eval_time: 16m
        alertname: CretoQuorumAtRisk
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: 'a has no quorum after one more failure'
              runbook: docs/guides/runbooks.md#cretoquorumatrisk

  - name: a disk fills; a tenth of a large one is enough
    interval: 1m
    input_series:
      - {series: 'creto_disk_used_ratio{instance="a"}', values: '0.95x3'}
      - {series: 'creto_disk_level{instance="a"}', values: '2x3'}
      - {series: 'creto_disk_used_ratio{instance="b"}', values: '0.95x3'}
      - {series: 'creto_disk_level{instance="b"}', values: '1x3'}
    alert_rule_test:
      - eval_time: 2m
        alertname: CretoDiskNearlyFull
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: 'the disk of a is 95% full'
              runbook: docs/guides/runbooks.md#cretodisknearlyfull

  - name: an empty disk has no inodes, and a vote fails
    interval: 1m
    input_series:
      - {series: 'creto_disk_used_ratio{instance="a"}', values: '0.03x3'}
      - {series: 'creto_disk_shortage_ratio{instance="a"}', values: '1x3'}
      - {series: 'creto_disk_level{instance="a"}', values: '2x3'}
      - {series: 'creto_proofs_failing{instance="a"}', values: '1x3'}
    alert_rule_test:
      - eval_time: 2m
        alertname: CretoDiskNearlyFull
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: 'the disk of a is 100% full'
              runbook: docs/guides/runbooks.md#cretodisknearlyfull
      - eval_time: 2m
        alertname: CretoProofsFail
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: 'a cannot vote on epochs, or store their certificates'
              runbook: docs/guides/runbooks.md#cretoproofsfail

  - name: no peer repairs a piece of the history, or sends certificates
    interval: 1m
    input_series:
      - {series: 'creto_pruning_stalled{instance="a"}', values: '0x20'}
      - {series: 'creto_history_damaged_pieces{instance="a"}', values: '1x20'}
      - {series: 'creto_history_missing_commits{instance="a"}', values: '0x20'}
      - {series: 'creto_lacks_certificates{instance="b"}', values: '1x20'}
      - {series: 'creto_lacks_cosigner_keys{instance="b"}', values: '0x20'}
    alert_rule_test:
      - {eval_time: 10m, alertname: CretoHistoryAtRisk, exp_alerts: []}
      - eval_time: 16m
        alertname: CretoHistoryAtRisk
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: 'a cannot complete its history or its proofs, or prune its log'
              runbook: docs/guides/runbooks.md#cretohistoryatrisk
          - exp_labels: {severity: warning, instance: b}
            exp_annotations:
              summary: 'b cannot complete its history or its proofs, or prune its log'
              runbook: docs/guides/runbooks.md#cretohistoryatrisk

  - name: a disk damages a file and refuses a save
    interval: 1m
    input_series:
      - {series: 'creto_state_saves_failed_total{instance="a"}', values: '0 1x70'}
      - {series: 'creto_scrub_damage_total{instance="b"}', values: '0 1'}
    alert_rule_test:
      - {eval_time: 65m, alertname: CretoSavesFail, exp_alerts: []}
      - eval_time: 2m
        alertname: CretoSavesFail
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: 'a cannot save its state'
              runbook: docs/guides/runbooks.md#cretosavesfail
      - eval_time: 1m
        alertname: CretoMachineFaulty
        exp_alerts:
          - exp_labels: {severity: critical, instance: b}
            exp_annotations:
              summary: 'memory, processor or disk of b gives wrong results'
              runbook: docs/guides/runbooks.md#cretomachinefaulty

  - name: a machine fails in two ways
    interval: 1m
    input_series:
      - {series: 'creto_sign_failures_total{instance="a"}', values: '0 1'}
      - {series: 'creto_log_unreadable_total{instance="a"}', values: '0 3'}
    alert_rule_test:
      - {eval_time: 0m, alertname: CretoMachineFaulty, exp_alerts: []}
      - eval_time: 1m
        alertname: CretoMachineFaulty
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations:
              summary: 'memory, processor or disk of a gives wrong results'
              runbook: docs/guides/runbooks.md#cretomachinefaulty

  - name: a program is too old
    interval: 1m
    input_series:
      - {series: 'creto_protocol_too_old{instance="a"}', values: '1x9'}
      - {series: 'creto_protocol_too_old{instance="b"}', values: '0x9'}
    alert_rule_test:
      - eval_time: 6m
        alertname: CretoProgramTooOld
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: 'a does not know the next protocol'
              runbook: docs/guides/runbooks.md#cretoprogramtooold

  - name: a node falls behind; another is many commits behind, but only seconds
    interval: 1m
    input_series:
      - {series: 'creto_commit_index_quorum{instance="a"}', values: '0+9000x20'}
      - {series: 'creto_executed_index{instance="a"}', values: '0+4000x20'}
      - {series: 'creto_commit_index_quorum{instance="b"}', values: '900+9000x20'}
      - {series: 'creto_executed_index{instance="b"}', values: '0+9000x20'}
    alert_rule_test:
      - {eval_time: 9m, alertname: CretoNodeBehind, exp_alerts: []}
      - eval_time: 15m
        alertname: CretoNodeBehind
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: 'a is more than a minute behind'
              runbook: docs/guides/runbooks.md#cretonodebehind

  - name: a disk is slow, another is only busy
    interval: 1m
    input_series:
      - {series: 'creto_sync_seconds_sum{instance="a"}', values: '0+5x20'}
      - {series: 'creto_sync_seconds_count{instance="a"}', values: '0+100x20'}
      - {series: 'creto_sync_seconds_sum{instance="b"}', values: '0+50x20'}
      - {series: 'creto_sync_seconds_count{instance="b"}', values: '0+10000x20'}
    alert_rule_test:
      - {eval_time: 10m, alertname: CretoDiskSlow, exp_alerts: []}
      - eval_time: 20m
        alertname: CretoDiskSlow
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: 'a sync takes 50ms at a'
              runbook: docs/guides/runbooks.md#cretodiskslow

  - name: one disk lasts for 20 hours more, another for 30
    interval: 1m
    input_series:
      - {series: 'creto_disk_free_bytes{instance="a"}', values: '100 77x35'}
      - {series: 'creto_disk_free_bytes{instance="b"}', values: '100 83x35'}
    alert_rule_test:
      - {eval_time: 25m, alertname: CretoDiskFillsUp, exp_alerts: []}
      - eval_time: 35m
        alertname: CretoDiskFillsUp
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: 'the disk of a will be full within a day'
              runbook: docs/guides/runbooks.md#cretodiskfillsup

  - name: disk and memory will be full within a month
    interval: 1m
    input_series:
      - {series: 'creto_disk_full_seconds{instance="a"}', values: 2505600x400}
      - {series: 'creto_memory_full_seconds{instance="a"}', values: 604800x400}
      - {series: 'creto_disk_full_seconds{instance="b"}', values: 2592000x400}
    alert_rule_test:
      - {eval_time: 5h, alertname: CretoCapacityLow, exp_alerts: []}
      - eval_time: 6h10m
        alertname: CretoCapacityLow
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, what: disk}
            exp_annotations:
              summary: 'the disk of a will be full in 29 days'
              runbook: docs/guides/runbooks.md#cretocapacitylow
          - exp_labels: {severity: warning, instance: a, what: memory}
            exp_annotations:
              summary: 'the memory of a will be full in 7 days'
              runbook: docs/guides/runbooks.md#cretocapacitylow

  - name: an overload changes its cause; a burst ends
    interval: 1m
    input_series:
      - {series: 'creto_degraded_cause{instance="a",cause="mempool"}', values: '1x5 stale'}
      - {series: 'creto_degraded_cause{instance="a",cause="overloaded"}', values: '_x7 1x9'}
      - {series: 'creto_degraded_cause{instance="b",cause="overloaded"}', values: '1x4 stale'}
      - {series: 'creto_degraded_cause{instance="b",cause="unreachable"}', values: '1x15'}
    alert_rule_test:
      - {eval_time: 9m, alertname: CretoOverloaded, exp_alerts: []}
      - eval_time: 12m
        alertname: CretoOverloaded
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: 'a gets more transactions than it can take'
              runbook: docs/guides/runbooks.md#cretooverloaded

  - name: finality is slow again and again, or only once
    interval: 1m
    input_series:
      - {series: 'creto_degraded_cause{instance="a",cause="slow-finality"}', values: '1x5 stale 1x9'}
      - {series: 'creto_degraded_cause{instance="b",cause="slow-finality"}', values: '1x4 stale'}
    alert_rule_test:
      - {eval_time: 9m, alertname: CretoFinalitySlow, exp_alerts: []}
      - eval_time: 12m
        alertname: CretoFinalitySlow
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: 'transactions wait too long at a'
              runbook: docs/guides/runbooks.md#cretofinalityslow

  - name: the job gets another name
    interval: 1m
    input_series:
      - {series: 'up{job="creto",instance="a"}', values: '0x9 stale'}
      - {series: 'up{job="ledger",instance="a"}', values: '_x10 1x19'}
    alert_rule_test:
      - {eval_time: 12m, alertname: CretoNothingScraped, exp_alerts: []}
      - eval_time: 26m
        alertname: CretoNothingScraped
        exp_alerts:
          - exp_labels: {severity: critical, job: creto}
            exp_annotations:
              summary: 'Prometheus has no target in the job creto'
              runbook: docs/guides/runbooks.md#cretonothingscraped

  - name: two nodes report one broken invariant
    interval: 1m
    input_series:
      - {series: 'creto_stake_invariant_failures_total{instance="a",invariant="I1"}', values: '_ 1'}
      - {series: 'creto_stake_invariant_failures_total{instance="b",invariant="I1"}', values: '_ 1'}
    alert_rule_test:
      - {eval_time: 0m, alertname: CretoInvariantBroken, exp_alerts: []}
      - eval_time: 1m
        alertname: CretoInvariantBroken
        exp_alerts:
          - exp_labels: {severity: critical, invariant: I1}
            exp_annotations:
              summary: 'an epoch has ended with invariant I1 broken'
              runbook: docs/guides/runbooks.md#cretoinvariantbroken

  - name: an offence is new only once, although a scrape fails
    interval: 1m
    input_series:
      - {series: 'up{job="creto"}', values: '1x80'}
      - {series: 'creto_validator_offence{validator="c"}', values: '0 1x8 stale 1x70'}
      - {series: 'creto_stake_slashed_tokens_total{validator="c"}', values: '_ 1x8 stale 1x70'}
      - {series: 'creto_reputation_penalties_total{kind="epoch"}', values: '_ 1x8 stale 1x70'}
    alert_rule_test:
      - eval_time: 2m
        alertname: CretoOffenceRecorded
        exp_alerts:
          - exp_labels: {severity: critical, validator: c}
            exp_annotations:
              summary: 'c has signed two things that contradict each other'
              runbook: docs/guides/runbooks.md#cretooffencerecorded
    promql_expr_test:
      - {eval_time: 70m, expr: ALERTS, exp_samples: []}

  - name: the first charge makes the series, and a later one raises it
    interval: 1m
    input_series:
      - series: 'creto_stake_slashed_tokens_total{instance="a",validator="c",kind="statement"}'
        values: '_x9 50x99 80x30'
    alert_rule_test:
      - {eval_time: 5m, alertname: CretoValidatorSlashed, exp_alerts: []}
      - eval_time: 10m
        alertname: CretoValidatorSlashed
        exp_alerts:
          - exp_labels: {severity: critical, validator: c, kind: statement}
            exp_annotations:
              summary: 'c has lost stake for an offence: statement'
              runbook: docs/guides/runbooks.md#cretovalidatorslashed
      - {eval_time: 90m, alertname: CretoValidatorSlashed, exp_alerts: []}
      - eval_time: 115m
        alertname: CretoValidatorSlashed
        exp_alerts:
          - exp_labels: {severity: critical, validator: c, kind: statement}
            exp_annotations:
              summary: 'c has lost stake for an offence: statement'
              runbook: docs/guides/runbooks.md#cretovalidatorslashed

  - name: an equivocation tombstones, a statement does not
    interval: 1m
    input_series:
      - series: 'creto_reputation_penalties_total{instance="a",validator="c",kind="equivocation"}'
        values: '_x9 1x99'
      - series: 'creto_reputation_penalties_total{instance="a",validator="d",kind="statement"}'
        values: '_x9 1x99'
    alert_rule_test:
      - eval_time: 10m
        alertname: CretoValidatorTombstoned
        exp_alerts:
          - exp_labels: {severity: critical, validator: c, kind: equivocation}
            exp_annotations:
              summary: 'c is tombstoned: equivocation'
              runbook: docs/guides/runbooks.md#cretovalidatortombstoned
      - {eval_time: 90m, alertname: CretoValidatorTombstoned, exp_alerts: []}

  - name: a validator is jailed and returns
    interval: 1m
    input_series:
      - {series: 'creto_stake_validators{instance="a",state="jailed"}', values: '_ 1 0'}
      - {series: 'creto_stake_validators{instance="a",state="active"}', values: '5 4 5'}
    alert_rule_test:
      - eval_time: 1m
        alertname: CretoValidatorJailed
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: 'validators in jail: 1'
              runbook: docs/guides/runbooks.md#cretovalidatorjailed
      - {eval_time: 2m, alertname: CretoValidatorJailed, exp_alerts: []}

  - name: a low reputation; not that of a new validator, or of one without votes
    interval: 1m
    input_series:
      - {series: 'creto_reputation_ratio{instance="a",validator="b"}', values: '0.25x40'}
      - {series: 'creto_stake_power_ratio{instance="a",validator="b"}', values: '0.2x40'}
      - {series: 'creto_reputation_ratio{instance="a",validator="c"}', values: '0x40'}
      - {series: 'creto_stake_power_ratio{instance="a",validator="c"}', values: '0.2x40'}
      - {series: 'creto_reputation_ratio{instance="a",validator="d"}', values: '0x40'}
    alert_rule_test:
      - {eval_time: 20m, alertname: CretoReputationLow, exp_alerts: []}
      - eval_time: 35m
        alertname: CretoReputationLow
        exp_alerts:
          - exp_labels: {severity: warning, validator: c}
            exp_annotations:
              summary: 'c has a reputation of 0'
              runbook: docs/guides/runbooks.md#cretoreputationlow

  - name: one link is broken; a validator without votes is not missed
    interval: 1m
    input_series:
      - {series: 'creto_peer_up{instance="a",validator="c"}', values: '0x12'}
      - {series: 'creto_stake_power_ratio{instance="a",validator="c"}', values: '0.1x12'}
      - {series: 'creto_peer_up{instance="b",validator="c"}', values: '1x12'}
      - {series: 'creto_stake_power_ratio{instance="b",validator="c"}', values: '0.1x12'}
      - {series: 'creto_peer_up{instance="a",validator="d"}', values: '0x12'}
      - {series: 'creto_stake_power_ratio{instance="a",validator="d"}', values: '0x12'}
    alert_rule_test:
      - {eval_time: 9m, alertname: CretoValidatorUnreachable, exp_alerts: []}
      - eval_time: 11m
        alertname: CretoValidatorUnreachable
        exp_alerts:
          - exp_labels: {severity: warning, validator: c}
            exp_annotations:
              summary: 'nodes without a connection to c: 1'
              runbook: docs/guides/runbooks.md#cretovalidatorunreachable

  - name: a standby is down; not a validator that has left
    interval: 1m
    input_series:
      - {series: 'creto_peer_up{instance="a", validator="spare"}', values: 0x20}
      - {series: 'creto_standby{instance="a", validator="spare"}', values: 1x20}
      - {series: 'creto_peer_up{instance="a", validator="gone"}', values: 0x20}
    alert_rule_test:
      - {eval_time: 9m, alertname: CretoStandbyUnreachable, exp_alerts: []}
      - eval_time: 11m
        alertname: CretoStandbyUnreachable
        exp_alerts:
          - exp_labels: {severity: warning, validator: spare}
            exp_annotations:
              summary: >-
                nodes without a connection to the standby spare: 1.
                Before protocol 4 a dead standby can get votes: start it, or have the decider run
                'creto validator remove spare'
              runbook: docs/guides/runbooks.md#cretostandbyunreachable

  - name: a validator is late; not one that is down, or has no votes
    interval: 1m
    input_series:
      - {series: 'creto_validator_suspended{instance="a",validator="b",why="absent"}', values: '1x25'}
      - {series: 'creto_validator_suspended{instance="a",validator="c",why="absent"}', values: '1x25'}
      - {series: 'creto_stake_power_ratio{instance="a",validator="c"}', values: '0.2x25'}
      - {series: 'creto_validator_suspended{instance="a",validator="d",why="absent"}', values: '1x25'}
      - {series: 'creto_stake_power_ratio{instance="a",validator="d"}', values: '0.2x25'}
      - {series: 'creto_peer_up{instance="a",validator="d"}', values: '0x25'}
    alert_rule_test:
      - {eval_time: 19m, alertname: CretoValidatorLate, exp_alerts: []}
      - eval_time: 21m
        alertname: CretoValidatorLate
        exp_alerts:
          - exp_labels: {severity: warning, validator: c}
            exp_annotations:
              summary: 'c is connected, but its vertices are late or missing'
              runbook: docs/guides/runbooks.md#cretovalidatorlate

  - name: a clock is behind; another seems so to one node
    interval: 1m
    input_series:
      - {series: 'creto_validator_clock_ahead_seconds{instance="a",validator="c"}', values: '-3x12'}
      - {series: 'creto_validator_clock_ahead_seconds{instance="b",validator="c"}', values: '-3x12'}
      - {series: 'creto_validator_clock_ahead_seconds{instance="a",validator="d"}', values: '-1x12'}
      - {series: 'creto_validator_clock_ahead_seconds{instance="e",validator="c"}', values: '0x12'}
      - {series: 'creto_validator_clock_ahead_seconds{instance="e",validator="d"}', values: '0x12'}
      - {series: 'creto_validator_clock_ahead_seconds{instance="b",validator="d"}', values: '0.1x12'}
    alert_rule_test:
      - {eval_time: 9m, alertname: CretoClockWrong, exp_alerts: []}
      - eval_time: 11m
        alertname: CretoClockWrong
        exp_alerts:
          - exp_labels: {severity: warning, validator: c}
            exp_annotations:
              summary: 'the clock of c is wrong by 3s'
              runbook: docs/guides/runbooks.md#cretoclockwrong

  - name: a single fault of a peer counts for an hour, a late vertex not at all
    interval: 1m
    input_series:
      - {series: 'creto_peer_faults_total{instance="a",validator="c",reason="forged-range"}', values: '_x90 1x9'}
      - {series: 'creto_peer_faults_total{instance="a",validator="d",reason="forged-range"}', values: '1x19 stale 1x79'}
      - {series: 'creto_peer_faults_total{instance="a",validator="e",reason="wrong-epoch"}', values: '1+1x99'}
    alert_rule_test:
      - {eval_time: 80m, alertname: CretoPeerMisbehaves, exp_alerts: []}
      - eval_time: 91m
        alertname: CretoPeerMisbehaves
        exp_alerts:
          - exp_labels: {severity: warning, validator: c}
            exp_annotations:
              summary: 'c sends messages that no correct node sends'
              runbook: docs/guides/runbooks.md#cretopeermisbehaves

  - name: a certificate expires, and is renewed
    interval: 1m
    input_series:
      - {series: 'creto_api_certificate_expiry_seconds{instance="a"}', values: '700000 600000 9000000'}
    alert_rule_test:
      - eval_time: 1m
        alertname: CretoCertificateExpires
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: 'the certificate of a expires within a week'
              runbook: docs/guides/runbooks.md#cretocertificateexpires
      - {eval_time: 2m, alertname: CretoCertificateExpires, exp_alerts: []}

  - name: a reload fails, and the next one works
    interval: 1m
    input_series:
      - {series: 'creto_api_reload_failed{instance="a"}', values: '0 1 0'}
    alert_rule_test:
      - eval_time: 1m
        alertname: CretoReloadFailed
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: 'a still uses its old certificate and tokens'
              runbook: docs/guides/runbooks.md#cretoreloadfailed
      - {eval_time: 2m, alertname: CretoReloadFailed, exp_alerts: []}
