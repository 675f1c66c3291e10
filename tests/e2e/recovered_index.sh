#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: after a disaster recovery, the index lists no abandoned transaction.
# Method: a lone validator goes back to a backup, but keeps its newer index. A power loss can leave the same.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
idle_ms=20
at() { works "$creto" "$@" --home node0; }
versions() { "$creto" history order --json --api "$(url 0)" | jq -r .value | xargs; }
transactions() { "$creto" tx list client.key --json --api "$(url 0)" | jq -s length; }
has_commit() { [ "$(get 0 /v1/status | jq .commit_index)" -ge "$1" ]; }

must 'a node comes up' up 1
must 'a write is final' works put 0 order kept --wait final
localnet down # only then does the backup have a saved state, without which a start deletes the index
must 'the node is saved' at backup new daily
must 'it starts again' start_network 1
lost_commit=$(put 0 order lost --wait final | jq .commit_index)
must 'the index has a later write' wait_until 30 eval '[ "$(versions)" = "lost kept" ]'
localnet down

mv node0/data newer
must 'the backup is restored' at backup restore daily
rm -rf node0/data/index && mv newer/index node0/data
for step in new sign apply; do must "recover $step" at recover $step manifest.json; done
must 'the chain goes on' start_network 1
must 'beyond the number of the lost commit' wait_until 60 has_commit "$lost_commit"
must 'another write is final' works put 0 order new --wait final
check 'the record has no abandoned version' wait_until 30 eval '[ "$(versions)" = "new kept" ]'
check 'the account has no abandoned transaction' equal "$(transactions)" 2
