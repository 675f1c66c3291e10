#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a lost sector costs a lone validator neither its backups nor the rest of the segment, and a backup
# repairs a log across a rotation of the keys, even without a state.
. "$(dirname "$0")/lib.sh"
spoil_log=$(realpath "$(dirname "$0")/spoil_log.py")
cd "$home" || exit
idle_ms=20 segment=node0/data/log/00000000.seg
at() { "$creto" "$@" --home node0; }
write() { works put 0 "$1" "$1-value" --wait final; }
passes_epoch() { wait_until 60 reached 0 $(($(commit_of 0) + 30)); }
lose_first_sector() { dd if=/dev/zero of=$segment bs=512 count=1 conv=notrunc status=none; }

must 'a lone validator runs' up 1 --epoch-rounds 20
must 'it rotates its keys' eval 'write early && works at validator rotate && passes_epoch'
must 'and has a backup' eval 'write late && passes_epoch && localnet down && works at backup new intact'

python3 "$spoil_log" node0/data/log text:late-value 1
lose_first_sector && rm -r node0/data/state
check 'without a state, the new key is not known' fails_with 4 'start the node' at repair --from intact --apply
check 'a start executes the log up to there' fails_with 74 'creto repair' timeout 120 "$creto" start --home node0
must 'then the backup gives the rest' works at repair --from intact --apply
must 'and the node has all' eval 'localnet restart 0 && wait_until 20 get 0 /v1/state/late >/dev/null'

localnet down && lose_first_sector && : >node0/node.log
must 'the node goes on without its first sector' localnet restart 0
must 'whose record stays lost' wait_until 60 grep -q event=log-not-repaired node0/node.log
localnet down
check 'a backup can still be made' eval 'works at backup new holed && works "$creto" backup verify holed'
check 'it does not pass for a repair' fails_with 4 'does not repair' at repair --from holed --apply
head -c 4096 node0/keys/guard >half.guard
check 'half a guard is not adopted' fails_with 1 'damaged slot' at guard adopt --from half.guard
rm $segment.suspect
keeps_log() { works at recover new "$1.json" && grep -q late-value $segment; }
check 'without a guard, the log is not cut at an unmarked hole' eval 'works at guard forget && keeps_log forgotten'
check 'nor is it after a restore' eval 'rm -r node0/data && works at backup restore holed && keeps_log restored'
restores_intact() { rm -r node0/data && works at backup restore intact; }
check 'nor at damage that comes after the restore' eval 'restores_intact && lose_first_sector && keeps_log later'
check 'or after the node has opened the log' \
    eval 'restores_intact && rm -f node0/data/log/length && keeps_log opened && lose_first_sector && keeps_log last'

rm -r "${home:?}"/* && idle_ms=
must 'another chain has a short log' eval 'up 1 && write lost && write second && write third && localnet down'
python3 "$spoil_log" node0/data/log text:lost-value 1
must 'a hole above the horizon prevents no backup' works at backup new recent
must 'which is restored' eval 'rm -r node0/data && works at backup restore recent'
check 'its hole is reported' fails_with 4 'damaged records' at repair
recovers() { for step in new sign apply; do works at recover $step recent.json || return; done; }
check 'and a recovery keeps the write' \
    eval 'recovers && localnet restart 0 && wait_until 20 get 0 /v1/state/lost >/dev/null'
