#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Makes the stored network of protocol 4 and its expected answers: see ../README.md.
. "$(dirname "$0")/../making.sh"

must 'the modules are built' \
    works make -C "$stored/../../../contracts" PROTOCOL=4 OUT="$home" "$home"/{counter,extras,mirror}.wasm
calls() { gives "$1" ann contract call "$2.json" "${@:3}" --fuel 400000; } # calls RESULT CONTRACT FUNCTION ...
contract_of() { jq -r .contract "$1.json"; }
takes_effect() { all_final && wait_until 30 shows /v1/settings ".settings.$1"; }

"$creto" key new ann.key --alg ml-dsa-44 >/dev/null 2>&1
make_network 4 --standbys 1 --protocol 3 --epoch-rounds 8 \
    --set round_delay_us=250000,idle_delay_us=250000,absent_epochs=0
must 'four members and a standby come up' up 4

by ann account register
by client contract deploy counter.wasm --out counter.json
by client settings set protocol=4
must 'protocol 4 begins' takes_effect 'protocol == 4'

by client contract deploy extras.wasm --out extras.json
by client contract deploy mirror.wasm --out mirror.json
by client tx submit "$(ops '{op: "put", key: "given", value: "same"}, {op: "give", key: "given", account: "ann.key"}')"
calls ok counter add
must 'modules are loaded' all_final

by client settings set fuel_per_second=0
must 'contracts are paused' takes_effect 'fuel_per_second == 0'
by client settings set fuel_per_second=1000000000 reads_per_second=100
must 'and go on, with a limit of reads' takes_effect 'reads_per_second == 100'

calls ok counter add
calls ok extras hours
calls ok extras receiver "$(id_of ann)"
calls contract-failed extras receiver "$(contract_of counter)"
calls trapped mirror crash
by ann put given same
by client tx submit --receipt receipt.tlog-proof "$(ops '{op: "put", key: "receipt", value: "kept"},
    {op: "call", contract: "mirror.json", function: "store", input: "last", fuel: 200000}')"
must 'the new host functions, and the receipt of a call' all_final
must 'the standby has sent READY' wait_until 30 eval '[[ $("$creto" export) = *\"op\":\"ready\"* ]]'
store_network /v1/state/{given,"$(contract_of counter)"/count} /v1/history/given \
    "/v1/contracts/$(contract_of extras)" "/v1/accounts/$(id_of ann)"
