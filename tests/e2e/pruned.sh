#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: commands do the right thing at a node that has no old commits, and nobody is told to pay twice.
# Method: three archives, and node 2, which begins again with a snapshot after a transaction has run out.
. "$(dirname "$0")/lib.sh"
idle_ms=20
export CRETO_STORAGE_SNAPSHOT_SECONDS=1
must 'four nodes come up' eval 'CRETO_STORAGE_ARCHIVE=true up 4 --epoch-rounds 60'
must 'an epoch ends' wait_until 30 reached 0 70 # a new node may execute the first commits before it syncs
load() { "$creto" bench --api "$(urls 0 1)" --clients 2 --rate 600 --seconds 1 &>/dev/null; }
log_size() { get "$1" /tlog/checkpoint | sed -n 2p; }
grow_to() { load && [ "$(log_size 0)" -ge "$1" ]; }
must 'the log has whole tiles' wait_until 60 grow_to 512
for row in a b c; do put 0 table/$row old >/dev/null; done
"$creto" list table/ --for-edit --api "$(url 0)" >"$home/saved.csv"
for row in b d; do put 0 table/$row later >/dev/null; done
last=$(($(commit_of 0) + 150))
pay() { # pay FOLDER NODE...: always the same transaction
    "$creto" tx submit - --key "$home/client.key" --id "$(printf %032d 1)" --valid-until $last \
        --pending "$home/$1" --api "$(urls "${@:2}")" <<<'{"op":"put","key":"old","value":"paid"}' 2>&1
    echo "code $?"
}
must 'a transaction is final' contains "$(pay first 0)" 'code 0'
snapshots_after() { # only a state that changes gets them
    put 0 new x >/dev/null
    for file in "$home"/node{0,1,3}/data/state/*.snapshot; do
        [ -e "$file" ] && [ $((16#$(basename "$file" .snapshot))) -gt "$1" ] || return
    done
}
must 'all snapshots are later than its last commit' wait_until 60 snapshots_after $last
localnet kill 2
rm -r "$home/node2/data" "$home/node2/keys/guard"
export CRETO_STORAGE_KEEP_BYTES=0 # else it would fetch the old commits
echo 9000 >"$home/node2/free-mib"  # 9 %
LD_PRELOAD=$(inject_library) must 'a node with a new disk comes back' \
    eval 'localnet restart 2; wait_until 40 is_ready 2'
first=$(field 2 .first_commit)
must 'its history begins later' test "$first" -gt $((last + 1))
check 'the metric says so' equal "$(metric 2 creto_first_commit)" "$first"

merge() {
    sed "$1" "$home/saved.csv" |
        "$creto" import - --prefix table/ --delete-missing --dry-run --key "$home/client.key" --api "$(url 2)"
}
must 'it lists records' wait_until 30 eval 'get 2 /v1/state?prefix=table/ >/dev/null'
check 'a table from before is merged' fails_with 0 '1 new, 1 changed, 1 deleted' \
    merge '2s/"old"/new/; 4d; $a table/e,new,'
check 'with its conflicts' fails_with 7 'saved "old", table "new", ledger "later"' merge '3s/"old"/new/'
check 'and no changed record is deleted' fails_with 7 'conflict "table/b"' merge 3d

has_tile() { cmp -s <(get 2 "$1") <(get 0 "$1") && get 2 "$1" >/dev/null; }
must 'the log grows by a tile' wait_until 60 grow_to $(($(log_size 0) + 256))
tile=/tlog/tile/1/000.p/$(($(log_size 2) / 256))
check 'it asks for space' contains "$("$creto" status --api "$(url 2)")" 'make space'
check 'and fetches nothing meanwhile' eval '! has_tile "$tile"'
echo 11000 >"$home/node2/free-mib"
check 'then it has the tile above its leaves' wait_until 30 has_tile "$tile"

text=$(pay second 2)
check 'there the outcome is unknown' contains "$text" 'code 5'
check 'an archive would know it' contains "$text" 'name an archive node'
check 'the transaction is kept' contains "$("$creto" tx pending --pending "$home/second")" '"old"'
check 'the next node knows it' contains "$(pay second 2 0)" 'final'

ask() { "$creto" "$@" --api "$(url 2)" 2>&1; echo "code $?"; }
lists_it() { [[ $(ask list) = *'"old"  "paid"'* ]]; }
check 'lists have the old record' wait_until 20 lists_it
check 'a history says where it begins' contains "$(ask history old)" "begins with commit $first"
check 'the old record has no time' equal "$(get 2 /v1/state/old | jq -c '[.value, .timestamp_ms]')" '["paid",null]'
contents=/v1/transactions/$(get 0 /v1/history/old | jq -r '.versions[0].transaction')/contents
check 'an archive has the contents of its transaction' contains "$(get 0 "$contents")" '"value":"paid"'
check 'this node says where its history begins' contains "$(curl --silent "$(url 2)$contents")" "commit $first"
check 'old commits are gone' contains "$(ask commits --from 1)" 'code 5'
check 'but not at the next node' eval '"$creto" commits --from 1 --api "$(urls 2 0)" >/dev/null'
check 'the newest commits are those that it has' contains "$(ask commits --limit 1000)" 'code 0'
check 'it proves the old record' eval 'get 2 /v1/proofs/old | jq -e .entry >/dev/null'
check 'its log is compared with a whole one' contains \
    "$("$creto" forensics "$home/node0" "$home/node2" --genesis "$home/genesis.json")" 'no commit differs'

"$creto" trust new --home "$home" --out "$home/trust.json" >/dev/null
audit() { ask "$@" --trust "$home/trust.json"; }
audit account receipt "$home/client.key" --out "$home/opening" >/dev/null
put 2 year x >/dev/null
audit account receipt "$home/client.key" --out "$home/closing" >/dev/null
from=$(($("$creto-verify" "$home/opening" --trust "$home/trust.json" --json | jq .commit_index) + 1))
check 'it gives no statement of pruned commits' contains "$(ask statement "$home/client.key")" 'code 5'
check 'but one of later ones' contains "$(ask statement "$home/client.key" --from $from)" closing
check 'and their export closes a period' works "$creto" reconcile \
    <("$creto" export --books --from $from --api "$(url 2)") "$home"/{opening,closing} --period \
    --trust "$home/trust.json" --genesis "$home/genesis.json"

works env CRETO_STORAGE_ARCHIVE=true "$creto" backup new "$home/archive" --home "$home/node0"
check 'it replaces no backup of an archive' fails_with 7 'log of an archive' \
    "$creto" backup new "$home/archive" --home "$home/node2"
must 'it is saved' "$creto" backup create "$home/backup" --home "$home/node2"
check 'the backup is good' "$creto" backup verify "$home/backup"
localnet kill 2
rm -r "$home/node2/data" "$home/node2/keys/guard"
rm "$home/backup/chunks/$(jq -r '.files[] | select(.name == "log/floor").chunks[0]' "$home/backup/manifest.json")"
must 'it is restored, even without its floor' "$creto" backup restore --salvage "$home/backup" --home "$home/node2"
check 'and checked' eval '"$creto" config check --home "$home/node2" >/dev/null'
must 'it comes back' eval 'localnet restart 2; wait_until 40 is_ready 2'
check 'with the same history' equal "$(field 2 .first_commit)" "$first"
check 'and the same list' wait_until 20 lists_it
check 'and the same tile' wait_until 30 has_tile "$tile"
