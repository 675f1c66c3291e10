#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# tests/interop/verifiers.sh [--seeds N] [--windows PROGRAM]
# Goal: all verifiers of receipts give the same verdict, fail at the same step, and prove the same.
# Method: each gets the files of verifiers/cases.py. tests/ops/windows.sh adds creto-verify.exe.
. "$(dirname "$0")/../e2e/lib.sh"
export PYTHONPATH=${CRETO_ROOT:?}/clients/python PYTHONDONTWRITEBYTECODE=1
cd "$home" || exit 1
[ -d "$CRETO_ROOT/clients/js/node_modules/playwright-core" ] ||
    must 'npm has the tools' works env -C "$CRETO_ROOT/clients/js" npm ci --no-audit --prefer-offline
must 'the JavaScript library is bundled' \
    works esbuild "$CRETO_ROOT/clients/js/src/receipt.ts" --bundle --format=esm --platform=node --outfile=creto.mjs
check 'all verifiers agree' "$CRETO_ROOT/.deps/python/bin/python" "$CRETO_ROOT/tests/interop/verifiers/compare.py" \
    --library "$home/creto.mjs" --page "$CRETO_ROOT/build/release/creto-verify.html" "$@"
