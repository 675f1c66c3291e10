#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a node comes back that was down during its own rotation, or during those of all its peers; and a validator
# whose machine is lost gets new keys from the operator, and a snapshot from a validator that joined later.
# A rollback over a rotation leaves the new key without a trusted guard.
# Method: four nodes, later five, with epochs of 40 rounds and no jail.
. "$(dirname "$0")/lib.sh"
in_epoch() { [ "$(field "$1" .epoch 2>/dev/null || echo 0)" -ge "$2" ] 2>/dev/null; }
about() { get "$1" /v1/validators | jq -r --arg n "$2" ".validators[] | select(.name == \$n) | $3"; }
rotate() { "$creto" validator rotate --home "$home/node$1" --json "${@:2}" 2>/dev/null | jq -r .result; }
operate() { "$creto" validator "$@" --key "$home/client.key" --api "$(url 1)" --json | jq -r .result; }
pass_epoch() { wait_until 30 in_epoch "$1" $(($(field "$1" .epoch) + 1)); }
start() { # start NODE [OPTION...]
    "$creto" start --home "$home/node$1" "${@:2}" >>"$home/node$1/node.log" 2>&1 &
    pid[$1]=$!
    started+=($!)
}
stop() { kill -TERM "${pid[$1]}" && wait "${pid[$1]}"; }
prove() { # prove NODE FILE: the epoch of its state, which its status shows a moment later
    wait_until 20 "$creto" epoch show "$(get "$1" /v1/validators | jq .epoch)" --proof --out "$2" \
        --api "$(url "$1")" >/dev/null 2>&1
}

idle_ms=20
export CRETO_STORAGE_SNAPSHOT_SECONDS=1
must 'four nodes come up' up 4 --epoch-rounds 40 --set absent_epochs=0
check 'node 0 is killed' localnet kill 0
check 'its rotation is sent meanwhile' equal "$(rotate 0 --api "$(url 1)")" ok
check 'the others begin the epoch of its new keys' wait_until 30 eval \
    '[ "$(about 1 node0 ".signer != .validator")" = true ]'
keys=$home/node0/keys
cp -a "$keys" "$home/copy"
start 0
check 'it finds its way back by itself' wait_until 40 is_ready 0
check 'with the new keys' test ! -e "$home/node0/keys/next"

# A volume that is rolled back has the same files with their old bytes. The operator deletes keys/guard.
stop 0
cat "$home/copy/next/guard" >"$keys/guard"
mv "$keys/guard" "$home/copy/next/guard"
rm -r "$keys" "$home/copy/guard"
mv "$home/copy" "$keys"
must 'node 1 is killed, so that node 0 cannot recover' localnet kill 1
for when in 'when it rotates again' 'at the next start'; do
    : >"$home/node0/node.log"
    start 0
    check "after a rollback its signing state is lost $when" \
        wait_until 20 grep -q event=signing-state-lost "$home/node0/node.log"
    stop 0
done
start 0
check 'it recovers with node 1' eval 'localnet restart 1 && wait_until 40 is_ready 0'

check 'node 3 is killed' localnet kill 3
check 'the other three rotate' equal "$(rotate 0; rotate 1; rotate 2)" $'ok\nok\nok'
check 'and go on with the new keys' wait_until 30 eval '[ -z "$(find "$home" -name next)" ] && pass_epoch 1'
start 3
check 'node 3 says what to do' wait_until 30 grep -q 'unknown-keys.*creto init --epochs' "$home/node3/node.log"
check 'also in its status' wait_until 10 eval '[[ $(field 3 .advice) = *"init --epochs"* ]]'
check 'a peer gives a proof' prove 1 "$home/proof.json"
jq '.[-1].validators[0].stake += 1' "$home/proof.json" >"$home/forged.json"
"$creto" init --home "$home/node3" --epochs "$home/forged.json" 2>/dev/null
check 'a forged one is refused' equal $? 4
check 'the real one is taken' eval '"$creto" init --home "$home/node3" --epochs "$home/proof.json" >/dev/null'
stop 3
start 3
check 'node 3 is back' wait_until 40 is_ready 3

must 'a fifth has a folder' make_newcomer 4 --epochs "$home/proof.json"
start 4
check 'it says that the proof has no seat for it' wait_until 10 eval '[[ $(field 4 .advice) = *"newer proof"* ]]'
CRETO_NODE_HOME=$home/node4 check 'a command that asks it by default advises another node' \
    fails_with 5 'name another with --api' "$creto" put early x --key "$home/client.key" --timeout 1s
check 'it is added' equal "$(operate add "$home/node4/validator.json")" ok
check 'and joins, although three keys of the genesis are gone' wait_until 40 is_ready 4

stop 0
rm -r "$home/node0"
must 'node 0 has lost everything, and gets a new folder' make_newcomer 0
check 'the operator gives the seat its keys' equal "$(operate profile node0 "$home/node0/validator.json")" ok
check 'an epoch begins with them' wait_until 30 eval '[ "$(about 1 node0 ".signer == .next_signer")" = true ]'
prove 1 "$home/newest.json"
check 'it gets the newest keys' eval '"$creto" init --home "$home/node0" --epochs "$home/newest.json" >/dev/null'
check 'with them it needs no p2p.listen' works "$creto" config check --home "$home/node0" --set p2p.listen=
check 'the other validators of the genesis stop' eval 'pass_epoch 4 && pass_epoch 4 &&
    localnet kill 1 && localnet kill 2 && stop 3'
start 0
check 'it gets a snapshot from the fifth' wait_until 60 grep -q event=state-synced "$home/node0/node.log"
start 1
start 2
check 'and is needed for a quorum' wait_until 60 eval 'is_ready 0 && is_ready 1 && pass_epoch 0'
check 'nobody signed twice' equal "$(for n in 0 1 2 4; do metric $n creto_equivocations_total; done | sort -u)" 0

stop 0
rm -r "$home"/node0/{data/state,epochs.json}
start 0
check 'a node that needs a snapshot and knows no peer asks for keys, not for a recovery' \
    wait_until 30 eval '[[ $(field 0 .not_ready_because) = *"init --epochs"* ]]'
