#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a node and its signer vote on epochs without free space or inodes, and the node says what is short.
# A signer that could not reserve its space goes on when there is room.
# Method: a lone validator has its keys, its signer and its history on a tmpfs each. Skipped without the right to mount.
namespaces=--mount
. "$(dirname "$0")/lib.sh"
need_namespaces
cd "$home" || exit 1
also_ended() { umount -l node0/keys node0/data/history signer; }
own_disk() { mkdir -p "$1" && mount -t tmpfs -o "mode=700,nr_inodes=2000,size=$2" none "$1"; }
take_space() { cat /dev/zero >>"$1/other" 2>/dev/null; }
take_inodes() { touch "$1"/other{1..2000} 2>/dev/null; }
while_frozen() { # a rename would otherwise free what the command is to take
    kill -STOP "${started[@]}"
    "$@"
    kill -CONT "${started[@]}"
}
is_certified() { [ "$(metric 0 creto_epoch_certified)" -ge "$1" ] 2>/dev/null; }
certifies() { wait_until 20 is_certified $(($(field 0 .epoch) + 5)); }
advises() { [[ $(field 0 .advice) = *"$1"* ]]; }
expect_shortage() { # expect_shortage UNIT FOLDER
    local text="$1 are free on the disk of $PWD/node0/$2"
    check "the status names the $1 of $2" wait_until 10 advises "$text"
    check 'so does the doctor' fails_with 1 "$text" "$creto" doctor --home node0
    check 'and the level is short' grep -q '^creto_disk_level.* 2$' <(get 0 /metrics)
}

idle_ms=20
make_network 1 --epoch-rounds 8
mv node0/keys keys
must 'the disks are mounted' eval 'own_disk node0/keys 1m && own_disk signer 32m && own_disk node0/data/history 100m'
cp -a keys/. node0/keys && works "$creto" guard adopt --home node0
"$creto" signer start signer 2>signer.log &
started+=($!)
must 'the key moves to a signer' \
    eval 'wait_until 20 test -S signer/socket && works "$creto" signer add signer --home node0'
"$creto" start --home node0 2>node0/node.log &
started+=($!)
must 'the node is ready' wait_until 30 is_ready 0

for resource in space inodes; do
    while_frozen eval "take_$resource node0/keys; take_$resource signer"
    check "epochs are certified without $resource" certifies
    expect_shortage "${resource/space/bytes}" keys
    rm node0/keys/other* signer/other*
done
check 'no vote has failed' eval '! grep not-signed node0/node.log'
check 'the log has warned' grep -q 'disk-fills.*node0/keys' node0/node.log
take_inodes node0/data/history
expect_shortage inodes data/history
rm node0/data/history/other*

awaits_room() { [[ $(field 0 .not_ready_because) = *'signer, whose disk is full'* ]]; }
for resource in space inodes; do
    kill "${started[@]}" && wait "${started[@]}"
    rm signer/socket signer/*.headers # as before the first use of the key
    "$creto" signer start signer 2>signer.log &
    started=($!)
    must 'the signer starts again' wait_until 20 test -S signer/socket
    "take_$resource" signer
    "$creto" start --home node0 2>node0/node.log &
    started+=($!)
    check "the node waits for a signer without $resource" wait_until 20 awaits_room
    check 'its log says why' wait_until 20 grep -q 'signer-away.*is full: free space' node0/node.log
    check 'so does that of the signer' wait_until 20 grep -q "the disk of 'signer' is full" signer.log
    rm signer/other*
    check 'both go on when there is room' eval 'wait_until 20 is_ready 0 && certifies'
done
