#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: load balancers, monitors, proxies and libraries get from HTTP what its standard promises.
# Method: curl, and a comparison with what GET answers.
. "$(dirname "$0")/lib.sh"
export CRETO_API_CONNECTIONS_MAX=64 # three quarters of them may wait
must 'four nodes come up' up 4
base=$(url 0)
status_of() {
    curl --silent --max-time 10 --output "$home/answer" --dump-header "$home/head" --write-out '%{http_code}' "$@"
}
header() { tr -d '\r' <"$home/head" | sed -n "s/^$1: //Ip"; }

for path in /livez /readyz /startupz /metrics /v1/node/status /v1/commits /v1/state/none /v1/nothing; do
    check "HEAD $path is answered like GET" equal "$(status_of --head "$base$path")" "$(status_of "$base$path")"
done
connects() { curl --silent --max-time 10 --write-out 'connects:%{num_connects}\n' "$@" | sed -n 's/^connects://p'; }
check 'HEAD has no body: the connection goes on' equal "$(connects --head "$base/livez" "$base/livez" | xargs)" '1 0'

check 'a wrong method' equal "$(status_of -X DELETE "$base/v1/commits") $(header Allow)" '405 GET, HEAD'
check 'a wrong method of a path for POST' equal "$(status_of -X PUT "$base/v1/transactions") $(header Allow)" '405 POST'
check 'a wrong method of a path with both' equal \
    "$(status_of -X PUT "$base/v1/transactions/query") $(header Allow)" '405 GET, HEAD, POST'

# ---- bytes that are special ----
operations='[{"op":"put","key":"a","value":"of another key"},{"op":"put","key":"a\u0000b","value":"zero\u0000byte"}]'
submit_all() { "$creto" tx submit - --key "$home/client.key" --api "$base" >/dev/null <<<"$operations"; }
check 'a record whose key has a zero byte' submit_all
status_of "$base/v1/state/a%00b" >/dev/null
check 'is answered under this key' equal "$(jq -c '[.key, .value]' "$home/answer")" '["a\u0000b","zero\u0000byte"]'
check 'a key that is longer behind the zero byte' equal "$(status_of "$base/v1/state/a%00c")" 404
operations='[{"op":"put","key":"b/../a","value":"dots"},{"op":"put","key":"..","value":"only dots"}]'
check 'records whose keys look like relative paths' submit_all
check 'are read with encoded slashes' equal "$(fetch_from 0 '/v1/state{/b%2F..%2Fa,%2F..}' | jq -sc 'map(.key)')" \
    '["b/../a",".."]'
check 'a path with a zero byte at its end' equal "$(status_of "$base/livez%00")" 404
check 'an id with a zero byte at its end' equal "$(status_of "$base/v1/transactions/$(printf %064d 1)%00")" 400
check 'a number with a zero byte at its end' equal "$(status_of "$base/v1/commits?limit=1%00")" 400
check 'a path that is no UTF-8' equal "$(status_of "$base/%ff")" 404
check 'many cookies' equal "$(status_of --header "Cookie: a=$(printf %014000d 0)" "$base/livez")" 200
[ -n "${E2E_HTTP3:-}" ] ||
    check 'a whole URL, as proxies send it' equal "$(status_of --request-target "$base/livez?x=/v1" "$base")" 200

# ---- transactions: a signed one is in the file that the command keeps ----
halves() { for n in 2 3; do localnet "$1" $n; done; }
bytes() { printf %b "$(sed 's/../\\x&/g' <<<"$1")"; }
framed() { # framed HEX: with its length before it
    local count=$((${#1} / 2))
    bytes "$(printf '%02x%02x0000' $((count & 255)) $((count >> 8)))$1"
}
stall() { # stall ID: nothing is final now, not even the transaction in "batch". After 3 s node 0 takes no more.
    halves pause
    echo '{"op":"put","key":"k","value":"v"}' | "$creto" tx submit - --key "$home/client.key" --api "$base" \
        --id "$(printf %032x "$1")" --wait none --pending "$home/pending$1" >/dev/null &&
        framed "$(jq -r .transaction "$home/pending$1"/*)" >"$home/batch"
}
go_on() { halves resume && works put 0 k v --wait final; }
check 'a transaction is received' stall 1
seconds() { # seconds HEADER...: how long the node waits for the result
    local headers=() one
    for one; do headers+=(--header "$one"); done
    curl --silent --max-time 20 --output /dev/null --write-out '%{http_code} %{time_total}' "${headers[@]}" \
        --header 'Content-Type: application/octet-stream' --data-binary @"$home/batch" "$base/v1/transactions"
}
waits() { [[ $(seconds "$@") =~ ^'202 '[1-9] ]]; }
check 'without a preference there is no wait' eval '! waits "X-Nothing: wait=1"'
check 'Prefer: wait' waits 'Prefer: wait=1'
check 'Prefer in several headers, quoted, in capital letters' \
    waits 'Prefer: respond-async; x="wait=0, wait=0"' 'PREFER: Wait="1"'
check 'the network goes on' go_on
check 'and stalls again' stall 2
refused() { metric 0 'creto_api_requests_total{code="4xx"}'; }
before=$(refused)
for ((i = 0; i < 60; i++)); do # clients that want to wait for a minute and leave at once
    exec {fd}<>"/dev/tcp/127.0.0.1/$api_port"
    printf 'POST /v1/transactions HTTP/1.1\r\nHost: localhost\r\nPrefer: wait=60\r\nContent-Length: %d\r\n' \
        "$(stat -c %s "$home/batch")" >&"$fd"
    { printf 'Content-Type: application/octet-stream\r\n\r\n' && cat "$home/batch"; } >&"$fd"
    exec {fd}>&-
done
check 'more requests wait than may' wait_until 10 eval '[ "$(refused)" -gt "$before" ]'
check 'clients that have left keep no other out' wait_until 10 eval 'get 0 /v1/node/status >/dev/null'
check 'the network goes on again' go_on
account=$("$creto" account --key "$home/client.key" --api "$base" --json | jq -r .id)
jq --arg hex "$(printf '%04840d' 0)" --arg account "$account" \
    '{chain: .genesis_id[:16], account: $account, client_id: "00112233445566778899aabbccddeeff",
      valid_until_commit: (.commit_index + 1000), operations: [{op: "put", key: "k", value: "v"}],
      signature: {algorithm: "ML-DSA-44", hex: $hex}}' <<<"$(get 0 /v1/node/status)" >"$home/tx.json"
check 'a wrong signature' equal \
    "$(status_of --header 'Content-Type: application/json' -d @"$home/tx.json" "$base/v1/transactions")" 401
check 'says how one is authorised' contains "$(header WWW-Authenticate)" Creto

# ---- metrics: all lines of a metric stand together, behind its TYPE ----
interrupted() { # names that come again after others
    awk '/^#/ {name = $3} !/^#/ {name = $1; sub(/\{.*/, "", name); sub(/_(bucket|sum|count)$/, "", name)}
        name != last && seen[name]++ {print name} {last = name}'
}
get 0 /metrics >"$home/metrics"
check 'there are metrics' grep -q '^creto_commit_index ' "$home/metrics"
check 'none is interrupted by another' equal "$(interrupted <"$home/metrics")" ''
check 'each has one type' equal "$(grep '^# TYPE' "$home/metrics" | sort | uniq -d)" ''

# ---- errors of the command are JSON, too ----
failure() { # failure CODE COMMAND...: one object with a text and the exit code
    local expected=$1 out
    shift
    out=$("$creto" "$@" 2>/dev/null)
    equal "$? $(jq -c '[(.error | length > 3), .exit_code]' <<<"$out")" "$expected [true,$expected]"
}
check 'no such record' failure 3 get none --api "$base" --json
check 'no node' failure 5 get none --api http://127.0.0.1:1 --json
check 'an unknown option' failure 2 status --jsn --json
check 'an unknown command' failure 2 frobnicate --json
check 'a missing file' failure 3 genesis show "$home/missing" --json
check 'a message that is no UTF-8' failure 3 genesis show "$home/"$'\xff' --json
closed() { "$creto" keys new "$home/closed.key" >&- 2>&-; }
check 'a command without standard output and error makes a key' closed
check 'that is whole' eval '"$creto" keys show "$home/closed.key" >/dev/null'
check 'without --json, stdout stays empty' equal "$("$creto" get none --api "$base" 2>/dev/null)" ''
