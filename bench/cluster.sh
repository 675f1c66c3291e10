#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# bench/cluster.sh [RUNS [QUESTION...]]: what four validators on this machine do, everything on: QUIC, the
# validators' and clients' signatures, fdatasync. Each run is a fresh network; `creto bench` checks every
# transaction at every node. One JSON line per question: the median of RUNS (default 5), minimum, maximum.
# Questions: idle catchup; only when asked for: lone[:SECONDS] (one transaction every 40 s),
# sustained[:SECONDS] (operations/s in each tenth of 600 s, with 10 million records: takes 80 GB of disk; RATE=N offers
# so many transactions/s) and
# full[:SECONDS[:VALIDATORS]] (full payloads, by default for 600 s and 16 validators: fails when nothing is committed
# for 30 s, or a node takes more memory than it has planned; a run of it is long, so name RUNS. Every node keeps every
# vertex: the load pauses where three quarters of the free disk would not last for the rest)
# PROTOCOL=1|2|draft is passed on as --protocol; without it the network has the default of the program.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

creto=$PWD/build/bin/creto
runs=${1:-5}
[ $# -eq 0 ] || shift
questions=("$@")
[ ${#questions[@]} -gt 0 ] || questions=(idle catchup)
home=$(mktemp -d "${TMPDIR:-/tmp}/creto-bench.XXXXXX")
api=7380 p2p=7540

urls_of() { seq -s, -f 'http://127.0.0.1:%.0f' $api $((api + $1 - 1)); }

down() { "$creto" localnet down --home "$home/net" >/dev/null 2>&1 || true; rm -rf "$home/net"; }
trap 'jobs -p | xargs -r kill -KILL 2>/dev/null || true; down; rm -rf "$home"' EXIT
up() {
    down
    "$creto" localnet up -n "$nodes" --timeout 120 --home "$home/net" --api-port $api --p2p-port $p2p \
        ${PROTOCOL:+--protocol "$PROTOCOL"} >/dev/null
}
load() { "$creto" bench --api "$urls" --json "$@" 2>/dev/null; }
pid_of() { cat "$home/net/node$1/node.pid" | tr -dc '0-9 ' | cut -d' ' -f1; }
ticks_of() { awk '{print $14 + $15}' "/proc/$(pid_of "$1")/stat"; }
memory_of() { awk '/^VmHWM/ {printf "%.0f\n", $2 * 1024}' "/proc/$(pid_of "$1")/status"; }
get() { curl --silent --max-time 5 "http://127.0.0.1:$((api + $1))$2"; }
operations() { get 0 /metrics | awk '$1 == "creto_operations_total" {print $2}'; }
stolen() { awk '$1 == "cpu" {print $9}' /proc/stat; } # ticks that the host has kept from this virtual machine
commit_of() { get "$1" /v1/node/status | jq '.commit_index // 0'; }

ask_sustained() {
    local seconds=${1:-600} before now begin i ticks
    local step=$((seconds / 10))
    "$creto" bench --api "$urls" --json --clients 8 --ops-per-tx 64 --op-bytes 64 --keys 10M --rate "${RATE:-max}" \
        --in-flight 128 --seconds $((seconds + 2)) --txs $((seconds * 8000)) --sign-live >"$home/load" &
    local bench=$!
    until [ "$(operations)" -gt 300 ]; do kill -0 $bench; sleep 0.1; done # more than the accounts of the load
    before=$(operations) begin=$EPOCHREALTIME
    for ((i = 1; i <= 10; i++)); do
        ticks=$(stolen)
        sleep "$(jq -n "[$begin + $i * $step - now, 0] | max")"
        now=$(operations) || fail "node0 has stopped: $(grep -h level=error "$home/net/node0/node.log" | tail -n 1)
the steps until then: $(jq -cs add "$home/steps")"
        printf '{"until_%03ds":%d,"stolen_percent_until_%03ds":%d}\n' $((i * step)) $(((now - before) / step)) \
            $((i * step)) $((($(stolen) - ticks) * 100 / (step * $(nproc) * $(getconf CLK_TCK))))
        before=$now
    done >"$home/steps"
    wait $bench || fail 'the load lost something'
    jq -e '.rejected == 0' "$home/load" >/dev/null || fail 'transactions were rejected'
    jq -cs --argjson m "$(memory_of 0)" --argjson d "$(du -sB1 "$home/net/node0" | cut -f1)" \
        --argjson c "$(metric_of 0 creto_checkpoint_index)" \
        'add + {rss_bytes_max: $m, disk_bytes: $d, checkpoint_index: $c}' "$home/steps" "$home/load"
}
ask_idle() { # CPU of one node over 20 s without load, and its memory after load
    load --clients 4 --rate 200 --seconds 5 >/dev/null
    local rss before
    rss=$(memory_of 0)
    sleep 2
    before=$(ticks_of 0)
    sleep 20
    jq -cn --argjson t $(($(ticks_of 0) - before)) --argjson hz "$(getconf CLK_TCK)" --argjson rss "$rss" \
        '{cpu_percent: ($t / $hz / 20 * 100), rss_bytes_max: $rss}'
}
ask_lone() { load --clients 1 --pause 40 --seconds "${1:-280}"; }
ask_catchup() { # seconds until a node that was away for 2,000 commits has them
    "$creto" localnet kill 3 --home "$home/net" >/dev/null
    local goal start
    goal=$(($(commit_of 0) + 2000))
    while [ "$(commit_of 0)" -lt $goal ]; do
        "$creto" bench --api "${urls%,*}" --clients 2 --rate 200 --seconds 8 --json >/dev/null 2>&1
    done
    start=$(date +%s%N)
    "$creto" localnet restart 3 --home "$home/net" >/dev/null
    until [ "$(commit_of 3)" -ge $goal ]; do sleep 0.05; done
    jq -cn --argjson ns $(($(date +%s%N) - start)) '{catchup_seconds: ($ns / 1e9)}'
}
# The planned memory of a node, in bytes: what it has printed, and what else docs/internals/threads.md lists (*Memory*).
planned_of() {
    local other=$((256 * 1024 * 1024))
    grep -h 'event=memory-plan' "$home/net/node$1/node.log" | tail -n 1 | tr ' ' '\n' |
        awk -F= -v sum=$other '/^(core|verify|mempool|bodies)_mib/ {sum += $2 * 1048576} END {printf "%d\n", sum}'
}
metric_of() { get "$1" /metrics | awk -v name="$2" '$1 == name {print $2}'; }
fail() { echo "cluster.sh: $*" >&2; exit 1; }
free_disk() { df --output=avail -k "$home" | tail -n 1; }
ask_full() {
    local seconds=${1:-600} disk n used max commit last=0 moved=$SECONDS begin=$SECONDS vertices=0 rss=0 payload
    disk=$(free_disk)
    # More than fits into the payloads of all nodes, of which each holds two of these transactions. The records are
    # written again and again: the states of all nodes have to fit into the memory of one machine.
    "$creto" bench --api "$urls" --clients 64 --ops-per-tx 28 --op-bytes 8000 --rewrite 2 --rate max --in-flight 8 \
        --seconds "$seconds" --sign-live >/dev/null 2>&1 &
    bench=$!
    while [ $((SECONDS - begin)) -lt "$seconds" ]; do
        sleep 5
        if [ $((disk - $(free_disk))) -gt $((disk / 4 + disk / 2 * (SECONDS - begin) / seconds)) ]; then
            kill -STOP $bench
        else
            kill -CONT $bench || fail 'the load has ended'
        fi
        commit=$(commit_of 0)
        [ "${commit:-0}" -le "$last" ] || { last=$commit moved=$SECONDS; }
        [ $((SECONDS - moved)) -lt 30 ] || fail "no commit after $last for 30 s"
        for ((n = 0; n < nodes; n++)); do
            used=$(metric_of "$n" creto_vertex_memory_bytes) max=$(metric_of "$n" creto_vertex_memory_bytes_max)
            max=$((${max:-0} + 1048576)) # our own vertex always fits
            [ "${used:-0}" -le $max ] || fail "node$n keeps $used bytes of vertices, more than $max"
            [ "${used:-0}" -le "$vertices" ] || vertices=$used
            used=$(awk '/^RssAnon/ {print $2 * 1024}' "/proc/$(pid_of "$n")/status") max=$(planned_of "$n")
            [ "$used" -le "$max" ] || fail "node$n takes $used bytes of memory, more than the $max of its plan"
            [ "$used" -le "$rss" ] || rss=$used
        done
    done
    payload=$(($(operations) * 8000 / last / nodes)) # a commit for each round, mostly
    { kill -CONT $bench && kill $bench; wait $bench; } 2>/dev/null || true
    jq -cn --argjson c "$last" --argjson s $((SECONDS - begin)) --argjson v "$vertices" --argjson r "$rss" \
        --argjson p "$(planned_of 0)" --argjson b $payload '
        {commits_per_second: ($c / $s), payload_bytes_mean: $b, vertex_bytes_max: $v,
         memory_bytes_max: $r, memory_bytes_planned: $p}'
}

printf '{"machine":"%s","cpus":%d,"kernel":"%s","commit":"%s","load":%s}\n' \
    "$(awk -F': ' '/^model name/ {print $2; exit}' /proc/cpuinfo)" "$(nproc)" "$(uname -r)" \
    "$(git describe --always --dirty 2>/dev/null || echo unknown)" "$(cut -d' ' -f1 /proc/loadavg)"
for question in "${questions[@]}"; do
    IFS=: read -r question seconds nodes <<<"$question"
    [ -n "$nodes" ] || { [ "$question" = full ] && nodes=16 || nodes=4; }
    urls=$(urls_of "$nodes")
    : >"$home/$question"
    for ((run = 0; run < runs; run++)); do
        up
        "ask_$question" ${seconds:+"$seconds"} >>"$home/$question"
        down
    done
    jq -cs --arg q "$question" '
        def flat: [paths(type == "number") as $p |
            {key: ($p | map(tostring) | join(".")), value: getpath($p)}] | from_entries;
        def spread: sort | {median: .[length / 2 | floor], min: .[0], max: .[-1]};
        map(flat) as $all | {bench: $q, runs: ($all | length)} +
        ([$all[0] | keys[] | . as $k | {key: $k, value: ([$all[] | .[$k]] | spread)}] | from_entries)' "$home/$question"
done
