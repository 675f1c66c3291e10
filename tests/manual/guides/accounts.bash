# SPDX-License-Identifier: Apache-2.0
before() {
    case $1 in
        'creto put shop/hello'* | 'creto account lock'*) await_epochs 1 ;;
        'creto organisation set'* | 'creto account prove clerk'*) approve_all ;;
    esac
}
found "${short_epochs[@]}" && register shop safe a b c && creto key new clerk.key
