#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a table that is edited in LibreOffice while others write is merged as a model says.
# Method: one validator, and spreadsheet.py. SEEDS="7 8" chooses its seeds.
. "$(dirname "$0")/lib.sh"
tests=$(cd "$(dirname "$0")" && pwd)
cd "$home" || exit 1
must 'LibreOffice is there; tools/deps --contracts installs it' /usr/bin/python3 -c 'import uno'
must 'a node comes up' up 1
export CRETO_API=$(url 0) CRETO_KEY=client.key XDG_DATA_HOME=$home/data PATH=$CRETO_BIN_DIR:$PATH
seeds=6
[ "${CR_EXHAUSTIVE:-}" != 1 ] || seeds=200
# In seed 13 both sides write the same number, with different decimals.
check 'the ledger equals the model' /usr/bin/python3 "$tests/spreadsheet.py" ${SEEDS:-$(seq 13 $((12 + seeds)))}
