#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: what released versions have stored and written goes on working.
# Method: their data lies beside the project, with a program that starts from it and compares the answers.
check=${CRETO_RELEASED:-$CRETO_ROOT/../shared/released}/check
[ -x "$check" ] || { echo 'skipped: the data of released versions is not here'; exit 77; }
set -o pipefail
"$CRETO_ROOT/tools/python" || exit # without it, the library for Python and the mirror are left out
"$check" "$CRETO_BIN_DIR" 2>&1 | awk '{ print } /not checked/ { is_partial = 1 } END { exit is_partial }'
