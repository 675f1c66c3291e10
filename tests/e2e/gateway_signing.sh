#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a gateway with a key executes operations exactly once for an Idempotency-Key (docs/guides/gateway.md).
# Method: curl pays a shop through it, while it is killed and its node stands still. With --examples, so do Java and Go.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
idle_ms=20
must 'a node comes up' up 1 --set tx_ttl_max=160
gateway=$(url 9)
at() { "$creto" "$@" --api "$(url 0)" --pending pending; }
shop=$("$creto" key new shop.key --json | jq -r .account)
works at account register --key shop.key
balance() { get 0 "/v1/accounts/$shop" | jq .balance; }

signing=(gateway --api "$(url 0)" --listen "${gateway#*//}" --journal journal)
check 'it does not start without tokens' fails_with 2 --callers "$creto" "${signing[@]}" --key client.key
: >callers
signing+=(--callers callers)
check 'nor with an empty file' fails_with 2 'has no token' "$creto" "${signing[@]}" --key client.key
for right in read write; do
    "$creto" token new $right --right $right --file callers >$right.token 2>/dev/null
    sed 's/^/Authorization: Bearer /' $right.token >$right.header
done
cp genesis.json foreign
check 'nor with a foreign file as its journal' fails_with 2 'not a journal' \
    "$creto" "${signing[@]/#journal/foreign}" --key client.key
check 'which stays as it is' cmp foreign genesis.json
start() { # start [KEY]
    "$creto" "${signing[@]}" --key "${1:-client.key}" 2>>gateway.log &
    started+=($!) pid=$!
    wait_until 20 is_ready 9
}
crash() { kill -KILL $pid && wait $pid 2>/dev/null; }
must 'it starts' start

send() { # send KEY OPERATIONS [OPTION...]: prints the status and the label
    curl --silent --max-time 40 -H "@${caller:-write}.header" -H 'Content-Type: application/json' \
        -H "Idempotency-Key: $1" -d "$2" -o answer -w '%{http_code} %header{creto-problem}' \
        "${@:3}" "$gateway/v1/${route:-operations}" | xargs
}
pay() { printf '{"op":"transfer","to":"%s","amount":%s}' "$shop" "$1"; }

# ---- who may, and what ----
echo 'X-No: token' >none.header
check 'a caller needs a token' equal "$(caller=none send a "$(pay 1)")" '401 unauthorized'
check 'that may write' equal "$(caller=read send a "$(pay 1)")" '403 forbidden'
check 'also to read' equal "$(curl -s "$gateway/v1/status" | jq .status)" 401
check 'and a key' equal "$(send '' "$(pay 1)")" '400 malformed'
check 'only one' equal "$(send a "$(pay 1)" -H 'Idempotency-Key: b')" '400 malformed'
check 'no file of the gateway is a receiver' equal \
    "$(send a '{"op":"transfer","to":"shop.key","amount":1}')" '400 malformed'
check 'it signs no power over the account' equal \
    "$(send a "{\"op\":\"key\",\"account\":\"$shop\",\"recovery\":\"$shop\"}")" '403 forbidden'
check 'no parameter is ignored' equal "$(route='operations?dry_run=1' send a "$(pay 1)")" '400 malformed'
check 'nor the end of a path' equal "$(route='operations%00/x' send a "$(pay 1)" | cut -c1-2)" 40
check 'a proxy may name it' equal "$(send '' "$(pay 1)" -H 'Host: gateway.example')" '400 malformed'
check 'none of these has paid' equal "$(balance)" 0

# ---- once ----
check 'a payment' equal "$(send a "$(pay 1)")" 200
first=$(<answer)
check 'again, in another spelling' equal "$(send '"a"' "[ $(pay 1) ]") $(<answer)" "200 $first"
check 'other operations are refused' equal "$(send a "$(pay 2)")" '422 key-reused'
jq -nc '[range(1024) | {op: "put", key: "large/\(.)", value: ("v" * 100)}]' >large.json
repeats=()
for _ in {1..300}; do repeats+=("$gateway/v1/operations"); done
check 'one token does not take all time with large requests' contains \
    "$(curl -s -Z -H @write.header -H 'Idempotency-Key: a' --json @large.json "${repeats[@]}" 2>&1)" 'too fast'
check 'a rejection is no success' equal "$(send b "$(pay $((1 << 61)))")" '422 overdraft'
independent() { echo "{\"mode\":\"independent\",\"operations\":[$(pay "$1"),$(pay $((1 << 61)))]}"; }
check 'nor is a part' equal "$(send c "$(independent 1)") $(jq -c .operations answer)" \
    '422 partly-failed ["ok","overdraft"]'
callers=()
for _ in {1..8}; do
    send d "$(pay 1)" >>together &
    callers+=($!)
done
wait "${callers[@]}"
check 'eight at once pay once' equal "$(sort -u together) $(balance)" '200 3'
check 'which is no failure of the journal' equal "$(grep -c journal-failed gateway.log)" 0

# ---- crashes ----
insist() { until [ "$(send "$1" "$(pay 10)")" = 200 ]; do sleep 0.02; done; }
callers=()
for caller_number in 1 2 3 4; do
    for n in {1..15}; do insist "$caller_number/$n"; done &
    callers+=($!) started+=($!)
done
for _ in {1..8}; do
    sleep "0.0$((RANDOM % 10))"
    crash
    start
done
wait "${callers[@]}"
check '60 payments through 8 crashes' equal "$(balance)" 603
check 'a stored outcome outlasts them' equal "$(send a "$(pay 1)") $(<answer)" "200 $first"
if [ "${1:-}" = --examples ]; then
    must 'the example for Java compiles' works javac -Xlint:all -Werror -d . "$CRETO_ROOT/examples/Pay.java"
    crash
    java -cp . Pay "$gateway" write.token java/1 "$shop" 1000 >java.txt 2>java.log &
    caller_pid=$!
    started+=($!)
    wait_until 60 test -s java.log && start
    check 'it waits for the gateway' wait $caller_pid
    check 'and gets the same again' equal "$(java -cp . Pay "$gateway" write.token java/1 "$shop" 1000)" "$(<java.txt)"
    check 'but not for another amount' fails_with 1 key-reused java -cp . Pay "$gateway" write.token java/1 "$shop" 9
    check 'Java has paid once' equal "$(balance)" 1603
    source=$CRETO_ROOT/examples/pay.go
    must 'the example for Go compiles' eval 'equal "$(gofmt -d "$source")" "" && go build -o go-pay "$source"'
    crash
    ./go-pay "$gateway" write.token go/1 "$shop" 1000 >go.txt 2>go.log &
    caller_pid=$!
    started+=($!)
    wait_until 60 test -s go.log && start
    check 'it waits, too' wait $caller_pid
    check 'sees a repetition' fails_with 0 'earlier request' ./go-pay "$gateway" write.token go/1 "$shop" 1000
    check 'and a mistake' fails_with 1 key-reused ./go-pay "$gateway" write.token go/1 "$shop" 9
    check 'Go has paid once' equal "$(balance)" 2603
fi

# ---- another chain, at which the key has an account too ----
crash
other() { "$creto" localnet "$@" --home other; }
also_ended() { other down &>/dev/null; }
must 'another network' works other up -n 1 --api-port $((api_port + 5)) --p2p-port $((p2p_port + 5))
signing[2]=$(url 5) && start && signing[2]=$(url 0)
check 'gets no outcome from the journal' \
    equal "$(send a "$(pay 1)") $(grep -c 'another chain' answer)" '503 unavailable 1'
works other down

# ---- a transaction that has not executed ----
crash
works "$creto" key new late.key
check 'a journal belongs to its account' fails_with 2 'add --account' "$creto" "${signing[@]}" --key late.key
mv journal first.journal
start late.key
note='{"op":"put","key":"late","value":"v"}'
check 'a refusal leaves it open' equal "$(send e "$note")" '503 unknown-account'
refused=$(jq -r .id answer)
must 'it expires' wait_until 60 reached 0 $(($(commit_of 0) + 160))
works at account register --key late.key
check 'then another one takes its place' equal "$(send e "$note") $(jq ".id == \"$refused\"" answer)" '200 false'

# ---- a payment that a node keeps after it has refused it ----
works "$creto" key new slow.key
slow=(transfer "$shop" 5 --key slow.key --json)
refused=$(at "${slow[@]}" 2>/dev/null | jq -r .id)
works at account register --key slow.key
works at transfer slow.key 5 --key client.key
check 'the command pays with the same id' equal "$(at "${slow[@]}" | jq -r '.id + .state')" "${refused}final"

# ---- its files ----
works "$creto" token remove write --file callers
check 'a removed token ends without a signal' wait_until 20 eval '[ "$(send e "$note")" = "401 unauthorized" ]'
crash
works "$creto" token remove read --file callers
"$creto" token new again --right write --file callers 2>/dev/null | sed 's/^/Authorization: Bearer /' >write.header
: >gateway.log
LC_ALL=C sed -i 's/"valid_until":/"valid_until" /g' journal
start late.key
check 'a damaged entry signs nothing' \
    equal "$(send e "$note") $(count_logged journal-failed gateway.log)" '503 unavailable 1'
cp journal damaged
truncate -s 8192 journal # LMDB crashes on a missing page, as it does on many damaged ones
send e "$note" >/dev/null
wait $pid 2>/dev/null
check 'a crash names the journal' contains "$(tail -n 1 gateway.log)" 'a damaged journal'
mv damaged journal
truncate -s 12288 journal
check 'a journal that is cut off is refused' fails_with 2 damaged "$creto" "${signing[@]}" --key client.key
