# SPDX-License-Identifier: Apache-2.0
add_member_context() { creto context add member network.json --own bank2 --token-file member.tokens; }
lose_server() {
    systemctl stop && rm -r "$server" && create_token 2 member.tokens && add_member_context || return
    placeholders['--url https://bank1.example:7443']=$(addresses_of 1)
}
# An epoch takes less than a second here, so the keys may be in use before the backup. The error then advises this.
back_up_keys() { creto key backup "$@" || { [[ $? = @(3|74) ]] && rm -rf "$1" && creto key backup "$1" "${@:3}"; }; }
placeholders['sudo -u creto creto key backup']=back_up_keys
before() {
    case $1 in
        *'key destroy'*) await_epochs 2 ;;
        *'--name bank1'*) lose_server ;;
        *VALIDATOR_ID*)
            HOME=$server add_member_context && creto context use member && eventually creto validator show bank1 &&
                placeholders[VALIDATOR_ID]=$(creto validator show bank1 | awk '$1 == "id" {print $2}')
            ;;
        'creto context update'*) cp "$server/validator.json" bank1.json && await_epochs 2 ;;
        'creto epoch show --proof'*) rm -f epochs.json ;;
        *successor.json*) eventually is_ready && register successor ;;
    esac
}
after() { eventually is_ready; }
found "${short_epochs[@]}"
