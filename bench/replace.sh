#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# bench/replace.sh [RUNS [OPTION...]]: replacement in the default local network with one standby, idle and with RATE
# transactions a second (default 500). The options are those of `creto localnet up`. One JSON line for each run:
#   restart_ms   from SIGKILL until a member is ready again that is started 2 s later; it must not be replaced
#   replace_ms   from SIGKILL until the standby's first transaction is final. Only the standby has received that
#                transaction, so its first committed vertex is no later.
export CRETO_BIN_DIR=$(dirname "$0")/../build/bin E2E_API_PORT=7380 E2E_P2P_PORT=7540
. "$(dirname "$0")/../tests/e2e/lib.sh"

now_ms() { echo $((${EPOCHREALTIME/./} / 1000)); }
measure() { # measure idle|load OPTION...
    local began restart_ms bench=
    up 4 --standbys 1 "${@:2}" || return
    if [ "$1" = load ]; then
        "$creto" bench --api "$(urls 0 1)" --clients 2 --rate "${RATE:-500}" --seconds 16 &>"$home/bench.txt" &
        bench=$!
        started=($bench)
    fi
    sleep 4 # the pauses of an idle network have begun to grow
    began=$(now_ms)
    localnet kill 2 && sleep 2 && localnet restart 2 || return
    restart_ms=$(($(now_ms) - began))
    sleep 4
    ! grep 'event=replaced' "$home/node0/node.log" || return
    began=$(now_ms)
    localnet kill 3 && wait_until 30 is_ready 4 && works put 4 by standby --wait final || return
    printf '{"name":"replace_%s","restart_ms":%d,"replace_ms":%d}\n' "$1" $restart_ms $(($(now_ms) - began))
    [ -z "$bench" ] || wait $bench || { cat "$home/bench.txt"; return 1; }
    started=()
    localnet down && rm -r "${home:?}"/*
}

for ((run = 0; run < ${1:-3}; run++)); do
    must 'an idle network replaces only the member that stays down' measure idle "${@:2}"
    must 'so does one under load, and it loses no transaction' measure load "${@:2}"
done
