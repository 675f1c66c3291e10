# SPDX-License-Identifier: Apache-2.0
add_member_context() { creto context add member network.json --own bank2 --token-file member.tokens; }
lose_server() {
    systemctl stop && rm -r "$server" && create_token 2 member.tokens && add_member_context || return
    placeholders['--url https://bank1.example:7443']=$(addresses_of 1)
}
before() {
    case $1 in
        *'key destroy'*) await_epochs 2 ;;
        *'--name bank1'*) lose_server ;;
        *VALIDATOR_ID*)
            HOME=$server add_member_context && creto context use member && eventually creto validator show bank1 &&
                placeholders[VALIDATOR_ID]=$(creto validator show bank1 | awk '$1 == "id" {print $2}')
            ;;
        'creto context update'*) cp "$server/validator.json" bank1.json && await_epochs 2 ;;
        *successor.json*) eventually is_ready && register successor ;;
    esac
}
after() { eventually is_ready; }
found "${short_epochs[@]}"
