#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: keys in keys/next neither sign twice nor keep their node out, whatever is restored or recovered beside them.
# Method: node 3 of four validators and a standby rotates its keys again and again.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
export CRETO_STORAGE_SNAPSHOT_SECONDS=1 CRETO_API
CRETO_API=$(url 0)
at() { "$creto" "${@:2}" --home "node$1"; }
rotate() { works at 3 validator rotate --key client.key --api "$(url 0)"; }
pass_epoch() { wait_until 30 get 0 "/v1/epochs/$(($(field 0 .epoch) + 1))" >/dev/null; }
logs() { grep -q "event=$1" node3/node.log; }
has_rotated() { logs keys-rotated && is_ready 3; }
start_anew() { : >node3/node.log && localnet restart 3; }
make_manifest() {
    rm -f manifest.json
    trusted=$(at 0 recover new manifest.json --json | jq -er '"\(.epoch):\(.origin)"')
}
recover() { at "$2" recover "$1" manifest.json --trusted "$trusted"; } # recover STEP NODE

idle_ms=50
must 'the nodes come up' up 4 --standbys 1 --epoch-rounds 60 --set absent_epochs=0,replace_ms=0

# A rotation by two owners waits, so that its guard can be spoiled meanwhile.
for name in a b; do works "$creto" key new $name.key && works "$creto" account register --key $name.key; done
owners=$("$creto" group new --threshold 2 --member a.key --member b.key --key a.key --json | jq -r .group)
works "$creto" validator profile node3 --owner "$owners" --key client.key
pass_epoch

spoil_guard() { if [ "$1" = damaged ]; then echo damaged >node3/keys/next/guard; else rm -f node3/keys/next/guard; fi; }
for guard in missing damaged; do
    : >node3/node.log
    rotation=$(at 3 validator rotate --key a.key --json 2>/dev/null | jq -r .proposal.id)
    must 'its keys are saved' works at 3 key backup keys.$guard --next
    spoil_guard $guard
    must 'the rotation is approved' works "$creto" proposal approve "$rotation" --key b.key
    must "a running node takes keys whose guard is $guard" wait_until 30 has_rotated
    check 'and knows that they have signed nothing' eval '! logs signing-state-lost'

    pass_epoch
    must 'its data is saved' works at 3 backup new data.$guard
    localnet down # or the peers would tell it what its key has signed
    mv node3 lost.$guard
    works at 3 init --name node3 --address "127.0.0.1:$((p2p_port + 3))"
    cp lost.$guard/creto.conf node3/
    works at 3 key restore keys.$guard --next
    works at 3 backup restore data.$guard
    spoil_guard $guard
    "$creto" start --home node3 2>node3/node.log &
    started+=($!)
    must 'a new folder takes the same keys' wait_until 30 logs keys-rotated
    check 'and does not take them for unused' wait_until 10 logs signing-state-lost
    kill $! && wait $!
    must 'it signs again beside its peers' eval 'start_network 4 && wait_until 30 is_ready 3'
done

localnet kill 3
must 'it misses a rotation' eval 'rotate && pass_epoch'
rm -r node3/data
works at 3 guard keep
works "$creto" epoch show --proof --out proof.json
works at 3 init --epochs proof.json
start_anew
must 'without data, it finds its seat by the next key' wait_until 60 has_rotated

localnet kill 3
must 'it misses another one' eval 'rotate && pass_epoch'
localnet down
must 'a recovery begins' make_manifest
check 'a standby is told that it does not sign' fails_with 6 'does not sign' recover sign 4
check 'node 3 is told of its next key' fails_with 6 'keys/next, and sign again' recover sign 3
works at 3 key restore node3/keys/next --replace
for n in 3 0 1; do must "node $n signs" works recover sign $n; done
for n in 0 1 2 3 4; do works recover apply $n; done
must 'all go on' eval 'start_network 4 && wait_until 30 is_ready 3'

works at 0 backup new kept
works at 3 key backup former
: >node3/node.log
must 'it rotates on a branch that will be abandoned' eval 'rotate && wait_until 30 has_rotated'
localnet down
works at 0 repair --set-aside data --apply
works at 0 backup restore kept
works at 3 key backup later
works at 3 key restore former --replace
works at 3 key restore later --next
must 'it signs the recovery with its former key' eval 'make_manifest && works recover sign 3'
is_refused() { contains "$(timeout 30 "$creto" start --home node3 2>&1)" 'recover apply'; }
check 'a start is refused' is_refused
check 'it still has that key' cmp {former,node3/keys}/consensus.key
must 'its guard is given up' works at 3 guard forget
check 'a start is still refused' is_refused
