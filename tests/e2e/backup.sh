#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a node that has only its keys and the genesis is restored from a backup, agrees with the others and signs
# no round twice; a backup that cannot be used is refused, and the message says why.
# Method: four nodes under load. Node 3 is backed up while it runs, loses its data, and is restored.
. "$(dirname "$0")/lib.sh"
idle_ms=40
must 'four nodes come up' up 4
"$creto" bench --api "$(urls 0 1 2)" --clients 3 --ops-per-tx 2 --op-bytes 64 --rate 40 --seconds 60 \
    --json >"$home/bench.json" &
started+=($!)
check 'they commit' wait_until 20 reached 3 20

folder=$home/copies/node3
backup() { "$creto" backup "$@"; }
localnet restart 3 # a clean stop saves the state
check 'node 3 runs again' wait_until 20 is_ready 3
backup create "$folder" --home "$home/node3" --json >"$home/first.json"
must 'a running node is backed up' equal $? 0
check 'with its saved state' grep -q 'state/.*\.tree' "$folder/manifest.json"
check 'but not the secret of its index' test "$(grep -c secret "$folder/manifest.json")" = 0
check 'the network goes on' wait_until 20 reached 3 "$(jq .commit "$home/first.json")"
check 'and commits' wait_until 20 reached 3 $(($(jq .commit "$home/first.json") + 20))
backup create "$folder" --home "$home/node3" --json >"$home/second.json"
check 'the next backup contains more' [ "$(jq .commit "$home/second.json")" -gt "$(jq .commit "$home/first.json")" ]
check 'the backup is complete' eval 'backup verify "$folder" >/dev/null'

localnet kill 3
check 'data is not overwritten' fails_with 7 'exists already' backup restore "$folder" --home "$home/node3"
come_back() { # come_back WHAT: after node 3 has lost what it lost
    backup restore "$folder" --home "$home/node3" >"$home/restored.txt"
    must "$1: the backup is restored" equal $? 0
    from=$(wc -l <"$home/node3/node.log")
    localnet restart 3
    check "$1: node 3 is ready again" wait_until 40 is_ready 3
    check "$1: it signs" eval 'put 3 "after $1" yes --wait final >/dev/null'
}
said() { sed "1,${from}d" "$home/node3/node.log" | grep -q "$1"; }
rm -r "$home/node3/data" "$home/node3/keys/guard"
come_back 'without a guard'
check 'it has asked the others what it has signed' said event=signing-recovery-done
check 'it has used the restored state' eval '! said event=state-rebuilt'
localnet kill 3
rm -r "$home/node3/data"
come_back 'with its guard'
check 'it knows what it has signed' eval '! said event=signing-state-lost'

check 'all nodes agree' agree 0 1 2 3
check 'nobody signed twice' equal "$(for n in 0 1 2 3; do metric $n creto_equivocations_total; done | sort -u)" 0

chunk=$(jq -r '[.files[] | select(.name | startswith("log/"))][0].chunks[0]' "$folder/manifest.json")
cp -r "$home/copies" "$home/bad"
bad=$home/bad/node3
sed '1s/^/\xef\xbb\xbf/; s/$/\r/' "$folder/manifest.json" >"$bad/manifest.json"
check 'a manifest that Windows has saved is read' eval 'backup verify "$bad" >/dev/null'
printf x >>"$bad/chunks/$chunk"
printf xxxx | dd of="$bad/chunks/$chunk" conv=notrunc status=none
check 'a changed chunk is named' fails_with 4 "$chunk" backup verify "$bad"
mkdir "$home/spare"
cp -r "$home"/node3/{keys,creto.conf} "$home/spare/"
restore_spare() { backup restore "$bad" --home "$home/spare" "$@"; }
check 'it is not restored' fails_with 4 salvage restore_spare
mkdir "$home/spare/data/restoring"
check 'no node starts after a restore was killed' fails_with 74 'was interrupted' \
    timeout 20 "$creto" start --home "$home/spare"
check 'the operator can ask for what is left' eval 'restore_spare --salvage 2>&1 | grep "^salvaged"'
mkdir "$home/spare/data/restoring.checked"
check 'no node starts in the middle of a restore' fails_with 74 'backup restore' \
    timeout 20 "$creto" start --home "$home/spare"
rm "$bad/chunks/$chunk"
check 'a missing chunk is named' fails_with 4 "$chunk" backup verify "$bad"
sed -i 's/"format": 2/"format": 3/' "$bad/manifest.json"
check 'a manifest with a flipped bit is named' fails_with 4 'manifest.json is damaged' backup verify "$bad"
check 'both are repaired' eval 'backup new --repair "$bad" --home "$home/node3" && backup verify "$bad"'
rm "$bad/manifest.copy.json"
sed 's/"commit": /"commit": 1/' "$folder/manifest.json" >"$bad/manifest.json"
check 'a changed manifest is refused' fails_with 4 'is damaged' backup verify "$bad"
sed 's/"format": 2/"format": 3/' "$folder/manifest.json" >"$bad/manifest.json"
check 'a backup of a newer program is refused' fails_with 2 'newer program' backup verify "$bad"
rm "$bad/manifest.json"
check 'a folder without a backup is refused' fails_with 3 'no backup' backup verify "$bad"

other() { "$creto" localnet "$1" --home "$home/other" "${@:2}" >/dev/null 2>&1; }
CRETO_LOG_LEVEL=none other up -n 1 --api-port $((api_port + 9)) --p2p-port $((p2p_port + 9))
other down
rm -rf "$home/other/node0/data"
check 'the backup of another chain is refused' fails_with 4 'another chain' \
    backup restore "$folder" --home "$home/other/node0"
