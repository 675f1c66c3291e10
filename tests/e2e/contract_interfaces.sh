#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# An interface is published, shown, and used by call, upgrade and bindings. With --libraries,
# the generated clients are type-checked and run; tests/interop/packages.sh prepares that.
. "$(dirname "$0")/lib.sh"
root=${CRETO_ROOT:?set it to the checkout}
cd "$home" || exit

at() { "$creto" "$@" --home "$home"; }
stamp() { # stamp NAME FILTER: writes NAME.interface.json and NAME.wasm
    jq "$2" "$root/tests/contracts/echo.interface.json" >"$1.interface.json"
    base64 -d "$root/tests/contracts/echo.wasm.base64" >"$1.wasm"
    sh "$root/contracts/kits/stamp.sh" "$1.wasm" none '' "$1.interface.json"
}
stamp v1 '.events += ([range(9) | {"long\(.)": {description: ("ü" * 500)}}] | add)'
stamp v2 'del(.events, ."$defs".order.properties.from)'
stamp bad '.description = "\u001b[2J"'

warnings=$("$creto" contract check v1.wasm 2>&1)
check 'check names an export that is not described' contains "$warnings" 'exports crash; add it'
check 'and a function that is not exported' contains "$warnings" 'does not export constructor'
check 'and refuses an invalid file' fails_with 2 'visible text' "$creto" contract check bad.wasm
for file in "$root"/contracts/examples/*/*.interface.json; do
    check "${file##*/} is valid" works "$creto" contract bindings "$file" --language python
done

must 'a node comes up' up 1
must 'a contract is deployed' works at contract deploy v1.wasm --out echo.json
check 'without an interface any input passes' works at contract call echo.json echo anything
check 'and there are no bindings' fails_with 3 'no published' at contract bindings echo.json --language python
keys=interface/$(sha256sum <v1.interface.json | cut -c-64)
must 'a record has another text' works at put "$keys/0" @v2.interface.json
check 'which is ignored' fails_with 3 'another hash' at contract bindings echo.json --language python
must 'the author has another account' eval 'works "$creto" key new a.key && works at account register --key a.key'
check 'and learns of the way out' fails_with 1 --copy at contract publish v1.interface.json --key a.key
must 'a copy is published' works at contract publish v1.interface.json --key a.key --copy
copy=$(at list "$keys/" --owner a.key --json | jq -rs '.[0].key')
for key in "$keys/0000000000000000/0" "$copy/0"; do must 'a false part is added' works at put "$key" false; done
check 'the copy is found among them' works at contract bindings echo.json --language python
must 'and is deleted' works at delete "$copy" --key a.key
check 'an invalid file is not published' fails_with 2 'invalid interface' at contract publish bad.interface.json
sed 's/$/\r/' v1.interface.json >crlf.json
must 'a file of two records is published, with any line ends' works at contract publish crlf.json

check 'show prints it' contains "$(at contract show echo.json)" \
    'query       echo {amount: amount, from?: "shop" | "bank", lines?: [{a-b?: string}]} -> {'
check 'also as JSON' equal "$(at contract show echo.json --json | jq .interface.functions.echo.query)" true
check 'a right input passes' works at contract call echo.json echo '{"amount":1}'
check 'a wrong one is not signed' fails_with 2 'input.amout is an unknown' at contract call echo.json echo '{"amout":1}'
check 'unless the user insists' works at contract call echo.json echo '{"amout":1}' --unchecked

if [ "${1-}" = --libraries ]; then
    works "$creto" contract new pure --language c
    echo 'EXPORT(echo) { creto_output(creto_input()); }' >>pure/pure.c
    cp v1.interface.json pure/pure.interface.json
    must 'the kit builds an echo that writes nothing' works make -C pure
    must 'which is deployed' works at contract deploy pure/pure.wasm --out pure.json
    id=$(jq -r .contract pure.json) expected='9223372036854775807 "7 5 1.5'
    stamp calls '.functions.echo.query = false'
    for pair in typescript:ts python:py; do
        at contract bindings pure.json --language "${pair%:*}" >"queries.${pair#*:}"
        at contract bindings calls.interface.json --language "${pair%:*}" >"calls.${pair#*:}"
    done
    cp "$root"/tests/interop/bindings.{py,ts} .
    mkdir node_modules && ln -s "$root/clients/js" node_modules/creto && echo '{"type":"module"}' >package.json
    check 'TypeScript: types' \
        works "$root/clients/js/node_modules/.bin/tsc" --strict --skipLibCheck --module nodenext bindings.ts
    check 'TypeScript: calls' equal "$(node --input-type=module -e '
        import { readFileSync } from "node:fs";
        import { Client, Key } from "creto";
        import { run } from "./bindings.js";
        const key = await Key.fromPem(readFileSync("client.key"));
        console.log(await run(new Client([process.argv[1]]), key, process.argv[2]));' "$(url 0)" "$id")" \
        "$expected RangeError"
    export PYTHONPATH=$root/clients/python
    check 'Python: types' works "$PYTHON" -m mypy --strict bindings.py
    check 'Python: calls' equal "$("$PYTHON" -B bindings.py "$(url 0)" "$id")" "$expected"
fi

mkdir source && printf 'all:\n\tcp %s .\n' "$home/v1.wasm" >source/Makefile
export XDG_DATA_HOME=$home/data
check 'verify compares with the code on the chain' contains "$(at contract verify echo.json source)" 'verified  v1.wasm'
changes=$(at contract upgrade echo.json v2.wasm 2>&1)
check 'an upgrade lists a member that goes away' contains "$changes" 'echo.input.from goes away'
check 'and an event' contains "$changes" 'the event import goes away'
check 'after it the folder differs' fails_with 4 'does not build the code' at contract verify echo.json source
sed s/v1.wasm/v2.wasm/ source/Makefile >source/GNUmakefile
check 'only the Makefile counts' fails_with 4 'does not build the code' at contract verify echo.json source
