#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: TLS, tokens and client certificates admit whom they should, also after SIGHUP (docs/guides/tls.md).
# Method: one node; curl, the command, and a connection of openssl that stays open.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/certificates.sh"
trap '' PIPE
must 'a node with TLS comes up' up 1 --tls
code_of() { curl --silent --max-time 20 --cacert tls.crt --output answer --write-out '%{http_code}' "$@"; }
problem() { echo "$(code_of "$@") $(jq -r '.type[18:] + " " + .outcome' answer)"; }
token=$("$creto" token new reader --right read --home node0 2>/dev/null)
echo "Authorization: Bearer $token" >reader
(umask 077 && echo "$base $token" >reader.tokens)
figure() { curl --silent -H @node0/client.header "$(url 0)/metrics" | awk -v name="$1" '$1 == name {print $2}'; }

# ---- tokens ----
check 'an unknown token' equal "$(problem -H 'Authorization: Bearer 0' "$base/v1/status")" '401 unauthorized unknown'
must 'SIGHUP reads a new one' reload
check 'the file has its SHA-256' grep -qx "reader read $(printf %s "$token" | sha256sum | cut -c -64)" node0/tokens
for port in "$base" "$(url 0)"; do
    check "$port: health needs no token" equal "$(code_of "$port/livez") $(code_of "$port/readyz")" '200 200'
    for path in /metrics /v1/state/livez /nothing /livez%00; do
        check "$path needs one" equal "$(code_of "$port$path")" 401
    done
    check 'a reader reads' equal "$(code_of -H @reader "$port/v1/status")" 200
    check 'but does not write' equal "$(problem -H @reader -d x "$port/v1/%74ransactions")" '403 forbidden unknown'
done
check 'a hash is no token' equal \
    "$(sed -n 's/^reader read/Authorization: Bearer/p' node0/tokens | code_of -H @- "$base/v1/status")" 401
check 'the refusal comes before the body' equal "$(code_of -H 'Content-Length: 999' -d x "$base/v1/transactions")" 401
check '--home reads by the own token' works "$creto" status --home node0
write() { "$creto" put k v --key client.key --pending pending --api "$base" --ca-file tls.crt "$@"; }
check 'a command without a token' fails_with 6 --token-file write
check 'a command with too few rights' fails_with 6 'may only read' write --token-file reader.tokens
check 'an earlier run may have sent it' fails_with 6 'not known yet' write --token-file reader.tokens
refused=$("$creto" put other v --key client.key --pending pending --home node0 2>&1)
check 'a first attempt that is refused has no open outcome' contains "$refused" 'no node has accepted'
check 'and gets advice on tokens' contains "$refused" 'token new NAME --right write'
check 'keeps its transaction for the next run' fails_with 0 'an earlier run' write --token-file client.tokens
check 'a token in place of its file is not shown' eval '! write --token-file "$token" 2>&1 | grep -q "$token"'
check 'a file without this node' fails_with 3 'has no line' "$creto" get none --home node0 --token-file reader.tokens
check 'status says what to do' fails_with 6 --token-file "$creto" status --api "$(url 0)"
"$creto" key new new.key >/dev/null
check 'so does a registration' fails_with 6 --token-file \
    "$creto" put n v --register --key new.key --pending pending --home node0
check 'a name is used once' fails_with 7 'there is a token' "$creto" token new reader --right write --home node0

# ---- TLS ----
check 'no TLS 1.2' equal "$(code_of --tls-max 1.2 "$base/livez")" 000
check 'plain HTTP is told so' fails_with 1 'https://' "$creto" get k --api "${base/s/}"
check 'an unknown authority' fails_with 6 'self-signed' "$creto" get k --api "$base"
check 'gets advice on that alone' fails_with 6 'CA certificate with --ca-file' "$creto" get k --api "$base"
connect() { # connect [OPTION...]: a connection for `ask`
    : >heard
    exec {line}> >(exec openssl s_client -quiet -connect "${base#*//}" "$@" >>heard 2>/dev/null)
    started+=($!) talker=$!
}
ask() { # ask HEADER-FILE: prints the status, or nothing if the connection ends
    : >heard
    printf 'GET /v1/status HTTP/1.1\r\n%s\r\n\r\n' "$(<"$1")" >&"$line"
    wait_until 20 eval "grep -q '}\$' heard || ! ps -o stat= -p $talker | grep -qv Z"
    awk '/^HTTP/ {print $2}' heard
}
connect
check 'an open connection' equal "$(ask reader)" 200
certify next rsa:2048 && cp next.key tls.key && "$creto" token remove reader --home node0 2>/dev/null && reload
check 'a key that does not fit is reported' grep -q 'reload-failed.*does not fit' node0/node.log
check 'and all old files stay' equal "$(code_of -H @reader "$base/v1/status") $(figure creto_api_reload_failed)" '200 1'
check 'config check finds it' fails_with 2 'does not fit' "$creto" config check --home node0
exec {slow}<>"/dev/tcp/127.0.0.1/$api_port"
printf 'POST /v1/trials HTTP/1.1\r\n%s\r\nContent-Length: 1\r\n\r\n' "$(<reader)" >&"$slow"
cp next.crt tls.crt && reload
printf x >&"$slow"
check 'a body does not outlast its token' contains "$(head -n 1 <&"$slow")" 401
check 'a renewed certificate is used' equal "$(code_of "$base/livez") $(figure creto_api_reload_failed)" '200 0'
check 'with its expiry' equal $((($(figure creto_api_certificate_expiry_seconds) + 1800) / 3600)) 48
check 'the connection stays, but not the removed token' equal "$(ask reader) $(ask node0/client.header)" '401 200'
check 'a certificate of another host' fails_with 6 mismatch \
    "$creto" get k --ca-file tls.crt --api "${base/127.0.0.1/localhost}"
expired next >expired.crt && mv expired.crt tls.crt && reload
check 'an expired one is not taken' equal \
    "$(code_of --cacert next.crt "$base/livez") $(figure creto_api_reload_failed)" '200 1'
cp next.crt tls.crt
check 'a change is noticed without a signal' wait_until 20 eval '[ "$(figure creto_api_reload_failed)" = 0 ]'
valid_in next 86400 >early.crt && mv early.crt tls.crt && reload
check 'one of tomorrow is not taken' equal \
    "$(code_of --cacert next.crt "$base/livez") $(figure creto_api_reload_failed)" '200 1'
check 'config check warns of it' fails_with 0 'not valid yet' "$creto" config check --home node0
valid_in next 3 >early.crt && mv early.crt tls.crt && reload
lasts_a_week() { [ "$(figure creto_api_certificate_expiry_seconds)" -gt 604800 ]; }
check 'an early one is taken once it is valid' wait_until 20 lasts_a_week
cp next.crt tls.crt
check 'no log or metric has a token' eval \
    '! curl --silent -H @node0/client.header "$(url 0)/metrics" | cat - node0/node.log | grep -q "$token"'

# ---- starts that are refused ----
localnet down
start() { timeout 20 "$creto" start --home node0 "$@"; }
chmod o+r tls.key
check 'a key that others can read' fails_with 2 'other users' start
chmod o= tls.key
check 'a file of tokens that is missing' fails_with 2 'api.tokens' start --set api.tokens=none
check 'or wrong' fails_with 2 'reader.tokens:1: expected NAME' start --set api.tokens=../reader.tokens
check 'an authority without TLS' fails_with 2 'api.tls' start --set api.client_ca=../tls.crt --set api.tls=

# ---- client certificates ----
certify clients "${ecdsa[@]}" && certify stranger "${ecdsa[@]}"
certify app "${ecdsa[@]}" -CA clients.crt -CAkey clients.key && cat app.crt >>app.key
CRETO_API_CLIENT_CA=../clients.crt must 'a node that asks for certificates' up 1
check 'a client with one' works write --token-file client.tokens --cert-file app.key
check 'without one' fails_with 6 'certificate required' write --token-file client.tokens
check 'the advice names the option' fails_with 6 'accepts with --cert-file' write --token-file client.tokens
check 'of another authority' equal "$(code_of --cert stranger.crt --key stranger.key "$base/livez")" 000
check 'HTTP/3 is no way around' fails_with 5 refused "$creto" bench --home . --genesis genesis.json --transport http3
connect -cert app.key
ask node0/client.header >/dev/null && reload
check 'SIGHUP keeps its connection' equal "$(ask node0/client.header)" 200
cp stranger.crt clients.crt && reload
check 'unless its authority is removed' equal "$(ask node0/client.header)" ''
