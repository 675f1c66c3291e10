#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: docs/spec/contracts.md is enough to decode the traces and entries of contracts, and to predict their fuel.
# Method: one node. tests/decoder, which is written from the specification alone, decodes its receipts and the file of
# its state, and compares them with its JSON and with what was sent. It fails if any kind has never occurred.
. "$(dirname "$0")/lib.sh"

idle_ms=20
must 'a node comes up with protocol 2' up 1 --protocol 2 --epoch-rounds 8
"$creto" key show "$home/client.key" --json >"$home/client.json"
"$creto" key new "$home/other.key" --json >"$home/other.json"
check 'the second decoder agrees with it' python3 -B "$CRETO_ROOT/tests/decoder" "$creto" "$home" "$(url 0)"
