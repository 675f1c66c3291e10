#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: real nodes bar a validator that floods them with copies, keep the bar over a restart, and commit beside it.
# Method: node 6 is creto-byz (tests/byz/copies.h), and has the key of node 5, too. It sends nothing but the flood.
# Nodes have room for this flood even without bars. sim/floods_test.c has one that stalls the chain without them.
. "$(dirname "$0")/lib.sh"
honest=(0 1 2 3 4)
idle_ms=150
all_go_on() {
    local goal=$(($(commit_of 0) + 20))
    wait_until 30 eval '[ "$(least_commit "${honest[@]}")" -ge $goal ]'
}
# Each is shown many copies of node 5. Those of node 6 meet only if they are accepted in time.
all_bar() { for n in "${honest[@]}"; do [[ $(metric "$n" creto_barred_validators) = [12] ]] || return; done; }

must 'seven nodes come up' up 7 --epoch-rounds 100000
localnet kill 5
localnet kill 6
BYZ_STRATEGY=copies BYZ_ALLY=$home/node5/keys/consensus.key \
    "$CRETO_BIN_DIR/creto-byz" start --home "$home/node6" 2>>"$home/node6/node.log" &
started+=($!)
must 'the liars have been silent for a horizon' wait_until 60 reached 6 $(($(commit_of 0) + 64))
# Without node 4 the chain stands. Otherwise its horizon could pass the copies while a slow machine signs them.
localnet pause 4
touch "$home"/node6/data/flood
must 'they flood' wait_until 60 grep -q flooded "$home/node6/node.log"
localnet resume 4
check 'the others bar a liar' wait_until 40 all_bar
check 'the bar holds up no commits' all_go_on
for n in "${honest[@]}"; do localnet kill "$n"; done
for n in "${honest[@]}"; do localnet restart "$n" & done
wait_until 30 eval '[ "$(least_commit "${honest[@]}")" -gt 0 ]'
check 'nor does it after a restart' all_go_on
check 'they still bar the liar' all_bar
check 'a transaction is final' works put 0 after flood --wait final
check 'they agree' agree "${honest[@]}"
