#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: every operation goes through every way into the ledger and out of it, and stays the same.
# Method: tests/operations has it. This script gives that program a validator with the economy on, and a gateway.
# With --libraries, tests/interop/libraries.sh adds the ways of JavaScript and Python.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
export XDG_DATA_HOME=$home/data CR_NEXT_PROTOCOL=1 # the newest protocol has all operations

must 'a node comes up' up 1 --set economy=1,round_delay_us=500
make_newcomer 1 2>/dev/null
"$creto" gateway --api "$(url 0)" --listen "127.0.0.1:$((api_port + 8))" 2>gateway.log &
started+=($!)
must 'and a gateway' wait_until 20 eval 'get 8 /v1/status >/dev/null'
CRETO_API=$(url 0) CRETO_KEY=client.key GATEWAY=$(url 8) \
    check 'all operations pass all ways' "${PYTHON:-python3}" -B "$CRETO_ROOT/tests/operations" "$@"
