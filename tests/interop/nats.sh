#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: examples/nats/forward.js publishes each change exactly once and in order (examples/nats/README.md).
# Method: it is killed before and after each of its messages, and frozen while another forwarder takes over. The
# stream's duplicate window is shorter than a restart.
. "$(dirname "$0")/../e2e/lib.sh"
PATH=$PATH:/usr/sbin
command -v nats-server >/dev/null || skip_rest 'nats-server is not installed (tools/deps --check)'
cd "$home" || exit 1
cp "$CRETO_ROOT"/examples/nats/{forward.js,package*.json} "$CRETO_ROOT"/tests/interop/nats/*.js .
must 'the client of NATS installs' works npm ci --no-audit --prefer-offline --ignore-scripts
ln -s "$CRETO_ROOT/build/packages/node_modules/creto" node_modules/

nats_port=$((api_port + 9))
start_nats() {
    rm -f nats.log
    nats-server --addr 127.0.0.1 --port $nats_port --jetstream --store_dir jetstream 2>nats.log &
    nats=$!
    started+=("$nats")
    wait_until 20 grep -qs 'Server is ready' nats.log
}
stream() { timeout 60 node stream.js "127.0.0.1:$nats_port" "$1"; }
start_forwarder() { # start_forwarder [SIGNAL before|after MESSAGE]
    INTERRUPT=$* node --import ./interrupt.js forward.js ./network.json orders/ "127.0.0.1:$nats_port" 2>forward.log &
    forwarder=$!
    started+=("$forwarder")
}
has_ended() { ! kill -0 "$1" 2>/dev/null; }
ends_with() { wait_until 20 has_ended "$1" && { wait "$1"; equal $? "$2"; }; } 2>/dev/null # ends_with PROCESS CODE
is_killed() { start_forwarder SIGKILL "$@" && ends_with $forwarder 137; }
is_frozen() { [[ $(ps -o state= -p "$1") = T ]]; }

expected=
write() { # write KEY...: in one transaction, which also writes outside the prefix, and deletes the first key again
    jq -cn '[$ARGS.positional[] | {op: "put", key: ("orders/" + .), value: "open"}, {op: "put", key: ., value: ""}] +
        [{op: "delete", key: ("orders/" + $ARGS.positional[0])}]' --args "$@" >operations.json
    works "$creto" tx submit operations.json --home . --pending pending || return
    expected+=$(printf 'put orders/%s\n' "$@")$'\n'"delete orders/$1"$'\n'
}
has_all() { [ "$(stream changes 2>&1)" = "${expected}1 position" ]; }
catches_up() { # a forwarder that is not disturbed
    start_forwarder
    wait_until 10 has_all
    kill $forwarder && wait $forwarder 2>/dev/null
    equal "$(stream changes)" "${expected}1 position"
}

must 'four nodes come up' up 4
must 'and NATS' start_nats
must 'there are changes' write a b
check 'the forwarder creates its stream, and fills it' catches_up

must 'the stream is empty again' stream new
for message in 1 2 3 4; do # three changes and a position
    check "it is killed before message $message" is_killed before 1
    check 'and after it' is_killed after 1
done
must 'further changes' eval 'write c && write d e'
check 'it is killed within a later batch' is_killed after 3
kill -KILL $nats && wait $nats 2>/dev/null
must 'NATS is killed, too, and returns' start_nats
check 'each change is there once' catches_up

for messages in some none; do
    if [ $messages = none ]; then stream new; else write f; fi
    start_forwarder SIGSTOP before 1
    frozen=$forwarder
    must "a forwarder freezes before it publishes; the stream has $messages" wait_until 20 is_frozen $frozen
    check 'another one takes over' catches_up
    kill -CONT $frozen
    check 'NATS refuses the late message' ends_with $frozen 1
    check 'so no change is there twice' has_all
done

stream purge
start_forwarder
check 'without its checkpoint it does not start again' ends_with $forwarder 1
check 'and says so' grep -q 'lost its checkpoint' forward.log
