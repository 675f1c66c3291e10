#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: put, delete, transfer and write end alike in C, JavaScript and Python, and all clients share the keys of `once`.
# mypy and TypeScript refuse a wrong operation.
# Method: one_call/ has the scenarios and the typed programs. One node runs with a gateway beside it.
. "$(dirname "$0")/../e2e/lib.sh"
folder=$CRETO_ROOT/tests/interop/one_call
ln -s "$PWD/node_modules" "$home"
cd "$home" || exit 1
cp "$folder"/{client.mjs,typed.mts} .
export XDG_DATA_HOME=$home/data
idle_ms=20
must 'a node comes up' up 1 --epoch-rounds 20
check 'the scenarios' works "$PYTHON" "$folder/scenarios.py" "$(url 0)" $((api_port + 8))
check 'the types of Python' works env MYPYPATH="$CRETO_ROOT/clients/python" \
    "$PYTHON" -m mypy --strict --cache-dir "$CRETO_ROOT/build/mypy-one-call" "$folder/typed.py"
check 'the types of TypeScript' works "$CRETO_ROOT/clients/js/node_modules/.bin/tsc" \
    --strict --noEmit --skipLibCheck --module nodenext --target es2022 typed.mts
