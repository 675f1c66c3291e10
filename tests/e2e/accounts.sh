#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: an organisation enrols a clerk, who writes under its prefix, replaces a key, loses the next one and is given
# another; a record goes to a colleague; the quota stops them; both leave. All nodes agree, also one that was down
# meanwhile.
# Method: four nodes with admission and epochs of 40 rounds; client.key is the registrar.
. "$(dirname "$0")/lib.sh"

idle_ms=20
must 'four nodes come up' up 4 --epoch-rounds 40 --set admission=1,quota_window_ms=3600000
cd "$home" || exit 1
export XDG_DATA_HOME=$home/data CRETO_API
CRETO_API=$(url 0)
for name in clerk second third colleague stranger; do "$creto" keys new $name.key --alg ml-dsa-44 >/dev/null 2>&1; done
id_of() { "$creto" keys show "$1.key" --json | jq -r .account; }
clerk=$(id_of clerk) colleague=$(id_of colleague)
by() { local key=$1; shift; "$creto" "$@" --key "$key.key" 2>&1; }
write() { jq -cn --arg k "$2" '{op:"put",key:$k,value:"v"}' | by "$1" tx submit - "${@:3}"; }
is_final() { contains "$("$@")" 'final  tx='; }
key_of() { "$creto" keys show "$1.key" --json | jq -r .key; }
has_key() { [ "$(get "$1" "/v1/accounts/$clerk" | jq -r .key)" = "$(key_of "$2")" ]; }
shows() { [ "$(get 0 "/v1/accounts/$1" | jq -r "$2")" = "$3" ]; } # shows ACCOUNT FILTER VALUE
owned() { get 0 "/v1/state?owner=$1" | jq -r '[.records[].key] | join(" ")'; }
owns() { [ "$(owned "$1")" = "$2" ]; }

check 'a stranger is not admitted' contains "$(write stranger x --register)" not-admitted
"$creto" group id --threshold 1 --member client.key --json >bank.json
bank=$(jq -r .id bank.json)
must 'the bank is a group' is_final by client group new --threshold 1 --member client.key
check 'a first quota needs all amounts' contains "$(by client organisation set bank.json --accounts 2)" 'needs --tr'
must 'it gets a quota' is_final by client organisation set bank.json --transactions 1000 --bytes 9000000 --accounts 2
must 'and a prefix' is_final by client prefix set bank/ bank.json
check 'a key shows its prefix' equal "$(get 0 /v1/prefixes/bank/a/1 | jq -r '.prefix + .owner')" "bank/$bank"
"$creto" account prove clerk.key bank.json >clerk.json
check 'a free prefix needs the registrar' contains "$(by client prefix set free/ bank.json --as bank.json)" \
    'only the registrar can reserve a free prefix'
check 'a longer one needs the owner' contains "$(by client prefix set bank/a/ client.key)" \
    'only the owner of this prefix'
check 'a proof is for one organisation' contains "$(by client account enrol clerk.json)" 'account prove KEY'
must 'it enrols the clerk by a proof' is_final by client account enrol clerk.json --as bank.json
must 'and a colleague by the key' is_final by client account enrol colleague.key --as bank.json
check 'the clerk writes under the prefix' is_final write clerk bank/1

# Transactions of the old key arrive at two nodes until it has ended.
localnet kill 3
keep_writing() {
    until has_key "$1" second; do write clerk "load/$1/$RANDOM" --api "$(url "$1")" --wait none --timeout 1; done
}
for node in 1 2; do keep_writing $node >/dev/null & started+=($!); done
must 'the clerk names a new key' is_final by clerk account key second.key
must 'it holds from the next epoch' wait_until 30 has_key 0 second
check 'the old key is refused' contains "$(write clerk bank/2)" 'if the account has a new key'
check 'the new key is not registered again' contains "$(write second bank/2 --register)" 'cannot be registered'
check 'the new key alone has no account' contains "$(write second bank/2)" -account
check 'with --account it signs' is_final write second bank/2 --account "$clerk"

must 'the bank locks it' is_final by client account lock --for "$clerk" --as bank.json
check 'the account shows that' contains "$("$creto" account "$clerk")" locked
fixed=(--account "$clerk" --id 000102030405060708090a0b0c0d0e0f --valid-until $(($(commit_of 0) + 5000)) --json)
refused=$(write second bank/3 "${fixed[@]}" | head -n 1)
check 'the locked key is refused' equal "$(jq -r .result <<<"$refused")" account-locked
must 'the bank names another key' is_final by client account key third.key --for "$clerk" --as bank.json
must 'it holds after two ends' wait_until 40 has_key 0 third
check 'the refused transaction is signed again and keeps its id' equal \
    "$(write third bank/3 "${fixed[@]}" | head -n 1 | jq -r '.state + .id')" "final$(jq -r .id <<<"$refused")"

check 'an enrolled account has no other guardian' contains \
    "$(by colleague account recovery "$clerk")" guardian-decides
check 'no account locks its last key' contains "$(by client account lock)" 'nobody could unlock'
registrar=$(id_of client)
recovery_is() { shows "$registrar" '"\(.recovery) \(.change.recovery)"' "$1 $2"; } # recovery_is NOW PENDING
must 'it names a recovery account' is_final by client account recovery "$colleague"
check 'which holds from the next epoch' wait_until 30 recovery_is "$colleague" null
must 'it names another one' is_final by client account recovery "$clerk"
check 'which has to wait' recovery_is "$colleague" "$clerk"
check 'the first one can cancel that' is_final by colleague account cancel --for "$registrar"
check 'and stays' recovery_is "$colleague" null

check 'the colleague gives notice' contains "$(by colleague account leave)" 'run this command again from'
check 'and cannot leave in the same week' fails_with 1 too-early by colleague account leave
must 'the notice gets shorter' is_final by client settings set recovery_ms=5000
must 'with the next epoch' wait_until 30 eval '[ "$(get 0 /v1/settings | jq .settings.recovery_ms)" = 5000 ]'
check 'the clerk gives notice' is_final by third account leave --account "$clerk"
check 'and still belongs to the bank' shows "$clerk" .organisation "$bank"

check 'a colleague cannot take a record' contains "$(by colleague record give bank/1 "$colleague")" not-owner
must 'the bank gives it to the colleague' is_final by client record give bank/1 "$colleague" --as bank.json
check 'the list of the new owner has it' wait_until 10 owns "$colleague" bank/1
check 'and that of the old one does not' equal \
    "$(get 0 "/v1/state?owner=$clerk&prefix=bank/" | jq -c '[.records[].key]')" '["bank/2","bank/3"]'
check 'its history has both owners' equal \
    "$(get 0 /v1/history/bank/1 | jq -r '[.versions[] | .owner + .value] | add')" "${colleague}v${clerk}v"

left=$(($(get 0 "/v1/organisations/$bank" | jq .used.transactions) + 1))
must 'the registrar leaves the bank one transaction' is_final by client organisation set bank.json --transactions $left
check 'the other amounts stay' equal "$(get 0 "/v1/organisations/$bank" | jq -c '[.quota[]]')" "[$left,9000000,2]"
check 'a command shows them' contains "$("$creto" organisation show bank.json)" 'accounts      2 of 2'
# Without a quorum the node takes two, so it is the ledger that refuses the second.
holds() { [ "$(field 0 .mempool_transactions)" = "$1" ]; }
# The end of an epoch would put the first one behind the second.
wait_until 30 eval '[ "$(field 0 .round)" -le 8 ]'
localnet pause 1
write colleague bank/last --wait accepted >/dev/null
write colleague bank/4 --timeout 4 >over.txt &
started+=($!)
check 'the node holds both' wait_until 10 holds 2
localnet resume 1
wait "${started[-1]}"
check 'over the quota the outcome is unknown' equal $? 5
text=$(<over.txt)
check 'the transaction leaves the mempool' wait_until 10 holds 0
check 'and the command says why' contains "$text" 'used up its quota'
until=$(($(commit_of 0) + 5000))
write colleague bank/5 --timeout 1 --valid-until $until >/dev/null
check 'the node refuses the next one itself' test "$(metric 0 creto_quota_refused_total)" -gt 0
# The last pending transaction as JSON: its signature has 2,420 bytes.
as_json() {
    jq -c 'select(.operations.key == "bank/5") | .transaction as $t | {chain: $t[16:32], account: $t[32:96],
        client_id: $t[96:128], valid_until_commit: $until, operations: [.operations],
        signature: {algorithm: "ML-DSA-44", hex: $t[-4840:]}}' --argjson until "$1" data/creto/pending/*
}
check 'with 429' equal "$(as_json $until | curl -s -o /dev/null -w '%{http_code}' --data-binary @- \
    -H 'Content-Type: application/json' "$(url 0)/v1/transactions")" 429
must 'the bank gets a quota again' is_final by client organisation set bank.json --transactions 1000
check 'the same command sends the same transaction' contains \
    "$(write colleague bank/4)" "final  tx=$(grep -om1 '[0-9a-f]\{64\}' <<<"$text")"

must 'the registrar has a prefix' is_final by client prefix set desk/ client.key
must 'and a record there' is_final write client desk/1
check 'others cannot write there' fails_with 1 reserved write colleague desk/2
check 'it releases the prefix' is_final by client prefix release desk/
check 'once' fails_with 1 no-such-prefix by client prefix release desk/
check 'then others write there' is_final write colleague desk/2
check 'but the record keeps its owner' fails_with 1 not-owner write colleague desk/1

check 'the clerk cannot dismiss the colleague' fails_with 1 not-owner \
    by third account leave --for "$colleague" --account "$clerk"
check 'the bank can, at once' is_final by client account leave --for "$colleague" --as bank.json
check 'an account that has left is not admitted' fails_with 1 not-admitted write colleague desk/3
check 'the clerk leaves after its notice' wait_until 30 eval 'by third account leave --account "$clerk" >/dev/null'
check 'and has no organisation' shows "$clerk" .organisation null
check 'both places are free' contains "$("$creto" organisation show bank.json)" 'accounts      0 of 2'

localnet restart 3
check 'the node that was down follows both keys' wait_until 40 has_key 3 third
localnet kill 2
rm -rf node2/data/state
localnet restart 2
check 'and so does a node that replays its log' wait_until 40 has_key 2 third
check 'all nodes agree' agree 0 1 2 3
check 'no validator was blamed for a transaction' equal \
    "$(each /metrics 0 1 2 3 | grep -c 'reason="client-signatures"')" 0

found() { "$creto" genesis new --chain c --validator node0/validator.json "$@" other.json 2>&1; }
check 'a genesis names no unknown organisation' contains "$(found --organisation bank.json=1,2,3)" 'no account or'
found --account client.key=1 --group bank.json --organisation bank.json=1,2,3 --prefix bank/=bank.json >/dev/null
check 'it has organisations and prefixes' equal \
    "$("$creto" genesis show other.json --json | jq -c '[.organisations[0].bytes, .prefixes[0].prefix]')" '[2,"bank/"]'
