#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: the gateway answers like a node, and goes on when nodes fail (docs/guides/gateway.md).
# Method: the same requests go to a node and to the gateway.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
must 'four nodes come up' up 4 --tls
gateway=$(url 9)
check 'it stays on the loopback' fails_with 2 --public "$creto" gateway --home . --listen 192.0.2.1:1
check 'agreement needs two nodes' fails_with 2 'a third' "$creto" gateway --api "$(url 0)" --agree
check 'or enough stake' fails_with 2 'a third' "$creto" gateway --api "$(url 0)" --genesis genesis.json --agree
"$creto" gateway --home . --genesis genesis.json --agree --listen "${gateway#*//}" 2>gateway.log &
started+=($!)
must 'it finds all nodes' wait_until 20 eval '[ "$(metric 9 creto_client_nodes_ready)" = 4 ]'
ask() { curl --silent --max-time 20 --write-out '%{http_code} %{content_type}' "$@"; }
same() { equal "$(ask "$gateway$1" "${@:2}")" "$(ask -H @node0/client.header "$(url 0)$1" "${@:2}")"; }

id=$(put 9 k v --id "$(printf %032x 1)" --pending pending | jq -r .id)
everywhere() { for n in 0 1 2 3; do "$creto" get k --home node$n &>/dev/null || return; done; }
must 'a write is final' wait_until 20 everywhere
for path in "/v1/transactions/$id" "/v1/transactions/$id/contents" '/v1/commits?limit=x' /v1/state/none /v1/trials; do
    check "GET ${path:0:30}" same "$path"
done
get 9 "/v1/transactions/$id/contents" | jq .transaction >tx.json
jq '.valid_until_commit += 1' tx.json >forged.json
jq '.chain = "0000000000000000"' tx.json >foreign.json
for file in tx forged foreign; do
    check "$file.json" same /v1/transactions -H 'Content-Type: application/json' -d @$file.json
done

# One follower keeps the gateway watching, so that it answers the others by what it has seen.
page() { curl --silent --max-time 40 -H "Prefer: wait=$1" "$gateway/v1/events?limit=9&$2"; }
keys() { page 2 "prefix=mine/&after=$1" | tee page.json | jq -c '[.events[].data.operations[].key]'; }
began=$(page 0 prefix=mine/ | jq -r .next)
page 30 "prefix=never/&after=$began" >/dev/null &
started+=($!)
other=$(put 9 other v --pending pending | jq .commit_index)
check 'a follower that nothing concerns moves on' wait_until 20 eval \
    '[ "$(keys "$began")" = "[]" ] && [ "$(jq -r .next page.json | cut -d . -f 1)" -ge "$other" ]'
moved=$(jq -r .next page.json)
works put 9 mine/1 v --pending pending && works put 9 other w --pending pending
for after in "$began" "$moved"; do
    check "and misses nothing after $after" equal "$(keys "$after")" '["mine/1"]'
done
printf '\1\0\0\0x' >batch
check 'a batch' same /v1/transactions -H 'Content-Type: application/octet-stream' --data-binary @batch
refuses() { contains "$(ask "${@:2}")" "$1 application/problem+json"; }
check 'a broken body' refuses 400 -H 'Content-Type: application/json' -d '{' "$gateway/v1/transactions"
check 'a large one' refuses 413 --data-binary @<(head -c 1100000 /dev/zero) "$gateway/v1/transactions"
check 'it lets no node stop' fails_with 5 'ask a member' "$creto" may-stop --api "$gateway"
check 'a web page' refuses 403 -H 'Origin: https://a.example' "$gateway/v1/status"
check 'or its host name' refuses 403 -H 'Host: 127.0.0.1.a.example' "$gateway/v1/status"

open_full_pipe
"$creto" gateway --home . --listen "127.0.0.1:$((api_port + 8))" 2>&$full &
started+=($!) unread=$!
check 'a gateway whose log nobody reads is ready' wait_until 20 is_ready 8
asked_ms=$(date +%s%3N)
kill $unread
check 'and ends by SIGTERM' wait_until 10 eval '! kill -0 $unread 2>/dev/null'
check 'after half a second for its last lines' test $(($(date +%s%3N) - asked_ms)) -ge 450

"$creto" bench --api "$gateway" --rate 200 --seconds 2 --json >load.json 2>/dev/null &
wait_until 20 eval '[ "$(metric 9 "creto_client_requests_total{result=\"answered\"}")" -gt 150 ]'
localnet kill 0
wait $!
check 'a load does not notice a killed node' equal "$(jq -c '[.final, .unknown]' load.json)" '[400,0]'
localnet kill 1 && localnet kill 2
check 'one node is too few' wait_until 20 eval '! is_ready 9'
localnet down
check 'a read without nodes' refuses 503 "$gateway/v1/status"
kill "${started[0]}"
check 'SIGTERM ends it' wait "${started[0]}"
