#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a node tells its supervisor when it has started, that it lives, and that it ends. The doctor finds faults.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
make_network 4
python3 -uc 'from socket import *
supervisor = socket(AF_UNIX, SOCK_DGRAM)
supervisor.bind("notify")
while True: print(supervisor.recv(99).decode())' >told &
started+=($!)
must 'a supervisor listens' wait_until 20 test -S notify
export NOTIFY_SOCKET=$home/notify WATCHDOG_USEC=9000000
check 'a broken node ends' fails_with 2 none.json "$creto" start --home node0 --set node.genesis=none.json
check 'and has not started' test ! -s told
"$creto" start --home node0 2>node0/node.log &
started+=($!)
check 'one without a quorum lives' wait_until 20 grep -q WATCHDOG=1 told
verdicts() { "$creto" doctor --json "${@:2}" | jq -c --arg c "$1" '[.checks[] | select(.check == $c).ok]'; }
chmod 644 node1/keys/transport.key
check 'the doctor finds a key that others can read' equal "$(verdicts key --home node1)" '[true,false]'
check 'a node that is down' equal "$(verdicts version --home node1 --api "$(urls 0 1)")" '[true,false]'
check 'a low limit' equal "$(ulimit -n 500 && verdicts files --home node1)" '[false]'
limited() ( # limited OPTION MIB WORKERS: the verdict on the memory
    ulimit "$1" $(($2 << 10)) && CRETO_NODE_WORKERS=$3 "$creto" doctor --home node1 | awk '$2 == "memory" {print $1}'
)
check 'little address space is a warning' equal "$(limited -v 512 1) $(limited -d 512 1)" 'WARN WARN'
check 'of which more workers need more' equal "$(limited -v 1024 1) $(limited -v 1024 8)" 'ok WARN'
in_lxc() { # in_lxc MIB: the doctor, where only /proc/meminfo shows the limit
    echo "MemTotal: $(($1 << 10)) kB" >meminfo
    unshare --map-root-user --mount sh -c 'mount --bind meminfo /proc/meminfo && "$0" doctor --home node1' "$creto"
}
if unshare --map-root-user --mount mount --bind /dev/null /proc/meminfo 2>/dev/null; then
    check 'the memory of an LXC container' contains "$(in_lxc 512)" 'ok    memory   512 MiB, with a budget of 128 MiB'
    check 'and one that is too small' fails_with 1 'give it 512 MB' in_lxc 256
else
    skip 'the memory of an LXC container needs user namespaces'
fi
CRETO_STORAGE_PATH=none/data check 'a missing disk' fails_with 1 'FIX   disk' "$creto" doctor --home node1
kill $! && wait $!
wait_until 5 grep -q =0 told
check 'until it ends' equal "$(uniq told | xargs)" 'READY=1 WATCHDOG_USEC=9000000 WATCHDOG=1 WATCHDOG_USEC=0'
if command -v systemd-analyze >/dev/null; then
    for unit in creto@.service creto-signer@.service creto-link@.service creto-evm@.service; do
        sed "s|/usr/bin/creto |\"$creto\" |" "$CRETO_ROOT/ops/systemd/$unit" >$unit
        check "$unit is valid" works systemd-analyze verify --man=no --recursive-errors=no ./$unit
        check 'and confined' works systemd-analyze security --offline=true --threshold=19 ./$unit
    done
else
    skip 'checking the units needs systemd-analyze'
fi
