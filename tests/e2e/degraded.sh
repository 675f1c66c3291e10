#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: each degraded level is reached by a fault of its own, names it everywhere, has its effect, and is left again.
# Method: stopped processes, a copied key, and the faults of inject.c, which also keeps the real disk out of the test.
. "$(dirname "$0")/lib.sh"
must 'the library is built' test -e "$CRETO_BIN_DIR/inject.so"
make_network 4
echo 0 | tee "$home"/node{0,1,2,3}/sync-ms >/dev/null
echo 50000 | tee "$home"/node{0,1,2,3}/free-mib >/dev/null
LD_PRELOAD=$(inject_library) must 'four nodes come up' up 4
at_level() { [[ $(get "$1" /v1/status) == *"\"degraded_level\":$2,"* ]]; }
has() { get "$1" /v1/status | jq -e --arg cause "$2" 'any(.degraded.causes[]; .cause == $cause)' >/dev/null; }
reaches() { wait_until 40 eval "${4:-true}; has $1 $3 && at_level $1 $2"; } # reaches NODE LEVEL CAUSE [LOAD]
shown() { "$creto" status --api "$(urls "$@")"; }
write() { "$creto" put "$2" yes --key "$home/client.key" --api "$(url "$1")" "${@:3}"; }
must 'level 0' wait_until 40 at_level 0 0

echo 40 >"$home/node1/sync-ms"
check 'a slow disk is level 1' reaches 1 1 slow-disk 'write 0 load >/dev/null'
check 'which the table names' contains "$(shown 0 1)" 'strained: its disk needs up to'
check 'and every answer' contains "$(curl --silent --head "$(url 1)/nothing")" 'Creto-Level: 1'
echo 0 >"$home/node1/sync-ms"

echo 1000 >"$home/node2/free-mib"
check 'a nearly full disk is level 3' reaches 2 3 disk-full
echo 1400 >"$home/node2/free-mib"
localnet pause 3
check 'a silent validator is level 2' reaches 0 2 unreachable
check 'in words' contains "$(shown 0)" 'unreachable: node3 has been silent for'
check 'the status begins with what to do' contains "$(shown 0 | head -n 6)" 'start the missing validators'
doctor=$("$creto" doctor --home "$home/node0" --json)
check 'the doctor repeats the cause' contains "$(jq -c '[.warnings[].cause]' <<<"$doctor")" '"unreachable"'
check 'but not as a fault of this machine' equal "$(jq .checks <<<"$doctor" | grep -c node3)" 0
check 'in the log' grep -q 'event=degraded degraded_level=2 name=impaired cause=unreachable' "$home/node0/node.log"
check 'in the metrics' equal "$(metric 0 'creto_degraded_cause{cause="unreachable"}')" 1
check '/readyz succeeds, and names it' contains "$(get 0 /readyz)" 'node3 has been silent'
check 'it was suspected' grep -q 'event=peer-suspected validator=node3' "$home/node0/node.log"
check 'and is down' wait_until 20 eval '[ "$(metric 0 "creto_peer_state{validator=\"node3\"}")" = 3 ]'
check 'the others are alive' wait_until 20 eval '[[ $(shown 0) == *"node1 alive, round trip"* ]]'
check 'a little more space is not enough' eval 'wait_until 20 has 2 unreachable && at_level 2 3'
echo 50000 >"$home/node2/free-mib"
check 'half as much again is' wait_until 20 is_ready 2
check 'level 2 takes transactions' works write 0 before

# Two validators of four sign nothing for a while, so nothing becomes final.
"$creto" bench --api "$(url 0)" --clients 1 --ops-per-tx 8 --op-bytes 8000 --rate 30 --seconds 5 --json \
    >"$home/load" 2>/dev/null &
load=$!
started+=($load)
wait_until 30 eval '[ "$(get 0 "/v1/state?prefix=bench/&limit=1" | jq ".records | length")" = 1 ]'
echo 2000 >"$home/node1/sync-ms"
check 'a stall refuses a flood early' reaches 0 2 overloaded
check 'while the mempool is nearly empty' test "$(metric 0 creto_mempool_bytes)" -lt $((4 << 20))
check 'finality is slow' wait_until 20 has 0 slow-finality
echo 0 >"$home/node1/sync-ms"
wait $load
check 'what was refused is taken later' equal "$(jq -c '[.refusals > 0, .final]' "$home/load")" '[true,150]'

localnet pause 2
check 'no quorum is level 3' reaches 0 3 no-quorum
check 'it is not ready' eval '! is_ready 0'
check 'it refuses transactions, and says why' \
    fails_with 5 'unavailable: not connected to a quorum' write 0 refused --timeout 1s
check 'but serves reads' equal "$("$creto" get before --api "$(url 0)")" yes
localnet resume 2
localnet resume 3
check 'with a quorum it takes them again' works write 0 after
check 'it is back at level 0' wait_until 90 at_level 0 0
check 'by way of each level' equal "$(grep -o 'level=info.*degraded_level=.' "$home/node0/node.log" | tail -n 3 |
    tr -dc 0-9)" 210

# A copy signs while the original stands still. It has the first seat, so it dials all others.
for twin in 0 1 2 3; do [ "$(field $twin .validator_index)" != 0 ] || break; done
localnet pause $twin
cp -r "$home/node$twin" "$home/copy"
"$creto" start --home "$home/copy" --set node.genesis="$home/genesis.json" \
    --set p2p.listen=127.0.0.1:$((p2p_port + 9)) --set api.listen=127.0.0.1:$((api_port + 9)) 2>"$home/copy.log" &
started+=($!)
must 'a peer with another address takes part' wait_until 40 eval 'write $(((twin + 1) % 4)) load >/dev/null; is_ready 9'
check 'and signs' works write 9 copied
kill $!
localnet resume $twin
check 'a key that signs elsewhere is level 4' reaches $twin 4 key-elsewhere
