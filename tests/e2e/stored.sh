#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a frozen protocol and the files of its nodes stay what they were at its release.
# Method: a network of tests/stored. The first two nodes run alone, so no peer can help them.
stored=$(realpath "$(dirname "$0")/../stored/protocol-${E2E_PROTOCOL:-4}")
. "$stored/../answers.sh"
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
export XDG_DATA_HOME=$home/data
top=$(wc -l <"$stored/commits.txt")
mapfile -t paths < <(jq -r .path "$stored/answers.jsonl")

start_node() {
    "$creto" start --home "node$1" >>"node$1/node.log" 2>&1 &
    started[$1]=$!
}
compare() {
    commits "$1" "$top" | diff "$stored/commits.txt" - && answers "$1" "${paths[@]}" | diff "$stored/answers.jsonl" -
}
is_as_stored() { wait_until 30 reached "$1" "$top" && { wait_until 10 compare "$1" >/dev/null || compare "$1"; }; }
served_ranges() { each /metrics 0 1 2 | grep '^creto_ranges_served_total [1-9]' >/dev/null; }
value_in() { "$creto-verify" "$1" --trust trust.json --json | jq -r '.operations[0].value'; }

must 'the network is unpacked' tar -xf "$stored/network.tar.xz"
for n in 0 1 2; do must "node $n adopts its guard" works "$creto" guard adopt --home node$n; done
check 'its receipt verifies' equal "$(value_in receipt.tlog-proof)" kept

rm -r node1/data/{state,index}
start_node 1
check 'a node without its state executes the log again' is_as_stored 1
kill "${started[1]}" && wait "${started[1]}"

start_node 0
check 'a node opens its data' is_as_stored 0
check 'and uses the stored state' grep -q 'event=recovered .* replayed=0 ' node0/node.log

rm -r node3/{data,keys/guard}
for n in 1 2 3; do start_node $n; done
check 'a node without data decides the same commits' is_as_stored 3
check 'from ranges' wait_until 10 served_ranges

check 'the network goes on' works put 0 later yes
check 'all four agree' agree 0 1 2 3
