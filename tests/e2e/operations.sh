#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: every operation goes through every way into the ledger and out of it, and stays the same.
# Method: tests/operations has it. This script gives that program a validator with the economy on, and gateways.
# With --libraries, this script adds the ways of JavaScript and Python.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
export XDG_DATA_HOME=$home/data

must 'a node comes up' up 1 --set economy=1,round_delay_us=500
make_newcomer 1 2>/dev/null
"$creto" gateway --api "$(url 0)" --listen "127.0.0.1:$((api_port + 8))" 2>gateway.log &
started+=($!)
"$creto" token new test --right write --file callers >token 2>/dev/null
"$creto" gateway --api "$(url 0)" --listen "127.0.0.1:$((api_port + 7))" --key client.key --callers callers \
    --journal journal 2>signing.log &
started+=($!)
must 'and two gateways' wait_until 20 eval 'is_ready 7 && is_ready 8'
CRETO_API=$(url 0) CRETO_KEY=client.key GATEWAY=$(url 8) SIGNING_GATEWAY=$(url 7) \
    check 'all operations pass all ways' "${PYTHON:-python3}" -B "$CRETO_ROOT/tests/operations" "$@"
