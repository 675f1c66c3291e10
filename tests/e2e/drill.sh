#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: after any harm to its files, the advice of the program brings a node back, and loses nothing that had a copy.
# Method: tests/damage has it, and gets the arguments. Without any, a sample runs whose nodes either exit or help
# themselves, so that a slow machine changes no step. CR_EXHAUSTIVE=1 runs more; all cases, '*', take hours.
. "$(dirname "$0")/lib.sh"
drill=(python3 -B "$(realpath "$(dirname "$0")/../damage")")
export XDG_DATA_HOME=$home
cd "$home" || exit

if [ $# = 0 ] && [ "${CR_EXHAUSTIVE:-}" = 1 ]; then
    set -- '*/vertex/flip' '*/nothing/none' 'one/backup*' {one,four}'/pages/*' limits/data/set-aside \
        grown/machine/replace
elif [ $# = 0 ]; then
    set -- --patience 120 one/{nothing/none,state/remove,backup-genesis/flip,backup/no-inodes} \
        three/{vertex/flip,transport-key/cut,state/no-space}
fi
if unshare --mount mount -t tmpfs none "$home" 2>/dev/null; then
    drill=(unshare --mount "${drill[@]}" --mounts)
else
    skip 'the cases with small disks need root'
fi
check 'all cases hold' "${drill[@]}" "$@"
