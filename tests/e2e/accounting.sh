#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: statement, table and audit explain every balance, however the money has moved, and need no earlier year.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
export XDG_STATE_HOME=$home CRETO_API=$(url 0) CRETO_KEY=$home/client.key CRETO_TRUST=$home/trust.json
owner_key=node0/keys/consensus.key
id_of() { "$creto" key show "$1" --json | jq -r .account; }
as_owner() { "$creto" validator "$@" --key $owner_key; }
balance() { get 0 "/v1/accounts/$1" | jq .balance; }
rows() { "$creto" statement "$@" --json | jq -r '"\(.kind) \(.amount // .balance)"' | xargs; }
receipts() { for name in shop owner; do works "$creto" account receipt "${!name}" --out "$name.$1" || return; done; }
reconcile() { "$creto" reconcile "$@" --genesis genesis.json; }
close_year() { reconcile "$@" {shop,owner}.{old,new} --period; }
refuses() { jq -c --arg shop "$shop" "$2" year >changed && fails_with 4 "$1" close_year changed --fees 9,2,1; }
set_fee() {
    works "$creto" settings set "fee_transaction=$1" &&
        wait_until 30 eval "get 0 /v1/settings | jq -e '.settings.fee_transaction == $1' >/dev/null"
}

idle_ms=20
must 'a node comes up' up 1 --epoch-rounds 10 --set economy=1,vote_value=1000,emission=10000,emission_ms=1s \
    --set token_decimals=2,fee_transaction=7,fee_operation=2,fee_kib=1,unbonding_ms=5s
must 'a trust file' works "$creto" trust new --genesis genesis.json --out trust.json
works "$creto" key new shop.key
client=$(id_of client.key) shop=$(id_of shop.key) owner=$(id_of $owner_key)
for key in shop.key $owner_key; do
    works "$creto" account register --key $key && works "$creto" transfer $key 10.00
done
must 'the fee rises in the old year' set_fee 9
works "$creto" transfer "$shop" 0.50
must 'the old year ends' receipts old
second=$(($(date +%s) + 2))
wait_until 20 eval '[ "$("$creto" put tick x --json | jq .timestamp_ms)" -ge ${second}000 ] || ! sleep 0.5'
new_year=$(date -u -d @$second +%FT%TZ)

# ---- money moves ----
must 'a stake grows and shrinks' eval 'works as_owner bond node0 3.00 && works as_owner unbond node0 1.00'
jq -n --arg to "$shop" '{mode: "independent", operations:
    [({op: "transfer", $to, amount: (1, 9000000000000, 2)}), {op: "put", key: "=1+1\n", value: ""}]}' >batch.json
must 'a batch pays in part' works "$creto" tx submit batch.json
check 'a payment fails' fails_with 1 overdraft "$creto" transfer "$client" 99.00 --key shop.key
"$creto" group id --threshold 1 --member "$client" --json >group.json
group=$(jq -r .id group.json)
works "$creto" group new --threshold 1 --member "$client" && works "$creto" transfer group.json 1.00
must 'a group pays' works "$creto" transfer "$shop" 0.30 --as group.json
"$creto" transfer "$shop" 5.00 --as group.json &>/dev/null
base64 -d "$CRETO_ROOT/tests/contracts/payer.wasm.base64" >payer.wasm
must 'a contract is deployed' works "$creto" contract deploy payer.wasm --out payer.json
contract=$(jq -r .contract payer.json)
must 'and pays' works "$creto" tx submit - < <(jq -n --arg contract "$contract" --arg hex "${shop}78" \
    '{operations: [{op: "call", $contract, function: "pay", amount: 7, fuel: 400000, input: {$hex}},
        {op: "put", key: "invoice/17", value: ""}]}')
must 'the fee rises again' set_fee 20
works "$creto" key new next.key
must 'the shop changes its key' works "$creto" account key next.key --key shop.key
must 'and pays with it' wait_until 30 eval \
    '"$creto" transfer "$owner" 0.05 --key next.key --account "$shop" &>/dev/null'
must 'a commission' works as_owner commission node0 "$client" --share-bps 5000
must 'the stake comes back' wait_until 60 eval 'as_owner withdraw node0 &>/dev/null || ! sleep 0.5'
check 'nobody is left waiting for more' fails_with 1 'nothing is unbonding' as_owner withdraw node0
must 'the commission is earned' wait_until 30 eval \
    '"$creto" validator show node0 --json | jq -e ".commission.pending > 0" >/dev/null'
must 'rewards are claimed' works as_owner claim node0
must 'the new year ends' receipts new

# ---- statements ----
check 'the shop has each payment' equal "$(rows "$shop" --from "$new_year")" \
    'opening 1050 transfer 1 transfer 2 fee -14 transfer 30 transfer 7 fee -29 fee -25 transfer -5 closing 1017'
check 'the old year has the rest' equal "$(rows "$shop" --to "$(date -u -d @$((second - 1)) +%FT%TZ)")" \
    'opening 0 transfer 1000 transfer 50 closing 1050'
check 'a group pays for a failure, too' equal "$(rows "$group")" \
    'opening 0 transfer 100 fee -2 transfer -30 fee -2 closing 66'
check 'a contract passes money on' equal "$(rows "$contract")" 'opening 0 transfer 7 transfer -7 closing 0'
for row in 'bond -300' 'withdrawal 100' reward "closing $(balance "$owner")"; do
    check "the owner has $row" contains "$(rows "$owner")" "$row"
done
check 'the commission has a row' contains "$(rows "$client")" commission
check 'text has decimals and names' contains "$("$creto" statement "$shop" | tr -s ' ')" \
    "-0.05 10.17 owner of node0 today (${owner:0:8})"
check 'a reference is no formula' contains "$("$creto" statement "$shop" --csv)" "\"'=1+1"
referenced() { "$creto" statement "$1" --json | jq -sc 'map(select(.reference == "invoice/17").amount)'; }
check 'a caller labels only its own payment' equal "$(referenced "$contract") $(referenced "$shop")" '[7] []'
ms=$(($("$creto" statement "$shop" --json | jq -s '.[-2].timestamp_ms') + 1))
check 'a period begins at its millisecond' equal \
    "$(rows "$shop" --from "$(date -u +%FT%T.%3NZ -d "@${ms:0:-3}.${ms: -3}")")" 'opening 1017 closing 1017'
for command in "statement $shop" export; do
    check 'a commit that looks like a day' fails_with 0 'write --from 2026-01-01' "$creto" $command --from 20260101
done
check 'an open period has a warning' fails_with 0 'may still grow' "$creto" statement "$shop" --to 2999-12-31
check 'so has one in the future' fails_with 0 'has not begun' "$creto" statement "$shop" --from 2999-01-01
check 'a day that does not exist' fails_with 2 --from "$creto" statement "$shop" --from 2026-02-30
check 'an account that does not exist' fails_with 3 'no such account' "$creto" statement next.key

# A faulty node sends the first page of this statement, as changed by a filter, and then fails.
from_faulty_node() {
    local page
    page=$(get 0 "/v1/accounts/$shop/statement?limit=2" | jq "$1")
    python3 "$CRETO_ROOT/tests/e2e/fixed_answer.py" 200 "$page" "$creto" statement "$shop" --json
}
check 'a lost page is marked' fails_with 5 incomplete from_faulty_node .
check 'an early end is noticed' fails_with 4 incomplete from_faulty_node 'del(.next)'
check 'and so is a missing row' fails_with 4 'do not lead' from_faulty_node 'del(.rows[0])'

"$creto" export --csv --books >all.csv
for name in shop owner group contract; do
    check "the table adds up for the $name" equal "$(balance "${!name}")" "$(python3 -c 'import csv, sys
print(sum(int(r["paid"] or 0) * ((r["paid_to"] == sys.argv[1]) - (r["paid_by"] == sys.argv[1]))
          for r in csv.DictReader(sys.stdin)))' "${!name}" <all.csv)"
done

# ---- the books ----
"$creto" export --books >all
check 'all years add up' works reconcile all {shop,owner}.{old,new}
check 'the old one names its fees' equal "$(reconcile all shop.old --json | jq -c .fees)" '["9,2,1"]'
opened=$("$creto-verify" shop.old --trust trust.json --json | jq .commit_index)
"$creto" export --books --from $((opened + 1)) >year
check 'the new one closes alone' equal \
    "$(close_year year --fees 9,2,1 --json | jq -c '[(.proven | length), .fees]')" '[2,["20,2,1"]]'
check 'not with the fees of the genesis' fails_with 4 --fees close_year year
check 'it does not pass for all years' fails_with 4 --period reconcile year shop.new
check 'one receipt is no period' fails_with 2 beginning reconcile year shop.new --period
check 'an export takes dates' equal "$("$creto" export --from "$new_year" | jq -r .id)" \
    "$(jq -r "select(.timestamp_ms >= ${second}000).id // empty" all)"
middle=$(jq -s 'map(select(.binary))[0].commit_index' year)
"$creto" export --books --from $((middle + 1)) >late
check 'an anchor cannot hide a transaction' fails_with 4 'with --books' close_year late --fees 9,2,1
check 'exports can be joined' works close_year <("$creto" export --books --to "$middle"; cat late) --fees 9,2,1
check 'an empty export' refuses transactions empty
check 'a false anchor' refuses 'not those' '(select(.anchor).anchor.roots[0]) = $shop'
put='select(.operations[0].op == "put")'
check 'a higher fee of an account without a receipt' refuses 'settings give' "($put.movements[0].amount) -= 1"
check 'a missing one' refuses 'settings give' "del($put.movements)"
check 'a second one' refuses 'fee without' "($put.movements) |= . + ."
check 'a cheaper one without the signature' refuses signature \
    "($put) |= (.binary |= .[:-2 * 2423] | .movements[0].amount = -2)"
check 'a reward without a claim' refuses 'reward without' \
    "($put) |= (.movements += [{kind: \"reward\", account, amount: 5}])"
check 'another bond' refuses bonds '(.movements[]? | select(.kind == "bond").amount) -= 1'
check 'a stranger has no sums' contains "$(reconcile all shop.new)" 'in none of these sums'

# The shop gets these amounts at the end of the commit of the first transaction.
with_income() { # with_income MILLISECONDS_LATER AMOUNT...
    local amount movements=
    for amount in "${@:2}"; do movements+=',{"kind":"treasury","account":"'$shop'","amount":'$amount'}'; done
    jq -c "select(.commit_index < $middle or (.commit_index == $middle and .binary))" year
    printf '{"commit_index":%d,"timestamp_ms":%d,"movements":[%s]}\n' "$middle" \
        "$(jq -s "map(select(.binary))[0].timestamp_ms + $1" year)" "${movements:1}"
    jq -c "select(.commit_index > $middle)" year
}
close_with() { reconcile <(with_income "${@:2}") "$1".{old,new} --period --fees 9,2,1; }
check 'income that adds up to 2^64' fails_with 4 'more units' close_with shop 0 $((2 ** 63 - 1)){,} 2
check 'income of an account without a receipt' works close_with owner 0 5
check 'cannot move to a later year' fails_with 4 time close_with owner 40000000000 5
check 'or to an earlier one' fails_with 4 time close_with owner -40000000000 5

must 'a third year' eval 'works "$creto" put third x && receipts last'
"$creto" export --books >all
close_third() { reconcile "$1" shop.{new,last} --period --fees 20,2,1; }
check 'its export may begin early' works close_third all
check 'but that brings no old fee back' fails_with 4 'settings give' close_third \
    <(jq -c '(select(.operations[0].key == "third").movements[0].amount) += 11' all)

# ---- no digest covers a signature, but its size has a price ----
# The chosen lines lose the bytes of their signature, get one of ML-DSA-87, and pay for it.
forge() { # forge EXPORT CONDITION BYTES FURTHER_UNITS
    jq -c "select($2) |= (.binary |= .[:length - 2 * $3] + \"031312\" + \"00\" * 4627
        | .movements[0].amount -= $4)" "$1"
}
refuses_forged() { fails_with 4 signature reconcile <(forge all "${@:2}") "$1"; }
third='.operations[0].key == "third"'
check 'a longer signature of an account of the genesis' refuses_forged shop.last "$third" 2423 2
check 'of a registered one' refuses_forged owner.last '.result == "overdraft"' 2423 2
check 'and of a group' refuses_forged shop.last ".account == \"$group\"" 0 14
closed=$("$creto-verify" owner.new --trust trust.json --json | jq .commit_index)
"$creto" export --books --from $((closed + 1)) >year
check 'a period that does not show the key proves no such fee' equal \
    "$(reconcile <(forge year "$third" 2423 2) owner.{new,last} --period --fees 20,2,1 --json |
        jq .recomputed_movements)" 0
works "$creto" key new long.key --alg ml-dsa-87
must 'the shop takes a longer key' works "$creto" account key long.key --key next.key --account "$shop"
must 'and signs with it' wait_until 30 eval '"$creto" put long x --key long.key --account "$shop" &>/dev/null'
must 'a fourth year' receipts long
check 'its higher fee is true' works reconcile <("$creto" export --books) shop.long
