#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: the guard of a validator that is a quorum alone names all that a final transaction rests on. No peer could tell
# it of more. And its chores are done.
# Method: it is killed at once after the answer. A commit rests on the two rounds after its leader.
. "$(dirname "$0")/lib.sh"
make_network 1
start() {
    "$creto" start --home "$home/node0" 2>>"$home/node0/node.log" &
    started+=($!)
    wait_until 20 is_ready 0
}
must 'one node comes up' start
for run in 1 2 3; do
    put 0 key "$run" --wait final >"$home/answer.json"
    kill -KILL $!
    wait $! 2>/dev/null
    guarded=$("$creto" guard show --home "$home/node0" --json | jq .round)
    must 'it is back' start
    leader=$(get 0 "/v1/commits?from=$(jq .commit_index "$home/answer.json")&limit=1" | jq '.commits[0].leader_round')
    check 'its guard had the last round' test "$guarded" -ge $((leader + 2))
done
index=$(put 0 key last --wait final | jq .commit_index)
check 'it executes an empty commit, too' wait_until 5 reached 0 $((index + 1))
