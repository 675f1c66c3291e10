#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: in a network that prunes, no node deletes the last copy of the history or of the state, and one copy is enough.
# Method: four nodes upgrade from protocol 1 to 2. Three keep as few commits as they can; node 3 has no limit.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/changeover.sh"
idle_ms=40
start() {
    for n; do
        "$creto" start --home "$home/node$n" 2>>"$home/node$n/node.log" &
        started[n]=$!
    done
}
stop() { for n; do kill "${started[n]}" && wait "${started[n]}"; done; }
has_first() { "$creto" get first --api "$(url "$1")" 2>&1 | grep -q 'from the beginning'; }
have_pruned() { # under load, because only whole segments go
    "$creto" bench --api "$(url 0)" --clients 2 --ops-per-tx 16 --op-bytes 4000 --rate 100 --seconds 1 &>/dev/null
    for n; do [ ! -e "$home/node$n/data/log/00000000.seg" ] || return; done
}

must 'four nodes come up' up 4 --protocol 1 --epoch-rounds 30
put 0 first 'from the beginning' --wait final >/dev/null
must 'it gets a history' write_history
must 'which node 3 has' wait_until 10 has_record 3
export CRETO_NODE_ACCEPT_PROTOCOL=2
localnet down
CRETO_STORAGE_KEEP_BYTES=0 start 0 1 2
must 'the others upgrade' wait_until 30 eval 'get 0 /v1/protocol | jq -r ".protocol > 1" | grep -q true'
must 'and prune' wait_until 60 have_pruned 0 1 2
start 3
check 'node 3 says what to do' wait_until 10 eval 'field 3 .not_ready_because | grep -q storage.log_days'
check 'and keeps its log' test -e "$home/node3/data/log/00000000.seg"
stop 3
export CRETO_STORAGE_LOG_DAYS=1
start 3
must 'the advice works' wait_until 30 is_ready 3

stop 2
rm -r "$home/node2/data" "$home/node2/keys/guard"
CRETO_STORAGE_KEEP_BYTES=0 start 2 # so it fetches no history
must 'a node that has lost its data comes back' wait_until 40 is_ready 2
check 'by a snapshot' test "$(metric 2 creto_first_commit)" -gt 1
check 'it has the record of protocol 1' wait_until 30 has_record 2
check 'and does not guess its results' equal "$(results_at 2 .status | xargs)" '410 410'
check 'it has the same state' executes_alike 2

# A floor that cannot be written ends the sync just before its end.
trusted=$(get 0 /v1/epochs/2 | jq -r '"2:" + .origin')
stop 1
rm -r "$home/node1/data/state"
mkdir "$home/node1/data/log/floor.new"
check 'a sync is interrupted' contains \
    "$(CRETO_NODE_TRUSTED_EPOCH=$trusted timeout 30 "$creto" start --home "$home/node1" 2>&1)" 'cannot write the floor'
rmdir "$home/node1/data/log/floor.new"
CRETO_NODE_TRUSTED_EPOCH=$trusted start 1
must 'the node still passes its trusted epoch' wait_until 30 is_ready 1

# From here on more than F stake is without its log. Each such node retires a round (docs/spec/proposing.md 4.5),
# so the chain may stand still. The ledger has to survive all the same.
put 0 last x --wait final >/dev/null
stop 0 1 2 3
for n in 0 1 2 3; do
    mv "$home/node$n/data/log" "$home/log"
    start $n
    wait_until 10 eval '[ "$(field $n .epoch)" -ge 1 ] 2>/dev/null'
    stop $n
    rm -r "$home/node$n/data/log"
    mv "$home/log" "$home/node$n/data/log"
done
start 0 1 2 3
must 'all have started without their logs, and have their records with them' wait_until 30 eval \
    'has_first 0 && has_first 1 && has_first 2 && has_first 3 && get 0 /v1/state/last >/dev/null'

stop 1 2 3
rm -r "$home"/node[12]/data/{log,state/*}
start 1 2
check 'two empty nodes get the state from a single peer' wait_until 30 eval 'has_first 1 && has_first 2'
