# SPDX-License-Identifier: Apache-2.0
rotate_keys() {
    local n
    for n in 1 2 3; do creto validator rotate --home "$HOME/bank$n" --key "$(key_of $n)" || return; done
}
before() { [[ $1 != 'creto context update'* ]] || { rotate_keys && await_epochs 2; }; }
after() {
    fails_with 5 retired creto-verify paid.tlog-proof --trust network.json --strict &&
        works creto-verify renewed.tlog-proof --trust network.json --strict
}
found "${short_epochs[@]}"
