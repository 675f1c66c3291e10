#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a client can prove a record, that there is none, and the protocol of an epoch, also after a node was killed.
# Method: four nodes with epochs of 30 rounds; each proof is forged, too.
. "$(dirname "$0")/lib.sh"
in_epoch() { [ "$(field "$1" .epoch 2>/dev/null || echo 0)" -ge "$2" ] 2>/dev/null; }
certified() { [ "$(metric "$1" creto_epoch_certified)" -ge "$2" ] 2>/dev/null; }

idle_ms=40
must 'four nodes come up' up 4 --epoch-rounds 30
check 'a new network has protocol 4' equal "$(jq .protocol "$home/genesis.json")" 4
check 'a transaction is final' eval 'put 1 a b --wait final >/dev/null'

proof="$home/proof of a.json"
effects_of() { curl -sf "$(url 3)/v1/commits?from=$1&limit=1" | jq -r '.commits[0].effects_digest'; }
verify() { "$creto" proof verify "$1" --effects "$2" 2>&1; }
check 'a record comes with a proof' eval '"$creto" proof get a --out "$proof" --api "$(url 1)" >/dev/null 2>&1'
at=$(jq .commit_index "$proof")
check 'another node has the commit' wait_until 10 eval '[ "$(effects_of $at)" != null ]'
effects=$(effects_of "$at")
check 'the proof holds for its digest' contains "$(verify "$proof" "$effects")" 'value    b'
verify "$proof" "${effects//[0-4]/5}" >/dev/null
check 'and for no other' equal $? 4
jq -c '.entry |= sub("62$"; "63")' "$proof" >"$home/forged.json"
verify "$home/forged.json" "$effects" >/dev/null
check 'another value is not proven' equal $? 4
jq -c '.key += "\u0000b"' "$proof" >"$home/forged.json"
check 'nor is a key that goes on after a zero byte' contains "$(verify "$home/forged.json" "$effects")" 'does not prove'
for change in 'key = ""' 'commit_index += 1' 'effects_digest = .genesis_id' 'entry += " "'; do
    jq -c ".$change" "$proof" >"$home/forged.json"
    check "a changed ${change%% *} is named" contains "$(verify "$home/forged.json" "$effects")" "'${change%% *}' is"
done
text=$("$creto" proof get none --api "$(url 2)" 2>&1)
check 'that there is no record is proven, too' contains "$text" 'there is no record'
check 'every commit has its state root' equal \
    "$(curl -sf "$(url 0)/v1/commits?from=1&limit=5" | jq '[.commits[].state_root // empty] | length')" 5

check 'an epoch ends' wait_until 30 in_epoch 0 2
check 'a node is killed and comes back' eval 'localnet kill 2 && localnet restart 2'
check 'it goes over an end' wait_until 40 in_epoch 2 $(($(field 0 .epoch) + 1))
check 'all nodes agree' agree 0 1 2 3
check 'the end has a certificate' wait_until 20 certified 0 3
certificates="$home/all epochs.json"
text=$("$creto" epoch show 3 --chain --out "$certificates" --api "$(url 0)" 2>&1)
check 'it names the protocol' equal "$(jq '.[1].protocol' "$certificates")" 4
checker=$(sed 's/.*can check it: //; s/ FILE$//' <<<"$text")
check 'the genesis proves it, by the command that was printed' eval "$checker"' "$home/genesis.json" >/dev/null'
jq '.[1].protocol = 1' "$certificates" >"$home/other.json"
"$creto" epoch verify "$home/other.json" --genesis "$home/genesis.json" >/dev/null 2>&1
check 'and no other protocol' equal $? 4
