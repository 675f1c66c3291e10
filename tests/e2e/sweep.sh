#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: whichever request of a command fails, the command gives its usual result or says that it does not know, and
# its repetition pays nothing twice.
# Method: tests/sweep/sweep.py, which gets the options of this script: --only PATTERN, --kind NAME.
. "$(dirname "$0")/lib.sh"
must 'the contracts are built' works make -C "$CRETO_ROOT/contracts" OUT="$home" "$home"/{counter,link,steps}.wasm
check 'each command bears each disturbance' python3 -B "$CRETO_ROOT/tests/sweep/sweep.py" "$home" "$api_port" "$@"
