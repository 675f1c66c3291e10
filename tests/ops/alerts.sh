#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# tests/ops/alerts.sh [SCENARIO...]
# Goal: each alert fires when its fault is made, and no alert fires that has nothing to do with the fault.
# Method: each scenario has a new network and a real Prometheus with the shipped rules, in which a minute lasts a second
# and nothing less than five. inject.c keeps the speed and the free space of the real disk out of the test.
. "$(dirname "$0")/../e2e/lib.sh"
root=${CRETO_ROOT:?set it to the folder of the project}
port=$((api_port + 9))
idle_ms=200 # the usual pauses of up to 30 s would be half an hour for these rules
top=$home
also_ended() { home=$top; }
export ALERT_RULES=$top/alerts.yml CRETO_RECORDER_BYTES=0

# ---- Prometheus ----
value() { "$root/tools/prometheus" value $port "$1"; }
holds() { [ -n "$(value "$1")" ]; }
firing() { echo "ALERTS{alertstate=\"firing\", alertname=\"Creto$1\"${2:+, ${2%=*}=\"${2#*=}\"}}"; }
is_silent() { holds "absent($(firing "$@"))"; }
may_fire() { local alert; for alert; do allowed+="|Creto$alert"; done; }
fires() { # fires ALERT [LABEL=VALUE]
    may_fire "$1"
    check "$scenario: $* fires" wait_until 120 holds "$(firing "$@")"
}
ends() { local alert; for alert; do check "$scenario: $alert ends" wait_until 120 is_silent "$alert"; done; }
nothing_else_has_fired() {
    local others
    others=$("$root/tools/prometheus" table $port \
        "count_over_time(ALERTS{alertstate=\"firing\", alertname!~\"$allowed\"}[1h])") && equal "$others" ''
}
no_rule_has_failed() { ! grep 'Evaluating rule failed' "$home/prometheus/prometheus.log"; }

# ---- nodes ----
inject() { local n; for n in "${@:3}"; do echo "$2" >"$home/next" && mv "$home/next" "$home/node$n/$1"; done; }
stop() { { kill -KILL "${pids[$1]}" && wait "${pids[$1]}"; } 2>/dev/null; unset "pids[$1]"; }
start() { # start NODE [OPTION...]: also one that runs; with $BYZ_STRATEGY it is creto-byz
    # A restart on a busy machine takes minutes for these rules.
    [ -z "${pids[$1]:-}" ] || { stop "$1"; may_fire NodeDown NodeNotReady QuorumAtRisk ValidatorUnreachable; }
    LD_PRELOAD=$(inject_library) "$creto${BYZ_STRATEGY:+-byz}" start --home "$home/node$1" "${@:2}" \
        2>>"$home/node$1/node.log" &
    pids[$1]=$!
    started+=($!)
}
network() { # network NODES [OPTION...]: makes it unless it exists, starts it, and scrapes it
    local n
    [ -e "$home/genesis.json" ] || make_network "$@"
    for ((n = 0; n < $1; n++)); do inject sync-ms 0 $n && inject free-mib 90000 $n && start $n; done
    for ((n = 0; n < $1; n++)); do wait_until 60 is_ready $n; done
    "$root/tools/prometheus" run "$home/prometheus" $port $(seq "$api_port" $((api_port + $1 - 1))) &
    prometheus=$!
    started+=($!)
    must "$scenario: Prometheus sees all nodes ready" wait_until 60 holds "sum(creto_ready) == $1"
}
load() { "$creto" bench --clients 2 --sign-live "$@"; }

# ---- scenarios ----
economy=(--set economy=1,vote_value=100000,emission=10000,emission_ms=1000,fee_transaction=50)

# Each phase lasts longer than the longest `for`.
scenario_healthy() {
    network 4 --epoch-rounds 200
    sleep 40
    check 'healthy: no alert while idle' nothing_else_has_fired
    check 'healthy: it takes a load' works load --api "$(urls 0 1 2 3)" --rate 100 --seconds 40
}

scenario_crashes() {
    network 4
    stop 3
    fires NodeDown instance=node3
    fires ValidatorUnreachable validator=node3
    fires QuorumAtRisk instance=node0
    check 'crashes: no other alert while three nodes run' nothing_else_has_fired
    stop 2
    fires ChainStalled instance=node0
    fires NodeNotReady instance=node0
    may_fire ValidatorLate
    start 2 && start 3
    ends NodeDown ValidatorUnreachable QuorumAtRisk ChainStalled NodeNotReady
}

scenario_wrong_clock() {
    network 4
    inject clock-s 5 3 && start 3
    fires ClockWrong validator=node3
    check 'wrong_clock: only for that node' holds "count($(firing ClockWrong)) == 1"
    inject clock-s 0 3 && start 3
    ends ClockWrong
}

scenario_full_disk() {
    network 1
    inject free-mib 40000 0
    fires DiskFillsUp instance=node0
    check 'full_disk: that is the first alert' nothing_else_has_fired
    inject free-mib 5000 0
    fires DiskNearlyFull instance=node0
    inject free-mib 90000 0
    ends DiskFillsUp DiskNearlyFull
}

# An archive keeps its whole log, and what it has got so far counts as the growth of a day.
scenario_growth() {
    CRETO_STORAGE_ARCHIVE=true network 1
    may_fire DiskFillsUp DiskNearlyFull Overloaded FinalitySlow
    has_grown() {
        load --api "$(url 0)" --ops-per-tx 16 --op-bytes 4000 --keys 20 --seconds 1 &>/dev/null
        holds 'creto_disk_full_seconds < 600 * 86400'
    }
    must 'growth: the log grows' wait_until 120 has_grown
    inject free-mib 4000 0
    fires CapacityLow what=disk
    inject free-mib 90000 0
    ends CapacityLow
}

scenario_dead_standby() {
    make_network 4 --standbys 1
    network 4
    fires StandbyUnreachable validator=node4
    start 4
    ends StandbyUnreachable
}

# Every quorum has a slow disk.
scenario_slow_disks() {
    network 4
    inject sync-ms 1000 2 3
    "$creto" bench --api "$(url 0)" --clients 1 --ops-per-tx 8 --op-bytes 8000 --rate 20 --seconds 120 --sign-live \
        &>/dev/null &
    started+=($!)
    fires DiskSlow instance=node3
    fires FinalitySlow instance=node0
    fires Overloaded instance=node0
    check 'slow_disks: a fast disk is not named' is_silent DiskSlow instance=node0
    may_fire ValidatorLate NodeNotReady NodeBehind ChainStalled
    kill $!
    inject sync-ms 0 2 3
    ends DiskSlow FinalitySlow Overloaded
}

scenario_hung_disk() {
    network 4
    inject sync-ms 1000000 3
    fires NodeBehind instance=node3
    fires ValidatorLate validator=node3
    may_fire NodeNotReady ChainStalled
    inject sync-ms 0 3 && start 3
    ends NodeBehind ValidatorLate
}

damage() { # damage TEXT FILE: changes a byte of that text
    printf X | dd of="$2" bs=1 seek="$(grep -abo "$1" "$2" | sed -n '1s/:.*//p')" conv=notrunc status=none
}

scenario_damaged_log() {
    local id
    network 1
    id=$(put 0 invoice 'still open' --wait final | jq -r .id)
    damage 'still open' "$home/node0/data/log/00000000.seg"
    get 0 "/v1/transactions/$id/contents" >/dev/null
    fires MachineFaulty instance=node0
}

# Neither its pruned log nor a peer can repair the piece, because all copies are damaged.
scenario_damaged_history() {
    local -x CRETO_STORAGE_SNAPSHOT_SECONDS=1 CRETO_STORAGE_LOG_BYTES=0
    local id commit piece
    idle_ms=20 network 4 --epoch-rounds 60
    read -r id commit < <(put 0 invoice 'still open' --wait final | jq -r '"\(.id) \(.commit_index)"')
    has_pruned() { # under load, because only whole segments go
        load --api "$(url 0)" --ops-per-tx 16 --op-bytes 4000 --keys 20 --seconds 1 &>/dev/null
        holds "min(creto_first_commit) > $commit"
    }
    check 'damaged_history: the log is pruned' wait_until 120 has_pruned
    may_fire Overloaded FinalitySlow # by that load, on a slow machine
    for piece in $(grep -l 'still open' "$home"/node?/data/history/*.piece); do damage 'still open' "$piece"; done
    get 0 "/v1/transactions/$id/contents" >/dev/null
    fires HistoryAtRisk instance=node0
}

scenario_failed_vote() {
    idle_ms=20 network 1 --epoch-rounds 20
    wait_until 10 mkdir "$home/node0/keys/epoch.new" 2>/dev/null
    fires ProofsFail instance=node0
}

scenario_failed_save() {
    CRETO_STORAGE_SNAPSHOT_SECONDS=1 idle_ms=20 network 1 --epoch-rounds 20
    wait_until 10 mkdir "$home/node0/data/state/saving" 2>/dev/null
    fires SavesFail instance=node0
}

# No input breaks an invariant, so a bit flips in the node's copy of a balance of the genesis.
scenario_faulty_memory() {
    local balance=987654321098765 memory
    idle_ms=20 make_network 1 --epoch-rounds 20 "${economy[@]}"
    sed -i "s/\"balance\":[0-9]*/\"balance\":$balance/" "$home/genesis.json"
    CRETO_NODE_CORE_DUMPS=true network 1
    check 'faulty_memory: a fee changes the balance in the state' works put 0 a b --wait final
    check 'faulty_memory: no alert before the fault' nothing_else_has_fired
    exec {memory}<>"/proc/${pids[0]}/mem" # as its parent, this shell needs no privilege for it
    python3 - "${pids[0]}" "$memory" $balance <<'END'
import os, re, sys
pid, memory, balance = map(int, sys.argv[1:])
old = balance.to_bytes(8, "little")
for span in re.findall(r"^(\w+)-(\w+) rw-p", open(f"/proc/{pid}/maps").read(), re.M):
    first, end = (int(address, 16) for address in span)
    if end - first < 32 << 20:  # the larger ones are arenas
        for found in re.finditer(re.escape(old), os.pread(memory, end - first, first)):
            os.pwrite(memory, bytes([old[0] ^ 1]), first + found.start())
END
    exec {memory}>&-
    fires InvariantBroken invariant=I1
}

# Node 3 plays a program that knows only protocol 1, and then one that does not even read signals.
scenario_old_program() {
    idle_ms=40 network 4 --protocol 1 --epoch-rounds 60
    accept() { start "$1" --set node.accept_protocol=2 && wait_until 60 is_ready "$1"; }
    BYZ_STRATEGY=honest BYZ_PROTOCOL=1 start 3
    accept 0 && accept 1
    fires ProgramTooOld instance=node3
    BYZ_STRATEGY=honest BYZ_PROTOCOL=0 start 3
    accept 2
    fires SafetyHalt instance=node3
    may_fire NodeNotReady ChainStalled NodeBehind
}

scenario_garbage() {
    network 4
    BYZ_STRATEGY=garbage start 3
    fires PeerMisbehaves validator=node3
}

scenario_equivocation() {
    idle_ms=30 network 5 --epoch-rounds 24 "${economy[@]}" --set absent_epochs=0
    BYZ_STRATEGY=equivocate start 3
    fires OffenceRecorded validator=node3
    fires ValidatorSlashed validator=node3
    fires ValidatorTombstoned validator=node3
    may_fire SafetyHalt # it may get its own second vertex back
}

scenario_absence() {
    idle_ms=30 network 5 --epoch-rounds 24 --set absent_epochs=0,half_life_ms=2000,score_window=4
    stop 4
    may_fire NodeDown ValidatorUnreachable QuorumAtRisk
    fires ReputationLow validator=node4
    check 'absence: jail is switched on' \
        works "$creto" settings set absent_epochs=3 --key "$home/client.key" --api "$(url 0)"
    fires ValidatorJailed
    may_fire NodeBehind NodeNotReady # while it catches up
    start 4
    ends ValidatorJailed ReputationLow
}

scenario_certificate() {
    make_network 1
    local -x CRETO_API_TLS=127.0.0.1:$((api_port + 8))
    local -x CRETO_API_CERTIFICATE=$home/tls.crt CRETO_API_KEY=$home/tls.key
    certify() { # certify DAYS
        openssl req -x509 -noenc -days "$1" -subj /CN=node0 -newkey rsa:2048 -keyout "$home/tls.key" \
            -out "$home/tls.crt" 2>/dev/null
    }
    certify 6
    network 1
    fires CertificateExpires instance=node0
    : >"$home/tls.key" && kill -HUP "${pids[0]}"
    fires ReloadFailed instance=node0
    certify 8 && kill -HUP "${pids[0]}"
    ends CertificateExpires ReloadFailed
}

scenario_no_targets() {
    network 1
    sed -i 's/targets: \[.*\]/targets: []/' "$home/prometheus/prometheus.yml"
    kill -HUP $prometheus
    fires NothingScraped
}

# ---- all of them ----
must 'each alert has a scenario' equal "$(grep -oP '^ +fires \K\w+' "$0" | sort -u)" \
    "$(grep -oP 'alert: Creto\K\w+|alert: \K\w+' "$root/ops/prometheus/alerts.yml" | sort)"
python3 -c '
import re, sys
minutes = {"m": 1, "h": 60, "d": 1440}
print(re.sub(r"\b(\d+)([mhd])\b", lambda t: f"{max(5, int(t[1]) * minutes[t[2]])}s", sys.stdin.read()))' \
    < <(sed 's/for: 6h/for: 30m/' "$root/ops/prometheus/alerts.yml") >"$ALERT_RULES"
must 'the library is built' test -e "$CRETO_BIN_DIR/inject.so"
for scenario in ${*:-$(grep -oP '^scenario_\K\w+' "$0")}; do
    declare -F "scenario_$scenario" >/dev/null || must "there is a scenario $scenario" false
    home=$top/$scenario allowed= pids=() failed_before=$failed
    mkdir "$home"
    "scenario_$scenario"
    check "$scenario: no other alert has fired" nothing_else_has_fired
    check "$scenario: Prometheus could evaluate all rules" no_rule_has_failed
    [ $failed = $failed_before ] || tail -n 8 "$home"/node*/node.log
    for pid in $(jobs -p); do kill -KILL "$pid" && wait "$pid"; done 2>/dev/null
    started=()
    rm -r "$home"
done
