#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a damaged file of pages is named and repaired, and gets into no backup. A command that only looks gives a state
# no pages.
# Method: a lone validator is killed before its first save, and later stopped. The damage is done to copies of it.
. "$(dirname "$0")/lib.sh"
export CRETO_RECORDER_BYTES=0
cd "$home" || exit
pages=state/00000001.pages

in_copy() { "$creto" "$@" --home copy; }
fresh_copy() { rm -rf copy && cp -a --sparse=always node0 copy; }
stop_node() { kill "-$1" "$(cut -d ' ' -f 1 node0/node.pid)" && wait_until 20 flock --nonblock node0/data/lock true; }
state_files() { find copy/data/state -type f -exec cksum {} + | sort; }
keeps_state() { # keeps_state WORD...: of a command
    local before
    fresh_copy && before=$(state_files) && works in_copy "$@" && equal "$(state_files)" "$before"
}
spoil() { printf 'damage' | dd of="$1" bs=1 seek=100 conv=notrunc status=none; }
comes_back() {
    works in_copy repair --apply && works in_copy guard adopt || return
    "$creto" start --home copy 2>>copy.log &
    started+=($!)
    wait_until 30 is_ready 0 && kill $! && wait $! && fails_with 0 'nothing to repair' in_copy repair
}

must 'a lone validator runs' up 1
must 'a write is final' works put 0 invoice rescued --wait final
must 'the node is killed' stop_node KILL
must 'before it has pages' test ! -e node0/data/$pages
must 'there is a manifest' eval 'fresh_copy && works in_copy recover new manifest.json'
for command in 'recover show manifest.json' repair 'backup new early' 'repair --set-aside log --apply'; do
    check "$command leaves the state as it is" keeps_state $command
done
check 'the last one has rescued the write' grep -rq rescued copy/data/history
check 'a backup without pages has the format of version 0.4.0' equal "$(jq .format early/manifest.json)" 2

must 'the node saves its state' eval 'localnet restart 0 && wait_until 30 is_ready 0 && stop_node TERM'
must 'and has a backup' works "$creto" backup new daily --home node0
check 'of a newer format' equal "$(jq .format daily/manifest.json)" 21
for harm in spoil 'truncate -s 100' rm; do
    fresh_copy && $harm copy/data/$pages
    check "$harm: a backup is refused" fails_with 1 $pages in_copy backup new daily
    check "$harm: a repair names the file" fails_with 4 "$pages is" in_copy repair
    check "$harm: the node comes back" comes_back
done
check 'the backup is still intact' works "$creto" backup verify daily

# ---- before a rollback ----
warnings() { in_copy repair --set-aside state --json | jq '.consequences | length'; }
recover() { for step in new sign apply; do works in_copy recover $step lone.json || return; done; }
fresh_copy
check 'a whole log can rebuild the state' equal "$(warnings)" 0
must 'the node recovers without its log' eval 'works in_copy repair --set-aside log --apply && recover'
check 'then its state is named as the last copy' contains "$(in_copy repair --set-aside state)" 'cannot rebuild'
