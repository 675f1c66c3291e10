#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a key pays once although a journal is restored or lost, or two gateways run (docs/guides/gateway.md).
# Method: curl repeats its requests at gateways with old, new and separate journals, before three nodes.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
export XDG_DATA_HOME=$home/data CRETO_API=$(urls 0 1 2) CRETO_KEY=$home/client.key
must 'a module is built' works make -C "$CRETO_ROOT/contracts" OUT="$home/modules" "$home/modules/counter.wasm"
must 'three nodes come up' up 3
must 'with a counter' works "$creto" contract deploy modules/counter.wasm --out counter.json
shop=$("$creto" key new shop.key --json | jq -r .account)
works "$creto" account register --key shop.key
for right in read write; do
    "$creto" token new $right --right $right --file callers 2>/dev/null | sed 's/^/Authorization: Bearer /' >$right
done

start() { # start GATEWAY JOURNAL [OPTION...]
    [ -z "${pids[$1]:-}" ] || { kill "${pids[$1]}" && wait "${pids[$1]}"; }
    "$creto" gateway --listen "127.0.0.1:$((api_port + $1))" --key client.key --callers callers --contract any \
        --journal "${@:2}" 2>>gateway.log &
    started+=($!) pids[$1]=$!
    must "a gateway starts with the $2 journal" wait_until 20 is_ready "$1"
}
ask() { # ask GATEWAY KEY OPTION...: prints the status, the label, and whether it is a repetition
    curl --silent --max-time 60 -H "Idempotency-Key: $2" "${@:3}" -o "answer$1" \
        -w '%{http_code} %header{creto-problem} %header{idempotent-replayed}' "$(url "$1")/v1/operations" | xargs
}
send() { ask "$1" "$2" -H @write --json "$3"; }
look_up() { ask "$1" "$2" -H @read; }
pay() { printf '{"op":"transfer","to":"%s","amount":%s}' "$shop" "$1"; }
balance() { curl --silent -H @read "$(url 8)/v1/accounts/$shop${1:-}" "${@:2}" | jq .balance; }
note='{"op":"put","key":"note","value":"v"}'
call=$(jq -c '[{op: "check", key: "called", absent: true}, {op: "call", contract, function: "add"},
    {op: "put", key: "called", value: ""}]' counter.json)
settle() { for n in 0 1 2; do wait_until 20 reached $n "$(jq .commit_index answer8)"; done; }

# ---- a journal that is restored or lost ----
start 8 first
check 'a first answer has no mark' equal "$(send 8 a "$(pay 1)")" 200
check 'a repeated one has' equal "$(send 8 a "$(pay 1)")" '200 true'
commit=$(jq .commit_index answer8)
check 'a read takes and names a commit' \
    equal "$(balance "?at=$((commit - 1))" -D head) $(grep -ci "^creto-commit: $((commit - 1))\b" head)" '0 1'
check 'a reader looks keys up' equal "$(look_up 8 a), $(look_up 8 b)" '200 true, 404 unknown-key'
start 8 first
cp first restored
check 'further requests' \
    equal "$(send 8 b "$(pay 10)"), $(send 8 c "$call"), $(send 8 d "$(pay $((1 << 61)))")" '200, 200, 422 overdraft'
settle
for journal in restored new; do
    start 8 $journal
    check 'it finds a key' equal "$(look_up 8 b)" '200 true'
    check 'refuses other operations for it' equal "$(send 8 b "$(pay 11)")" '422 key-reused'
    check 'and pays nothing again' equal "$(send 8 b "$(pay 10)") $(balance)" '200 true 11'
    check 'a call has its output' equal "$(send 8 c "$call") $(jq -r '.trace[0].output' answer8)" '200 true 1'
    check 'a rejection stands' equal "$(send 8 d "$(pay $((1 << 61)))")" '422 overdraft true'
done

# ---- side by side ----
check 'a prefix is one word' \
    fails_with 2 'visible ASCII' "$creto" gateway --key client.key --callers callers --journal x --once 'a b'
start 8 left --once paid/
start 9 right --once paid/
check 'keys from before the option count' equal "$(send 8 a "$(pay 1)"), $(send 9 a "$(pay 1)")" '200 true, 200 true'
check 'one pays' equal "$(send 8 e "$(pay 100)")" 200
settle
check 'the other finds that' equal "$(look_up 9 e)" '200 true'
for source in ledger journal; do
    check "and repeats its answer from the $source" \
        equal "$(send 9 e "$(pay 100)") $(jq .id answer9)" "200 true $(jq .id answer8)"
done
check 'but not for other operations' equal "$(send 8 f "$note"), $(send 9 f "$(pay 2)")" '200, 422 key-reused'
call=${call//called/again}
check 'a dry run that fails after the other is no failure' \
    equal "$(send 8 g "$call" && settle), $(send 9 g "$call")" '200, 200 true'
check 'a true rejection is one' equal "$(send 9 h "$(pay $((1 << 61)))")" '422 overdraft'
for key in i j k; do
    send 9 $key "$(pay 1000)" &
    send 8 $key "$(pay 1000)"
    wait $!
done >together
check 'both at once pay once' equal "$(grep -c ^200 together) $(balance)" '6 3111'
check 'callers leave the records alone' equal "$(send 8 l '{"op":"delete","key":"paid/0"}')" '403 forbidden'
check 'a check needs the mode atomic' \
    equal "$(send 8 l "{\"mode\":\"independent\",\"operations\":[$(pay 1)]}")" '400 malformed'

# A stranger copies the record of a gateway that has another prefix.
start 9 right --once other/
must 'that one is ready' equal "$(send 9 m "$note"), $(send 8 n "$note")" '200, 200'
settle
read -r key value < <(get 0 "/v1/transactions/$(jq -r .id answer8)/contents" |
    jq -r '.transaction.operations[-1] | "\(.key) \(.value)"')
works "$creto" put "${key/paid/other}" "$value" --key shop.key
check "a stranger's record is no payment" equal "$(send 9 n "$note")" '503 key-taken'

# The account pays through the CLI. These are the first digits of the BLAKE3 hashes of the keys o, p and q.
by_cli() { "$creto" put note v --once "other/$1" --json | jq .id; }
id=$(by_cli 94aa73e5d53ded06f0dcc593d9fe8a33)
check "the CLI's payment is the answer" equal "$(send 9 o "$note") $(jq .id answer9)" "200 true $id"
by_cli 73f291693e31fe77be7bfb78ebc9042b >/dev/null
check 'but not for another value' equal "$(send 9 p "${note/\"v\"/\"w\"}")" '422 key-reused'
by_cli f003db3c8fddc3611cd75cdcb0510860 >/dev/null
must 'a record is given away' works "$creto" record give other/f003db3c8fddc3611cd75cdcb0510860 shop.key
check 'its writer still decides' equal "$(send 9 q "$note")" '200 true'
start 8 last --once paid/
check 'a new journal finds the one that has paid' equal "$(send 8 e "$(pay 100)") $(balance)" '200 true 3111'
