#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a real Prometheus scrapes a network with the economy on, has the values that the interface has, and fires the
# alerts of an equivocator and of a crash. Alerts, runbooks, dashboards and manual fit the metrics that exist.
# Method: five nodes with short epochs; node 3 becomes creto-byz, and node 4 is killed.
. "$(dirname "$0")/lib.sh"
command -v promtool >/dev/null || skip_rest 'Prometheus is missing; run tools/deps --prometheus'
root=$(cd "$(dirname "$0")/../.." && pwd)
rules=$root/ops/prometheus
port=$((api_port + 9))

value() { "$root/tools/prometheus" value $port "$1"; }
has() { # has QUERY VALUES: soon
    answers() { [ "$(value "$1" | xargs)" = "$2" ]; }
    wait_until 40 answers "$@" || equal "$(value "$1" | xargs)" "$2"
}
fires() { has "ALERTS{alertstate=\"firing\", $1}" 1; }
names_in() { grep -ohE 'creto_[a-z0-9_]+' "$@" | sed -E 's/_seconds_(bucket|sum|count)$/_seconds/' | sort -u; }
served() { awk '$2 == "TYPE" {print $3}' "$home/page.txt" | sort; }
is_clean() { get "$1" /metrics >"$home/page.txt" && promtool check metrics <"$home/page.txt"; }

idle_ms=30
must 'five nodes come up' up 5 --epoch-rounds 24 --set economy=1,vote_value=100000,token_decimals=2 \
    --set emission=10000,emission_ms=1000,fee_transaction=50,burn_bps=2000,absent_epochs=3,score_window=4
"$root/tools/prometheus" run "$home/prometheus" $port $(seq "$api_port" $((api_port + 2))) &
started+=($!)

# ---- the files, while Prometheus starts ----
alerts=$(sed -n 's/^ *- alert: //p' "$rules/alerts.yml")
check 'the rules are valid' eval 'promtool check rules "$rules/alerts.yml" >/dev/null'
check 'and pass their tests' promtool test rules "$rules/alerts_test.yml"
check 'so do those of links' promtool test rules "$rules/link-alerts_test.yml"
check 'and of attestors' promtool test rules "$rules/evm-alerts_test.yml"
check 'each alert is tested' equal "$(grep -oP '^ *alertname: \K\w+' "$rules/alerts_test.yml" | uniq)" "$alerts"
book=docs/guides/runbooks.md
runbooks=$(cd "$root" && grep -H '^## ' $book | sed 's/:## /#/; s/.*/\L&/' | sort)
named=$(sed -n 's/^ *runbook: //p' "$rules/alerts.yml")
check 'each has a runbook' equal "$(sort <<<"$named")" "$runbooks"
check 'which has its name' equal "$(cut -d '#' -f 2 <<<"$named")" "${alerts,,}"
check 'a transaction is final' eval 'put 0 a b --wait final >/dev/null'
get 0 /v1/state/none
check 'promtool accepts the metrics' is_clean 0
check 'alerts, runbooks and dashboards use only metrics that exist' equal \
    "$(comm -23 <(names_in "$rules/alerts.yml" "$root/$book" "$root"/ops/grafana/*.json) \
        <(served))" ''
check 'the dashboards are what `make golden` writes' eval 'mkdir "$home/grafana" &&
    "$root/ops/grafana/dashboards.py" "$home/grafana" && cmp <(cat "$home"/grafana/*) <(cat "$root"/ops/grafana/*.json)'
check 'each metric of the economy has a panel' equal \
    "$(comm -13 <(names_in "$root/ops/grafana/economy.json") <(served) | grep -E '^creto_(reput|stake|rewards)')" ''
check 'the manual has every metric' equal "$(comm -13 <(names_in "$root/docs/reference/metrics.md") <(served))" ''

# ---- a network at peace ----
check 'Prometheus scrapes three nodes' has up '1 1 1'
check 'each sees five validators with 1,000 tokens' has \
    'count by (instance) (creto_stake_bonded_tokens == 1000)' '5 5 5'
check 'and the fee' has creto_rewards_fees_tokens_total '0.5 0.5 0.5'
check 'of which a fifth is burned' has 'creto_rewards_burned_tokens_total{reason="fees"}' '0.1 0.1 0.1'
check 'each has emitted tokens' has 'count(creto_rewards_emission_tokens_total > 0)' 3
read -r epoch units < <(get 0 /metrics | awk '$1 == "creto_stake_epoch" {epoch = $2}
    $1 == "creto_rewards_emission_tokens_total" {tokens = $2} END {printf "%d %.0f\n", epoch, tokens * 100}')
wait_until 10 eval 'get 0 /v1/epochs/$epoch >"$home/epoch.json"'
began_ms=$(get 0 "/v1/commits?from=$(jq .commit_index "$home/epoch.json")&limit=1" | jq '.commits[0].timestamp_ms')
check '100 in each second before the running epoch' equal "$units" \
    $((10 * (began_ms - $(jq .timestamp_ms "$home/genesis.json"))))
check 'all earn rewards' has 'count(creto_rewards_distributed_tokens_total)' 15
check 'and gain reputation' has 'count(creto_reputation_ratio > 0.25)' 15
check 'and lead' has 'count(creto_reputation_leader_slots_total{outcome="committed"})' 15
check 'windows are scored and timed' has \
    'count(creto_reputation_windows_total > 5 and creto_reputation_update_seconds_count > 5)' 3
check 'each distribution is timed' has 'creto_stake_epoch - creto_rewards_distribution_seconds_count' '1 1 1'
# A second vertex takes it if an epoch ends before the first one is committed.
check 'the transaction is timed where it arrived' has 'count(creto_final_seconds_count{instance="node0"} > 0)' 2
check 'commits, executions and syncs are timed' has \
    'count({__name__=~"creto_(commit|execution|sync)_seconds_sum"} > 0)' 9
check 'traffic is counted' has 'count(creto_net_bytes_total{class="consensus"} > 10000)' 6
check 'and so is the refusal' has 'creto_api_refused_total{reason="no-such-key"}' 1
check 'no alert fires' has 'ALERTS{alertstate="firing"}' ''

# ---- an equivocator ----
localnet kill 3
first_epoch=$(value 'min(creto_stake_epoch)')
BYZ_STRATEGY=equivocate "$CRETO_BIN_DIR/creto-byz" start --home "$home/node3" 2>>"$home/node3/node.log" &
started+=($!)
check 'the equivocator loses a tenth' has 'creto_stake_slashed_tokens_total{validator="node3"}' '100 100 100'
check 'as the interface says' equal "$(get 0 /v1/validators | jq '[.validators[].slashed] | add')" 10000
check 'the alert of the slash fires' fires 'alertname="CretoValidatorSlashed", validator="node3"'
check 'that of the offence' fires 'alertname="CretoOffenceRecorded", validator="node3"'
check 'and that of the tombstone' fires 'alertname="CretoValidatorTombstoned", validator="node3"'
must 'it loses its votes' has 'creto_stake_power_ratio{validator="node3"}' '0 0 0'
# It keeps its votes to the end of the epoch in which the first proof is committed, so it may offend in several.
epochs=$(($(get 0 /v1/offences | jq '.offences[0].epoch') - first_epoch + 1))
check 'at most one offence is counted for each epoch' has \
    "count(creto_stake_slashes_total{kind=\"equivocation\"} >= 1 <= $epochs)" 3
check 'and only the first has cost stake' has 'creto_stake_slashed_tokens_total{validator="node3"}' '100 100 100'

# ---- a crash ----
localnet kill 4
check 'the quorum is at risk' has 'count(ALERTS{alertname="CretoQuorumAtRisk"})' 3
check 'the alert of the jail fires' fires 'alertname="CretoValidatorJailed"'
check 'the penalty names the validator' has 'creto_reputation_penalties_total{validator="node4",kind="absent"}' '1 1 1'
check 'all money is that of the genesis, plus what is emitted, less what is burned' has \
    'round(sum by (instance) ({__name__=~"creto_(stake_total|rewards_pool)_tokens|creto_rewards_burned_.*"})
        - sum by (instance) (creto_rewards_emission_tokens_total), 0.01)' '10005000 10005000 10005000'
check 'no invariant is broken' has creto_stake_invariant_failures_total ''
check 'promtool still accepts the metrics' is_clean 1
check 'no series is repeated' equal "$(grep -v '^#' "$home/page.txt" | cut -d' ' -f1 | sort | uniq -d)" ''

# ---- the dashboards ----
is_rejected() { contains "$("$creto" "$@" --key "$home/client.key" --api "$(url 0)" 2>&1)" result=not-owner; }
check 'a rejected claim gives its panel a series' is_rejected validator claim node0
check 'and so does a bond' is_rejected validator bond node0 1.00
empty_queries() { # those that have had no number, or only NaN, during this test
    "$root/tools/prometheus" table $port "$(jq -rs '[.[].panels[].targets[]?.expr |
        gsub("\\$node"; "node0") | gsub("\\$__rate_interval"; "1m") |
        "label_replace(absent_over_time(((\(.)) < Inf)[5m:1s]), `query`, `\(.)`, ``, ``)"] | join(" or ")' \
        "$root"/ops/grafana/*.json)" || echo 'Prometheus refuses a query'
}
wait_until 20 eval 'empty=$(empty_queries); [ -z "$empty" ]'
check 'each query returns data' equal "$empty" ''

# ---- a restart ----
emitted=$(metric 2 creto_rewards_emission_tokens_total)
check 'a node is killed and comes back' eval 'localnet kill 2 && localnet restart 2'
check 'it shows the state again' wait_until 20 eval '[ "$(metric 2 "creto_stake_validators{state=\"jailed\"}")" = 1 ]'
again=$(metric 2 creto_rewards_emission_tokens_total)
check 'and its counters have begun at 0' test "${again%.*}" -lt "${emitted%.*}"
