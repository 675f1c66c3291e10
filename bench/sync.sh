#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# bench/sync.sh [RUNS]: state sync between five real nodes with a million records of 128 bytes. Node 4 is creto-byz and
# forges what it serves. Node 3 comes back with an empty disk (full), and after 10,000 entries have changed (delta).
# One JSON line for each: fetch_ms from the first offer to the last verified entry, save_ms until the state is durable,
# ready_ms from the start of the process until it signs. PROTOCOL=2|draft is passed on as --protocol; protocol 1 has
# no state sync.
export CRETO_BIN_DIR=$(dirname "$0")/../build/bin E2E_API_PORT=7380 E2E_P2P_PORT=7540
export CRETO_STORAGE_SNAPSHOT_SECONDS=1 CRETO_STORAGE_INDEX=none
. "$(dirname "$0")/../tests/e2e/lib.sh"
idle_ms=25

last() { grep "event=$2 " "$home/node$1/node.log" | tail -n 1 | sed "s/.* $3=\([^ ]*\).*/\1/"; } # last NODE EVENT KEY
write() { # write TRANSACTIONS OPERATIONS: new records
    "$creto" bench --api "$(urls 0 1 2)" --clients 4 --rate max --seconds 600 --txs "$1" --ops-per-tx "$2" &>/dev/null
}
in_epoch() { [ "$(field 0 .epoch)" -ge "$1" ]; }
# A state of this size gets a snapshot after 1,000 transactions. Each adds an entry of its own.
snapshot() {
    wait_until 60 in_epoch $(($(field 0 .epoch) + 1)) && write 1250 "$1" &&
        wait_until 60 in_epoch $(($(field 0 .epoch) + 2))
}
measure() {
    local began=${EPOCHREALTIME/./} syncs key
    syncs=$(grep -c event=state-synced "$home/node3/node.log")
    localnet restart 3
    wait_until 120 is_ready 3 && [ "$(grep -c event=state-synced "$home/node3/node.log")" -gt "$syncs" ] || return
    printf '{"name":"sync_%s","ready_ms":%d' "$1" $(((${EPOCHREALTIME/./} - began) / 1000))
    for key in entries bytes fetch_ms save_ms; do printf ',"%s":%d' $key "$(last 3 state-synced $key)"; done
    printf '}\n'
}

export CRETO_STORAGE_KEEP_BYTES=0
must 'five nodes come up' up 5 ${PROTOCOL:+--protocol "$PROTOCOL"} --epoch-rounds 100
localnet kill 4
BYZ_STRATEGY=range-chain "$CRETO_BIN_DIR/creto-byz" start --home "$home/node4" 2>>"$home/node4/node.log" &
started+=($!)
must 'they have a million records' eval 'write 4000 250 && snapshot 1'
for ((run = 0; run < ${1:-3}; run++)); do
    localnet kill 3
    rm -r "$home/node3/data" "$home/node3/keys/guard"
    must 'an empty node comes back' measure full
    localnet kill 3
    # The others prune whole segments, and until they do, node 3 would fetch commits.
    bytes=$(metric 0 creto_log_bytes_total)
    wait_until 120 eval '[ "$(metric 0 creto_log_bytes_total)" -gt $(((bytes >> 24) + 1 << 24)) ]'
    must '10,000 entries are written without it' eval 'snapshot 3 && snapshot 3'
    must 'it comes back' measure delta
done
check 'the liar was found' equal "$(last 3 forged-snapshot validator)" node4
