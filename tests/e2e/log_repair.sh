#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: damaged records of a log come back from peers or from a backup, and the log stays in its place
# (docs/spec/log.md, "Repair").
# Method: three validators, so that the chain stalls if one of them leaves out a round.
. "$(dirname "$0")/lib.sh"
spoil_log=$(realpath "$(dirname "$0")/spoil_log.py")
cd "$home" || exit
export CRETO_STORAGE_ARCHIVE=true
idle_ms=20
at() { "$creto" "${@:2}" --home "node$1"; }
spoil() { python3 "$spoil_log" "node$1/data/log" "${@:2}"; }
stop() { localnet kill "$1" && : >"node$1/node.log"; }
logs() { wait_until 60 grep -q "event=$2" "node$1/node.log"; }
write() { wait_until 60 eval "put $1 key $2 --wait final &>/dev/null"; }
fetched() { grep -oP 'log-repaired .*fetched_bytes=\K\d+' "node$1/node.log" | awk '{sum += $1} END {print sum}'; }
is_whole() { fails_with 0 'nothing to repair' at "$1" repair; }

must 'three validators run' up 3 --epoch-rounds 20
must 'they take writes' eval 'write 0 first-value && write 1 second-value'
must 'which become old' wait_until 60 reached 2 $(($(put 0 key x --wait final | jq .commit_index) + 60))

stop 2 && spoil 2 commit:3 4
must 'a node starts although it has lost new records' localnet restart 2
check 'it has fetched little' eval 'logs 2 log-repaired && (($(fetched 2) > 0 && $(fetched 2) < 100000))'
check 'and the chain goes on' write 2 after-repair
check 'its metrics show the repair' wait_until 20 eval "get 2 /metrics | grep -q '^creto_log_repaired_total [1-9]'"

stop 2 && spoil 2 text:first-value 3
check 'the command leaves old records to the node' fails_with 0 'tell the node to repair' at 2 repair --apply
check 'which fetches them while it runs' eval 'localnet restart 2 && logs 2 log-repaired'
localnet down
check 'then its log is whole' is_whole 2

spoil 1 commit:4 2 && spoil 2 commit:4 2 && rm -r node2/data/state
works at 1 repair --apply # if an epoch has just ended, its start does not read these records
: >node1/node.log
must 'two nodes repair at once, one of them without a state' eval 'start_network 3; write 2 after-two'
check 'the other one says so' logs 1 log-repaired
localnet down
check 'both logs are whole' eval 'is_whole 1 && is_whole 2'

must 'there are backups' eval 'works at 2 backup new own && works at 1 backup new other'
cp node2/data/log/00000000.seg intact.seg
truncate -s 200000 node2/data/log/00000000.seg
check 'that of another node has other positions' fails_with 4 'still damaged' at 2 repair --from other --apply
check 'its own gives back what was cut off' fails_with 0 'copy records of the log' at 2 repair --from own --apply
check 'byte for byte' eval 'truncate -s 16M node2/data/log/00000000.seg && cmp intact.seg node2/data/log/00000000.seg'
truncate -s 0 node2/data/log/00000000.seg
check 'without any record, the state rules out the other log' \
    fails_with 4 'still damaged' at 2 repair --from other --apply
check 'and confirms its own' fails_with 0 'copy records of the log' at 2 repair --from own --apply
rm node2/data/log/*.seg
must 'also without any segment' eval 'works at 2 repair --from own --apply && is_whole 2'

must 'the chain goes on' eval 'start_network 3; write 2 after-backup'
localnet down && truncate -s 200000 node1/data/log/00000000.seg
dd if=/dev/zero of=node1/data/log/00000000.seg bs=512 seek=100 count=1 conv=notrunc status=none
check 'a log that only ends early is not set aside' \
    fails_with 0 'start with the rest' env CRETO_STORAGE_ARCHIVE=false "$creto" repair --apply --home node1
check 'and no start will cut it at its hole' test -e node1/data/log/00000000.seg.suspect -a -s node1/data/log/length
check 'an archive keeps the length of its intact log' fails_with 7 'is not lost' at 0 guard keep
cp node0/data/log/00000000.seg whole.seg && truncate -s 200000 node0/data/log/00000000.seg
check 'but gives up a lost end as it is advised' eval 'fails_with 4 "guard keep" at 0 repair && works at 0 guard keep'
cp whole.seg node0/data/log/00000000.seg

spoil 2 text:second-value signature
must 'a backup has a wrong signature under a right checksum' works at 2 backup new forged
spoil 2 text:second-value 1
check 'it supplies nothing' fails_with 4 'wrong signature' at 2 repair --from forged --apply
