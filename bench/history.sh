#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# What the history costs four real nodes; each transaction puts 128 bytes. One line of JSON for each run.
#   bench/history.sh growth RATE [SECONDS]   bytes that a node writes in a day at so many transactions/s, by folder. The
#                                            default of 610 s includes the end of an epoch.
#   bench/history.sh backfill [RUNS]         a node with a new disk fetches 100,000 transactions, after a state sync.
export CRETO_BIN_DIR=${CRETO_BIN_DIR:-$(dirname "$0")/../build/bin}
export E2E_API_PORT=${E2E_API_PORT:-7380} E2E_P2P_PORT=${E2E_P2P_PORT:-7540}
. "$(dirname "$0")/../tests/e2e/lib.sh"

bytes_of() { find "$home/node0/data/$1" -type f -printf '%s\n' | jq -s 'add // 0'; }
load() { "$creto" bench --api "$(urls 0 1 2 3)" --clients 4 "$@" &>/dev/null; }

growth() {
    local rate=$1 seconds=${2:-610} log commits history
    must 'four nodes come up' up
    if [ "$rate" = 0 ]; then sleep "$seconds"; else must 'the load runs' load --rate "$rate" --seconds "$seconds"; fi
    sleep 2
    log=$(metric 0 creto_log_bytes_total) commits=$(commit_of 0) history=$(bytes_of history)
    must 'the index is complete' wait_until 60 eval 'get 0 "/v1/state?limit=1" >/dev/null'
    localnet down # that writes the rows which were in memory
    jq -cn "{rate: $rate, seconds: $seconds} + ({commits: $commits, log: $log, history: $history,
        index: $(bytes_of index), epochs: $(bytes_of epochs)} | map_values(. * 86400 / $seconds | floor))"
}

last() { grep "event=$1 " "$home/node3/node.log" | tail -n 1 | sed "s/.* $2=\([^ ]*\).*/\1/"; } # last EVENT KEY
in_epoch() { [ "$(field 0 .epoch)" -ge "$1" ]; }
since() { echo $(((${EPOCHREALTIME/./} - $1) / 1000)); }

# All write the same few records, so the entries of the state are those of the recent transactions.
backfill() {
    local run began ready
    export CRETO_STORAGE_SNAPSHOT_SECONDS=1
    idle_ms=25
    must 'four nodes come up' up 4 --epoch-rounds 200
    must 'they execute the transactions' load --rate max --seconds 600 --txs 100000 --keys 100
    must 'and take a snapshot' wait_until 60 in_epoch $(($(field 0 .epoch) + 2))
    for ((run = 0; run < ${1:-3}; run++)); do
        localnet kill 3
        rm -r "$home/node3/data" "$home/node3/keys/guard" "$home/node3/node.log"
        began=${EPOCHREALTIME/./}
        localnet restart 3
        must 'an empty node comes back' wait_until 120 is_ready 3
        ready=$(since "$began")
        must 'with all history' wait_until 120 eval '[ "$(last history-fetched first_commit)" = 1 ]'
        jq -cn "{entries: $(last state-synced entries), state_bytes: $(last state-synced bytes),
            sync_ms: ($(last state-synced fetch_ms) + $(last state-synced save_ms)), ready_ms: $ready,
            history_bytes: $(last history-fetched bytes), backfill_ms: $(last history-fetched took_ms),
            whole_ms: $(since "$began")}"
    done
}

case ${1:-} in
    growth | backfill) "$@" ;;
    *) sed -n '4,6s/^#  //p' "$0" >&2 ;;
esac
