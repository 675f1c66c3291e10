#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: the libraries for JavaScript and Python pass their tests that need no node, and the OpenAPI files their linter.
# Method: packages.sh has installed both libraries.
. "$(dirname "$0")/../e2e/lib.sh"
py=$CRETO_ROOT/clients/python python=$CRETO_ROOT/.deps/python/bin/python
export OPENSSL=$CRETO_ROOT/.deps/python/bin/openssl PYTHONPATH=$CRETO_ROOT/build/packages/site XDG_STATE_HOME=$home
export REDOCLY_TELEMETRY=off REDOCLY_SUPPRESS_UPDATE_NOTICE=true

cd "$CRETO_ROOT/clients/js" || exit 1
check 'JavaScript: its vectors' works npm test
check 'the OpenAPI file has no warning' works npx redocly lint --config test/redocly.yaml ../../docs/openapi.json
check 'nor that of the gateway' works npx redocly lint --config test/redocly.yaml ../../docs/openapi-gateway.json
check 'which says how to pay' contains "$(jq -c '.paths["/v1/operations"]' ../../docs/openapi-gateway.json)" \
    Idempotency-Key

cd "$home" || exit 1
check 'Python: types' works "$python" -m mypy --strict "$py/creto"
check 'its vectors' works "$python" -m unittest discover "$py/tests"
