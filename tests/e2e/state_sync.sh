#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: nodes prune their logs, and a node comes back whatever it has lost: its data, its state, or too much time.
# Method: four nodes with a snapshot each second. First they keep all commits, then as few as they can.
# In the end node 3 is creto-byz and forges subtrees.
. "$(dirname "$0")/lib.sh"
idle_ms=20
export CRETO_STORAGE_SNAPSHOT_SECONDS=1
logged() { grep -c "event=$2 " "$home/node$1/node.log"; }
last() { grep "event=$2 " "$home/node$1/node.log" | tail -n 1 | sed "s/.* $3=\([^ ]*\).*/\1/"; } # last NODE EVENT KEY
has_snapshots() { for n; do [ "$(ls "$home/node$n/data/state" | grep -c snapshot)" = 2 ] || return; done; }
load() {
    "$creto" bench --api "$(urls 0 1)" --clients 2 --ops-per-tx 16 --op-bytes "$1" --rate 50 --seconds 1 &>/dev/null
}
pruned_after() { # pruned_after COMMIT NODE...: under load, because only whole segments go
    load 4000
    for n in "${@:2}"; do [ "$(last "$n" pruned first_commit)" -gt "$1" ] 2>/dev/null || return; done
}
value() { "$creto" get "$2" --api "$(url "$1")" 2>&1; }
is_back() { # it signs, has the oldest record, and executes a new transaction as node 0 does
    local at
    wait_until 40 is_ready "$1" && contains "$(value "$1" first)" 'from the beginning' || return
    at=$(put "$1" "back/$RANDOM" x --wait final | jq .commit_index)
    effects() { get "$1" "/v1/commits?from=$at&limit=1" | jq -er '.commits[0].effects_digest'; }
    wait_until 10 effects 0 >/dev/null && equal "$(effects "$1")" "$(effects 0)"
}

# As archives, so that none that starts a little late begins with a snapshot.
must 'four nodes come up' eval 'CRETO_STORAGE_ARCHIVE=true up 4 --epoch-rounds 60'
id=$(put 0 first 'from the beginning' --wait final | jq -r .id)
check 'they take snapshots' eval 'load 100 && wait_until 30 has_snapshots 0 1 2 3'

localnet kill 2
syncs=$(logged 2 state-synced)
rm -r "$home/node2/data" "$home/node2/keys/guard"
trusted=$(get 0 /v1/epochs/2 | jq -r '"2:" + .origin')
must 'a node with a new disk comes back' eval 'CRETO_NODE_TRUSTED_EPOCH=$trusted localnet restart 2; is_back 2'
check 'by a snapshot' test "$(logged 2 state-synced)" -gt "$syncs"
check 'whose proof has the trusted epoch' equal "$(last 2 epoch-trusted number)" 2
check 'it knows the result of a transaction before it' equal "$(get 2 "/v1/transactions/$id" | jq -r .result)" ok
check 'it fetches the old certificates' wait_until 20 eval 'get 2 /v1/epochs/2 >/dev/null'

localnet kill 3
rm -r "$home/node3/data" "$home/node3/keys/guard"
must 'an archive with a new disk comes back' eval 'CRETO_STORAGE_ARCHIVE=true localnet restart 3; is_back 3'
check 'with all commits' agree 0 3

export CRETO_STORAGE_KEEP_BYTES=0
localnet kill 0
CRETO_NODE_TRUSTED_EPOCH=$trusted localnet restart 0
for n in 1 3; do localnet kill $n && localnet restart $n; done
localnet kill 2
syncs=$(logged 2 state-synced)
must 'the others prune what a stopped node needs next' wait_until 60 pruned_after "$(commit_of 0)" 0 1 3
check 'their first segment is deleted' test ! -e "$home/node0/data/log/00000000.seg"
CRETO_STORAGE_ARCHIVE=true "$creto" start --home "$home/node2" 2>>"$home/node2/node.log" &
started+=($!)
check 'as an archive it says what to do' wait_until 20 eval 'field 2 .not_ready_because | grep -q storage.archive'
kill $! && wait $!
must 'otherwise it comes back' eval 'localnet restart 2; is_back 2'
check 'by a snapshot' test "$(logged 2 state-synced)" -gt "$syncs"
epoch=$(field 2 .epoch)
summaries() { fetch_from "$1" "/v1/epochs/[2-$epoch]?full=1" | jq -s 'map(.summary // empty) | length'; }
check 'and fetches the summaries that it has skipped' wait_until 30 eval '[ "$(summaries 2)" -ge "$(summaries 3)" ]'

localnet kill 0
text=$(timeout 20 "$creto" start --home "$home/node0" --set "node.trusted_epoch=3:${trusted#2:}" 2>&1)
check 'a trusted epoch that is pruned cannot be compared' contains "$text" 'name a newer epoch'
must 'unless it was before' eval 'CRETO_NODE_TRUSTED_EPOCH=$trusted localnet restart 0; is_back 0'

localnet down
for n in 0 1 2 3; do touch "$home/node$n/data/state/condemned"; done
for run in "$home"/node1/data/state/history/*.run; do echo damage >"$run"; done
export CRETO_STORAGE_KEEP_BYTES=1GiB
syncs="$(logged 1 state-sync) $(logged 3 state-sync)"
must 'all nodes distrust their states at once, and go on' eval 'start_network 4; is_back 1 && is_back 2 && is_back 3'
check 'from their own snapshots' equal "$(logged 1 state-sync) $(logged 3 state-sync)" "$syncs"

localnet kill 3
BYZ_STRATEGY=range-chain "$CRETO_BIN_DIR/creto-byz" start --home "$home/node3" 2>>"$home/node3/node.log" &
started+=($!)
must 'a liar is ready' wait_until 20 is_ready 3
localnet kill 1
rm -r "$home/node1/data/state"
localnet pause 0 && localnet pause 2
localnet restart 1 &
check 'a node without its state names the liar' wait_until 20 eval '[ "$(last 1 forged-snapshot validator)" = node3 ]'
check 'it says what it does' contains "$(curl -s "$(url 1)/readyz")" snapshot
check 'and answers no query' equal "$(curl -s -o /dev/null -w '%{http_code}' "$(url 1)/v1/state/first")" 503
localnet resume 0 && localnet resume 2
wait $!
check 'it comes back with the help of the others' is_back 1
check 'and has blamed nobody else' equal "$(logged 1 forged-snapshot)" 1
