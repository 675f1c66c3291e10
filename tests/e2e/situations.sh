#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: each command works after a recovery, a rotation, a restore or pruning, and with nodes of the last release. It
# also works with the files that its user has from before.
# Method: tests/sweep/situated.py, which gets the options of this script: --situation NAME, --only PATTERN.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/../last_release/release.bash"
unset CRETO_{CONTEXT,TOKEN_FILE,CA_FILE}
if [[ $* != *--situation* || $* = *last_release* ]]; then # a choice of other situations needs no git history
    use_release "$last_release"
    export CRETO_LAST_RELEASE=$old
fi
must 'the contracts are built' works make -C "$CRETO_ROOT/contracts" OUT="$home" "$home"/{counter,link,steps}.wasm
check 'each command works in each situation' python3 -B "$CRETO_ROOT/tests/sweep/situated.py" "$home" "$api_port" "$@"
