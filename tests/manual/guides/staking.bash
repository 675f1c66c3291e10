# SPDX-License-Identifier: Apache-2.0
before() {
    case $1 in
        'creto validator bond'*) approve_all && await_epochs 1 ;;
        'creto validator claim'*) await_epochs 2 ;;
    esac
}
found "${short_epochs[@]}"
