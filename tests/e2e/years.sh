#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: whatever operators do over the years, true receipts verify, abandoned ones do not, and the books add up.
# Method: tests/years has it. years.sh FIRST LAST runs these seeds. A seed chooses the steps, but not their timing.
. "$(dirname "$0")/lib.sh"

for seed in $(seq "${1:-1}" "${2:-${1:-1}}"); do
    check "seed $seed" python3 -B "$(dirname "$0")/../years" "$seed" "$home/$seed" "$api_port" "$p2p_port"
    rm -rf "${home:?}/$seed"
done
