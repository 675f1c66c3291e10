# SPDX-License-Identifier: Apache-2.0
before() {
    case $1 in
        'creto proposal approve'*) approve_as_bank2 ;;
        'creto settings show') approve_all && sign_as_reader ;;
    esac
}
found && register registrar
