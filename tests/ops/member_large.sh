#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# member.sh with a genesis of 1,024 accounts, which every pod takes from genesisVolume.
OPS_LARGE_GENESIS=1 exec "$(dirname "$0")/member.sh"
