#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: `creto contract convert` exits with 0 only if the contract is done, and sends no step in vain.
# Method: one node, and a contract that adds up the limits of its steps until they reach 150.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
export XDG_DATA_HOME=$home/data CRETO_API=$(urls 0) CRETO_KEY=$home/client.key
must 'the module is built' works make -C "$CRETO_ROOT/contracts" OUT="$home" "$home/steps.wasm"
base64 -d "$CRETO_ROOT/tests/contracts/echo.wasm.base64" >echo.wasm
must 'a node comes up' up 1
CRETO_API=$(url 0) check 'contract new says that the network supports more than its default' \
    fails_with 0 'your network supports protocol 4' "$creto" contract new "$home/new" --language c
for name in steps echo; do must "$name is deployed" works "$creto" contract deploy $name.wasm --out $name.json; done
convert() { "$creto" contract convert "$@"; }
converted() { equal "$("$creto" get converted --contract steps.json)" "$1"; }

check 'a contract without the function is refused' fails_with 1 "must export 'convert'" convert echo.json
check 'another output ends the command' fails_with 1 'no further step' convert steps.json --limit 7
check 'options for one transaction are refused' fails_with 2 'many transactions' convert steps.json --wait none
check 'too few steps are no success' fails_with 1 'records remain' convert steps.json --limit 30 --steps 2
check 'and it has sent just these' converted 60
check 'the next run goes on' fails_with 0 'converted all records' convert steps.json --limit 30
check 'until the contract is done' converted 150
