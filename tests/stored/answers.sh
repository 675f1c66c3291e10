# SPDX-License-Identifier: Apache-2.0
# What making.sh and tests/e2e/stored.sh share.
case $stored in # the stored files name their ports
    */protocol-2) E2E_API_PORT=7680 E2E_P2P_PORT=7730 ;;
    */protocol-3) E2E_API_PORT=7690 E2E_P2P_PORT=7740 ;;
    */protocol-4) E2E_API_PORT=7700 E2E_P2P_PORT=7750 ;;
esac
export CRETO_STORAGE_ARCHIVE=true # no commit is pruned by its age, or skipped by a snapshot
export CRETO_RECORDER_BYTES=0

commits() { # commits NODE COUNT
    get "$1" "/v1/commits?from=1&limit=$2" |
        jq -r '.commits[] | "\(.index) \(.digest) \(.effects_digest) \(.state_root)"'
}
answers() { # answers NODE PATH...: without the members that say how far the node is
    local path
    for path in "${@:2}"; do
        get "$1" "$path" | jq -c --arg path "$path" '{$path, answer: del(.commit_index)}'
    done
}
