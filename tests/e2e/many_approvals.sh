#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a request takes little memory, although the node reads each proposal that its transactions approve.
# Method: 256 transactions each name a proposal of 8 KB 32 times, which makes 65 MB.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1

make_network 1
"$creto" start --home node0 2>>node0/node.log &
started[0]=$!
must 'the node comes up' wait_until 60 is_ready 0
as_client=(--key client.key --api "$(url 0)" --json)
peak_kib() { awk '$1 == "VmHWM:" {print $2}' "/proc/${started[0]}/status"; }

group=$("$creto" group new --threshold 1 --member client.key "${as_client[@]}" | jq -r .group)
proposal=$("$creto" put large "$(printf %08000d 0)" --as "$group" "${as_client[@]}" | jq -r .proposal.id)
must 'there is a large proposal' works get 0 "/v1/proposals/$proposal"
echo "{\"op\":\"approve\",\"proposal\":\"$proposal\"}" >approval.json
before=$(peak_kib)
"$creto" bench --operation approval.json --ops-per-tx 32 --clients 1 --rate max --txs 256 --in-flight 256 \
    --batch 256 --seconds 60 "${as_client[@]}" >bench.json 2>bench.log
check 'all get an outcome' equal "$(jq '.final + .rejected' bench.json)" 256
check 'the approvals take less than 30 MB' [ $(($(peak_kib) - before)) -lt 30000 ]
