#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: no part of a request is dropped, no client takes all of anything, and names and dates are checked everywhere.
# Method: one node and its gateway; curl, and raw connections of shares.py.
. "$(dirname "$0")/lib.sh"
shares=$(realpath "$(dirname "$0")/shares.py")
. "$(dirname "$0")/certificates.sh"
code_of() { curl --silent --max-time 20 --cacert tls.crt --output answer --write-out '%{http_code}' "$@"; }
start_gateway() {
    "$creto" gateway --listen "127.0.0.1:$((api_port + 9))" "$@" 2>gateway.log &
    started+=($!)
    wait_until 20 is_ready 9
}

# ---- a node without tokens ----
must 'a node comes up' up 1
must 'and its gateway' start_gateway --home .
put 0 shop1/invoice paid --pending pending >/dev/null
filters=$(printf 'prefix=shop%d/&type=put&' {1..8})
for server in "$(url 0)" "$(url 9)"; do
    check "$server: the 18th parameter counts" equal \
        "$(curl -s "$server/v1/events?${filters}limit=1&after=0.0" | jq '.events | length')" 1
    check 'the 33rd is refused' equal "$(code_of "$server/v1/state/k?$(printf 'a&%.0s' {1..33})")" 400
    check 'Last-Event-ID counts' equal \
        "$(curl -s -H 'Last-Event-ID: 0.0' "$server/v1/events?limit=1&ids=era" | jq -r '.events[0].id[-4:]')" .0.0
    check 'the key of the query counts' equal "$(curl -s "$server/v1/state/x?key=shop1/invoice" | jq -r .value)" paid
    check 'a health check by OPTIONS' equal "$(code_of -X OPTIONS "$server/readyz")" 200
    check 'a body is refused when it passes its limit' equal "$(python3 "$shares" chunks "${server##*:}" a b)" '413 413'
done
check 'a foreign host name reads nothing' equal "$(code_of -H 'Host: other.example' "$(url 0)/v1/state")" 421
check 'nor does a request without one' equal "$(code_of -H 'Host:' "$(url 0)/v1/state")" 400
check 'a gateway refuses another site' equal "$(code_of -H 'Sec-Fetch-Site: cross-site' "$(url 9)/v1/state")" 403
check 'and a length before its body' equal "$(code_of -H 'Content-Length: 9999999' -d x "$(url 9)/v1/trials")" 413
check 'it names the chain' contains "$(curl -si "$(url 9)/v1/status")" "Creto-Chain: $(field 0 '.genesis_id[:16]')"

exec {followers}< <(exec python3 "$shares" followers $((api_port + 9)) a b)
started+=($!)
read -r -u "$followers" _
has_asked() { [ "$(metric 9 'creto_client_requests_total{result="answered"}')" -ge 200 ]; }
must '200 followers wait at the gateway' wait_until 20 has_asked
check 'and one for them at the node' wait_until 20 eval '[ "$(metric 0 creto_api_streams)" = 1 ]'
check 'a write passes them' works put 9 shares/7/a v --pending pending --timeout 20
check 'and wakes its follower' equal "$(timeout 20 head -n 1 <&"$followers")" 200
kill "${started[@]}" 2>/dev/null

sed -i '/^hosts/d' node0/creto.conf && localnet restart 0
check 'an older folder serves any name' equal "$(code_of -H 'Host: other.example' "$(url 0)/v1/state")" 200
check 'with a warning' equal "$(grep -c any-host node0/node.log)" 1
localnet down

# ---- tokens ----
rm -rf node0 genesis.json localnet.json client.* pending
must 'a node with TLS comes up' up 1 --tls
check 'a token that cannot be printed is not kept' eval \
    '! "$creto" token new lost --right read --home node0 >/dev/full 2>/dev/null && ! grep -q lost node0/tokens'
tokens=()
for name in greedy other; do tokens+=("$("$creto" token new $name --right write --home node0 2>/dev/null)"); done
# Clients are told apart by a few bits of their hashes, so these two must not begin alike.
until awk 'seen[substr($3, 1, 2)]++ {exit 1}' <(grep -E '^(greedy|other) ' node0/tokens); do
    "$creto" token remove other --home node0 2>/dev/null
    tokens[1]=$("$creto" token new other --right write --home node0 2>/dev/null)
done
reload
check 'one token leaves a stream' equal "$(python3 "$shares" streams "$api_port" "${tokens[@]}")" '429 200'
check 'and memory for bodies' equal "$(python3 "$shares" uploads "$api_port" "${tokens[@]}")" '429 400'
must 'a gateway with the same tokens' start_gateway --home . --callers node0/tokens
check 'leaves that, too' equal "$(python3 "$shares" uploads $((api_port + 9)) "${tokens[@]}")" '429 400'

# ---- dates ----
certify issuer "${ecdsa[@]}" && cp tls.crt good.crt
expired issuer >>tls.crt && reload
check 'a chain with an expired issuer is not taken' grep -q 'reload-failed.*expired' node0/node.log
cp good.crt tls.crt
code_of --tls-max 1.2 "$base/livez" >/dev/null
check 'a refused handshake has its reason' wait_until 20 grep -q 'handshake-refused.*TLS 1.3' node0/node.log
certify app "${ecdsa[@]}" -CA issuer.crt -CAkey issuer.key
CRETO_API_CLIENT_CA=../issuer.crt localnet restart 0
printf 'GET /livez HTTP/1.0\r\n\r\n' |
    openssl s_client -quiet -connect "${base#*//}" -cert app.crt -key app.key -sess_out session >heard 2>/dev/null
check 'a client certificate gets no ticket that could outlive it' eval 'grep -q "200 OK" heard && [ ! -s session ]'
