#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# What a simulated node has gone through, `creto replay` goes through again, to the states that the node
# itself has written down, also in an epoch that began with other validators; and an empty recording is
# none.
set -eu
file=$(mktemp "${TMPDIR:-/tmp}/creto-recording.XXXXXX")
trap 'rm -f "$file" "$file.text"' EXIT
for seed in 9 7 1; do
    "$CRETO_BIN_DIR/creto-sim" --seed $seed --record "2:$file" >/dev/null
    first=$("$CRETO_BIN_DIR/creto" replay "$file" | tail -1)
    second=$("$CRETO_BIN_DIR/creto" replay "$file" | tail -1)
    echo "$first"
    [ "$first" = "$second" ]
done
for seed in 1 2 3; do
    "$CRETO_BIN_DIR/creto-sim" --seed $seed --scenario changes --nodes 5 --seconds 4 --record "1:$file" >/dev/null
    "$CRETO_BIN_DIR/creto" replay "$file" >"$file.text"
    tail -1 "$file.text"
    grep -qE '^segment .*, epoch ([2-9]|1[0-9])' "$file.text"
    tail -1 "$file.text" | grep -q ' [1-9][0-9]* marks equal'
done
"$CRETO_BIN_DIR/creto-sim" --seed 1 --record "2:$file" >/dev/null
"$CRETO_BIN_DIR/creto" replay "$file" --until 100 | grep -q 'at event 100:'
"$CRETO_BIN_DIR/creto" replay "$file" --until 100 --trace | grep -q ' START '
: >"$file"
! "$CRETO_BIN_DIR/creto" replay "$file" 2>/dev/null
