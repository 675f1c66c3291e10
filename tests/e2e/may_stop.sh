#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: `creto may-stop` says yes only if the other members that sign now are a quorum.
# Method: four idle validators. One is killed; later it stays connected, but loses its signer.
# Then two validators lose the connection between them.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
may_stop() { "$creto" may-stop --api "$(url "$1")" "${@:2}"; }
ask() { curl --silent "${@:2}" "$(url 0)/v1/node/may-stop" | jq -r "[$1] | join(\" \")"; }
answers() { [ "$(ask '.reason, .missing[]?')" = "$1" ]; }
start_signer() {
    "$creto" signer start signer 2>>signer.log &
    started+=($!) signer=$!
}

must 'four validators come up' up 4
check 'each may stop' fails_with 0 'the others that sign are a quorum' may_stop 0 --wait 2m
check 'a network needs a name' fails_with 2 'name the validator' "$creto" may-stop --home .
check 'that it knows' fails_with 2 'no validator has this name' may_stop 0 nobody

kill -KILL "$(cut -d ' ' -f 1 node3/node.pid)"
check 'a peer that was killed a moment ago does not count' equal "$(ask .may_stop)" false
check 'the answer names it' wait_until 20 answers 'needed node3'
check 'a wait ends with no' fails_with 1 'missing  node3' may_stop 0 --wait 1s
check 'a node that is down gives no yes' fails_with 5 'whether the node may stop' may_stop 3
check 'another node answers for it' works may_stop 0 node3 --wait 2m

printf '%s\n' may-stop '.may_stop = true' >lie
python3 "$CRETO_ROOT/tests/e2e/one_liar.py" "$(url 0)" $((api_port + 9)) 2>/dev/null &
started+=($!)
must 'a proxy before one node always says yes' wait_until 20 eval 'may_stop 9 node1 &>/dev/null'
has_verdict() { "$creto" may-stop node1 --api "$(urls 9 1 2)" >verdict; [ $? != 5 ]; }
must 'three nodes reach a verdict' wait_until 20 has_verdict
check 'which overrules it' grep -q '^no ' verdict
check 'alone it is not enough' fails_with 5 'too few nodes agree' "$creto" may-stop node1 --api "$(urls 9 3 8)"
check 'a context confirms a true yes' works env XDG_DATA_HOME="$home" "$creto" may-stop node3 --wait 2m \
    --context ./network.json

start_signer
must 'it gets a signer' wait_until 20 "$creto" signer add signer --home node3
may_stop 1 --wait 4m &>waited &
started+=($!)
must 'it returns' localnet restart 3
check 'which ends a wait' wait $!

kill "$signer" && wait "$signer"
check 'a peer that cannot sign does not count' equal "$(ask .may_stop)" false
check 'although it is connected' wait_until 20 eval '[ "$(field 0 .peers_up)" = 3 ]'
start_signer
check 'the route can wait, too' equal "$(ask .may_stop -H 'Prefer: wait=60')" true

dialler=1 dialled=2
(($(field 1 .validator_index) < $(field 2 .validator_index))) || dialler=2 dialled=1
cp node$dialler/creto.conf whole.conf
printf '[p2p]\npeer.node%s = 127.0.0.1:%s\n' $dialled $((api_port + 8)) >>node$dialler/creto.conf
must 'one node dials another at a port where nothing listens' localnet restart $dialler
is_cut_off() { [[ $(ask '.reason, .text') = "needed node$dialler is not connected to a quorum"* ]]; }
check 'a peer that signs, but lacks a connection, does not count' wait_until 30 is_cut_off
check 'that peer itself may stop' works may_stop 0 node$dialler --wait 2m
cp whole.conf node$dialler/creto.conf
must 'its connection returns' localnet restart $dialler

make_newcomer 4
must 'a fifth validator is added' \
    works "$creto" validator add node4/validator.json --key client.key --pending pending --api "$(url 0)"
check 'the next committee counts' wait_until 20 answers 'needed-next-epoch node4'
