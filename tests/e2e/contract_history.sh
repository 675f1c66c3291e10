#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: what contracts did outlives the log and the disk. A node that never ran them gives the same answers.
# Method: a contract pays and writes twice, once for a group, and crashes once. The answers are compared after a
# restart, after pruning, and after a state sync with backfill. Then one validator exhausts its budget.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
idle_ms=20
export CRETO_STORAGE_SNAPSHOT_SECONDS=1 CRETO_STORAGE_LOG_BYTES=0 XDG_STATE_HOME=$home
export CRETO_API=$(url 0) CRETO_KEY=$home/client.key

hex() { od -An -v -tx1 | tr -d ' \n'; }
submit() { "$creto" tx submit - --json "$@" 2>/dev/null; }
payment() { # payment AMOUNT NOTE
    jq -cn --arg contract "$contract" --arg input "$payee$(printf %s "$2" | hex)" --argjson amount "$1" \
        '{op: "call", $contract, function: "pay", $amount, fuel: 400000, input: {hex: $input}}'
}
crash() { jq -cn --arg contract "$contract" --argjson fuel "$1" '{op: "call", $contract, function: "crash", $fuel}'; }
answers() {
    local path
    for path in "transactions/$paid" "transactions/$paid/contents" "transactions/$crashed" "history/$contract/note" \
        "state/$contract/note?at=$first" "state?owner=$contract" "accounts/$payee/transactions" \
        "accounts/$contract/transactions" "commits?from={$first,$last}&limit=1&transactions=1" \
        "events?after=$((first - 1))&event=paid&limit=1"; do
        get "$1" "/v1/$path" || echo "{\"failed\":\"$path\"}"
    done | jq -cS 'del(.commits[]? | .leader_round, .leaders) | del(.next, .more) |
        if .records then .records else . end'
}
is_same() { [ "$(answers "$1")" = "$expected" ]; }
has_all() { wait_until 40 is_same "$1" || { diff <(answers "$1") - <<<"$expected" | cut -c 1-300; false; }; }
have_pruned() { # under load, because only whole segments go
    "$creto" bench --api "$(urls 0 1)" --clients 2 --ops-per-tx 16 --op-bytes 4000 --keys 20 \
        --rate 100 --seconds 1 &>/dev/null
    for n; do [ "$(metric "$n" creto_first_commit)" -gt "$last" ] || return; done
}
proves_payment() { # proves_payment NODE
    rm -f paid.r
    works "$creto" tx receipt "$paid" --trust trust.json --api "$(url "$1")" --out paid.r &&
        works "$creto-verify" paid.r --trust trust.json --expect "receiver=$payee" --expect amount=7 \
            --expect "key=$contract/note" --expect value=first
}

must 'four nodes come up' up 4 --epoch-rounds 60
"$creto" trust new --out trust.json --home "$home" >/dev/null
"$creto" key new payee.key --json >payee.json
works "$creto" account register --key payee.key
payee=$(jq -r .account payee.json) client=$("$creto" account show --json | jq -r .id)
module=$(base64 -d "$CRETO_ROOT/tests/contracts/payer.wasm.base64" | hex)
stored=$(submit <<<"{\"op\":\"code\",\"module\":\"$module\"}" | jq .commit_index)
code=$(get 0 "/v1/commits?from=$stored&limit=1&transactions=1" |
    jq -r '.commits[0].transaction_list[].operations[] | select(.op == "code") | .code')
deployed=$(submit <<<"{\"op\":\"deploy\",\"code\":\"$code\",\"owner\":\"$client\",\"notice_ms\":0,\"fuel\":9000}")
contract=$(get 0 "/v1/transactions/$(jq -r .id <<<"$deployed")" | jq -r '.trace[0].actions[0].contract')
must 'a contract is deployed' equal "$(get 0 "/v1/contracts/$contract" | jq -r .code)" "$code"

read -r paid first < <(payment 7 first | submit | jq -r '"\(.id) \(.commit_index)"')
crashed=$(crash 9000 | submit | jq -r .id)
"$creto" group id --threshold 1 --member "$client" --json >group.json
works "$creto" group new --threshold 1 --member "$client"
must 'a group calls' works "$creto" tx submit - --as group.json < <(payment 0 second)
last=$(get 0 "/v1/state/$contract/note" | jq .version)
must 'the log answers everything' wait_until 20 eval 'expected=$(answers 0) && [[ $expected != *failed\":* ]]'
check 'the versions are those of the contract' equal \
    "$(get 0 "/v1/history/$contract/note" | jq -c '[.versions[] | .value, .owner]')" \
    "[\"second\",\"$contract\",\"first\",\"$contract\"]"
check 'the receiver finds the payment' contains "$(get 0 "/v1/accounts/$payee/transactions")" "$paid"
check 'a follower of transfers sees it, and who has paid' equal \
    "$(get 0 "/v1/events?after=$((first - 1))&type=transfer&account=$payee&limit=1" |
        jq -c '.events[0].data.operations[] | select(.op == "transfer" and .account != "'"$client"'") | .amount')" 7
check 'the crash names its reason' equal "$(get 0 "/v1/transactions/$crashed" | jq -r '.trace[0].trap.reason')" \
    unreachable
check 'a receipt proves payment and write' proves_payment 0
check 'another node has the same' has_all 2

works "$creto" account receipt payee.key --trust trust.json --out payee.r
"$creto" export --epoch-ends >export
reconcile() { "$creto" reconcile "$1" payee.r --trust trust.json --genesis genesis.json; }
check 'the export explains the balance' works reconcile export
jq -c 'if .id == "'"$crashed"'" then .trace |= "000029" + .[6:] else . end' export >changed
check 'not with one changed byte of a trace' fails_with 4 '' reconcile changed
jq -c '.movements = [{kind: "fee", account, amount: -7}, {kind: "reward", account, amount: 7}]' export >changed
check 'nor with invented money whose sum is right' fails_with 4 'no economy' reconcile changed

localnet kill 1
touch node1/data/state/condemned
localnet restart 1
check 'a node that executes its log again has the same' has_all 1
must 'all prune these commits' wait_until 90 have_pruned 0 1 2 3
check 'the answers stay the same' has_all 0

localnet kill 3
rm -r node3/data node3/keys/guard
CRETO_STORAGE_KEEP_BYTES=0 localnet restart 3
must 'a node begins with a snapshot, and keeps no older history' wait_until 40 is_ready 3
check 'it has the result, and says that the trace is missing' equal \
    "$(get 3 "/v1/transactions/$paid" | jq -c '[.result, .trace]')" '["ok","unavailable"]'
localnet restart 3
check 'with the history it has the same' has_all 3
check 'also the receipt' proves_payment 3
check 'and it runs the contract as the others do' eval 'payment 1 third | works submit --api "$(url 3)" && agree 0 3'

check 'a backup with traces verifies' eval \
    'works "$creto" backup new backup --home node3 && works "$creto" backup verify backup'

# ---- a validator without fuel ----
works "$creto" settings set fuel_per_second=1
has_rate() { [ "$(get 0 /v1/settings | jq '[.. | .fuel_per_second? // empty] | unique == [1]')" = true ]; }
must 'fuel becomes scarce' wait_until 20 has_rate
for fuel in 10000000 9000000 10000000; do crash $fuel | submit >/dev/null; done # the pool, the seat, and a debt
waits() { [ "$(metric 0 creto_mempool_calls)" = 1 ] && [ "$(metric 0 creto_fuel_available)" -lt 0 ]; }
crash 9000 | submit --wait accepted >waiting.json
must 'a call waits for its budget' wait_until 10 waits
check 'a put passes it' works put 0 passes it
check 'another validator still has its own' eval 'payment 1 fourth | works submit --api "$(url 1)"'
works "$creto" settings set fuel_per_second=50000000
has_run() { [ "$(get 0 "/v1/transactions/$(jq -r .id waiting.json)" | jq -r .result)" = trapped ]; }
check 'with new fuel it runs' wait_until 20 has_run

# ---- a load of calls, which only the client's key can pay ----
balance() { get 1 "/v1/accounts/$payee" | jq .balance; }
before=$(balance)
payment 3 load >call.json
works "$creto" bench --api "$(url 1)" --operation call.json --key client.key --clients 2 --rate 10 --seconds 1
check 'bench sends a given operation with a given key' equal "$(($(balance) - before))" 30
