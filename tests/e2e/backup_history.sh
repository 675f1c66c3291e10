#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a backup keeps the history that its node has lost, and gives it back as the guide says.
# Method: node 3 is backed up, gets a new disk, and keeps no history on it. At the end it runs alone.
. "$(dirname "$0")/lib.sh"
idle_ms=20
export CRETO_STORAGE_SNAPSHOT_SECONDS=1
folder=$home/backup
backup() { "$creto" backup "$@" "$folder" --home "$home/node3"; }
snapshots_after() { # only a state that changes gets them
    put 0 new x >/dev/null
    for file in "$home"/node{0,1,2}/data/state/*.snapshot; do
        [ -e "$file" ] && [ $((16#$(basename "$file" .snapshot))) -gt "$1" ] || return
    done
}
must 'four nodes come up' up 4 --epoch-rounds 60
must 'an epoch ends' wait_until 30 reached 0 70 # a new node may execute the first commits before it syncs
old=$(put 3 invoice open --json | jq -r .id)
has_it() { get 3 "/v1/transactions/$old/contents" | grep -q '"open"'; }
must 'a transaction is final' has_it
written=$(commit_of 3)
ends_with_log() {
    backup new >/dev/null &&
        jq -e ".history[0][1] >= $written and .history[0][1] < .commit" "$folder/manifest.json" >/dev/null
}
must 'the backup has it in a piece, and later commits only in the log' wait_until 30 ends_with_log
until=$(jq .commit "$folder/manifest.json")

must 'the chain goes on' wait_until 60 snapshots_after $((until + 60))
localnet kill 3
rm -r "$home/node3/data" "$home/node3/keys/guard"
CRETO_STORAGE_KEEP_BYTES=0 localnet restart 3
must 'node 3 comes back' wait_until 40 is_ready 3
must 'without the transaction' eval '! has_it'
for n in 0 1 2 3; do localnet kill $n; done
check 'its backup would lose commits' fails_with 7 'fetched its history' backup new
check 'with a limit on the history, the former backup is kept' \
    contains "$(CRETO_STORAGE_KEEP_BYTES=0 backup new 2>&1)" "--until $until"
truncate -s 100 "$folder/manifest-$until.json"
check 'the next one needs nothing more, and writes a damaged manifest again' backup new
check 'it is complete' "$creto" backup verify "$folder"
check 'so is the former one' "$creto" backup verify "$folder" --until "$until"

start_alone() { # localnet would wait until it is ready
    "$creto" start --home "$home/node3" 2>>"$home/node3/node.log" &
    started+=($!)
}
must 'a repair takes the pieces of the backup' works "$creto" repair --from "$folder" --apply --home "$home/node3"
start_alone
check 'a node serves them' wait_until 20 has_it
kill $! && wait $!
rm -r "$home/node3/data"
must 'the former backup is restored' backup restore --until "$until"
start_alone
check 'with all its commits' wait_until 20 reached 3 "$until"
check 'from the first one on' equal "$(field 3 .first_commit)" 1
kill $! && wait $!
rm -r "$home/node3/data" && works backup restore
rm "$folder"/history/000000000001-* "$home"/node3/data/history/000000000001-*
check 'a lost piece is missed in the former backup' \
    fails_with 4 'has lost' "$creto" backup verify "$folder" --until "$until"
check 'until a repair has given it up' eval 'CRETO_STORAGE_KEEP_BYTES=0 works backup new --repair &&
    works "$creto" backup verify "$folder" --until "$until"'
check 'it can be forgotten' fails_with 0 'this folder loses commits' "$creto" backup forget "$folder" --until "$until"
check 'then it is gone' fails_with 3 'no backup' "$creto" backup verify "$folder" --until "$until"
check 'and the newest one is whole' works "$creto" backup verify "$folder"
