#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: on no way to a signature does a slip publish a sealed value, or damage a collection.
# Method: tests/sealing has it. With --libraries, it tries JavaScript and Python in place of the clients in C.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
PYTHONPATH=$PYTHONPATH:$CRETO_ROOT/tests/sweep:$CRETO_ROOT/clients/python \
    check 'every way refuses every slip' "${PYTHON:-python3}" -B "$CRETO_ROOT/tests/sealing" "$api_port" "$@"
