# SPDX-License-Identifier: Apache-2.0
before() {
    case $1 in
        *'repair --home /var/lib/creto') truncate --size 100 "$server/data/log/00000000.seg" ;;
        *--discard*) eventually is_ready && equal "$(creto get invoice/42)" paid && systemctl stop ;;
    esac
}
found && creto put invoice/42 paid --key owner.key
