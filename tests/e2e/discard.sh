#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: no command deletes the last copy of a final write, the ways out of a refusal work, and `creto repair` tells
# missing files from a healthy node.
# Method: a lone validator has a backup from before the write, and one from after it. Most checks work on a copy of its
# folder. At the end a second validator joins.
. "$(dirname "$0")/lib.sh"
idle_ms=10
export CRETO_STORAGE_SNAPSHOT_SECONDS=1 CRETO_RECORDER_BYTES=0
cd "$home" || exit 1

in_copy() { "$creto" "$@" --home copy; }
repair() { in_copy repair "$@"; }
fresh_copy() { rm -rf copy && cp -a --sparse=always node0 copy; }
is_healthy() { fails_with 0 'nothing to repair' repair; }
is_stopped() { flock --nonblock node0/data/lock true; }
stop_node() { kill "-$1" "$(cut -d ' ' -f 1 node0/node.pid)" && wait_until 20 is_stopped; }
count_pieces() { find node0/data/history -name '*.piece' | wc -l; }
has_pieces() { [ "$(count_pieces)" -ge "$1" ]; }
more_pieces() { wait_until 30 has_pieces $(($(count_pieces) + $1)); }
run_copy() { # run_copy COMMAND...: until that succeeds
    "$creto" start --home copy 2>>copy.log &
    started+=($!)
    wait_until 30 "$@" >/dev/null && kill $! && wait $!
}

must 'a node comes up' up 1 --epoch-rounds 20
must 'it has an old backup' eval 'more_pieces 2 && works "$creto" backup new old --home node0'
must 'a write is final' works put 0 invoice the-only-copy
must 'and in the history' \
    eval 'wait_until 30 grep -rqs --include "*.piece" the-only-copy node0/data/history && more_pieces 2'
must 'the node stops' stop_node TERM
must 'and has a new backup' works "$creto" backup new new --home node0

# ---- missing files ----
misses() { # misses PATTERN TEXT: without the first such file
    fresh_copy && rm -r "$(compgen -G "copy/$1" | sort | head -n 1)" && fails_with 4 "$2" repair
}
fresh_copy
check 'a healthy node has no finding and no note' equal "$(repair --json | jq -c '.findings + .notes')" '[]'
check 'a run is missed' misses 'data/state/history/*.run' '.run is missing'
check 'entries' misses 'data/state/*.dat' 'mark the state as damaged'
check 'the state' misses data/state 'state is missing'
check 'the certificates' misses data/epochs 'epochs is missing'
check 'the guard' misses keys/guard 'guard is missing'
check 'a piece' misses 'data/history/*.piece' 'history is missing commits 1 to'
check 'also within a limit' eval 'CRETO_STORAGE_KEEP_DAYS=9 fails_with 4 "missing commits" repair'
check 'but not beyond it' eval 'CRETO_STORAGE_KEEP_DAYS=0 is_healthy'
check 'the node writes it again' eval 'run_copy compgen -G "copy/data/history/000000000001-*.piece" && is_healthy'
fresh_copy && truncate -s 0 copy/data/epochs
check 'single certificates are named' fails_with 0 'the first of epoch 2' repair
fresh_copy && rm -r copy/data/history/*
check 'an empty folder may be a mount point' fails_with 4 'mount that' repair
check 'so there is no plan' equal "$(repair --json | jq -c .plan)" '[]'

# ---- each command that deletes or replaces, and then a discard of each repair ----
keeps_the_write() { # keeps_the_write COMMANDS
    local number part
    fresh_copy && rm -f manifest.json && works eval "$1" || return
    for number in 1 2; do repair --discard $number --from old --apply &>/dev/null; done
    for part in log state history; do
        grep -rq the-only-copy "copy/data/$part" || { echo "      not in the $part"; return 1; }
    done
}
restore_old() { repair --set-aside data --apply && in_copy backup restore old; }
recover() { local step; for step in new sign apply; do in_copy recover $step manifest.json || return; done; }
for commands in 'repair --set-aside '{log,state,history,data}' --apply' 'repair --from old --apply' \
    '! in_copy backup restore old' 'restore_old && repair --undo 1 --apply' 'restore_old && ! in_copy backup new new' \
    'restore_old && recover && run_copy is_ready 0'; do
    check "the write outlives: $commands" keeps_the_write "$commands"
done
check 'a recovered node is healthy' is_healthy
check 'abandoned commits are named' fails_with 7 'a branch that the node has left' repair --discard 1
check 'a backup of that branch is their copy' works repair --discard 1 --from new
check 'an accepted loss is named, too' fails_with 0 'lost, unless' repair --discard 1 --accept-loss --apply
check 'and frees the space' equal "$(find copy -name 'set-aside-*')" ''

# ---- the ways out ----
fresh_copy
check 'a plan says what it leads to' fails_with 0 'only after a recovery' repair --set-aside data --apply
cp -a new damaged && truncate -s 9 "$(compgen -G 'damaged/chunks/*' | head -n 1)"
check 'a damaged backup is no copy' fails_with 4 'so it is no copy' repair --discard 1 --from damaged --apply
check 'a verified one is, so its restore needs no room beside the old data' \
    eval 'works repair --discard 1 --from new --apply && works in_copy backup restore new'
check 'a restored node is healthy' is_healthy
fresh_copy && works repair --set-aside history --set-aside certificates --apply
check 'a refusal names the way out' fails_with 7 'creto repair --from-repair 1 --apply' repair --discard 1
check 'which works' eval 'works repair --from-repair 1 --apply && works repair --discard 1 --apply && is_healthy'

# ---- a chain that has grown ----
must 'the node returns' eval 'localnet restart 0 && wait_until 30 is_ready 0 && make_newcomer 1'
"$creto" start --home node1 2>node1/node.log &
started+=($!)
must 'a validator joins' works "$creto" validator add node1/validator.json --key client.key --api "$(url 0)"
must 'and votes' eval 'wait_until 30 is_ready 1 && more_pieces 1'
must 'the founder is killed' eval 'stop_node KILL && fresh_copy'
check 'it is healthy' is_healthy
check 'and no lone validator' fails_with 0 'the others are no quorum' repair --set-aside log
rm copy/keys/guard && mv copy/data/log/0000000{0,7}.seg && rm -f copy/data/log/00000001.seg
check 'the floor of a log that begins late is missed' fails_with 4 'log/floor is missing' repair
check 'a step that leads to a recovery is left to the operator' \
    eval 'fails_with 4 "may need a recovery" repair --apply && [ -e copy/data/log/00000007.seg ]'
