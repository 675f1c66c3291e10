#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: limits, locks and further disks of a machine cost a node nothing, and it says what hinders it.
# Method: a lone validator meets them one after the other. The last part needs the right to mount.
. "$(dirname "$0")/lib.sh"
also_ended() { umount -l "$home/small" 2>/dev/null; }
data=$home/node0/data log=$home/node0/node.log
start() { # start [OPTION of ulimit...]
    (ulimit "$@" >/dev/null && LD_PRELOAD=$(inject_library) exec "$creto" start --home "$home/node0") \
        >"$home/synced" 2>"$log" &
    started+=($!)
    wait_until 30 is_ready 0
}
stop() { kill $! && wait $!; }
advises() { [[ $(field "$1" .advice) = *"$2"* ]]; }
must 'the library is built' test -e "$CRETO_BIN_DIR/inject.so"
export CRETO_STORAGE_SNAPSHOT_SECONDS=1 CRETO_RECORDER_BYTES=0
idle_ms=20
make_network 1 --epoch-rounds 20
touch "$home/node0/print-syncs"

# As a validator that is restored after a rotation.
must 'a node has keys that the genesis does not know' make_newcomer 1
"$creto" start --home "$home/node1" 2>"$home/node1/node.log" &
started+=($!)

CRETO_NODE_WORKERS=16 must 'a node with many threads starts in 1,792 MiB of address space' start -v $((1792 * 1024))
check 'the name of its data folder is durable' grep -qx "$(stat -c %i "$home/node0")" "$home/synced"
stop
must 'and in a little more than 8 GiB' start -v $((8300 * 1024))
check 'it takes a record' works put 0 deed mine --wait final
check 'it locks folders, as released programs do' eval '! flock -n "$data/log" true'

wait_until 10 mkdir "$data/state/saving" 2>/dev/null
check 'its status names a failed save' wait_until 30 advises 0 'saves fail'
check 'its log, too' wait_until 10 grep -q 'level=error.*event=not-saved.*Is a directory' "$log"
check 'and a metric' wait_until 10 eval '[ "$(metric 0 creto_state_saves_failed_total)" -gt 0 ]'
rmdir "$data/state/saving"
check 'until one succeeds' wait_until 30 eval '! advises 0 "saves fail"'
stop
check 'a locked file keeps it out' fails_with 7 'in use' \
    flock "$data/lock" timeout 10 "$creto" start --home "$home/node0"

(cd "$data/state" && touch condemned $(seq -f %08g.dat 2 300))
must 'it starts with more files than its soft limit, after a crash' start -Sn 200
check 'it has set its state aside' grep -q event=state-set-aside "$log"
check 'and deletes that now' wait_until 20 test ! -e "$data/state/aside/complete"
check 'it has its record' works get 0 /v1/state/deed
stop

mkdir "$home/small"
if mount -t tmpfs -o size=100m tmpfs "$home/small" 2>/dev/null; then
    mv "$data/log" "$home/small" && ln -s "$home/small/log" "$data/log"
    must 'its log is on another disk' start
    fallocate -l $(($(df --output=avail "$home/small" | tail -n 1) - 4096))KiB "$home/small/ballast"
    check 'which it watches, too' wait_until 20 grep -q "refuses_clients=yes.*$data/log" "$log"
else
    skip 'a log on another disk needs root'
fi
check 'the node without a seat names the proof of its keys' wait_until 30 advises 1 'init --epochs'

# A clone on a Linux with neither apt nor a compiler.
mkdir -p "$home"/bare/{bin,tools}
cp "$CRETO_ROOT/tools/deps" "$home/bare/tools"
ln -s "$(command -v dirname)" "$(command -v mkdir)" "$(command -v nproc)" "$home/bare/bin"
for need in 'Debian packages: gcc' 'OpenSSL 3.5 or later' 'BLAKE3 1.8 or later'; do
    check "without apt, the first make asks for $need" \
        fails_with 2 "$need" env PATH="$home/bare/bin" "$BASH" "$home/bare/tools/deps"
done
