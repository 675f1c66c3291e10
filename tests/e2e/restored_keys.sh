#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: backups from before a change of keys leave no validator and no payer with the wrong key.
# Method: two validators make backups. Then one of them and a payer change their keys, and the backups are restored.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
export XDG_DATA_HOME=$home/user CRETO_API
CRETO_API=$(url 0)
at() { "$creto" "${@:2}" --home "node$1"; }
pay() { "$creto" transfer client.key 5 --id "$(printf %032x "$1")" "${@:2}"; }
has_new_key() { "$creto" put probe 1 --key new.key --account old.key --new --timeout 2s &>/dev/null; }

idle_ms=50
must 'the nodes come up' up 2 --epoch-rounds 20
for name in old new; do works "$creto" key new $name.key; done
works "$creto" account register --key old.key
works "$creto" transfer old.key 100 --key client.key
for n in 0 1; do must "node $n is saved" works at $n backup new data$n; done

works at 1 key backup former
works at 1 validator rotate
at 1 key backup later --next &>/dev/null || # the epoch may have ended meanwhile
    { rm -rf later && wait_until 60 grep -q event=keys-rotated node1/node.log && works at 1 key backup later; }
must 'a validator changes its keys' wait_until 60 grep -q event=keys-rotated node1/node.log
works "$creto" account key new.key --key old.key
must 'so does a payer' wait_until 60 has_new_key
for id in 1 2; do must 'who pays with the new key' works pay $id --key new.key --account old.key; done
localnet down

# ---- validator.json names the keys of its folder ----
keys_in() { jq -c '[.consensus_key, .transport_key]' "$1/validator.json"; }
works "$creto" key restore later --home first
check 'a restore of older data warns' fails_with 0 'init --epochs' "$creto" backup restore data1 --home first
check 'and names the keys in use' equal "$(keys_in first)" "$(keys_in node1)"
works at 1 key restore former --replace
check 'so does a restore of keys' equal "$(keys_in node1)" "$(keys_in data1/home)"

# ---- a recovery undoes both changes ----
rm -r node{0,1}/data
for n in 0 1; do works at $n backup restore data$n; done
works at 0 recover new manifest.json
for step in sign apply; do
    for n in 0 1; do must "recover $step at node $n" works at $n recover $step manifest.json; done
done
must 'the chain goes on' start_network 2
check 'the first key repeats a lost payment' works pay 1 --key old.key
check 'also with --account' works pay 2 --key old.key --account old.key
check 'each is paid once' equal "$("$creto" account show old.key --json | jq .balance)" 90
