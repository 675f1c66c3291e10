#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a state beyond the budget is served, proved and synced. Records that nobody touches take next to no memory,
# and a snapshot does not write them again. The defaults follow the machine.
# Method: four nodes with twice as many records as the least budget holds. Nodes 1 and 3 have that budget.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
idle_ms=20
records=400000 budget=$((16 << 20))
export CRETO_STORAGE_INDEX=none CRETO_STORAGE_SNAPSHOT_SECONDS=86400

start() { # `started` has the nodes at 0 to 3
    "$creto" start --home "node$1" 2>>"node$1/node.log" &
    started[$1]=$!
}
stop() { kill "${started[$1]}" && wait "${started[$1]}" && unset "started[$1]"; }
are_ready() { for n; do wait_until 60 is_ready "$n" || return; done; }
send() { works "$creto" bench --api "$(url 0)" --rate max --seconds 600 --clients 2 --txs "$@"; }
is_in_epoch() { [ "$(get "$1" /v1/protocol | jq .epoch)" -ge "$2" ]; }
pass_epochs() { wait_until 60 is_in_epoch "$1" $(($(get 0 /v1/protocol | jq .epoch) + 2)); }
below() { [ "$1" -lt "$2" ] || { echo "      $1 is not below $2"; false; }; }
own_bytes() { echo $((1024 * $(awk '$1 == "RssAnon:" {print $2}' "/proc/${started[$1]}/status"))); }
snapshot() { ls "node$1"/data/state/*.snapshot 2>/dev/null | tail -n 1; }
has_new_snapshot() { [ "$(snapshot "$1")" != "$2" ]; }
has_paged() {
    [ "$(metric "$1" creto_state_entries)" -gt $records ] &&
        [ "$(metric "$1" creto_state_pages_written_bytes_total)" -gt 0 ] &&
        [ "$(metric "$1" creto_state_pages_loaded_bytes)" -le $budget ]
}
effects() { get 0 "/v1/commits?from=$(jq .commit_index proof.json)&limit=1" | jq -er '.commits[0].effects_digest'; }
proves() { # proves NODE KEY TEXT: for the digest of node 0
    rm -f proof.json
    works "$creto" proof get "$2" --out proof.json --api "$(url "$1")" && wait_until 20 effects >/dev/null &&
        contains "$("$creto" proof verify proof.json --effects "$(effects)")" "$3"
}

# ---- the setting ----
make_network 4 --epoch-rounds 30
with_mib() (ulimit -v $(($1 << 10)) && "$creto" "${@:2}" --home node0)
defaults() { with_mib "$1" config show | awk '/^(api.connections_max|mempool.bytes) / {print $2}' | xargs; }
check 'a budget that is too small is refused with the least one' \
    fails_with 2 'it must be 16MiB to' "$creto" start --home node0 --set storage.memory_bytes=15MiB
check 'the default is a quarter' \
    contains "$(CRETO_NODE_WORKERS=1 with_mib 1024 doctor)" 'ok    memory   1024 MiB, with a budget of 256 MiB'
CRETO_NODE_WORKERS=1 CRETO_STORAGE_MEMORY_BYTES=600MiB check 'the doctor finds a budget that is too large' \
    fails_with 1 'lower storage.memory_bytes' with_mib 1024 doctor
check 'and a machine that is too small' fails_with 1 'give it 512 MB' with_mib 256 doctor
check 'only a small machine has lower limits' equal "$(defaults 512), $(defaults 1024)" '256 8MiB, 1024 32MiB'
(ulimit -v $((1 << 20)) -s $((128 << 10)) && CRETO_NODE_WORKERS=1 exec "$creto" start --home node0 2>stack.log) &
started[0]=$!
check 'the threads do not take the limit of the stack' wait_until 30 grep -q event=not-ready stack.log
stop 0

# ---- beyond the budget ----
for n in 1 3; do printf '[storage]\nmemory_bytes = 16MiB\n' >>node$n/creto.conf; done
for n in 0 1 2; do start $n; done
must 'three nodes come up' are_ready 0 1 2
must 'a first record is written' works put 0 first 'from the beginning' --wait final
empty_bytes=$(own_bytes 0)
must 'many follow' send $((records / 1000)) --in-flight 8 --ops-per-tx 1000 --op-bytes 8
check 'a node has the budget of its configuration' equal "$(metric 1 creto_state_pages_budget_bytes)" $budget
check 'it keeps its pages within that' wait_until 30 has_paged 1
check 'and has read some again' below 0 "$(metric 1 creto_state_pages_read_bytes_total)"
check 'the budget changes no digest' agree 0 1 2

# ---- records that nobody touches ----
must 'the load leaves the part of the log that a start reads' pass_epochs 0
export CRETO_STORAGE_SNAPSHOT_SECONDS=1
for n in 0 1 2; do must "node $n stops" stop $n; done
for n in 0 1 2; do start $n; done
must 'they come up again' are_ready 0 1 2
check 'a record takes less than 20 bytes of memory' below $(($(own_bytes 0) - empty_bytes)) $((20 * records))
check 'an old record is proved' proves 1 first 'from the beginning'
must 'a snapshot is taken' wait_until 60 has_new_snapshot 0 ''
old=$(snapshot 0)
must 'ten records are written often enough for another one' send $((records / 1000)) --keys 10
must 'it is taken' wait_until 60 has_new_snapshot 0 "$old"
must 'the metrics follow' pass_epochs 0
written=$(($(metric 0 creto_state_pages_written_bytes_total) + $(stat -c %s "$(snapshot 0)")))
check 'it writes less than 20 bytes for a record' below $written $((20 * records))

# ---- a state sync ----
start 3
must 'a new node with the least budget joins' are_ready 3
check 'by a snapshot' grep -q event=state-synced node3/node.log
check 'and proves an old record' proves 3 first 'from the beginning'
