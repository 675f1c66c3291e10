#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: whatever an operator does by the manual, one node at a time, all nodes answer like an archive. Only a node
# whose history is limited by its operator may say that something is pruned.
# Method: four nodes, of which node 0 is an archive. SEED decides the STEPS actions and the transactions between them,
# but not the timing. Every six steps have each action once. Even seeds begin with protocol 1.
. "$(dirname "$0")/lib.sh"
seed=${SEED:-2} steps=${STEPS:-6}
echo "SEED=$seed STEPS=$steps"
export CRETO_STORAGE_SNAPSHOT_SECONDS=1 XDG_DATA_HOME=$home/data
idle_ms=20 protocol=$((1 + seed % 2)) state=$seed limited=(0 0 0 0) rotated=0
draw() { # draw BOUND: sets `drawn`; $RANDOM differs between versions of bash
    state=$(((state * 1103515245 + 12345) % 2147483648))
    drawn=$((state / 65536 % $1))
}

# ---- transactions, and the questions about them ----
ask_for() { printf '%s\n' "$@" >>"$home/paths"; }
write() { # write NODE: a deletion is rejected if there is no such record
    local key operation id commit
    draw 6
    key=k/$drawn
    draw 4
    operation='{"op":"put","key":"'$key'","value":"'$state'"}'
    [ $drawn != 0 ] || operation='{"op":"delete","key":"'$key'"}'
    read -r id commit < <("$creto" tx submit - --key "$home/client.key" --api "$(urls "$1" 0)" --json \
        <<<"$operation" 2>"$home/write.txt" | jq -r '"\(.id) \(.commit_index // "")"')
    [ -n "$commit" ] || { cat "$home/write.txt"; return 1; }
    ask_for /v1/transactions/"$id"{,/contents} "/v1/state/$key?at="{$((commit - 1)),$commit} \
        "/v1/commits?from=$((commit > 2 ? commit - 2 : 1))&limit=3"
    last_id=$id last_commit=$commit
}
write_some() { write "$1" && write "$1" && write "$1"; }
collect() { # collect NODE
    sed "s|^|url = $(url "$1")|" "$home/paths" | curl --silent --fail-early --max-time 20 -K - >"$home/answers$1.json"
}
is_settled() { # is_settled NODE: waiting cannot change the verdict
    collect 0 && collect "$1" || { echo 'unavailable: no connection' >"$home/verdicts"; return 1; }
    jq -rn --rawfile paths "$home/paths" --slurpfile archive "$home/answers0.json" \
        --slurpfile answers "$home/answers$1.json" -f "$(dirname "$0")/operator.jq" >"$home/verdicts" 2>&1
    [ "${limited[$1]}" = 0 ] || sed -i '/^pruned /d' "$home/verdicts"
    [ ! -s "$home/verdicts" ] || grep -m 3 '^wrong ' "$home/verdicts"
}
all_answer_alike() {
    local n
    for n in 0 1 2 3; do wait_until 60 reached $n $((last_commit + 2)) || return; done
    for n in 1 2 3; do
        wait_until 60 is_settled $n
        [ ! -s "$home/verdicts" ] || { sed "s/^/      node $n: /; 3q" "$home/verdicts"; return 1; }
    done
}

# ---- what an operator does; each takes a node ----
all_ready() { is_ready 0 && is_ready 1 && is_ready 2 && is_ready 3; }
start() { localnet restart "$1"; wait_until 60 all_ready; }
configure() { # configure NODE SECTION KEY [VALUE]
    sed -i "/^$3 =/d" "$home/node$1/creto.conf"
    [ -z "${4:-}" ] || printf '[%s]\n%s = %s\n' "${@:2}" >>"$home/node$1/creto.conf"
}
back_up() { works "$creto" backup new "$home/backup$1" --home "$home/node$1"; }
lose_disk() { # docs/guides/incidents.md, Lost disk; docs/guides/keys.md, for the keys of its peers
    localnet kill "$1" && rm -r "$home/node$1/data" "$home/node$1/keys/guard" && write_some 0 || return
    [ $rotated = 1 ] || return 0
    rm -f "$home/epochs.json"
    works "$creto" epoch show --proof --out "$home/epochs.json" --api "$(url 0)" &&
        works "$creto" init --home "$home/node$1" --epochs "$home/epochs.json"
}
kill_it() { localnet kill "$1" && write_some 0 && start "$1"; }
new_disk() { lose_disk "$1" && start "$1"; }
restore_backup() { # a new one, or that of an earlier step
    draw 2
    [[ $drawn = 0 && -e $home/backup$1 ]] || back_up "$1" || return
    lose_disk "$1" && works "$creto" backup restore "$home/backup$1" --home "$home/node$1" && start "$1"
}
has_protocol_2() { [ "$(each /v1/protocol 0 1 2 3 | jq -cs 'map(.protocol)')" = '[2,2,2,2]' ]; }
upgrade_protocol() { # of all nodes, beginning with this one; afterwards only a restart
    local n
    [ $protocol = 1 ] || { start "$1"; return; }
    for n in 0 1 2 3; do
        configure $((($1 + n) % 4)) node accept_protocol 2 && start $((($1 + n) % 4)) || return
    done
    protocol=2
    wait_until 60 has_protocol_2
}
is_certified() { [ "$(metric 0 creto_epoch_certified)" -ge "$1" ]; }
rotate_keys() {
    [ $protocol = 2 ] || upgrade_protocol "$1" || return
    rotated=1
    works "$creto" validator rotate --home "$home/node$1" && wait_until 60 test ! -e "$home/node$1/keys/next" &&
        wait_until 60 is_certified $(($(field "$1" .epoch) + 1)) && wait_until 60 all_ready
}
change_retention() { # node 3 gets a limit or loses it; two other nodes must confirm history of protocol 1
    local key keys=(log_bytes log_days keep_bytes keep_days)
    for key in "${keys[@]}"; do configure "$1" storage "$key"; done
    draw 2
    [ "$1" != 3 ] || limited[3]=$((1 - limited[3]))
    configure "$1" storage "${keys[drawn + 2 * limited[$1]]}" 0
    start "$1"
}

make_network 4 --protocol $protocol --epoch-rounds 40
configure 0 storage archive true
must 'four nodes come up' start_network 4
must 'a client writes' write_some 0
account=$(get 0 "/v1/transactions/$last_id/contents" | jq -r .account)
ask_for /v1/state/k/{0..5} /v1/history/k/{0..5}'?limit=1000' '/v1/state?'{prefix=k/,owner="$account"} \
    "/v1/accounts/$account/transactions?limit=1000"
actions=()
for ((step = 1; step <= steps; step++)); do
    [ ${#actions[@]} != 0 ] || actions=(kill_it new_disk restore_backup upgrade_protocol rotate_keys change_retention)
    draw ${#actions[@]}
    action=${actions[drawn]}
    actions=("${actions[@]:0:drawn}" "${actions[@]:drawn+1}")
    draw 3
    node=$((1 + drawn))
    must "step $step: $action $node" "$action" $node
    must 'a client writes there' write_some $node
    must 'all answer like the archive' all_answer_alike
done
check 'nobody has signed twice' equal "$(get 0 /v1/offences | jq -c .offences)" '[]'
