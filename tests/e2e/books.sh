#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: an auditor learns who wrote a record and by when, and closes the books; no changed export passes.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
export XDG_STATE_HOME=$home
at() { "$creto" "$@" --home "$home"; }
verify() { "$creto-verify" "$@" --trust trust.json; }
id_of() { "$creto" key show "$1" --json | jq -r .account; }
reconcile() { "$creto" reconcile "$@" --trust trust.json --genesis genesis.json; }
refuses() { jq -c "$2" export >changed && fails_with 4 "$1" reconcile changed bank.r client.r; }
has_earned() { at validator show node0 --json | jq -e '.commission.pending > 0' >/dev/null; }
as_owner() { at validator "$@" --key node0/keys/consensus.key; }

idle_ms=30
must 'a node comes up' up 1 --epoch-rounds 20 \
    --set economy=1,vote_value=1000,emission=10000,emission_ms=1s,score_window=8,fee_transaction=7
must 'a trust file' works at trust new
works "$creto" key new bank.key
client=$(id_of client.key) bank=$(id_of bank.key)
for key in bank.key node0/keys/consensus.key; do
    works at account register --key $key && works at transfer $key 100
done

# ---- the time and the writer of a record ----
before_ms=$(date +%s%3N)
must 'a dated write' works at put invoice/1 paid --receipt put.r --dated --trust trust.json
check 'existed by a later time' test "$(verify put.r --also put.r.date --json | jq .existed_by_ms)" -ge "$before_ms"
check 'which one receipt does not say' equal "$(verify put.r --json | jq .existed_by_ms)" null
check 'a receipt does not date itself' fails_with 4 'too early' verify put.r --also put.r
must 'its record has a receipt' works at proof get invoice/1 --receipt own.r --trust trust.json
check 'alone it proves no writer' contains "$(verify own.r)" 'writer not proven'
check 'with that of the put it does' equal "$(verify own.r --also own.r.put --json | jq -r .writer)" "$client"
must 'the record is given to the bank' works at record give invoice/1 bank.key
works at proof get invoice/1 --receipt given.r --trust trust.json
check 'which does not become its writer' equal \
    "$(verify given.r --also given.r.put --json | jq -r '[.owner, .put_by, .writer] | join(" ")')" "$bank $client "

jq -n --arg bank "$bank" '[{op: "put", key: "gift", value: "x"}, {op: "give", key: "gift", account: $bank}]' >gift.json
works at tx submit gift.json --receipt giving.r && works at proof get gift --receipt gift.r
check 'nor is anybody else, even in the same commit' fails_with 1 sender \
    verify gift.r --also giving.r --expect key=gift --expect "sender=$client"
rm given.r && cp given.r.put earlier.put
check 'an old put does not prevent a new receipt' fails_with 0 'given.r.put exists' at proof get gift --receipt given.r
check 'which is true' works verify given.r --expect key=gift
check 'the old put is kept' cmp given.r.put earlier.put
check 'and proves nothing about it' fails_with 4 given.r.put verify given.r --also given.r.put
jq -n '[range(20) | {op: "put", key: "large/\(.)", value: ("x" * 4000)}]' >large.json
works at tx submit large.json && works at proof get large/0 --receipt large.r
check 'the put of a large transaction' fails_with 2 --transaction verify large.r --also large.r.put
check 'proves the writer with its file' works \
    verify large.r --also large.r.put --transaction large.r.put.tx --expect key=large/0 --expect "sender=$client"
rm large.r large.r.put
check 'nor does that file prevent a new receipt' fails_with 0 'large.r.put.tx exists' \
    at proof get large/0 --receipt large.r
echo 'a contract' >contract && works at file add contract contracts/1 && cp put.r contract.tlog-proof.date
check 'a false date does not void a file' fails_with 0 'left out' "$creto" file check contract --trust trust.json
check 'a receipt in Windows-1252' works verify <(iconv -f utf-8 -t windows-1252 put.r)

# ---- movements ----
must 'the bank gets a commission' works as_owner commission node0 "$bank" --share-bps 5000
must 'which earns' wait_until 30 has_earned
claim=$(as_owner claim node0 --json | jq -r .id)
check 'a claim shows what it has paid' equal \
    "$(get 0 "/v1/transactions/$claim/contents" | jq -r '[.movements[].kind] - ["fee"] | sort | join(" ")')" \
    'commission reward'
check 'the bank finds it in its list' wait_until 20 eval 'at tx list "$bank" | grep -q "$claim"'
check 'and among its events' contains "$(at watch --after 0.0 --type movement --account "$bank" --limit 1)" "$claim"
check 'a rejection has its fee' fails_with 1 no-such-key at delete none

# ---- the books ----
must 'balances have receipts' eval 'works at account receipt bank.key --out bank.r --trust trust.json &&
    works at account receipt client.key --out client.r --trust trust.json'
check 'which prove them' equal "$(verify bank.r --expect "account=$bank" --json | jq .balance)" \
    "$(get 0 "/v1/accounts/$bank" | jq .balance)"
check 'and no other' fails_with 1 account verify bank.r --expect "account=$client"
at export --epoch-ends >export
check 'the export is complete, and explains both' equal \
    "$(reconcile export bank.r client.r --json | jq '.proven | length')" 2
check 'also from Windows' works reconcile <(sed 's/$/\r/' export | iconv -f utf-8 -t utf-16) bank.r
check 'and with the mark of a single node' works reconcile <(jq -c '.unconfirmed = true' export) bank.r
check 'but the mark carries no text' refuses member '.unconfirmed = "approved"'
check 'a missing transaction' refuses transactions 'select(.result != "no-such-key")'
check 'a repeated one' refuses repeated 'if .result == "no-such-key" then ., . else . end'
check 'another amount' refuses operations '(.operations[]?.amount // empty) += 1'
check 'another result' refuses 'not those' '(.result | select(. == "no-such-key")) = "overdraft"'
check 'another time' refuses 'not those' '.timestamp_ms += 1'
check 'a further member' refuses member '.memo = "approved"'
check 'movements count only as sums' contains "$(reconcile export bank.r)" 'not proven one by one'
check 'a missing fee' refuses movements 'del(.movements[]? | select(.kind == "fee"))'
at transfer bank.key 5 >/dev/null && works at account receipt bank.key --out later.r
at export --epoch-ends | jq -c --argjson last "$(verify bank.r --json | jq .commit_index)" \
    'if .commit_index <= $last then del(.movements) else . end' >changed
check 'books can open later' contains "$(reconcile changed bank.r later.r --opening)" explains
check 'but only if they are told to' fails_with 4 --opening reconcile changed bank.r later.r
check 'a cut line' fails_with 2 line reconcile <(head -c -9 export) bank.r

# ---- other keys ----
must 'the validator gets new keys' works "$creto" validator rotate --home node0
is_retired() { at trust update trust.json &>/dev/null && verify put.r --json | jq -e .retired >/dev/null; }
must 'so old receipts are retired' wait_until 30 is_retired
for receipt in put.r own.r bank.r; do
    check "a strict verifier refuses $receipt" fails_with 5 retired verify $receipt --strict
    wait_until 30 eval 'at trust update trust.json &>/dev/null &&
        at receipt renew $receipt --trust trust.json --out $receipt.new &>/dev/null'
    statement() { verify "$@" --json | jq -c 'del(.retired, .epoch, .signers)'; }
    check 'but takes it when it is renewed' equal "$(statement $receipt.new --strict)" "$(statement $receipt)"
done
