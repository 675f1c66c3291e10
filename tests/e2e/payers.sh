#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: `creto bench` pays among more accounts than a node has prepared keys for, and funds each account once.
. "$(dirname "$0")/lib.sh"
pay() { "$creto" bench --api "$(url 0)" --key "$home/client.key" --rate max --txs 200 --seconds 60 --json "$@"; }
balance() { get 0 "/v1/accounts/$("$creto" key show "$home/client.key" --json | jq -r .account)" | jq .balance; }

export CRETO_NODE_KEY_CACHE_BYTES=400KiB CRETO_NODE_WORKERS=3
must 'a node comes up' up 1 --set economy=1,fee_transaction=7
check 'payers need a key' fails_with 2 'needs --key' "$creto" bench --api "$(url 0)" --payers 9
check 'and are not signed live' fails_with 2 'leave out' pay --payers 9 --sign-live
check 'too little money is reported' fails_with 1 'could not be funded' pay --payers 9 --payer-funds 1000000000000
before=$(balance)
check 'the next run goes on' equal "$(pay --payers 40 --payer-funds 1000 | jq .final)" 200
check 'single requests are final' equal "$(pay --payers 50 --payer-funds 1000 --batch 1 | jq .final)" 200
check 'each payer was funded once' equal $((before - $(balance))) $((50 * 1000 + 2 * 7))
check 'the cache is full at its limit' wait_until 20 eval '[ "$(metric 0 creto_client_keys)" = 16 ]'
result=$(pay --payers 60 --payer-funds 100000 --ops-per-tx 20)
check 'a transaction has several payments, also to earlier payers' \
    equal "$(jq -c '[.final, .rejected, .ops_per_tx]' <<<"$result")" '[200,0,20]'
