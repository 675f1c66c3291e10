#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a network changes its protocol when a quorum of stake agrees, and only then. Programs that are too old stop at
# the boundary without harm and go on after the upgrade; nobody signs a round twice, and nobody is accused.
# Method: seven nodes with epochs of 60 rounds. Node 5 plays version 0.1.0, which does not read signals, and node 6 a
# program that reads them and knows protocol 1 alone (creto-byz, $BYZ_PROTOCOL). Then nodes crash and lose their data;
# last_copy.sh has the state sync.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/changeover.sh"
byz=$CRETO_BIN_DIR/creto-byz
epoch_of() { field "$1" .epoch 2>/dev/null || echo 0; }
in_epoch() { [ "$(epoch_of "$1")" -ge "$2" ] 2>/dev/null; }
protocol() { get "$1" /v1/protocol | jq -c "$2"; }
says() { [ "$(protocol "$1" "$2")" = "$3" ]; }
accept() { # as docs/guides/upgrade.md says
    sed -i "s/^# accept_protocol = 1$/accept_protocol = 2/" "$home/node$1/creto.conf"
    localnet restart "$1"
}
play() { # play NODE PROTOCOL: an older program; its process id in $played
    localnet kill "$1"
    BYZ_STRATEGY=honest BYZ_PROTOCOL=$2 "$byz" start --home "$home/node$1" 2>>"$home/node$1/node.log" &
    played=$!
    started+=("$played")
}
advises() { [[ $(field "$1" .advice) == *"$2"* ]]; }
said() { grep -q "$2" "$home/node$1/node.log"; }
is_halted() { [ "$(field "$1" .halted)" = true ]; }

must 'creto-byz is built' test -x "$byz"
idle_ms=40
must 'seven nodes come up' up 7 --protocol 1 --epoch-rounds 60
check 'the network begins with protocol 1' equal "$(protocol 0 '[.protocol, .known, .next.protocol]')" '[1,4,2]'
text=$("$creto" start --home "$home/node0" --set node.accept_protocol=5 2>&1)
check 'an unknown protocol cannot be accepted' equal $? 2
check 'and it says what is known' contains "$text" "the newest is 4"
must 'it gets a history' write_history
play 5 0; released=$played
play 6 1; old=$played
restarts=()
for n in 0 1 2 3; do
    accept $n &
    restarts+=($!)
done
wait "${restarts[@]}"
check 'four nodes accept protocol 2' equal $? 0
"$creto" bench --api "$(urls 0 1)" --clients 2 --ops-per-tx 1 --op-bytes 64 --rate 20 --seconds 1000 >/dev/null 2>&1 &
started+=($!)
check 'four of seven signal it' wait_until 30 says 0 '[.next.stake, .next.quorum]' '[4,5]'
begun=$(epoch_of 0)
check 'epochs end' wait_until 60 in_epoch 0 $((begun + 2))
check 'four are no quorum' equal "$(protocol 0 .protocol)" 1
check 'the old program warns' wait_until 20 said 6 "event=program-too-old protocol=2 known=1"
check 'and names the next step' wait_until 10 advises 6 'install a newer version'
check 'its metric says so' equal "$(metric 6 creto_protocol_too_old)" 1
check 'the others are not too old' equal "$(metric 0 creto_protocol_too_old)" 0

check 'node 4 accepts it, too' accept 4
check 'the next epoch has it' wait_until 90 says 0 .protocol 2
localnet kill 3
check 'a node that is killed at that moment starts again' eval 'localnet restart 3; wait_until 20 alive 3'
check 'the released program halts at the boundary' wait_until 30 is_halted 5
kill -TERM "$released"
wait "$released"
check 'with exit code 8' equal $? 8
wait "$old"
check 'the old program ends with exit code 9' equal $? 9
check 'and says why' said 6 \
    "has protocol 2, this program knows 1: install a newer one and start it; nothing is lost"
text=$(BYZ_STRATEGY=honest BYZ_PROTOCOL=1 timeout 60 "$byz" start --home "$home/node6" 2>&1)
check 'started again it ends again' equal $? 9
check 'before the same epoch' contains "$text" \
    "$(sed -n 's/.*text="\(epoch [0-9]* has protocol\).*/\1/p' "$home/node6/node.log" | head -n 1)"

check 'the upgraded node 6 goes on' localnet restart 6
text=$(timeout 60 "$creto" start --home "$home/node5" 2>&1)
check 'the upgraded node 5 waits for its operator' equal $? 8
check 'and names the way out' contains "$text" "did not know protocol 2: this one does, run 'creto repair --clear-halt'"
works "$creto" repair --clear-halt --apply --home "$home/node5"
check 'then it goes on' localnet restart 5
for n in 0 1 2 3 4 5 6; do check "node $n is ready" wait_until 60 is_ready $n; done
check 'its own configuration does not matter' says 6 .protocol 2
check 'a command shows it' contains "$("$creto" protocol --api "$(url 6)")" "protocol    2"
check 'node 5 takes transactions' eval 'put 5 after-the-change yes --wait final >/dev/null'
check 'the operator of the genesis can change settings' eval \
    '"$creto" settings set token_decimals=1 --key "$home/client.key" --api "$(url 5)" >/dev/null'
check 'all agree' agree 0 1 2 3 4 5 6
twice=$(for n in 0 1 2 3 4 5 6; do metric $n creto_equivocations_total; done | sort -u)
check 'an upgraded node signs no round twice' equal "$twice" 0
check 'nobody is accused' equal "$(get 0 /v1/offences)" '{"offences":[]}'
"$creto" forensics "$home/node0" "$home/node5" --genesis "$home/genesis.json" >"$home/forensics" 2>&1
check 'nor by the logs of two nodes' equal $? 0
check 'the genesis proves the epochs after it' eval '"$creto" epoch show --chain --out "$home/epochs.json" \
    --api "$(url 0)" >/dev/null 2>&1 &&
    "$creto" epoch verify "$home/epochs.json" --genesis "$home/genesis.json" >/dev/null'
jq 'del(.[1])' "$home/epochs.json" >"$home/gap.json"
check 'in protocol 1 no certificate can be skipped' fails_with 4 'of epoch 4, and the next one to be proved is 3' \
    "$creto" epoch verify "$home/gap.json" --genesis "$home/genesis.json"

check_crashes
lose_data 2
must 'a node that has lost its data comes back' come_back 2
# On a slow machine it is so far behind that it takes a snapshot, and fetches the history afterwards.
has_first_commit() { [ "$(field "$1" .first_commit)" = 1 ]; }
check 'it gets all commits' wait_until 60 has_first_commit 2
check 'it has the history of both protocols again' has_history 2
check 'to the same state' executes_alike 2
