#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# bench/faults.sh [QUESTION...]: what validators on this machine do when some of them fail, or when an epoch ends.
# Everything is on: QUIC, signatures, fdatasync. One JSON line per question. Exit code 1 when a transaction is lost.
#
#   kill4 kill10     f die under load (SIGKILL): the longest time without a commit in the five seconds after it,
#                    operations/s of the others before and after
#   slow4            one of four becomes slow under load: 30 ms more for each vertex. Commits/s before, until the others
#                    have suspended it, and after that
#   stops4           idle: false suspicions in 1,000 ($TRIALS) stops of 50 ms, of each node in turn
#   overload4        twice the highest rate is offered for 10 s: p99 from the attempt that a node has accepted.
#                    OPS: operations in a transaction (64)
#   epoch4           epochs end under load, with a state of 640,000 entries and more: the agreed time from each closing
#                    commit to the next one with a later time (in protocol 2 the first commit of an epoch has none of
#                    its own), and the longest between two other commits of these seconds
#   soak[:MINUTES]   only when asked for: under full load (10 minutes), node 3 is killed each minute (SIGKILL) and
#                    started again on its data. Operations/s of each minute, and how long node 3 needs until it has
#                    what the others have committed by then. Fails if a transaction is lost or rejected, a minute has no
#                    operation, a node reports an error or rebuilds its state, or effects digests differ at the end.
#                    After the load, node 2 starts with an empty disk, and node 1 from its backup.
#                    KEYS: the records of the load (1M). Without pruning it takes about 4 GB of disk a minute
#
# PROTOCOL=1|2|draft and EPOCH_ROUNDS=N change the network. Nodes read CRETO_STORAGE_* and their other
# settings from the environment.
# The longest time without a commit is seen by asking a node every 20 ms or so, so it has that much error.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

bin=$PWD/build/release/bin
creto=$bin/creto
questions=("$@")
[ ${#questions[@]} -gt 0 ] || questions=(kill4 kill10 slow4 stops4 overload4 epoch4)
home=$(mktemp -d "${TMPDIR:-/tmp}/creto-faults.XXXXXX")
net=$home/net
api=7380 p2p=7390
started=()

down() {
    for pid in "${started[@]}"; do kill -KILL "$pid" 2>/dev/null || true; done
    started=()
    wait 2>/dev/null
    "$creto" localnet down --home "$net" >/dev/null 2>&1 || true
    rm -rf "$net"
}
trap 'down; rm -rf "$home"' EXIT
up() { # up N [OPTION...]
    "$creto" localnet up -n "$1" --home "$net" --api-port $api --p2p-port $p2p --timeout 60 \
        ${PROTOCOL:+--protocol "$PROTOCOL"} ${EPOCH_ROUNDS:+--epoch-rounds "$EPOCH_ROUNDS"} "${@:2}" >/dev/null
}
url() { printf 'http://127.0.0.1:%d' $((api + $1)); }
urls() { local list=; for i in $(seq 0 $(($1 - 1))); do list+=${list:+,}$(url "$i"); done; printf %s "$list"; }
get() { curl --silent --fail --max-time 5 "$(url "$1")$2"; }
status() { get "$1" /v1/node/status; }
commit_of() { status "$1" 2>/dev/null | jq '.commit_index // 0' || echo 0; }
operations() { get "$1" /metrics | awk '$1 == "creto_operations_total" {print $2}'; }
now_ms() { echo $(($(date +%s%N) / 1000000)); }
load() { "$creto" bench --api "$(urls "$1")" --json "${@:2}" 2>/dev/null; }

# ---- f of n die ----
watch() { # watch SECONDS: "ms commit" of node 0 whenever it has changed
    local last=-1 index end
    end=$(($(now_ms) + $1 * 1000))
    while [ "$(now_ms)" -lt $end ]; do
        index=$(get 0 /v1/node/status | grep -o '"commit_index":[0-9]*' | head -n 1 | tr -dc 0-9)
        [ "$index" = "$last" ] || echo "$(now_ms) $index"
        last=$index
        sleep 0.01
    done
}
ask_kill() { # ask_kill N LOAD-OPTION...
    local killed honest before at after bench
    up "$1"
    killed=$((($1 - 1) / 3)) honest=$(($1 - ($1 - 1) / 3))
    load "$honest" --seconds 24 "${@:2}" >"$home/load" &
    bench=$!
    until [ "$(operations 0)" -gt 300 ]; do sleep 0.1; done # more than the accounts of the load
    sleep 3
    before=$(operations 0)
    sleep 6
    before=$((($(operations 0) - before) / 6))
    watch 6 >"$home/watch" &
    local watcher=$!
    sleep 1
    at=$(now_ms)
    for ((i = honest; i < $1; i++)); do "$creto" localnet kill "$i" --home "$net" >/dev/null; done
    wait $watcher
    after=$(operations 0)
    sleep 6
    after=$((($(operations 0) - after) / 6))
    wait $bench || { echo 'faults: the load lost something' >&2; return 1; }
    jq -e '.seconds > 23' "$home/load" >/dev/null || { echo 'faults: the load ended early' >&2; return 1; }
    awk -v at="$at" -v n="$1" -v killed=$killed -v before=$before -v after=$after '
        last && $1 > at {
            gap = $1 - (last > at ? last : at)
            if (gap > most) most = gap
            if (!first) first = $1 - at
        }
        { last = $1 }
        END {
            printf "{\"n\":%d,\"killed\":%d,\"first_commit_ms\":%d,\"longest_pause_ms\":%d,", n, killed, first, most
            printf "\"operations_before\":%d,\"operations_after\":%d,\"after_percent\":%.0f}\n", before, after,
                before ? 100 * after / before : 0
        }' "$home/watch"
}

# ---- one of n is slow ----
rate() { # rate NODE SECONDS: commits/s
    local before
    before=$(commit_of "$1")
    sleep "$2"
    echo $((($(commit_of "$1") - before) / $2))
}
suspends() { get "$1" /metrics | grep -q "^creto_validator_suspended{validator=\"$2\",.* 1$"; }
ask_slow() { # ask_slow N
    local slow=$(($1 - 1)) log at before during
    up "$1"
    log=$net/node$slow/node.log
    "$creto" localnet kill $slow --home "$net" >/dev/null
    BYZ_STRATEGY=slow "$bin/creto-byz" start --home "$net/node$slow" 2>>"$log" &
    started+=($!)
    load $slow --clients 4 --rate 100 --seconds 24 >"$home/load" &
    local bench=$!
    sleep 4
    before=$(rate 0 4)
    until grep -q 'slow from now on' "$log"; do sleep 0.01; done
    at=$(now_ms)
    for ((i = 0; i < slow; i++)); do
        until suspends $i node$slow; do
            [ $(($(now_ms) - at)) -lt 10000 ] || { echo "faults: node $i does not suspend it" >&2; return 1; }
            sleep 0.02
        done
    done
    during=$(($(now_ms) - at))
    sleep 1
    printf '{"n":%d,"commits_per_s_before":%d,"until_suspended_ms":%d,"commits_per_s_after":%d}\n' "$1" "$before" \
        "$during" "$(rate 0 4)"
    wait $bench || { echo 'faults: the load lost something' >&2; return 1; }
}

# ---- the failure detector ----
pid_of() { cut -d' ' -f1 "$net/node$1/node.pid"; }
total() { get "$1" /metrics | awk -v name="$2" 'index($1, name) == 1 {sum += $2} END {print sum + 0}'; }
suspicions() { for i in 0 1 2 3; do total $i creto_peer_suspicions_total; done | jq -s add; }
ask_stops() { # ask_stops STOPS
    local stop at took longest=0 before pids never
    up 4
    sleep 8
    pids=("$(pid_of 0)" "$(pid_of 1)" "$(pid_of 2)" "$(pid_of 3)") before=$(suspicions)
    exec {never}<> <(:) # reading it waits more exactly than a new process
    for ((stop = 0; stop < $1; stop++)); do
        at=${EPOCHREALTIME/[.,]/}
        kill -STOP "${pids[stop % 4]}"
        read -rt 0.05 -u $never || kill -CONT "${pids[stop % 4]}"
        took=$((${EPOCHREALTIME/[.,]/} - at))
        longest=$((took > longest ? took : longest))
        read -rt 0.1$((RANDOM % 50 + 10)) -u $never || true
    done
    sleep 1
    printf '{"stops":%d,"longest_stop_ms":%d,"suspicions":%d}\n' "$1" $((longest / 1000)) $(($(suspicions) - before))
}

# ---- more than the network can take ----
ask_overload() { # ask_overload OPERATIONS
    local shape=(--clients 16 --ops-per-tx "$1" --op-bytes 128) rate
    up 4
    rate=$(load 4 "${shape[@]}" --rate max --seconds 4 --txs $(($1 > 8 ? 20000 : 100000)) |
        jq '.transactions_per_second | floor')
    down
    up 4
    load 4 "${shape[@]}" --rate $((2 * rate)) --seconds 10 >"$home/load" || complain 'the load lost something' || return
    jq -c --argjson rate "$rate" --argjson clocks "$(cat "$net"/node?/node.log | grep -c clock-wrong)" \
        '{ops_per_tx, highest_per_s: $rate, offered_per_s: .rate, final_per_s: (.transactions_per_second | floor),
          refusals, accepted_p99_ms, clock_warnings: $clocks}' "$home/load"
}

# ---- epochs end ----
times() { # times NODE FROM COUNT: "index ms" of commits
    get "$1" "/v1/commits?from=$2&limit=$3" | jq -r '.commits[] | "\(.index) \(.timestamp_ms)"'
}
ask_epoch() { # ask_epoch N
    local first last epoch closing
    EPOCH_ROUNDS=1000 up "$1"
    load "$1" --clients 8 --ops-per-tx 64 --rate max --txs 10000 >/dev/null # 640,000 entries
    first=$(status 0 | jq .epoch)
    load "$1" --clients 8 --ops-per-tx 64 --rate 60 --seconds 40 >"$home/load"
    last=$(status 0 | jq .epoch)
    : >"$home/ends"
    for ((epoch = first + 1; epoch <= last; epoch++)); do
        closing=$(get 0 /v1/epochs/$epoch | jq .commit_index)
        times 0 $((closing - 100)) 200 | awk -v end="$closing" '
            last { gap = $2 - last; if ($1 > end && !pause) pause = gap; else if (gap > most) most = gap }
            { last = $2 }
            END { print pause, most + 0 }' >>"$home/ends"
    done
    jq -cn --arg n "$1" --rawfile e "$home/ends" --slurpfile l "$home/load" \
        '[$e | split("\n")[] | select(. != "") | split(" ") | map(tonumber)] as $ends |
         {n: ($n | tonumber), ends: ($ends | length), end_pause_ms: ($ends | map(.[0])),
          other_pause_ms: ($ends | map(.[1])), load_ms: $l[0].latency_ms}'
}

# ---- killed again and again ----
complain() { echo "faults: $*" >&2; return 1; }
effects_at() { # effects_at NODE COMMIT: waits until the node has executed it. The digest covers all commits before
    local end=$((SECONDS + 120)) digest
    until digest=$(get "$1" "/v1/commits?from=$2&limit=1" | jq -er '.commits[0].effects_digest'); do
        [ $SECONDS -lt $end ] || complain "node $1 does not execute commit $2" || return
        sleep 0.2
    done
    echo "$digest"
}
executed_by() { get "$1" /metrics | awk '$1 == "creto_executed_index" {print $2}'; }
mib_in() { { du -sm "$1" 2>/dev/null || true; } | cut -f1; } # files may vanish meanwhile
soak_minute() { # soak_minute END: prints operations/s, ms until node 3 is back, MiB of its state and log
    local begin before at goal executed count
    begin=$(now_ms) before=$(operations 0)
    sleep $((10 + RANDOM % 20))
    status 3 >/dev/null || complain 'node 3 has ended by itself' || return
    "$creto" localnet kill 3 --home "$net" >/dev/null || return
    at=$(now_ms) goal=$(commit_of 0)
    "$creto" localnet restart 3 --home "$net" >/dev/null 2>&1 || true # it may take longer than that waits
    until executed=$(executed_by 3) && [ "$executed" -ge "$goal" ]; do
        [ $(($(now_ms) - at)) -lt 120000 ] || complain 'node 3 does not come back' || return
        sleep 0.2
    done
    at=$(($(now_ms) - at))
    [ $SECONDS -ge "$1" ] || sleep $(($1 - SECONDS))
    count=$(($(operations 0) - before))
    [ $count -gt 0 ] || complain 'a minute without operations' || return
    echo "$((count * 1000 / ($(now_ms) - begin))) $at $(mib_in "$net/node3/data/state") $(mib_in "$net/node3/data/log")"
}
replace_disk() { # replace_disk NODE [BACKUP]: prints ms until it signs again
    local at
    "$creto" localnet kill "$1" --home "$net" >/dev/null && rm -r "$net/node$1"/{data,keys/guard} || return
    at=$(now_ms)
    [ $# = 1 ] || "$creto" backup restore "$2" --home "$net/node$1" >/dev/null || return
    "$creto" localnet restart "$1" --home "$net" >/dev/null 2>&1 || true
    until get "$1" /readyz >/dev/null; do
        [ $(($(now_ms) - at)) -lt 600000 ] || complain "node $1 does not come back with a new disk" || return
        sleep 0.1
    done
    echo $(($(now_ms) - at))
}
soak() { # soak MINUTES
    local minute begin=$SECONDS top i emptied restored
    "$creto" bench --api "$(urls 3)" --json --clients 8 --ops-per-tx 64 --op-bytes 64 --keys "${KEYS:-1M}" --rate max \
        --sign-live --seconds $((60 * $1)) --txs $((300000 * $1)) >"$home/load" &
    started+=($!)
    for ((minute = 1; minute <= $1; minute++)); do soak_minute $((begin + 60 * minute)) || return; done >"$home/minutes"
    wait "${started[-1]}" || complain 'the load lost something' || return
    unset 'started[-1]'
    jq -e ".rejected == 0 and .seconds > 60 * $1 - 1" "$home/load" >/dev/null ||
        complain "the load was rejected, or ended early: $(cat "$home/load")" || return
    emptied=$(replace_disk 2) || return
    "$creto" backup create "$net/backup" --home "$net/node1" >/dev/null || return
    restored=$(replace_disk 1 "$net/backup") || return
    top=$(executed_by 0)
    for i in 0 1 2 3; do effects_at $i "$top" || return; done >"$home/digests"
    jq -Rcn --argjson c "$top" --argjson e "$emptied" --argjson r "$restored" --slurpfile l "$home/load" '
        [inputs | split(" ") | map(tonumber)] | transpose | {n: 4, commits: $c, transactions: $l[0].final,
         emptied_back_ms: $e, restored_back_ms: $r,
         operations_per_second: .[0], back_after_ms: .[1], state_mib: .[2], log_mib: .[3]}' "$home/minutes"
    [ "$(sort -u "$home/digests" | wc -l)" = 1 ] || complain "effects digests of commit $top differ" || return
    ! grep -iE 'level=error|event=state-rebuilt' "$net"/node?/node.log >&2
}
ask_soak() {
    up 4 || return
    soak "$1" || { cat "$home/minutes"; tail -n 20 "$net"/node?/node.log; return 1; } >&2
}

printf '{"machine":"%s","cpus":%d,"kernel":"%s","commit":"%s","load":%s}\n' \
    "$(awk -F': ' '/^model name/ {print $2; exit}' /proc/cpuinfo)" "$(nproc)" "$(uname -r)" \
    "$(git describe --always --dirty 2>/dev/null || echo unknown)" "$(/usr/bin/cut -d' ' -f1 /proc/loadavg)"
failed=0
for question in "${questions[@]}"; do
    case $question in
    kill4) ask=(ask_kill 4 --clients 8 --ops-per-tx 64 --rate max) ;;
    kill10) ask=(ask_kill 10 --clients 4 --ops-per-tx 8 --rate 30) ;;
    slow4) ask=(ask_slow 4) ;;
    stops4) ask=(ask_stops "${TRIALS:-1000}") ;;
    overload4) ask=(ask_overload "${OPS:-64}") ;;
    epoch4) ask=(ask_epoch 4) ;;
    soak) ask=(ask_soak 10) ;;
    soak:*) ask=(ask_soak "${question#soak:}") ;;
    *) echo "faults: no question '$question'" >&2; exit 2 ;;
    esac
    "${ask[@]}" >"$home/answer" || failed=1 # in this shell: it knows what it has started
    jq -c --arg q "$question" '{question: $q} + .' "$home/answer"
    down
done
exit $failed
