# SPDX-License-Identifier: Apache-2.0
# All nodes lose their data. The reader's node has a backup, and the newest write is not in it.
lose_all_data() {
    local n
    for n in 1 2 3 4; do on $n systemctl stop; done
    rm -r "$HOME"/bank?/data
}
others_run() { # others_run VERB
    local n
    for n in 2 3 4; do creto recover "$1" manifest.json --home "$HOME/bank$n" || return; done
}
before() {
    case $1 in
        *'recover apply'*) others_run sign && others_run apply && for n in 2 3 4; do on $n systemctl start; done ;;
        'creto context update'*) eventually is_ready ;;
    esac
}
after() { equal "$(creto get day)" monday && works creto put day wednesday --key owner.key; }
found && creto put day monday --key owner.key && creto backup new monday --home "$server" &&
    creto put day tuesday --key owner.key && lose_all_data && creto backup restore monday --home "$server"
