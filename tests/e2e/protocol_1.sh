#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a network of protocol 1 refuses what only protocol 2 has, and says so. Its keys never change, and its epochs
# end by rounds, too.
# Method: one node.
. "$(dirname "$0")/lib.sh"
export XDG_DATA_HOME=$home/data
ask() { "$creto" "$@" --api "$(url 0)" 2>&1; }
decide() { ask "$@" --key "$home/client.key"; }
post() { # post OPERATION: with a wrong signature, which a node finds out later
    field 0 '{chain: .genesis_id[:16], account: .genesis_id, client_id: .genesis_id[:32],
        valid_until_commit: (.commit_index + 1000), signature: {algorithm: "ML-DSA-44", hex: ("00" * 2420)},
        operations: ['"$1"']}' |
        curl -s --max-time 5 -H 'Content-Type: application/json' -d @- "$(url 0)/v1/transactions" |
        jq -c '[.status, .type]'
}
found() {
    "$creto" genesis new --chain c --protocol 1 --validator "$home/node0/validator.json" "$@" "$home/other.json"
}

must 'one node comes up' up 1 --protocol 1
check 'it has no settings' contains "$(ask settings)" 'settings need protocol 2'
check 'so its amounts are whole numbers' works decide transfer "$home/client.key" 1
check 'so the time of the next epoch is not guessed' contains "$(ask validator list)" 'comes first (epoch 2)'
check 'it refuses their operations' contains "$(decide decider set "$home/client.key")" \
    "needs a newer protocol than this chain has; see who is ready"
needs_protocol='[400,"urn:creto:problem:needs-protocol"]'
check 'with status 400' equal "$(post '{op: "settings", settings: {admission: 1}}')" "$needs_protocol"
condition='{"op":"check","key":"a","absent":true}'
check 'a check is refused before it is signed' fails_with 1 'protocol 1 (needs-protocol); nothing was signed' \
    decide tx submit - <<<"$condition"
check 'and by the node' equal "$(post "$condition")" "$needs_protocol"
check 'which goes on' works put 0 a b

localnet down
rm "$home/node0/keys/transport.key"
"$creto" keys new "$home/node0/keys/transport.key" --alg ml-dsa-65 >/dev/null 2>&1
check 'another transport key is refused' fails_with 2 'transport.key is not' "$creto" config check --home "$home/node0"

check 'a genesis has no economy' fails_with 2 'leave out --protocol 1' found --set economy=1
check 'epochs that end by time alone are refused' fails_with 2 'leave it out' found --epoch-ms 5000 --epoch-rounds 0
found --epoch-ms 5000 >/dev/null 2>&1
check 'the rounds follow from the time' equal "$(jq .parameters.epoch_rounds "$home/other.json")" 200
