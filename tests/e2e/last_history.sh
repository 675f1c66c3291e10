#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: neither a repair nor a new backup loses commits that only a log has (docs/spec/repairs.md).
# Method: three archives in their first epoch, so that there is no piece yet.
. "$(dirname "$0")/lib.sh"
spoil_log=$(realpath "$(dirname "$0")/spoil_log.py")
cd "$home" || exit
export CRETO_STORAGE_ARCHIVE=true
idle_ms=20
at() { "$creto" "${@:2}" --home "$1"; }
spoil() { python3 "$spoil_log" "$1/data/log" "text:$2" 1; }
fresh_copy() { rm -rf copy && cp -a node0 copy; }
repair() { works at copy repair "$@" --apply; }
write_pieces() { works at "$1" repair --set-aside state --apply && works at "$1" repair --undo 1 --apply; }
has() { grep -qs "$1" copy/data/history/*.piece; }
is_unchanged() { diff -r -x 'set-aside-*' {node0,copy}/data/log && diff -r -x 'set-aside-*' {node0,copy}/data/state; }

must 'three validators run' up 3 --epoch-rounds 100000
for value in first second third; do
    last=$(put 0 key $value-value --wait final | jq .commit_index)
    must "the $value value becomes old" wait_until 60 reached 0 $((last + 10))
done
localnet kill 0 && localnet down

fresh_copy
must 'no piece has the values' eval '! has first-value'
for part in log state; do
    fresh_copy
    check "they reach a piece before the $part is set aside" eval "repair --set-aside $part && has third-value"
    check 'which changes neither log nor state' eval 'repair --undo 1 && is_unchanged'
done
check 'the piece is intact' fails_with 0 'nothing to repair' at copy repair
fresh_copy && spoil copy second-value && echo damaged | tee copy/data/log/floor.copy >copy/data/log/floor
check 'a damaged log gives what can be proven' eval 'repair --set-aside log && has first-value && ! has third-value'
fresh_copy && echo '{}' >copy/data/halted.json
check 'a halted node gives nothing' eval 'repair --clear-halt --set-aside state && ! has first-value'

must 'there is a backup' works at node0 backup new backup
until=$(jq .commit backup/manifest.json)
must 'the chain goes on' eval "start_network 3 && wait_until 60 reached 1 $((until + 80))"
localnet down
must 'another archive has pieces' write_pieces node1
spoil node1 first-value
check 'its damaged log does not replace the intact one' fails_with 0 "--until $until" at node1 backup new backup
check 'which stays complete' works "$creto" backup verify backup --until "$until"
check 'the same damage keeps no second one' \
    eval 'works at node1 backup new backup && equal "$(ls backup/manifest-* | wc -l)" 2'

rm -rf backup && works at node0 backup new backup
until=$(jq .commit backup/manifest.json)
cp backup/manifest.json "backup/manifest-$until.json" && works at node0 backup new backup
must 'the chain goes on again' eval "start_network 3 && wait_until 60 reached 2 $((until + 1))"
localnet down
write_pieces node2 && spoil node2 first-value
check 'a kept backup of the same commit is not replaced' fails_with 7 'kept under its name' at node2 backup new backup
