#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: an older backup makes pieces of a log whose state was lost, also after the node has fetched a snapshot
# (docs/spec/repairs.md, "The last commits of a backup").
# Method: node 3 gets a log with a floor, and loses its state. What its peers supply is deleted.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit
export CRETO_STORAGE_SNAPSHOT_SECONDS=1
idle_ms=20
at() { "$creto" "$@" --home node3; }
snapshots_after() { # snapshots_after COMMIT NODE...; only a state that changes gets them
    local n file
    put 0 new x >/dev/null
    for n in "${@:2}"; do
        for file in "node$n"/data/state/*.snapshot; do
            [ -e "$file" ] && [ $((16#$(basename "$file" .snapshot))) -gt "$1" ] || return
        done
    done
}
restart() { localnet restart 3 && wait_until 60 is_ready 3; }

must 'four nodes come up' up 4 --epoch-rounds 20
must 'node 3 has a snapshot' wait_until 60 snapshots_after 0 3
localnet kill 3 && rm -r node3/data/log
must 'its log begins there' eval 'restart && [ -e node3/data/log/floor ]'
must 'it has a backup' wait_until 30 works at backup new backup
must 'and a later transaction' works put 3 key only-in-the-log --wait final
localnet kill 3 && rm -r node3/data/state
must 'the chain goes on' wait_until 60 snapshots_after $(($(commit_of 0) + 20)) 0 1 2
must 'node 3 fetches a snapshot' eval 'restart && grep -q event=state-synced node3/node.log'
localnet down && rm -f node3/data/history/*.piece

check 'the backup executes its old log' fails_with 0 'make pieces' at repair --from backup --apply
check 'a piece has the transaction' grep -q only-in-the-log node3/data/history/*.piece
check 'nothing is left to take' fails_with 0 'nothing to repair' at repair --from backup
