# SPDX-License-Identifier: Apache-2.0
before() {
    case $1 in
        'creto proposal approve'*) approve_as_bank2 ;;
        *'creto join'*) approve_all && use_server 5 ;;
        'creto account register'*)
            eventually is_ready
            placeholders['--key owner.key']='--key bank5.key' placeholders['--owner owner.json']='--owner owner5.json'
            ;;
        'creto context update network.json') await_epochs 1 ;;
        'creto validator remove'*) sign_as_reader && jq -e '.trust.keys | keys | any(startswith("bank5/"))' network.json ;;
        *bank4=none) approve_removal ;;
    esac
}
has_no_stake() { creto validator show bank4 | grep -E '^stake +0 '; }
approve_removal() { approve_all && creto proposal approve "$(open_proposals)" --key bank5.key && eventually has_no_stake; }
found "${short_epochs[@]}" && create_node 5
