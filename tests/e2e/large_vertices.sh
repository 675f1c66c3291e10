#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: real validators do not pass on the large vertices that a Byzantine one shows to a single node. Nodes of the last
# release work beside new ones under a load of large vertices.
# Method: large_vertices.py. It counts bytes and commits, because times depend on the machine.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/../last_release/release.bash"
run() { python3 -B "$CRETO_ROOT/tests/e2e/large_vertices.py" "$1" "$home/$1" "$api_port"; }
check 'hoarded vertices stay with their victim' run hoard
use_release "$last_release"
CRETO_LAST_RELEASE=$old check 'older nodes are neither starved nor blamed' run mixed
