#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: commits that a backup has only in its log come back to a node that has lost its own
# (docs/spec/repairs.md, "The last commits of a backup").
# Method: a lone validator in its first epoch, so that there is no piece yet.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit
at() { "$creto" "$@" --home node0; }
recover() { for step in new sign apply; do works at recover "$step" manifest.json || return; done; }

must 'a lone validator runs' up 1
id=$(put 0 key only-in-the-log --wait final | jq -r .id)
localnet down
must 'it has a backup' works at backup new backup
rm -r node0/data/log
must 'it goes on from its state' recover

check 'the plan names the log of the backup' fails_with 0 'make pieces' at repair --from backup
mkdir -p node0/data/replaying/log && touch node0/data/replaying/log/00000000.seg
check 'it is applied, also after an interruption' works at repair --from backup --apply
check 'the temporary copy is gone' test ! -e node0/data/replaying
check 'nothing is left to take' fails_with 0 'nothing to repair' at repair --from backup
must 'the node starts' start_network 1
check 'it serves the transaction' wait_until 30 eval "get 0 /v1/transactions/$id/contents | grep -q only-in-the-log"
