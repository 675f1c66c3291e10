#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: reads and writes with a context are linearizable in every client, also beside a Byzantine node.
# Method: tests/histories, which gets the options of this script; see --help. It needs tools/python, and a build of
# clients/js. SWEEP_CLIENTS names the folder `clients` of another release.
. "$(dirname "$0")/../e2e/lib.sh"
python=$CRETO_ROOT/.deps/python/bin/python
unset CRETO_{API,CONTEXT,TOKEN_FILE,CA_FILE} PYTHONDONTWRITEBYTECODE # each read of the mirror starts Python
export XDG_STATE_HOME=$home XDG_DATA_HOME=$home PYTHONPYCACHEPREFIX=$CRETO_ROOT/build/pycache
must 'the checker judges known histories' works "$python" -m unittest histories.checker_test
check 'each history is linearizable' "$python" -m histories "$home" "$api_port" "$@"
