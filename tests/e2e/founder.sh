#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: the founder of a chain that others have joined loses its data. It signs nothing alone, and its advice works.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
export CRETO_STORAGE_SNAPSHOT_SECONDS=1
nodes=()
start() {
    "$creto" start --home "node$1" 2>>"node$1/node.log" &
    started+=($!) nodes[$1]=$!
}
stop() { kill "${nodes[$1]}" && wait "${nodes[$1]}"; }
names_the_step() { field 0 .advice | grep -q 'creto init --epochs'; }
has_epoch() { get 1 "/v1/epochs/$1" >/dev/null; }

idle_ms=60
make_network 1 --epoch-rounds 40 --set absent_epochs=0
start 0
must 'the founder runs' wait_until 20 is_ready 0
for n in 1 2 3; do
    make_newcomer $n && start $n
    works "$creto" validator add "node$n/validator.json" --key client.key --api "$(url 0)"
    must "node $n joins" wait_until 30 is_ready $n
done
must 'a record is written' works put 0 day monday
must 'an epoch ends' wait_until 30 has_epoch $(($(field 1 .epoch) + 1))

stop 0 && rm -r node0/data
must 'it keeps its guard' works "$creto" guard keep --home node0
for guard in kept lost; do
    start 0
    check "with its guard $guard, it names the step" wait_until 20 names_the_step
    check 'and no recovery' eval '! get 0 /v1/node/status | cat - node0/node.log | grep guides/recovery.md'
    check 'it has signed nothing' equal "$(field 0 .round)" 0
    stop 0 && rm -rf node0/{data,keys/guard,keys/epoch}
done
check 'no guard is made without a log' fails_with 3 log "$creto" guard adopt --log --home node0
works "$creto" epoch show --proof --out proof.json --api "$(url 1)"
works "$creto" init --epochs proof.json --home node0
start 0
must 'the step brings it back' wait_until 60 is_ready 0
check 'with the record' equal "$("$creto" get day --api "$(url 0)")" monday
