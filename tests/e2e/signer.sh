#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a node works through a signer and with encrypted keys, and no secret is where it should not be.
# Method: a network of one validator, so that every commit, certificate and receipt needs its key.
. "$(dirname "$0")/lib.sh"
finder=$(realpath "$(dirname "$0")/find_secret.py")
spoiler=$(realpath "$(dirname "$0")/spoil_signatures.py")
cd "$home" || exit 1
start_signer() {
    : >signer.log
    "$creto" signer start signer --passphrase-file phrase 2>signer.log &
    started+=($!) signer=$!
}
launch_node() { # the passphrase can be read only once
    "$creto" start --home node0 --passphrase-file <(cat phrase) --set log.level=debug 2>>node0/node.log &
    started+=($!) node=$!
}
start_node() { launch_node && wait_until 30 is_ready 0; }
stop() { kill "$1" && wait "$1"; }
logged() { grep -q "$1" node0/node.log; }
add() { "$creto" signer add signer --home node0; }
in_memory() { kill -STOP "$2" && python3 "$finder" "$@" 2>&1; kill -CONT "$2"; }

idle_ms=20
make_network 1 --epoch-rounds 100
echo 'correct horse battery' >phrase
cp node0/keys/*.key .
check 'without a signer the key stays' eval 'fails_with 3 signer add && cmp consensus.key node0/keys/consensus.key'
start_signer
must 'the signer starts' wait_until 20 test -S signer/socket
check 'a second one does not' fails_with 7 signer "$creto" signer start signer
check 'the key moves' contains "$(add)" moved
first_key=$(basename signer/*.key .key)
check 'once' contains "$(add)" 'has it'
mv node0/keys/consensus.key{,.creto-1} && cp consensus.key node0/keys
check 'a command that was killed before its rename can be repeated' contains "$(add)" moved
rm node0/keys/consensus.key.creto-1
check 'a backup of the keys says what it lacks' fails_with 0 'has no secret' "$creto" key backup safe --home node0
check 'and so does its restore' fails_with 0 'has no secret' "$creto" key restore safe --home elsewhere
mv signer/*.key . && check 'a lost file is noticed' fails_with 6 'cannot find' add
check 'also by the doctor' fails_with 1 'FIX   signer' "$creto" doctor --home node0
check 'and by config check' fails_with 1 'cannot find' "$creto" config check --home node0
mv "$first_key.key" signer/
check 'which passes when the key is back' works "$creto" config check --home node0
check 'the key is encrypted there' grep -q ENCRYPTED signer/*.key
check 'commands know its public key' equal "$("$creto" key show node0/keys/consensus.key)" \
    "$("$creto" key show consensus.key)"
works "$creto" key encrypt node0/keys/transport.key --passphrase-file phrase
check 'an encrypted key needs its passphrase' fails_with 2 passphrase-file "$creto" start --home node0

# An intruder has got a signature for round 1 of epoch 1. Idle clients do not matter.
python3 -c 'import socket, struct, sys
crowd = [socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) for _ in range(20)]
for signer in crowd: signer.connect("signer/socket")
signer.send(struct.pack("<B32x32s4sIQIHH177x", 1, bytes.fromhex(sys.argv[1]), b"CVX1", 1, 1, 1, 0, 1))
signer.recv(1)' "$first_key"
launch_node
check 'the node skips a round that its signer has signed' wait_until 30 logged 'round-skipped round=1 '
check 'it names the way on' wait_until 60 eval 'get 0 /v1/node/status | grep -q guides/recovery.md'
check 'and does not ask for it' eval 'fails_with 5 "" put 0 a 0 --timeout 1s && stop $node'
check 'a running signer keeps its records' fails_with 7 'stop it first' "$creto" signer forget signer --apply
stop $signer
check 'so does one whose records are intact' fails_with 0 'no record' "$creto" signer forget signer --apply
printf xxxx | dd of="signer/$first_key.headers" bs=1 seek=20 conv=notrunc status=none
start_signer
check 'a damaged record names its command' wait_until 20 eval '[[ $(add 2>&1) == *"signer forget"* ]]'
stop $signer
check 'which shows its plan' fails_with 0 'would set aside' "$creto" signer forget signer
works "$creto" signer forget signer --apply && start_signer
must 'the node runs with a signer that has not signed yet' start_node
check 'its receipts verify' eval 'works put 0 a 1 --receipt r && works "$creto" trust new --home . &&
    works "$creto-verify" r --trust trust.json'
check 'it cannot pay with its key' fails_with 6 'signer has' "$creto" put a 2 --key node0/keys/consensus.key --home .

if [ "$(id -u)" = 0 ]; then
    check 'the consensus key is not in the node' equal "$(in_memory consensus.key $node)" ''
    check 'but locked in the signer' equal "$(in_memory consensus.key $signer)" locked
    check 'the transport key is locked' equal "$(in_memory transport.key $node)" locked
else
    skip 'reading the memory of a node needs root'
fi

stop $signer && start_signer
check 'the node waits for a restart of the signer' works put 0 a 3
stop $signer && open_full_pipe
"$creto" signer start signer --passphrase-file phrase 2>&$full &
started+=($!) signer=$!
must 'a signer whose log nobody reads signs' works put 0 a 3
stop $signer && start_signer && wait_until 20 grep -q started signer.log
mv signer/socket signer/behind
python3 "$spoiler" signer/socket signer/behind >spoiled &
started+=($!) relay=$!
wait_until 20 test -S signer/socket && stop $node && start_node
check 'and asks again for a signature that is spoiled on its way' \
    eval 'wait_until 30 eval "[ \$(wc -l <spoiled) -gt 20 ]" && works put 0 a 3 && ! logged event=halt'
stop $relay 2>/dev/null
stop $signer
check 'the key in use is not removed' fails_with 7 'in use' "$creto" signer remove signer --account "$first_key" --apply
start_signer
works "$creto" put b 1 --register --key consensus.key --home .
rotate() { "$creto" validator rotate --home node0 --key client.key "$@"; }
mkdir node0/keys/next # without keys, it is no sign of an intruder
check 'the word of the node does not make its next key the owner' fails_with 7 'owns this validator' rotate
works "$creto" validator profile node0 --owner client.key --key consensus.key --api "$(url 0)"
wait_until 30 eval 'get 0 /v1/validators | jq -e ".validators[0] | .owner != .signer" >/dev/null'
check 'new keys that the node may have planted are not used unasked' fails_with 7 intruder rotate
# The node reads this file again for the last vote of the old key, and then finds no signer.
sed -i 's|signer/socket|signer/later|' node0/keys/consensus.key
check 'the keys are rotated' works rotate --resume
check 'the node says that it has the new one itself' wait_until 30 logged signer-not-used
check 'it waits for the signer of the old one' wait_until 20 eval 'get 0 /v1/node/status | grep -q "signer of its old"'
check 'and commits nothing meanwhile' fails_with 5 '' put 0 c 1 --timeout 1s --pending held
epoch=$(field 0 .epoch)
for copy in restored given_up; do mkdir $copy && cp -r node0/keys $copy; done
check 'without that signer, a backup has the old key' \
    eval 'works "$creto" key restore . --old --home restored && cmp consensus.key restored/keys/old/*/consensus.key'
check 'which is not the new one' fails_with 3 'no old key' "$creto" key restore node0/keys --old --home restored \
    --passphrase-file phrase
check 'or it is given up' eval 'works "$creto" key destroy --apply --signer-lost --home given_up &&
    cmp /dev/null given_up/keys/old/*/consensus.key'
ln -s socket signer/later
check 'the old one certifies the change' wait_until 20 eval '[ "$(metric 0 creto_epoch_certified)" -ge $epoch ]'
wait_until 30 eval '[ "$(field 0 .epoch)" -gt $epoch ]'
mkdir node0/keys/next && cp node0/keys/consensus.key node0/keys/next/consensus.key.creto-1
check 'a copy that the rotation has left behind is noticed' fails_with 7 'key destroy' add
mkdir left && cp -r node0/keys left && rm -r node0/keys/next
check 'and destroyed' fails_with 0 next/consensus.key.creto-1 "$creto" key destroy --apply --home left
check 'the new one moves, too' works add
get 0 /metrics >metrics && get 0 /v1/node/status >status
stop $node
shown=(node0/node.log signer.log metrics status $(find node0/data/recording* -type f))
for key in consensus.key transport.key; do
    check "nothing shows $key" equal "$(python3 "$finder" $key $key "${shown[@]}")" $key
done
holders() { # holders FILE...: those with the last 16 bytes of the first, or with these in hexadecimal
    python3 -c 'import sys
files = {name: open(name, "rb").read() for name in sys.argv[1:]}
secret = files[sys.argv[1]].strip()[-16:]
print(*(name for name, data in files.items() if secret in data or secret.hex().encode() in data))' "$@"
}
for secret in phrase node0/data/state/secret; do
    check "nor $secret" equal "$(holders $secret "${shown[@]}")" $secret
done

cp -a node0/data old_data && cp node0/keys/guard old_guard
must 'the node runs with the new key' eval 'start_node && works put 0 a 4'
epoch=$(field 0 .epoch)
wait_until 30 eval '[ "$(field 0 .epoch)" -gt $epoch ]' && works put 0 a 4
python3 -c 'import os, socket, struct, sys
signer = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
signer.connect("signer/socket")
evidence = b"CEV2"
for index in 1, 2:
    os.remove(f"signer/{sys.argv[2]}.epoch")
    end = struct.pack("<QQ96x", 2, index)
    signer.send(bytes.fromhex("02" + sys.argv[1] + sys.argv[2]) + end + bytes(2))
    evidence += end + struct.pack("<HH", 1, 0) + signer.recv(4096)[1:]
ids = bytes.fromhex(sys.argv[1] + sys.argv[2])
tx = struct.pack("<4sI8s32s16xQHBI", b"CTX1", 1, ids, ids[32:], 50000, 1, 5, len(evidence)) + evidence
signer.send(bytes([3]) + ids + tx)
tx += struct.pack("<BH", 2, 3309) + signer.recv(4096)[1:]
sys.stdout.buffer.write(struct.pack("<I", len(tx)) + tx)' "$(field 0 .genesis_id)" "$first_key" >report
check 'a signer without its record votes twice' contains "$(curl -s "$(url 0)/v1/transactions" --data-binary @report \
    -H 'Content-Type: application/octet-stream' -H 'Prefer: wait=20')" '"final"'
check 'the node shows that offence of a past epoch' wait_until 10 logged event=offence
stop $node
rm -r node0/data && mv old_data node0/data && cat old_guard >node0/keys/guard
mv node0/data/epochs certificates && mv node0/keys/epoch last_vote
: >node0/node.log && launch_node
check 'a node says when its signer is ahead' wait_until 30 logged signer-ahead
check 'a node that was rolled back by an epoch signs nothing' fails_with 5 '' put 0 a 5 --timeout 1s
check 'and keeps running' stop $node
check 'its refused old vote is no error' eval 'logged epoch-not-signed && ! logged event=not-signed'
mv certificates node0/data/epochs && mv last_vote node0/keys/epoch
stop $signer
: >node0/node.log && launch_node
check 'it waits for the signer at its start' wait_until 30 logged 'signer-away.*no signer answers'
check 'reads say so' contains "$(curl -s "$(url 0)/v1/validators")" 'waits for its signer'
check 'and can be stopped meanwhile' stop $node
cp "signer/$first_key.key" "signer/$(printf %064d 7).key"
remove() { "$creto" signer remove signer "$@"; }
check 'the keys of a signer are listed' fails_with 0 "$first_key has last signed" remove
check 'one that has never signed is set aside' eval 'works remove --account "$(printf %064d 7)" --apply &&
    cmp signer/*7.aside-*-key "signer/$first_key.key"'
cp "signer/$first_key.key" "signer/$(printf %064d 8).key"
check 'unless the operator gives it up' \
    eval 'works remove --account "$(printf %064d 8)" --destroy --apply && ! compgen -G "signer/*008.*"'
check 'one that was replaced is destroyed' eval 'works remove --account "$first_key" &&
    [ -s "signer/$first_key.key" ] && works remove --account "$first_key" --apply && [ ! -e "signer/$first_key.key" ]'

start_signer
recover() { CRETO_PASSPHRASE_FILE=phrase "$creto" recover "$1" recovery.json --home node0; }
check 'the signer takes no part in a recovery unasked' \
    eval 'works recover new && fails_with 1 "signer allow" recover sign'
works "$creto" signer allow signer 1
check 'but when its operator allows it' eval 'works recover sign && works recover apply'
check 'then the chain goes on' eval 'start_node && works put 0 a 6 --pending recovered'
