#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a lone validator keeps every final write, whichever records its log loses (docs/spec/lost-records.md).
# Method: one node meets ever worse damage, and takes a write after each.
. "$(dirname "$0")/lib.sh"
spoil_log=$(realpath "$(dirname "$0")/spoil_log.py")
cd "$home" || exit
writes=0
at() { "$creto" "$@" --home node0; }
start() { : >node0/node.log && localnet restart 0; }
stop() { localnet down; }
spoil() { python3 "$spoil_log" node0/data/log "$@"; }
logs() { wait_until 10 grep -q "event=$1" node0/node.log; }
write() { writes=$((writes + 1)) && works put 0 "key$writes" "value-$writes." --wait final "$@"; }
has_all() { equal "$(get 0 "/v1/state/key[1-$writes]" | jq -s 'map(.value // empty) | length')" $writes; }
has_history() { [[ $(get 0 "/v1/history/key$1") == *"value-$1."* ]]; }
goes_on() { start && write && has_all; }
is_refused() { fails_with 74 "$1" timeout 60 "$creto" start --home node0; }
recovers() { # recovers [WHAT IT LOSES]
    rm -f manifest.json
    contains "$(at recover new manifest.json)" "${1:-loses       nothing}" &&
        works at recover sign manifest.json && works at recover apply manifest.json
}

must 'a lone validator runs' up 1
must 'it has an old backup, and newer writes' eval 'write && works at backup new old && write && write && write'

for record in text:value-2. vertex:1 commit:2; do
    stop && spoil $record bit
    must "one wrong bit in $record" goes_on
    check 'is corrected' logs log-repaired
done

stop && spoil vertex:3 bit && spoil text:value-3. 5
must 'five executed records are lost' goes_on
check 'the node names them' logs log-records-lost
check 'and the gap in its history' logs history-gap
check 'a new write has a receipt' write --receipt new.receipt
check 'and a history' wait_until 10 has_history $writes
stop
must 'the next start passes the same hole' goes_on
stop && spoil commit:1 1
must 'the last commit is made again' goes_on

stop && spoil vertex:2 1
must 'a lost vertex that is not committed needs a recovery' eval 'recovers && goes_on'
check 'which keeps the records behind all holes' grep -q value-8. node0/data/log/00000000.seg
stop && rm node0/data/state/history/*.run
must 'a state without its rows goes back no further than the holes' goes_on

stop && spoil vertex:1 2
check 'without its last vertex the node signs nothing' is_refused 'creto repair'
check 'which leads to a recovery' fails_with 4 'creto recover new' at repair
must 'a recovery takes the state' recovers
must 'and keeps all' goes_on

stop && rm node0/data/log/00000000.seg
must 'the first segment may be missing' eval 'works at repair --apply && goes_on'

write && stop && spoil "text:value-$writes." cut
must 'so it does with a log that is cut short' eval 'recovers && goes_on'
check 'whose intact records stay in the history' wait_until 10 has_history $((writes - 2))

stop && cp -a node0/data/state saved-state && cp -a node0/data/index saved-index
start && put 0 lost lost-value --wait final >/dev/null
stop && rm -r node0/data/state && mv saved-state node0/data/state && spoil text:lost-value 1
must 'a commit that cannot be executed is named as a loss' recovers 'may lose'
must 'and all before it stays' goes_on

stop && works at repair --set-aside data --apply && works at backup restore old
shown=$(at recover new older.json)
check 'a manifest of the old backup names what is aside' contains "$shown" 'that repair 1 has set aside'
check 'and does not say that it loses nothing' eval '[[ $shown != *"loses       nothing"* ]]'
must 'that repair is undone' works at repair --undo 1 --apply

rm node0/data/log/*.seg && works at repair --set-aside log --apply
: >node0/node.log
"$creto" start --home node0 2>node0/node.log &
started+=($!)
logs started && kill $! && wait $!
must 'a recovery needs no log, even after a start without one' recovers
rm -rf node0/data/index && mv saved-index node0/data/index
must 'and keeps all' goes_on
check 'an index that ends before the gap waits for no peer' wait_until 20 has_history $writes
stop && touch node0/data/state/condemned
must 'the state can be made again afterwards' goes_on
