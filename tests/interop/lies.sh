#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: whatever a minority of the nodes says, no client prints, stores or signs anything else.
# Method: tests/sweep/lies, which gets the options of this script; see --help. It needs tools/python, and `npm ci` in
# clients/js. SWEEP_CLIENTS names the folder `clients` of another release, and SWEEP_NODES its program for the nodes.
: "${E2E_API_PORT:=32200}"
. "$(dirname "$0")/../e2e/lib.sh"
clients=${SWEEP_CLIENTS:-${CRETO_ROOT:?set it to the folder of the sources}/clients}
unset CRETO_{CONTEXT,TOKEN_FILE,CA_FILE}
export PYTHONPATH=$PYTHONPATH:$CRETO_ROOT/tests/sweep:$clients/python
bundle() {
    ln -s "$clients/js/node_modules" "$home"
    printf 'export * from "%s";\n' "$clients"/js/src/{,sealed/}index.ts >"$home/all.ts"
    esbuild "$home/all.ts" --bundle --packages=external --format=esm --platform=node --outfile="$home/creto.mjs"
}
must 'the contracts are built' works make -C "$CRETO_ROOT/contracts" OUT="$home" "$home"/{counter,link,steps}.wasm
must 'the JavaScript library is bundled' works bundle
check 'no lie changes a result' "$CRETO_ROOT/.deps/python/bin/python" -m lies "$home" "$api_port" "$@"
