#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a condition on a link holds only by the word of its writers, also after an upgrade from the contract of 0.4.0
# (contracts/link/writers.md).
# Method: one network of one validator links to itself. The shop tries to get its own records counted.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
idle_ms=40
export XDG_DATA_HOME=$home/data XDG_STATE_HOME=$home/state
build_old() {
    mkdir old && git -C "$CRETO_ROOT" archive 01a3bd4 contracts src | tar -x -C old &&
        make -C old/contracts OUT="$home/old" "$home/old/link.wasm"
}
must 'the contract is built' works make -C "$CRETO_ROOT/contracts" OUT="$home" "$home/link.wasm"
must 'and that of 0.4.0' works build_old
must 'the network comes up' up 1 --protocol 2 --epoch-rounds 30 --set unbonding_ms=1d
export CRETO_API=$(url 0) CRETO_KEY=$home/client.key

run() { must "creto $1 $2" works "$creto" "$@"; }
new_link() { "$creto" link new "$link" --genesis genesis.json --from "$CRETO_API" --home "$home" "$@"; }
import() { run link import "$link" "$@" --from "$CRETO_API"; }
trust() { "$creto" link trust "$link" "$(get 0 /v1/epochs/latest | jq -r '"\(.epoch):\(.origin)"')" "$@"; }
pay_if() { "$creto" put credit released --if-linked "$link:$1" "${@:2}"; }
is_foreign() { fails_with 7 'no writer of the link' pay_if "$1"; }
shown() { "$creto" link show "$link" --json | jq -r "$1"; }

for name in shop member clerk; do run key new $name.key; done
for name in shop member; do run account register --key $name.key; done
run prefix set '"old"/' client.key
run put '"old"/7' cleared
run settings set protocol=3
has_contracts() { [ "$(get 0 /v1/epochs/latest | jq .protocol)" = 3 ]; }
must 'it changes to protocol 3' wait_until 30 has_contracts
run put cargo/early cleared --key shop.key
run prefix set cargo/ client.key

# ---- what scripts for 0.4.0 do ----
link=older.json
must 'older records need a weaker proof' fails_with 0 'cannot tell' new_link --prefix '"old"/' --module link.wasm
import '"old"/7'
check 'they count, and a key may begin with a quotation mark' works pay_if '"old"/7=cleared'

# ---- strangers ----
link=port.json
must 'a link names its writer' fails_with 0 'it counts the records of' \
    new_link --prefix cargo/ --module link.wasm --proof writer
run prefix release cargo/
run put cargo/given cleared --key shop.key
run record give cargo/given client.key --key shop.key
run prefix set cargo/ client.key
run prefix set cargo/shop/ shop.key
run put cargo/shop/7 cleared --key shop.key
run organisation set client.key --accounts 1 --transactions 10000 --bytes 100000000
"$creto" account prove clerk.key client.key >clerk.json
run account enrol clerk.json
run put cargo/clerk cleared --key clerk.key
run put cargo/7 cleared
run put cargo/Nw== a=b
import cargo/{7,8,early,given,clerk,shop/7,shop/8,Nw==}
check 'its record and an absence count' works pay_if cargo/7=cleared --if-linked $link:cargo/8
check 'so does the record of an account that it has enrolled' works pay_if cargo/clerk=cleared
check 'but not one from before the reservation' is_foreign cargo/early=cleared
check 'nor one that it was given while the prefix was free' is_foreign cargo/given=cleared
check 'nor one below a longer prefix' is_foreign cargo/shop/7=cleared
check 'nor an absence there' is_foreign cargo/shop/8
check 'link get shows none of these' fails_with 1 'no writer' "$creto" link get $link cargo/given
check 'a key in quotes may have =' works pay_if '="cargo/Nw=="=a=b'
check 'and is not absent' fails_with 7 'the source has this key' pay_if '="cargo/Nw=="'
for word in '="cargo/7' '="cargo/7"x' '="cargo/\u0000"'; do
    check "$word is refused" fails_with 2 'write it like' pay_if "$word"
done

check 'an unknown proof is refused' fails_with 2 --proof trust --proof some
must 'the admin names another writer and period' works trust --writer shop.key --period 1h
import cargo/7 cargo/shop/7
check 'its record counts' works pay_if cargo/shop/7=cleared
check 'that of the former one does not' is_foreign cargo/7=cleared
check 'the period has changed' equal "$(shown .period_ms)" 3600000

# ---- a contract and a group as writers ----
contract=$("$creto" contract show port.json --json | jq -r .id)
link=contract.json
must 'a link reads a contract' works new_link --prefix "$contract/" --module link.wasm --proof writer
import "$contract/2/is/cargo/7" "$contract/none"
check 'its records and absences count' works pay_if "$contract/2/is/cargo/7=cleared" --if-linked "$link:$contract/none"

group=$("$creto" group new --threshold 1 --member member.key --json | jq -r .group)
run prefix set customs/ "$group"
link=group.json
must 'a link reads a group' works new_link --prefix customs/ --module link.wasm
check 'an empty prefix gets the strongest proof' equal "$(shown .proof)" writer
run put customs/7 cleared --key member.key
import customs/7
check 'the record of a member counts' works pay_if customs/7=cleared

# ---- an age, beside a relayer ----
"$creto" link relay $link --from "$CRETO_API" --key shop.key 2>relay.log &
relayer=$!
started+=($relayer)
young='{"key":"customs/7","value":"cleared","age_ms":3000}'
is_old() { [[ $("$creto" contract query $link check "$young" 2>&1) == *'too old'* ]]; }
must 'an unchanged value gets old' wait_until 30 is_old
check 'a condition has it imported again' wait_until 30 works pay_if customs/7=cleared --linked-age 3s
check 'and an absence for the first time' wait_until 30 works pay_if customs/8 --linked-age 1h
pair=$("$creto" group new --threshold 2 --member member.key --member client.key --json | jq -r .group)
jq -n --arg contract "$("$creto" contract show $link --json | jq -r .id)" \
    '[{op: "call", $contract, function: "check", fuel: 500000,
       input: {key: "customs/9", absent: true, age_ms: 3600000} | tojson}]' >check.json
approve_check() {
    local id
    id=$("$creto" tx submit check.json --as "$pair" --new 2>/dev/null | awk '$1 == "proposal" {print $2}')
    works "$creto" proposal approve "$id" --key member.key
}
check 'so does the approval of a proposal' wait_until 30 approve_check
kill "$relayer"
sent() { "$creto" tx list client.key --json | jq -s 'map(.commit_index) | max'; }
run put paid once --once paid/1
last=$(sent)
check 'a used --once is found first' fails_with 7 'was used' pay_if customs/10 --linked-age 1h --once paid/1
check 'so no import is asked for' test "$(sent)" -eq "$last"
check 'an exact transaction is refused with a way out' fails_with 2 --once \
    pay_if customs/8 --id "$(printf %032d 1)" --valid-until 50000

# ---- from 0.4.0 ----
link=old.json
must 'a link has the contract of 0.4.0' works new_link --prefix cargo/ --module old/link.wasm
import cargo/7
must 'the admin who trusts an epoch is warned' fails_with 0 'creto link freeze' trust
import cargo/given
check 'because it keeps its records' works "$creto" link get $link cargo/7
run settings set protocol=4
must 'protocol 4 begins' wait_until 30 eval '[ "$(get 0 /v1/epochs/latest | jq .protocol)" = 4 ]'
check 'where the freeze is required' fails_with 1 'creto link freeze' trust
run link freeze $link
must 'the admin opens it after a freeze' works trust
import cargo/given
check 'which ends its imports' fails_with 7 'not imported' pay_if cargo/7=cleared
check 'it works, and says what it does not check' fails_with 0 'does not check who' pay_if cargo/given=cleared
check 'it takes no writer' fails_with 1 'creto contract upgrade' trust --writer client.key
run contract upgrade $link link.wasm
check 'an upgrade keeps its records' fails_with 0 'does not check who' pay_if cargo/given=cleared
must 'then it takes a writer' works trust --writer client.key
import cargo/7 cargo/given
check 'whose record counts' works pay_if cargo/7=cleared
check 'and no other' is_foreign cargo/given=cleared
