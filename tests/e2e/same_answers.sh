#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: with the same `at` and `time`, all nodes give the same answer on each route that clients compare.
# Method: a load changes balances and a record while epochs end. same_answers.py reads each route plainly, and asks all
# nodes for that commit in a later epoch. Then it tries the clock, the wait and the refusals.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
idle_ms=20
export XDG_STATE_HOME=$home CRETO_API=$(url 0) CRETO_KEY=$home/client.key

ask() { python3 "$CRETO_ROOT/tests/e2e/same_answers.py" "$1" "$(urls "${@:2}")"; }
prepare() {
    base64 -d "$CRETO_ROOT/tests/contracts/clock.wasm.base64" >clock.wasm
    "$creto" key new shop.key --json >shop.json &&
        "$creto" account register --key shop.key &&
        "$creto" account show --json >client.json &&
        "$creto" contract deploy clock.wasm --out clock.json &&
        "$creto" group id --threshold 2 --member client.key --member shop.key --json >group.json &&
        "$creto" group new --threshold 2 --member client.key --member shop.key &&
        "$creto" organisation set group.json --transactions 1000 --bytes 9000000 --accounts 2 &&
        "$creto" prefix set bank/ group.json &&
        put 0 bank/1 draft --as group.json >proposal.json &&
        put 0 busy first >put.json
}
load() { # load NAME OPERATION
    echo "$2" >"$1.json"
    "$creto" bench --operation "$1.json" --key client.key --clients 1 --rate 15 --seconds 900 &>/dev/null &
    started+=($!)
}

must 'four nodes come up' up 4 --epoch-rounds 40 --set economy=1,vote_value=1000,emission=10000,emission_ms=1s
must 'the chain has something for each route' works prepare
load pay "$(jq -c '{op: "transfer", to: .account, amount: 1}' shop.json)"
load write '{"op": "put", "key": "busy", "value": "again"}'
must 'an epoch has ended' wait_until 20 eval 'get 0 /v1/rewards/latest >/dev/null'

check 'all nodes repeat the plain answer of each route' ask all_routes 0 1 2 3
check 'a contract sees the given time, or that of the commit' ask clock 0
check 'a request waits for its commit, and keeps its body' ask waiting 0
check 'each answer names a commit and an epoch' ask headers 0
CRETO_STORAGE_INDEX=none localnet restart 3
must 'a node starts without an index' wait_until 20 is_ready 3
check 'it has recent records' ask recent_record 0 3
check 'it refuses commits from before its start, and of the future' ask refusals 3
