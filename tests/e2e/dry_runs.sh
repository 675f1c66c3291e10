#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a dry run names the fee of what is signed, --max-fee limits that, and members and owners learn of a failure
# beforehand (docs/reference/dry-runs.md).
# Method: one validator with fees, a contract with a notice, a group of two, and a gateway.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
export XDG_DATA_HOME=$home/data CRETO_API=$(url 0) CRETO_KEY=$home/client.key
contract() { "$creto" contract "$@"; }
says() { fails_with 0 "$@"; }
money() { "$creto" account show "$1" --json | jq .balance; }

must 'the module is built' works make -C "$CRETO_ROOT/contracts" OUT="$home" "$home/mirror.wasm"
# It exports a memory, and a function migrate that traps.
printf '\0asm\1\0\0\0\1\4\1\140\0\0\3\2\1\0\5\4\1\1\1\1\7\24\2\6memory\2\0\7migrate\0\0\12\5\1\3\0\0\13' >broken.wasm
must 'a node comes up' up 1 --set economy=1,fee_operation=10
must 'a contract is deployed' works contract deploy mirror.wasm --notice 2d --out mirror.json
works "$creto" key new clerk.key
works "$creto" account register --key clerk.key
check 'a payment above the limit is not signed' \
    fails_with 1 'fee of 10 units is above the limit of 9' "$creto" transfer clerk.key 500 --max-fee 9
must 'one at the limit is' works "$creto" transfer clerk.key 500 --max-fee 10

# ---- fees ----
call=(contract call mirror.json echo x)
check 'a dry run names fee and fuel' says 'result=ok  fee=1010  fuel=200000' "${call[@]}" --dry-run
check 'and judges named fuel' fails_with 1 fee-unpaid "${call[@]}" --key clerk.key --fuel 200000 --dry-run
fee=$("${call[@]}" --key clerk.key --dry-run --json | jq .quote.fee)
check 'a small account can call' works "${call[@]}" --key clerk.key
check 'for the fee of its dry run' equal "$(money clerk.key)" $((500 - fee))
before=$(money client.key)
for more in --json --dry-run --fuel=200000; do
    check "the limit holds with $more" fails_with 1 'above the limit' "${call[@]}" --max-fee $((fee - 1)) $more
done
check 'the reserve shrinks to keep the limit' works "${call[@]}" --max-fee "$fee"
check 'and only that call has cost something' equal "$(money client.key)" $((before - fee))
for query in quote=2 open=0 'quote=1&open=32' 'quote=1&open=1.' 'quote=1&max_fee=-1' 'quote=1&notice=0'; do
    check "$query is refused" contains "$(curl -s -d x "$(url 0)/v1/trials?$query")" 'a quote is asked for'
done

# ---- a group ----
members=(--threshold 2 --member client.key --member clerk.key)
"$creto" group id "${members[@]}" --json >board.json
works "$creto" group new "${members[@]}"
works "$creto" transfer board.json 100
check 'a member sees its own fee' says 'proposing  result=ok  fee=1010' "${call[@]}" --as board.json --dry-run
check 'and can limit it' fails_with 1 'above the limit' "${call[@]}" --as board.json --max-fee 1009
id=$(contract call mirror.json refuse 'sold out' --as board.json --fuel 99999 --json 2>/dev/null | jq -r .proposal.id)
check 'a proposal shows its dry run' says 'dry-run  result=contract-failed' "$creto" proposal show "$id"
check 'also in JSON' equal "$("$creto" proposal show "$id" --json | jq -r '.dry_run.trace[0].message')" 'sold out'
approval=$(script -qc "'$creto' proposal approve $id --key clerk.key" /dev/null </dev/null)
check 'so does an approval at a terminal' contains "$approval" 'dry-run  result=contract-failed'
check 'and it warns' contains "$approval" 'would fail: contract-failed: "sold out"'
check 'the failure has the message, too' contains "$approval" '"sold out"; this is from a dry run after the failure'
check 'and so has the failed proposal' \
    equal "$("$creto" proposal show "$id" --json | jq -r '.state + .dry_run.trace[0].message')" 'failedsold out'

# ---- a migration ----
upgrade=(contract upgrade mirror.json broken.wasm)
check 'a dry run skips the notice' says 'after-notice  result=trapped' "${upgrade[@]}" --dry-run
check 'an announcement warns' says 'after its notice would fail: trapped' "${upgrade[@]}" </dev/null
check 'it is tried during the notice, too' fails_with 1 'after-notice  result=trapped' "${upgrade[@]}" --dry-run

# ---- a gateway, whose record of --once adds two operations to the fee ----
"$creto" token new app --right write --file callers 2>/dev/null | sed 's/^/Authorization: Bearer /' >header
"$creto" gateway --listen "127.0.0.1:$((api_port + 8))" --key client.key --callers callers --journal journal \
    --contract any --once paid/ --max-fee 1029 2>gateway.log &
started+=($!)
must 'a gateway starts' wait_until 20 is_ready 8
post() { # post KEY <OPERATIONS: prints the status
    curl -s --max-time 60 -H @header -H "Idempotency-Key: $1" --json @- "$(url 8)/v1/operations" -o answer \
        -w '%{http_code}'
}
send() { jq "{op: \"call\", contract, function: \"echo\", input: \"x\"} + $1" mirror.json | post 1; } # send MEMBERS
send_puts() { jq -n "[range($1) | {op: \"put\", key: tostring, value: \"v\"}]" | post 2; }
check 'its limit also holds without contracts' equal "$(send_puts 101) $(send_puts 100)" '403 200'
before=$(money client.key)
check 'it refuses a higher fee' equal "$(send '{fuel: 200000}')" 403
check 'and finds fuel within its limit' equal "$(send '{}') $(money client.key)" "200 $((before - fee - 20))"

# ---- a repetition from another machine; the lower limit stands for a fee that has risen ----
payment=("$creto" transfer clerk.key 1 --id "$(printf %032d 1)" --valid-until $(($(commit_of 0) + 500)))
check 'the limit stops the first run' fails_with 1 'above the limit' "${payment[@]}" --max-fee 9
must 'the payment is made' works "${payment[@]}" --max-fee 10
check 'a repetition finds its outcome' says final "${payment[@]}" --max-fee 9 --pending elsewhere
