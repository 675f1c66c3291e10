#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Makes the stored network of protocol 3 and its expected answers: see ../README.md.
. "$(dirname "$0")/../making.sh"

root=$stored/../../..
must 'the modules are built' works make -C "$root/contracts" OUT="$home" "$home"/{counter,mirror,probe}.wasm
calls() { gives "$1" ann contract call "$2.json" "${@:3}" --fuel 400000; } # calls RESULT CONTRACT FUNCTION ...
contract_of() { jq -r .contract "$1.json"; }

for name in ann bob; do "$creto" key new $name.key --alg ml-dsa-44 >/dev/null 2>&1; done
rule=(--threshold 2 --member ann.key --member bob.key)
pair=$("$creto" group id "${rule[@]}")
make_network 4 --protocol 2 --epoch-rounds 8 --set round_delay_us=250000,idle_delay_us=250000,absent_epochs=0
must 'four nodes come up' up 4

for name in ann bob; do by $name account register; done
by client put old 'of protocol 2'
by client settings set protocol=3
must 'accounts and a record' all_final
by ann group new "${rule[@]}"
by client tx submit "$(ops '{op: "transfer", to: ("ann.key", "bob.key"), amount: 500000}')"
must 'a group' all_final

must 'protocol 3 begins' wait_until 30 shows /v1/protocol '.protocol == 3'
gives not-operator ann contract deploy counter.wasm --fuel 200000
by client contract deploy counter.wasm --out counter.json --notice 1
by client contract deploy mirror.wasm --out mirror.json --notice 1h
by client contract deploy probe.wasm --out probe.json --owner "$pair"
by client contract deploy probe.wasm --out other.json --frozen
by client tx submit "$(ops '{op: "put", key: ("given", "own"), value: "new"},
    {op: "give", key: "given", account: "ann.key"}')"
by client transfer "$pair" 100
must 'four contracts' all_final

# A transaction of the vectors has a key of ML-DSA-44, and ends with the signature of its id.
jq -r '.[0] | .transaction.operations[0].key + .binary[-4840:] + .id' "$root/tests/vectors/transactions.json" |
    tr a-f A-F | basenc --base16 --decode >signed
calls ok counter add
calls ok mirror store kept --pay 7
calls ok probe insert a
calls ok probe context
calls ok probe time
calls ok probe hash abc
calls ok probe verify @signed
calls ok probe read own
calls ok probe weight "{\"group\":\"$pair\",\"member\":\"$(id_of bob)\"}"
calls ok probe forward "{\"to\":\"$(contract_of other)\"}" --pay 30
calls ok mirror store agreed --as "$pair"
by client settings set deployers=0 economy=1 vote_value=1000 fee_transaction=3 fee_operation=2 fee_kib=1
by client contract upgrade counter.json mirror.wasm v2
by client contract upgrade mirror.json --owner ann.key
must 'the host functions, and two announcements' all_final

must 'the economy begins' wait_until 30 shows /v1/settings '.settings.economy == 1'
calls ok probe remove a
calls contract-failed probe read given
calls contract-failed probe read old
calls trapped mirror crash
calls trapped probe forward "{\"to\":\"$(contract_of probe)\"}"
calls not-payable mirror echo --pay 1
calls no-such-function mirror absent
gives out-of-fuel bob contract call probe.json echo --fuel 1000
gives reserved bob put "$(contract_of mirror)/foreign" no
by bob proposal approve "$(get 0 /v1/proposals | jq -r '.proposals[0].id')"
by client contract upgrade counter.json mirror.wasm v2
must 'failures with fees, a call by the group, and an upgrade' all_final

by client settings set fuel_per_second=0
must 'contracts are paused' eval 'all_final && wait_until 30 shows /v1/settings ".settings.fuel_per_second == 0"'
by client settings set fuel_per_second=1000000
must 'and go on' eval 'all_final && wait_until 30 shows /v1/settings ".settings.fuel_per_second > 0"'
by client tx submit --receipt receipt.tlog-proof "$(ops '{op: "put", key: "receipt", value: "kept"},
    {op: "call", contract: "mirror.json", function: "store", input: "last", fuel: 200000}')"
must 'the receipt of a call' all_final
store_network /v1/state/{old,given,"$(contract_of counter)"/{count,migrated}} \
    "/v1/history/$(contract_of mirror)"/text/{kept,agreed} \
    /v1/{accounts,contracts}/{"$(contract_of counter)","$(contract_of other)"} "/v1/accounts/$(id_of ann)"
