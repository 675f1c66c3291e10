#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a network of one validator grows to two. The newcomer gets its vote only when its node runs, because from then
# on the chain needs it.
# Method: epochs of 20 rounds; the second node starts three epochs after the decision.
. "$(dirname "$0")/lib.sh"
in_epoch() { [ "$(field "$1" .epoch)" -ge "$2" ] 2>/dev/null; }
votes() { get 0 /v1/validators | jq -c '[.validators[].stake]'; }

must 'one node comes up' up 1 --set epoch_rounds=20,idle_delay_us=20000
must 'a second one has a folder' make_newcomer 1
must 'the operator adds it' works "$creto" validator add "$home/node1/validator.json" --key "$home/client.key" \
    --api "$(url 0)"
check 'epochs end without it' wait_until 30 in_epoch 0 $(($(field 0 .epoch) + 3))
check 'and it has no vote' equal "$(votes)" '[1,0]'
"$creto" start --home "$home/node1" 2>>"$home/node1/node.log" &
started+=($!)
check 'its node asks for the vote by itself' wait_until 40 eval '[ "$(votes)" = "[1,1]" ]'
check 'and is ready' wait_until 30 is_ready 1
check 'it takes transactions' works put 1 a b
check 'the two end an epoch' wait_until 30 in_epoch 1 $(($(field 0 .epoch) + 1))
check 'and agree' agree 0 1
