# SPDX-License-Identifier: Apache-2.0
use_libraries
before() {
    case $1 in
        'creto proposal approve'*) approve_as_bank2 ;;
        node*) approve_all ;;
    esac
}
found && program js >log.mjs
