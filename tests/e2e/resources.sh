#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a validator goes on when files or connections run short, when nobody reads its log, or when its state grows
# beyond storage.map_bytes; and health checks are always answered.
# Method: small limits, so that it takes seconds; each shortage once.
. "$(dirname "$0")/lib.sh"
connections=256
export CRETO_API_CONNECTIONS_MAX=$connections CRETO_STORAGE_MAP_BYTES=16MiB
must 'four nodes come up' up 4
pid_of() { cut -d ' ' -f 1 "$home/node$1/node.pid"; }

# ---- signals of programs that rotate logs, and of terminals that are closed ----
for signal in HUP USR1 USR2; do kill -$signal "$(pid_of 0)"; done
check 'SIGHUP, SIGUSR1 and SIGUSR2 end nothing' eval 'put 0 signals yes --wait final >/dev/null'

# ---- more idle clients than connections ----
fds=()
for ((i = 0; i < 2 * connections; i++)); do
    exec {fd}<>"/dev/tcp/127.0.0.1/$api_port" && fds+=("$fd")
done
check 'all of them connect' equal ${#fds[@]} $((2 * connections))
check 'a health check is answered' alive 0
check 'and a transaction is final' eval 'put 0 idle yes --wait final >/dev/null'
for fd in "${fds[@]}"; do exec {fd}>&-; done

# ---- more requests than can be answered ----
flood() {
    local urls=() i
    for ((i = 0; i < 400; i++)); do urls+=(--output /dev/null "$(url 0)/v1/commits?limit=1000"); done
    until [ -e "$home/enough" ]; do
        curl --silent --parallel --parallel-immediate --parallel-max 300 --max-time 30 "${urls[@]}" 2>/dev/null
    done
}
flood &
flood=$!
started+=("$flood")
sleep 1
answered=0
for i in $(seq 20); do alive 0 && answered=$((answered + 1)); done
check 'health checks are answered under a flood' equal $answered 20
touch "$home/enough"
wait $flood
is_calm() { get 0 /metrics | awk '/^creto_api_connections[{ ]/ {open += $2} END {exit !(open >= 1 && open <= 8)}'; }
must 'the flood leaves no connections that could evict those below' wait_until 20 is_calm

# ---- more large requests than there is memory for ----
cat >"$home/uploads.py" <<'END'
import socket, sys
def begin(count):
    s = socket.create_connection(("127.0.0.1", int(sys.argv[1])), timeout=20)
    s.sendall(b"POST /v1/transactions HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/octet-stream\r\n"
              b"Content-Length: %d\r\n\r\n" % count + bytes(count - 1))
    return s
def end(s): # bytes that are zero are no transaction: 400, if they are looked at
    s.sendall(b"\0")
    return s.recv(12)[9:].decode()
large = [begin(1 << 20) for _ in range(160)]
print(end(begin(60000)), *sorted({end(s) for s in large}))
END
check 'large requests share 128 MiB, small ones always have room' \
    equal "$(timeout 60 python3 "$home/uploads.py" "$api_port")" '400 400 429'

# ---- ended while it reads its own log ----
localnet kill 3
rm -r "$home/node3/data/state" # so that all of the log is replayed
end_at_once='import os, signal, sys
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM]); os.kill(os.getpid(), signal.SIGTERM)
os.execv(sys.argv[1], sys.argv[1:])'
check 'a node that replays its log ends by SIGTERM' \
    timeout 20 python3 -c "$end_at_once" "$creto" start --home "$home/node3" 2>/dev/null

# ---- few files ----
out=$(ulimit -n 100; timeout 10 "$creto" start --home "$home/node3" 2>&1)
check 'too few files: exit code 2' equal $? 2
check 'and it says what to raise' contains "$out" LimitNOFILE
(ulimit -n 200; exec "$creto" start --home "$home/node3" 2>"$home/few.log") &
node=$!
started+=("$node")
check 'a node with few files is ready' wait_until 20 is_ready 3
check 'it has replayed what was left' grep -q 'event=recovered .* replayed=[1-9]' "$home/few.log"
check 'it accepts fewer connections and says so' grep -q 'event=few-files' "$home/few.log"
kill -TERM $node
wait $node

# ---- nobody reads the log ----
open_full_pipe
"$creto" start --home "$home/node3" 2>&$full &
node=$!
started+=("$node")
check 'a node whose log nobody reads is ready' wait_until 20 is_ready 3
kill -TERM $node
gone() { ! kill -0 $node 2>/dev/null; }
check 'and ends by SIGTERM' wait_until 10 gone
CRETO_NODE_SANDBOX=false "$creto" start --home "$home/node3" 2>&$full & # it reports that before it has threads
node=$!
started+=("$node")
check 'it starts again, also without its sandbox' wait_until 20 is_ready 3
kill -SEGV $node
check 'and ends when it crashes' wait_until 10 gone
exec {full}>&-
check 'node 3 restarts' localnet restart 3

# ---- a state larger than storage.map_bytes ----
check 'it grows' eval '"$creto" bench --api "$(urls 0 1 2 3)" --clients 4 --ops-per-tx 16 --op-bytes 4096 --rate max \
    --txs 400 --seconds 10 >/dev/null'
check 'beyond 16 MiB' wait_until 10 eval '[ "$(metric 0 creto_state_bytes)" -gt $((16 << 20)) ]'
check 'the disk has room for it' [ "$(metric 0 creto_state_bytes)" -lt "$(metric 0 creto_state_bytes_max)" ]
check 'the log has said once that the key has no effect' \
    equal "$(grep -c 'event=without-effect .*key=storage.map_bytes' "$home/node0/node.log")" 1
check 'all nodes go on' eval 'put 3 last yes --wait final >/dev/null'
check 'all nodes agree' agree 0 1 2 3
