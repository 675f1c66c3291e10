#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: an auditor's commands prove what is true and nothing else, and users' text stays text.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
export XDG_STATE_HOME=$home
at() { "$creto" "$@" --home "$home"; }
verify() { "$creto-verify" "$@" --trust trust.json; }
status_of() { curl --silent --output /dev/null --write-out '%{http_code}' --max-time 10 "$(url 0)$1"; }
is_plain() { [ -n "$1" ] && ! LC_ALL=C grep -qaP '[\x00-\x1f\x7f]|\xe2\x80\xae|\xc2\x9b|^id: 9\.9$' <<<"$1"; }

CRETO_API_ORIGINS=https://app.example must 'four nodes come up' up 4
must 'a trust file' works at trust new
check 'is not overwritten' fails_with 7 exists at trust new
get 0 /tlog/checkpoint >last-head
nasty=$(printf '"<b>\n\nid: 9.9\n\r\033[2J\342\200\256\302\233=1+1')
id=$(at put "$nasty" "$nasty" --receipt put.r --trust trust.json --json | jq -r .id)
check 'a receipt has the text' equal "$(verify put.r --json | jq -r '.operations[0].value')" "$nasty"
check 'it stays text there' is_plain "$(verify put.r)"
check 'in a stream' is_plain "$(curl -sN --max-time 2 "$(url 0)/v1/events?after=0.0")"
check 'in watch' is_plain "$(at watch --after 0.0 --limit 1)"
check 'in an export' is_plain "$(at export)"
check 'a rejection has a receipt' fails_with 1 no-such-key at delete none --receipt rejected.r
check 'which says so' contains "$(verify rejected.r)" 'WITHOUT EFFECT'
check 'an existing file stops the command' fails_with 7 exists at put never sent --receipt put.r
check 'before it sends' contains "$(at proof get never --receipt never.r --trust trust.json)" absent
check 'too few signers' fails_with 5 quorum verify <(head -n -1 put.r)
check 'a cut receipt' fails_with 4 signatures verify <(head -c -9 put.r)
check 'a receipt from Windows' works verify <(sed 's/$/\r/' put.r | iconv -f utf-8 -t utf-16)
check 'one of a witness' works verify <(cat put.r && echo '— witness.example AAAA')
check 'it proves what is expected' works verify put.r --expect "id=$id" --expect "key=$nasty" --expect age=600
check 'and nothing else' fails_with 1 'this record' verify put.r --expect "key=$nasty" --expect value=other
check 'a rejection is not expected' fails_with 1 rejected verify rejected.r --expect age=600
check 'an unset variable expects nothing' fails_with 2 'id must be' verify put.r --expect id=
check 'two values for one name' fails_with 2 twice verify put.r --expect age=1 --expect age=600
at transfer client.key 1050 --receipt paid.r >/dev/null
check 'an amount has its unit' contains "$(verify paid.r)" 'amount=1050 units'
check 'a huge file' fails_with 2 large verify <(head -c 5000000 /dev/zero)
jq -n '[range(20) | {op: "put", key: "large/\(.)", value: ("x" * 4000)}]' >large.json
check 'a large transaction' works at tx submit large.json --receipt large.r
check 'needs its file' fails_with 2 --transaction verify large.r
check 'which is not empty' fails_with 2 --transaction verify large.r --transaction /dev/null
check 'and verifies with it' works verify large.r --transaction large.r.tx
check 'also with a signature' works verify large.r --transaction <(cat large.r.tx && printf '\1\x74\x09%2420s' '')
check 'which fits no other receipt' fails_with 4 contents verify put.r --transaction large.r.tx
check 'its event is whole' cmp large.json \
    <(curl -sN --max-time 3 "$(url 0)/v1/events?after=0&prefix=large" | sed -n 's/^data: //p' | jq .operations)

events() { # a page may end early
    local page='{"next":"0","more":true}'
    while jq -e .more <<<"$page" >/dev/null; do
        page=$(get 0 "/v1/events?limit=9&after=$(jq -r .next <<<"$page")&$1") || return
        jq .events[].id <<<"$page"
    done | wc -l
}
check 'filters' equal "$(events type=put) $(events type=delete) $(events 'type=delete&result=all')" '2 0 1'
check 'by account' equal "$(events "account=$(verify put.r --json | jq -r .account)") $(events "account=$id")" '3 0'
for query in after=x after=1.2.3 type=nothing account=00 limit=0 other=1 type=put,put,put,put,put,put,put,put,put; do
    check "$query is refused" equal "$(status_of "/v1/events?$query")" 400
done
allowed() { curl -sI -H "Origin: $1" "$(url 0)/v1/status" | grep -ci allow-origin; }
check 'only named sites may call' equal "$(allowed https://app.example) $(allowed https://app.example.org)" '1 0'
check 'the log has only grown' works at tlog check --trust trust.json --state last-head
sed '2s/.*/2/' last-head >other-head
check 'another history is found' fails_with 4 evidence at tlog check --trust trust.json --state other-head

echo 'a contract' >contract
"$creto" key new other.key >/dev/null
check 'a rejected file' fails_with 1 not-owner at file add contract large/1 --key other.key --register
check 'can be added elsewhere' works at file add contract contracts/1
check_file() { "$creto" file check contract --trust trust.json "$@"; }
check 'OpenSSL gets the same value' equal \
    "$(check_file --json | jq -r '.operations[0].value | fromjson["hmac-sha256"]') *contract" \
    "$(openssl dgst -sha256 -mac HMAC -macopt "hexkey:$(jq -r .hmac_key contract.creto)" -r contract)"
printf %s "$(sed 's/$/\r/' contract.tlog-proof)" >mailed.r
check 'its receipt survives mail' works check_file --receipt mailed.r
check 'another receipt does not prove it' fails_with 4 'does not show' check_file --receipt put.r
echo more >>contract
check 'a changed file' fails_with 4 changed check_file
echo 'a contract' >contract && works "$creto" file erase contract
check 'an erased one' fails_with 3 contract check_file

(umask 077 && echo 'the right long words' >right && echo 'some other long words' >wrong)
works "$creto" key encrypt other.key --passphrase-file right
check 'a wrong passphrase' fails_with 6 passphrase at put k v --key other.key --passphrase-file wrong
"$creto" tx build large.json --genesis genesis.json --account client.key --valid-until 9999 |
    jq '.chain = "0000000000000000"' >foreign.json
check 'another chain is not signed' \
    fails_with 2 chain "$creto" tx sign foreign.json --genesis genesis.json --key client.key --yes
echo '{"op":"transfer","to":"client.key","amount":100}' |
    "$creto" tx build - --genesis genesis.json --account client.key --valid-until 9999 >payment.json
check 'a payment is shown and signed without a node' \
    fails_with 0 '100 units' "$creto" tx sign payment.json --genesis genesis.json --key client.key --yes

localnet down
CRETO_API_STREAMS_MAX=1 CRETO_API_PAGE=off "$creto" start --home node0 2>>node0/node.log &
started+=($!)
check 'a restarted node without a quorum has receipts' \
    wait_until 20 eval 'get 0 "/v1/transactions/$id/receipt" | verify - &>/dev/null'
check 'but none of records' equal "$(status_of /v1/receipts/never)" 202
check 'its export may be incomplete' contains "$(at export 2>&1 >/dev/null)" 'is stale'
for command in export 'statement client.key'; do
    check "it closes no past period: $command" \
        fails_with 5 'not reached' at $command --to "$(date -u +%FT%T.%3NZ)"
done
check 'the page can be removed' equal "$(status_of /)" 404
curl -sN "$(url 0)/v1/events" >stream &
started+=($!)
wait_until 10 test -s stream
check 'streams are limited' equal "$(status_of /v1/events) $(status_of '/v1/events?limit=1')" '429 200'
