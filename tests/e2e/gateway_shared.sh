#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: writes that share a signature execute once for each Idempotency-Key (docs/guides/gateway.md).
# Method: curl sends many puts at once, through kills, two gateways on one journal, and a lost journal.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
must 'a node comes up' up 1
"$creto" token new shop --right write --file callers 2>/dev/null | sed 's/^/Authorization: Bearer /' >header
signing=(gateway --api "$(url 0)" --key client.key --callers callers --share-signatures)
check 'it excludes --once' fails_with 2 excludes "$creto" "${signing[@]}" --journal none --once paid/

start() { # start GATEWAY JOURNAL: kills the one that runs
    [ -z "${pids[$1]:-}" ] || { kill -KILL "${pids[$1]}" && wait "${pids[$1]}"; } 2>/dev/null
    "$creto" "${signing[@]}" --listen "127.0.0.1:$((api_port + $1))" --journal "$2" 2>>gateway.log &
    started+=($!) pids[$1]=$!
    wait_until 20 is_ready "$1"
}
ask() { # ask KEY [OPTION...]: prints the status, the label and the index of the operation
    curl --silent --max-time 60 -H @header -H "Idempotency-Key: $1" "${@:2}" -o answer \
        -w '%{http_code} %header{creto-problem}/' "$(url 8)/v1/operations" && jq .operation answer
}
put_all() { # put_all GATEWAY NAME: prints the places of those of 40 puts that succeed
    local requests=()
    for n in {1..40}; do
        requests+=(--next --max-time 60 -H @header -H "Idempotency-Key: $2/$n" "$(url "$1")/v1/operations"
            --json "{\"op\":\"put\",\"key\":\"log/$2/$n\",\"value\":\"v\"}")
    done
    curl --parallel --parallel-immediate "${requests[@]:1}" 2>/dev/null |
        jq -r 'select(.state == "final") | "\(.id) \(.operation)"' | sort
}
executed_puts() {
    local account ids
    account=$(get 0 /v1/state/log/a/1 | jq -r .owner)
    ids=$(get 0 "/v1/accounts/$account/transactions?limit=500" | jq -r '[.transactions[].id] | join(",")')
    get 0 "/v1/transactions/{$ids}/contents" | jq -r '.transaction.operations[].key' | grep -c ^log/
}

must 'two gateways start on one journal' eval 'start 8 first && start 9 first'
put_all 9 a >right &
put_all 8 a >left
wait $!
check 'each put has its own place' equal "$(uniq left | wc -l)" 40
check 'on which both agree' cmp left right
absent='{"op":"delete","key":"absent"}'
check 'a failure has its label' equal "$(ask failure --json "$absent")" '422 no-such-key/0'
check 'two operations keep their transaction' equal "$(ask two --json "[$absent,$absent]")" '422 no-such-key/null'

for name in b c d; do
    put_all 8 $name >/dev/null &
    sleep "0.0$((RANDOM % 5))"
    start 8 first
    check 'after a kill all are answered' equal "$(put_all 8 $name | wc -l)" 40
done

must 'the journal is lost' start 8 new
check 'a key is found in the ledger' equal "$(ask failure)" '422 no-such-key/0'
check 'it takes no other write' equal "$(ask a/7 --json "$absent")" '422 key-reused/null'
check 'repetitions get the first answers' equal "$(put_all 8 a)" "$(<left)"
check 'each put has executed once' equal "$(executed_puts)" 160

# The account does not exist yet, so the first write stays open. Its gateway is stopped before it can
# send that again, and the other one has been at work since before the write.
"$creto" key new late.key >/dev/null 2>&1
signing=("${signing[@]/client.key/late.key}")
must 'two gateways start on another journal' eval 'start 8 late && start 9 late'
put() { # put GATEWAY KEY VALUE: prints the status
    curl --silent --max-time 60 -H @header -H "Idempotency-Key: $3" -o answer -w '%{http_code}' \
        --json "{\"op\":\"put\",\"key\":\"$2\",\"value\":\"$3\"}" "$(url "$1")/v1/operations"
}
check 'both have an open write' equal "$(put 9 other any) $(put 8 order old) $(jq 'has("id")' answer)" '503 503 true'
kill -STOP "${pids[8]}"
check 'the account is registered' works "$creto" account register --key late.key --api "$(url 0)"
check 'the other gateway takes a later write' equal "$(put 9 order new)" 200
kill -CONT "${pids[8]}"
check 'the first write has an outcome' wait_until 20 eval '[ "$(put 8 order old)" = 200 ]'
check 'the later write stays' equal "$(get 0 /v1/state/order | jq -r .value)" new
check 'the journal has never failed' equal "$(grep -c journal-failed gateway.log)" 0
