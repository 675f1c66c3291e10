#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: the history outlives the log, every disk, a flipped bit and a lying peer, and gives the same answers.
# Method: four nodes keep as little log as they can. The answers of the first seconds are compared after each loss.
. "$(dirname "$0")/lib.sh"
idle_ms=20
export CRETO_STORAGE_SNAPSHOT_SECONDS=1 CRETO_STORAGE_LOG_BYTES=0
logged() { grep -q "event=$2 ${3:-}" "$home/node$1/node.log"; } # logged NODE EVENT [TEXT]
have_pruned() { # under load, because only whole segments go
    "$creto" bench --api "$(urls 0 1)" --clients 2 --ops-per-tx 16 --op-bytes 4000 --keys 20 \
        --rate 100 --seconds 1 &>/dev/null
    for n; do [ "$(metric "$n" creto_first_commit)" -gt "$last" ] || return; done
}
answers() {
    local path
    for path in "transactions/$id" "transactions/$id/contents" history/invoice "state/invoice?at=$first" \
        "state?cursor=$first..." "accounts/$account/transactions" "commits?from=1&limit=$last" \
        "commits?from=$first&limit=1&transactions=1" "events?after=$((first - 1))&limit=1"; do
        get "$1" "/v1/$path" || echo "{\"failed\":\"$path\"}"
    done | jq -cS 'del(.commits[]? | .leader_round, .leaders) | del(.next, .more)'
}
is_same() { [ "$(answers "$1")" = "$expected" ]; }
has_all() { wait_until 40 is_same "$1" || { diff <(answers "$1") - <<<"$expected" | cut -c 1-300; false; }; }

must 'four nodes come up' up 4 --epoch-rounds 60
read -r id first < <(put 0 invoice 'still open' --wait final | jq -r '"\(.id) \(.commit_index)"')
last=$(put 0 invoice paid --wait final | jq .commit_index)
account=$(get 0 "/v1/transactions/$id/contents" | jq -r .account)
must 'the log answers everything' wait_until 20 eval 'expected=$(answers 0) && [[ $expected != *failed* ]]'
must 'all prune these commits' wait_until 90 have_pruned 0 1 2 3
check 'the answers stay the same' has_all 0

for n in 0 1 2 3; do
    localnet kill $n
    rm -r "$home/node$n/data" "$home/node$n/keys/guard"
    localnet restart $n
    must "node $n with a new disk gets them back" eval "has_all $n && wait_until 40 is_ready $n"
done
check 'all have the whole history' equal "$(each /v1/node/status 0 1 2 3 | jq -sc 'map(.first_commit)')" '[1,1,1,1]'
"$creto" trust new --out "$home/trust.json" --home "$home" >/dev/null
check 'and its receipts' works "$creto" tx receipt "$id" --trust "$home/trust.json" --api "$(url 0)"

piece=$(grep -l 'still open' "$home"/node0/data/history/*.piece)
printf S | dd of="$piece" bs=1 seek="$(grep -abo 'still open' "$piece" | cut -d : -f 1)" conv=notrunc status=none
check 'a flipped bit gives no answer' equal "$(curl -s "$(url 0)/v1/transactions/$id/contents" | jq .status)" 503
check 'and is repaired' eval 'has_all 0 && wait_until 10 logged 0 history-repaired'
check 'to the byte' cmp "$piece" "${piece/node0/node1}"

localnet kill 3
BYZ_STRATEGY=range-chain "$CRETO_BIN_DIR/creto-byz" start --home "$home/node3" 2>>"$home/node3/node.log" &
started+=($!)
must 'a liar is ready' wait_until 20 is_ready 3
localnet kill 1
rm -r "$home/node1/data/history"
localnet pause 0 && localnet pause 2
localnet restart 1 &
check 'a node without its history names the liar' wait_until 30 logged 1 forged-history validator=node3
localnet resume 0 && localnet resume 2
wait $!
check 'and gets it from the others' has_all 1
check 'no other node is accused' equal "$(cat "$home"/node?/node.log | grep forged-history | grep -vc node3)" 0

localnet kill 2
CRETO_STORAGE_KEEP_BYTES=0 localnet restart 2
check 'a node forgets if its operator says so' wait_until 20 eval '[ "$(field 2 .first_commit)" -gt "$last" ]'
check 'and says so' equal "$(curl -s "$(url 2)/v1/commits?from=1" | jq .status)" 410
check 'also to followers' equal "$(curl -s -m 9 "$(url 2)/v1/events?after=0" | jq .status)" 410

# A link needs the summary of an epoch with its certificate.
summary_at() { get "$1" '/v1/epochs/2?full=1' | jq -er .summary; }
last=$(get 0 /v1/epochs/3 | jq .commit_index)
must 'it forgets the first epochs' \
    wait_until 90 eval '[ "$(field 2 .first_commit)" -gt "$last" ] || { have_pruned; false; }'
localnet kill 2
CRETO_STORAGE_KEEP_BYTES=0 localnet restart 2
check 'but keeps their summaries' equal "$(summary_at 2 || echo none)" "$(summary_at 0)"
