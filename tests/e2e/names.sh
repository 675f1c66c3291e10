#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: validators whose addresses are host names find each other, also after one of them has moved; a name that nobody
# knows and a name server that is silent hold up no start.
# Method: /etc/hosts and /etc/resolv.conf of a namespace of its own. Needs the right to make one; without it the test is
# skipped.
namespaces=--net
. "$(dirname "$0")/lib.sh"
need_namespaces
must 'there is a loopback interface' ip link set lo up

where=(127.0.1.1 127.0.1.2 127.0.1.3 127.0.1.4)
write_hosts() { # the same file each time: it is mounted
    local n
    for n in 0 1 2 3; do [ -z "${where[n]}" ] || echo "${where[n]} v$n.example"; done >"$home/hosts"
}
start() { # start N
    "$creto" start --home "$home/node$1" --set node.genesis="$home/genesis.json" \
        --set api.listen=127.0.0.1:$((api_port + $1)) 2>>"$home/node$1/node.log" &
    pids[$1]=$!
    started+=($!)
}
stop() { kill -TERM "${pids[$1]}" && wait "${pids[$1]}"; }

write_hosts
echo 'nameserver 127.0.0.1' >"$home/resolv.conf"
must 'the names are ours' mount --bind "$home/hosts" /etc/hosts
must 'the name server is ours' mount --bind "$home/resolv.conf" /etc/resolv.conf
validators=()
for n in 0 1 2 3; do
    "$creto" init --home "$home/node$n" --name node$n --address v$n.example:$((p2p_port + n)) >/dev/null
    validators+=(--validator "$home/node$n/validator.json")
done
must 'the genesis is made' eval '"$creto" genesis new "$home/genesis.json" --chain names --profile lan \
    "${validators[@]}" >/dev/null'
for n in 0 1 2 3; do start $n; done
must 'they find each other' wait_until 20 eval 'is_ready 0 && is_ready 1 && is_ready 2 && is_ready 3'

for moved in 0 1 2 3; do # the others dial the one with the highest index
    [ "$(field $moved .validator_index)" != 3 ] || break
done
check 'one stops' stop $moved
where[moved]=127.0.1.99
write_hosts
start $moved
check 'it is found at its new address' wait_until 20 is_ready $moved

# A socket that is never read: questions are not even refused.
exec {bound}< <(exec python3 -c 'import socket, time
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM); s.bind(("127.0.0.1", 53)); print(flush=True); time.sleep(100)')
started+=($!)
read -r -u "$bound"
where[moved]=
write_hosts
check 'the moved one stops' stop $moved
other=$(((moved + 1) % 4))
check 'another one stops' stop $other
start $other
check 'it starts although a name server is silent' wait_until 8 is_ready $other
check 'its log names who is missing' wait_until 30 \
    grep -q "event=unresolved validator=node$moved" "$home/node$other/node.log"
