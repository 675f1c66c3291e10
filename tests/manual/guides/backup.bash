# SPDX-License-Identifier: Apache-2.0
lose_server() { systemctl stop && rm -r "$server"; }
move_server() { systemctl stop && cp -r "$server" moved && rm -r "$server" && mv moved "$server"; }
before() {
    case $1 in
        *'key restore'*) lose_server ;;
        *'creto status'*) eventually is_ready && equal "$(creto get invoice/42)" paid ;;
        *'guard adopt'*) move_server ;;
    esac
}
after() { eventually is_ready; }
found && creto put invoice/42 paid --key owner.key
