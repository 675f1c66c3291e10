#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: under load every counted transaction is in the log of every node, and all nodes agree.
# Method: `creto bench` against four nodes, which compares each transaction at each node at its end.
. "$(dirname "$0")/lib.sh"
must 'four nodes come up' up 4
check 'every node is ready' eval 'is_ready 0 && is_ready 1 && is_ready 2 && is_ready 3'
live=$("$creto" bench --api "$(urls 0 1 2 3)" --clients 2 --ops-per-tx 8 --keys 6 --rate max --in-flight 4 --txs 100 \
    --seconds 60 --sign-live --json)
check 'live signers go on while transactions become final' equal "$(jq .final <<<"$live")" 100
check '--keys limits the records' \
    wait_until 20 eval '[ "$(get 0 /v1/state?prefix=bench/ | jq ".records | length")" = 6 ]'
for keys in 1 10G 1001M -5 M; do
    check "--keys $keys is refused" contains "$("$creto" bench --api "$(url 0)" --keys=$keys 2>&1)" 'is not a number'
done
bench=$("$creto" bench --api "$(urls 0 1 2 3)" --clients 4 --ops-per-tx 4 --op-bytes 64 --rate 100 --seconds 5 --json)
check 'the benchmark finds every transaction at every node' equal $? 0
check 'all submitted transactions are final' equal "$(jq '.submitted - .final' <<<"$bench")" 0
check 'nothing was rejected or left unknown' equal "$(jq '.rejected + .unknown' <<<"$bench")" 0
check 'it submitted what it was asked to' eval '[ "$(jq .submitted <<<"$bench")" -ge 450 ]'
check 'all nodes agree' agree 0 1 2 3
put 0 greeting hello --wait final >/dev/null
check 'a record reads back at the node that was asked' \
    equal "$("$creto" get greeting --api "$(url 0)" --json | jq -r .value)" hello
check 'a client signature was verified' eval '[ "$(get 0 /metrics | grep -c "result=\"valid\"")" = 1 ]'
root=$(dirname "$0")/../..
check 'the docs have every metric, and no other' diff <(get 0 /metrics | awk '/^# TYPE/ {print $3}' | sort -u) \
    <(grep '^| `creto_' "$root/docs/reference/metrics.md" | grep -o 'creto_[a-z0-9_]*' | sort -u)
check 'SIGTERM ends the network' localnet down
check 'the nodes left with exit code 0' eval '[ "$(grep -l "event=stopped" "$home"/node*/node.log | wc -l)" = 4 ]'
