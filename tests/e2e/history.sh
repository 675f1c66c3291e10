#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a user finds every version of a record, also after a restart and at a node that had no index before.
# Method: one record in several versions; nodes that are killed, and one whose index is switched off for a while.
. "$(dirname "$0")/lib.sh"
must 'four nodes come up' up 4

submit() { "$creto" tx submit - --key "$home/client.key" --api "$(url 0)" --json | jq -r .commit_index; }
first=$(put 0 'invoice/42 %' open | jq -r .commit_index)
second=$(put 0 'invoice/42 %' $'pa\e[1m"id' | jq -r .commit_index)
third=$(submit <<<'{"op":"delete","key":"invoice/42 %"}')
fourth=$(submit <<<'[{"op":"put","key":"invoice/42 %","value":"not last"},
    {"op":"put","key":"invoice/42 %","value":{"hex":"00ff"}}]')
expected="$fourth:{\"hex\":\"00ff\"} $third:deleted $second:\"pa\\u001b[1m\\\"id\" $first:\"open\" "
versions() { # versions NODE [OPTION...]
    "$creto" history 'invoice/42 %' --api "$(url "$1")" --json "${@:2}" |
        jq -r '"\(.version):\(if .deleted then "deleted" else .value | tojson end)"' | tr '\n' ' '
}
reached_all() { for n in 0 1 2 3; do reached $n "$fourth" || return 1; done; }
check 'all nodes have the last commit' wait_until 10 reached_all
check 'all versions, the newest first' equal "$(versions 0)" "$expected"
check 'the same at another node' equal "$(versions 2)" "$expected"
check 'only two' equal "$(versions 1 --limit 2)" "$(cut -d' ' -f1,2 <<<"$expected") "
page=$(get 0 '/v1/history/invoice/42%20%25?limit=3')
next=$(jq -r .next <<<"$page")
page=$(get 1 "/v1/history/invoice/42%20%25?limit=3&cursor=$next")
check 'a page names the next one' equal "$(jq -c '[.versions[].version, .next]' <<<"$page")" "[$first,null]"
check 'special characters do not reach the terminal' eval \
    '! "$creto" history "invoice/42 %" --api "$(url 0)" | grep -q $'"'"'\e'"'"
status_of() { curl --silent --max-time 5 --output /dev/null --write-out '%{http_code}' "$(url 0)$1"; }
check 'a key that was never written' equal "$(status_of /v1/history/none)" 404
check 'a node that is behind leaves no version out' \
    equal "$(status_of '/v1/history/invoice/42%20%25?cursor=99999999')" 404
for query in limit=0 limit=1001 limit=1x cursor=x cursor=0 other=1 'limit=1&limit=1'; do
    check "refused: $query" equal "$(status_of "/v1/history/none?$query")" 400
done

# ---- the state after a commit, lists ----
at() { "$creto" get 'invoice/42 %' --at "$1" --api "$(url 1)" 2>&1; }
check 'a record as it was' equal "$(at "$first")" open
check 'before it was written' contains "$(at $((first - 1)))" 'there was no record'
check 'after it was deleted' contains "$(at "$third")" 'there was no record'
check 'after a commit that is not there yet' contains "$(at 99999999)" 'not executed here yet'
last=$(submit <<<'[{"op":"put","key":"invoice/43","value":"x"},{"op":"put","key":"invoice/5","value":"y"},
    {"op":"put","key":"order/1","value":"z"}]')
check 'another node has it' wait_until 10 reached 3 "$last"
keys() { "$creto" list "$@" --api "$(url 3)" --json | jq -r .key | tr '\n' ' '; }
check 'records by prefix' equal "$(keys invoice/4)" 'invoice/42 % invoice/43 '
check 'all records, three at most' equal "$(keys --limit 3)" 'invoice/42 % invoice/43 invoice/5 '
account=$("$creto" account --key "$home/client.key" --api "$(url 0)" --json | jq -r .id)
check 'records by owner' equal "$(keys order --owner "$account")" 'order/1 '
check 'records of nobody' equal "$(keys --owner "$(printf %064d 1)")" ''
page=$(get 0 '/v1/state?prefix=invoice/&limit=1')
submit <<<'[{"op":"put","key":"invoice/43","value":"changed"},{"op":"delete","key":"invoice/5"}]' >/dev/null
page=$(get 0 "/v1/state?limit=5&cursor=$(jq -r .next <<<"$page")")
check 'later pages show the same state' equal "$(jq -c '[.records[] | .key, .value], .next' <<<"$page" | xargs)" \
    '[invoice/43,x,invoice/5,y] null'
check 'transactions of an account' equal "$("$creto" tx list "$account" --api "$(url 0)" --json |
    jq -r .commit_index | tail -n 5 | tr '\n' ' ')" "$last $fourth $third $second $first "
check 'and no transaction' equal "$(status_of "/v1/accounts/$account/transactions?cursor=99999999.0")" 404
for path in '/v1/state?cursor=1.2' '/v1/state?owner=x' '/v1/state?cursor=1...&prefix=a' '/v1/state/a?at=x' \
    "/v1/accounts/$account/transactions?cursor=5" /v1/accounts/5/transactions; do
    check "refused: $path" equal "$(status_of "$path")" 400
done

# ---- times, and the contents of transactions ----
answer=$(put 0 dated 'a value')
id=$(jq -r .id <<<"$answer") commit=$(jq -r .commit_index <<<"$answer")
time=$(get 0 "/v1/commits?from=$commit&limit=1" | jq '.commits[0].timestamp_ms')
must 'a commit has a time' test "$time" -gt 0
for path in "transactions/$id" "transactions/$id/contents" state/dated "state/dated?at=$commit" state?prefix=dated \
    history/dated "accounts/$account/transactions?limit=1"; do
    check "that time is in $path" contains "$(get 0 "/v1/$path")" "\"timestamp_ms\":$time"
done
contents=$(get 0 "/v1/transactions/$id/contents")
check 'the contents name sender and operations' equal "$(jq -c '[.account, .transaction.operations]' <<<"$contents")" \
    "[\"$account\",[{\"op\":\"put\",\"key\":\"dated\",\"value\":\"a value\"}]]"
again=$(jq .transaction <<<"$contents" |
    curl --silent --header 'Content-Type: application/json' --data-binary @- "$(url 0)/v1/transactions")
check 'sent again, they are the same transaction' equal "$(jq -r '"\(.id) \(.timestamp_ms)"' <<<"$again")" "$id $time"
check 'an unknown one has no contents' equal "$(status_of "/v1/transactions/$(printf %064d 1)/contents")" 404
check 'refused: contents without an id' equal "$(status_of /v1/transactions/12/contents)" 400

# ---- nodes that start again ----
localnet kill 1
localnet restart 1
check 'a killed node has all versions' wait_until 20 eval '[ "$(versions 1 2>/dev/null)" = "$expected" ]'
localnet kill 2
CRETO_STORAGE_INDEX=none localnet restart 2
cannot_tell() { fails_with 5 'answers 404' "$creto" "$@" --api "$(url 2)"; }
check 'a node without an index cannot tell a history' wait_until 20 eval 'cannot_tell history "invoice/42 %" >/dev/null'
check 'nor list records' cannot_tell list invoice/
check 'or transactions' cannot_tell tx list "$home/client.key"
for i in 1 2 3 4 5; do # several vertices of a commit have transactions
    for n in 0 1 3; do put $n "p/$i$n" "value $i$n" >/dev/null & done
    wait
done
fifth=$(put 0 'invoice/42 %' closed | jq -r .commit_index)
expected="$fifth:\"closed\" $expected"
check 'it goes on without an index' wait_until 20 reached 2 "$fifth"
localnet restart 2
check 'the next start adds what is missing' wait_until 20 eval '[ "$(versions 2 2>/dev/null)" = "$expected" ]'
written=$(for i in 1 2 3 4 5; do for n in 0 1 3; do echo "p/$i$n value $i$n"; done; done)
for n in 0 2; do
    found=$(get $n "/v1/history/p/{1,2,3,4,5}{0,1,3}" | jq -r '"\(.key) \(.versions[].value)"')
    check "node $n finds transactions of all vertices" equal "$found" "$written"
    ids=$(get $n "/v1/history/p/{1,2,3,4,5}{0,1,3}" | jq -r '.versions[].transaction' | paste -sd,)
    found=$(get $n "/v1/transactions/{$ids}/contents" | jq -r '.transaction.operations[] | "\(.key) \(.value)"')
    check 'and their contents' equal "$found" "$written"
done

# ---- another log under the same index: the places in its rows are wrong ----
data=$home/node2/data
has_versions() { [ "$(versions 2 2>/dev/null)" = "$expected" ]; }
save_and_kill() { localnet restart 2 && localnet kill 2; } # a clean stop writes the index
save_and_kill
rm -r "$data/log"
CRETO_STORAGE_INDEX=none localnet restart 2
check 'a node without an index fetches its log again' wait_until 20 reached 2 "$fifth"
localnet restart 2
check 'and then has all versions' wait_until 20 has_versions
save_and_kill
localnet restart 0 # saves its state
"$creto" backup create "$home/backup" --home "$home/node0" >/dev/null
rm -rf "$data"/{log,state,epochs}
check 'the backup of another node is restored' \
    eval '"$creto" backup restore "$home/backup" --home "$home/node2" >/dev/null'
localnet restart 2
check 'and then it has all versions' wait_until 20 has_versions
