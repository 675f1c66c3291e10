#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a node whose disk hangs under load fills its memory for vertices up to the plan and waits: it does not turn
# without a pause, harms nobody, blames no clock, and catches up. If its last sync fails, its exit code says so.
# Method: syncs of node 3 wait as long as a file is there (inject.c).
. "$(dirname "$0")/lib.sh"
hangs=$home/node3/sync-hangs
must 'the library is built' test -e "$CRETO_BIN_DIR/inject.so"
# With the usual rounds, the queue of commits that wait for the disk may be full before the memory is.
make_network 4
sed -i 's/"round_delay_us":[0-9]*/"round_delay_us":20000/' "$home/genesis.json"
must 'four nodes come up' up 4
check 'node 3 stops' localnet kill 3
LD_PRELOAD=$(inject_library) "$creto" start --home "$home/node3" 2>>"$home/node3/node.log" &
node3=$!
started+=($node3)
must 'node 3 is back' wait_until 20 is_ready 3
"$creto" bench --api "$(urls 0 1 2)" --clients 8 --ops-per-tx 30 --op-bytes 8000 --rate 80 --seconds 20 \
    --json >/dev/null 2>&1 &
load=$!
started+=($load)
wait_until 10 reached 3 20
touch "$hangs"
mib() { echo $(($(metric 3 "$1") >> 20)); }
is_full() { [ "$(mib creto_vertex_memory_bytes)" -ge $(($(mib creto_vertex_memory_bytes_max) - 1)) ]; }
must 'its memory for vertices is full' wait_until 50 is_full
before=$(metric 3 creto_loop_wakeups_total) commit=$(commit_of 0)
sleep 2
turns=$((($(metric 3 creto_loop_wakeups_total) - before) / 2))
echo "      $turns turns of its main loop in a second"
check 'it waits' test $turns -lt 5000
check 'and takes no more' test "$(mib creto_vertex_memory_bytes)" -le "$(mib creto_vertex_memory_bytes_max)"
check 'the others go on' test "$(commit_of 0)" -gt "$commit"
kill $load
rm "$hangs"
check 'it catches up' wait_until 60 eval 'reached 3 "$(commit_of 0)"'
check 'nobody blames a clock' eval '! grep -h event=clock-wrong "$home"/node?/node.log'
check 'all nodes agree' agree 0 1 2 3

touch "$hangs"
put 0 last sync >/dev/null
kill -TERM $node3
check 'it stops while a sync hangs' wait_until 10 grep -q event=stopping "$home/node3/node.log"
mv "$hangs" "$home/node3/sync-fails"
wait $node3
check 'and ends with the code of a failed disk' equal $? 74
