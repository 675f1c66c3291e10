#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: the ledger gets the same counts of an epoch live, after catching up, and from the log.
# Method: four nodes with short epochs. One is away for two epochs; another one loses its state.
. "$(dirname "$0")/lib.sh"
has_ended() { get "$1" "/v1/service/$2" >/dev/null; }
service() { get "$1" "/v1/service/$away" | jq -c '[.validators[] | [.name, .rounds_seen > 0]] | sort'; }

must 'four nodes come up' up 4 --set epoch_rounds=20,idle_delay_us=30000,score_window=4,absent_epochs=0
must 'an epoch ends' wait_until 30 has_ended 3 1
check 'node 3 is killed' localnet kill 3
away=$(($(get 0 /v1/service/latest | jq .epoch) + 3))
must 'the others end a whole epoch without it' wait_until 60 has_ended 0 "$away"
check 'in which it was not seen' equal "$(service 0)" '[["node0",true],["node1",true],["node2",true],["node3",false]]'
served=$(get 0 "/v1/service/$away")

check 'it starts again' localnet restart 3
must 'and catches up' wait_until 60 has_ended 3 "$away"
check 'to the same counts' equal "$(get 3 "/v1/service/$away")" "$served"

check 'node 1 is killed' localnet kill 1
check 'its recording is replayed' eval '"$creto" replay "$home/node1/data/recording" >/dev/null'
rm -r "$home/node1/data/state"
check 'it starts without its state' localnet restart 1
must 'and executes its log' wait_until 60 has_ended 1 "$away"
check 'to the same counts, too' equal "$(get 1 "/v1/service/$away")" "$served"
check 'all nodes agree' agree 0 1 2 3
