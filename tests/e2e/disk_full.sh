#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a node whose disk fills refuses clients, then ends with a clear message. The others are not affected, and
# with space again it comes back.
# Method: the data folder of one node on a small tmpfs that is filled in two steps. Needs the right to mount; skipped
# without.
namespaces=--mount
. "$(dirname "$0")/lib.sh"
need_namespaces
also_ended() { umount -l "$home/small" 2>/dev/null; }
must 'four nodes come up' up 4
check 'node 3 stops' localnet kill 3
mkdir "$home/small"
mount -t tmpfs -o size=320m tmpfs "$home/small" || exit 1
rm -f "$home/node3/data/recording" # it alone would fill the small disk
cp -r "$home/node3/data" "$home/small/data"
start() {
    "$creto" start --home "$home/node3" --set storage.path="$home/small/data" 2>>"$home/node3/log2" &
    pid=$!
    started+=($pid)
}
# Leaves so many KiB of the small disk free. Below 16 MiB the node refuses clients, below 8 MiB it ends.
leave() {
    rm -f "$home/small/ballast"
    fallocate -l $(($(df --output=avail "$home/small" | tail -n 1) - $1))KiB "$home/small/ballast"
}
submit() { # submit NODE: a transaction whose signature is wrong, which a node finds out later
    field "$1" '{chain: .genesis_id[:16], account: .genesis_id, client_id: .genesis_id[:32],
        valid_until_commit: (.commit_index + 1000), operations: [{op: "put", key: "refused", value: "yes"}],
        signature: {algorithm: "ML-DSA-44", hex: ("00" * 2420)}}' |
        curl --silent --max-time 5 -H 'Content-Type: application/json' --data @- "$(url "$1")/v1/transactions"
}
refuses() { [[ $(field 3 .not_ready_because) == *'disk is nearly full'* ]]; }
gone() { ! kill -0 $pid 2>/dev/null; }
start
must 'node 3 runs on the small disk' wait_until 20 is_ready 3
free=$(metric 3 "creto_disk_free_bytes{path=\"$home/small/data\"}")
check 'it measures that disk' [ "$free" -lt $((320 << 20)) ]

leave $((12 * 1024))
check 'a node with little space is not ready' wait_until 10 refuses
check 'it refuses transactions and says why' \
    equal "$(submit 3 | jq -c '[.status, .detail]')" '[503,"its disk is nearly full; ask another validator"]'
check 'a warning names the folder' \
    contains "$(grep -h 'event=disk-fills refuses_clients=yes' "$home/node3/log2")" "$home/small/data"
check 'the others go on' eval 'put 0 still yes --wait final >/dev/null'
check 'and it follows them' wait_until 20 reached 3 "$(commit_of 0)"

leave 1024
check 'without space it ends' wait_until 20 gone
wait $pid
check 'with exit code 74' equal $? 74
check 'it says where the space is missing' \
    contains "$(grep 'event=failed what=disk-full' "$home/node3/log2")" "$home/small/data"
check 'the check of its configuration says so, too' \
    eval '! "$creto" config check --home "$home/node3" --set storage.path="$home/small/data" >/dev/null 2>&1'

rm -f "$home/small/ballast"
start
check 'with space again it comes back' wait_until 20 is_ready 3
check 'it takes transactions' eval 'put 3 taken yes --wait final >/dev/null'
check 'all nodes agree' agree 0 1 2 3
