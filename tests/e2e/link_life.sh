#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: whatever happens to a link, no condition passes that is false, too old or the word of the wrong party. Each true
# one passes in the end, no honest link is frozen, and each payment happens once.
# Method: tests/link/life has it. link_life.sh FIRST LAST [OPTION...] runs these seeds; --help lists the options.
# OLD_CRETO names the program of 0.4.0, whose relayer then takes part. PATIENCE_S limits each wait.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/../last_release/release.bash"

last=3 limit=()
if [ "${CR_EXHAUSTIVE:-}" = 1 ]; then
    last=100
    use_release 01a3bd4
    export OLD_CRETO=$old
fi
[ $# -gt 0 ] || { set -- 1 $last; limit=(timeout --kill-after 10 $((600 + 60 * last))); }

export MODULE=$home/link.wasm OLD_MODULE=$home/old/link.wasm
must 'the contract is built' works make -C "$CRETO_ROOT/contracts" OUT="$home" "$MODULE"
git -C "$CRETO_ROOT" archive --prefix old/ 01a3bd4 contracts src | tar -x -C "$home"
must 'and that of 0.4.0' works make -C "$home/old/contracts" OUT="$home/old" "$OLD_MODULE"
check 'each life holds' "${limit[@]}" python3 -B "$CRETO_ROOT/tests/link/life" "$home" "$api_port" "$@"
