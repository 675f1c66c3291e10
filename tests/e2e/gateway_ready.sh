#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a gateway stays able to sign, or its /readyz says that it cannot (docs/reference/gateway.md).
# Method: one node. The test moves a gateway's clock, holds its journal as a frozen gateway does, and fills its disk.
namespaces=--net
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
! in_namespaces || ip link set lo up
export XDG_DATA_HOME=$home/data CRETO_API=$(url 0)
must 'a node comes up' up 1
"$creto" token new shop --right write --file callers 2>/dev/null | sed 's/^/Authorization: Bearer /' >header
mkdir clock disk

start() { # start GATEWAY JOURNAL
    [ -z "${pids[$1]:-}" ] || { kill "${pids[$1]}" && wait "${pids[$1]}"; }
    "$creto" gateway --listen "127.0.0.1:$((api_port + $1))" --key client.key --callers callers --journal "$2" \
        2>"$1.log" &
    started+=($!) pids[$1]=$!
    must "a gateway starts with the journal $2" wait_until 20 is_ready "$1"
}
ask() { curl --silent --max-time 60 -H @header "$(url "$1")$2" "${@:3}"; } # ask GATEWAY PATH [OPTION...]
send() { # send GATEWAY KEY: prints the status, and whether it is a repetition
    ask "$1" /v1/operations -H "Idempotency-Key: $2" --json '{"op":"put","key":"note","value":"v"}' -o answer \
        -w '%{http_code} %header{idempotent-replayed}' | xargs
}
is_unready() { [[ $(ask "$1" /readyz -w ' %{http_code}') = *"$2"*' 503' ]]; } # is_unready GATEWAY REASON

# ---- a spare that waits for its first request ----
start 8 main
INJECT_FOLDER=$home/clock LD_PRELOAD=$(inject_library) start 9 spare
check 'the other gateway writes' equal "$(send 8 a)" 200
written=$(jq .commit_index answer)
must "the node's status follows its answer" wait_until 20 reached 0 "$written"
has_passes() { is_ready 9 && [ "$(grep -c journal-completed 9.log)" -ge "$1" ]; }
for passes in 1 2; do
    echo $((passes * 601)) >clock/uptime-s
    must 'the spare completes its journal without a request' wait_until 20 has_passes $passes
done
check 'the second time it needs only later commits' \
    test "$(grep -oP 'after_commit=\K\d+' 9.log | tail -n 1)" -ge "$written"
check 'the other gateway writes again' equal "$(send 8 b)" 200
check 'the first request of the spare finds that, too' equal "$(send 9 b), $(send 9 a)" '200 true, 200 true'

# ---- a frozen gateway has the journal ----
exec {frozen}<main
flock $frozen
check 'a write is answered' equal "$(send 8 c)" 503
check 'with the reason' contains "$(<answer)" frozen
check 'and so is a read' equal "$(ask 8 /v1/state/note | jq -r .value)" v
check 'the gateway is not ready' is_unready 8 frozen
exec {frozen}<&-
check 'afterwards it is ready without a request' wait_until 20 is_ready 8
check 'and writes' equal "$(send 8 c)" 200
check 'a metric counts its answers' equal "$(ask 8 /metrics | grep '^creto_client_answers_total' | tr -d '"' | xargs)" \
    'creto_client_answers_total{status=200} 4 creto_client_answers_total{status=503} 1'

# ---- damage in a row that every write needs: the list of open transactions ----
python3 -c '
import ctypes as c
lmdb, env, txn, table = c.CDLL("liblmdb.so.0"), c.c_void_p(), c.c_void_p(), c.c_uint()
class Value(c.Structure): _fields_ = ("count", c.c_size_t), ("bytes", c.c_char_p)
row = c.byref(Value(32, bytes(31) + b"\2"))
exit(lmdb.mdb_env_create(c.byref(env)) or lmdb.mdb_env_open(env, b"main", 0x4000, 0o600)
     or lmdb.mdb_txn_begin(env, None, 0, c.byref(txn)) or lmdb.mdb_dbi_open(txn, None, 0, c.byref(table))
     or lmdb.mdb_put(txn, table, row, row, 0) or lmdb.mdb_txn_commit(txn))'
check 'the gateway is not ready' is_unready 8 damaged

# ---- a full disk ----
need_namespaces 'a small disk'
mount -t tmpfs -o size=2m none disk || exit
also_ended() { umount --lazy "$home/disk"; }
start 8 disk/journal
check 'a write fits' equal "$(send 8 d)" 200
cat /dev/zero >disk/other 2>/dev/null
fails_to_write() { [ "$(send 8 "key-$SRANDOM")" = 503 ]; }
must 'later ones do not' wait_until 60 fails_to_write
check 'the gateway is not ready' is_unready 8 'disk is full'
sleep 1.1 # until it tries the journal again
check 'and a small write of its own does not change that' is_unready 8 'disk is full'
rm disk/other
check 'with room it is ready without a request' wait_until 20 is_ready 8
check 'and writes' equal "$(send 8 e)" 200
