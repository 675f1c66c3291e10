#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# tests/etcd/compare.sh [TRANSACTIONS [SEED]]
# Goal: conditional writes succeed and fail as the transactions of etcd do, and leave the same records.
# Method: the same random transactions go to a local network and to an etcd on the loopback. A condition comes from
# an earlier read, which each system has answered with its own version.
#
#   check absent     create_revision = 0        check value   value =
#   check version    mod_revision =             delete        create_revision > 0, and a delete
#
# etcd compares before it writes, and writes a key once. So no operation here follows a write of its key.
transactions=${1:-500} seed=${2:-1}
command -v etcd >/dev/null || { echo 'compare.sh: needs etcd: apt-get install etcd-server' >&2; exit 2; }
: "${E2E_API_PORT:=32100}" "${E2E_P2P_PORT:=32120}"
. "$(dirname "$0")/../e2e/lib.sh"
RANDOM=$seed
etcd_url=http://127.0.0.1:$((api_port + 10)) etcd_peer=http://127.0.0.1:$((api_port + 11))

keys=(a b c d ab a/b) values=('' x y xy)
declare -A base64=([_]='') # by _ and the text
for text in "${keys[@]}" "${values[@]}"; do base64[_$text]=$(printf %s "$text" | base64); done
declare -A version revision value # by key, as last read; version 0: absent
declare -A outcomes

start_etcd() {
    etcd --data-dir "$home/etcd" --listen-client-urls "$etcd_url" --advertise-client-urls "$etcd_url" \
        --listen-peer-urls "$etcd_peer" --initial-advertise-peer-urls "$etcd_peer" \
        --initial-cluster "default=$etcd_peer" >"$home/etcd.log" 2>&1 &
    started+=($!)
    wait_until 30 grep -q 'ready to serve client requests' "$home/etcd.log" &&
        wait_until 30 ask_etcd range '{"key":"AA=="}' >/dev/null
}
ask_etcd() { curl --silent --fail --max-time 30 --data "$2" "$etcd_url/v3/kv/$1"; }

read_key() { # read_key KEY: both must have the same value, or none
    local ours theirs
    ours=$(curl --silent --max-time 30 "$(url 0)/v1/state/$1" |
        jq -r 'if .version then "\(.version) =\(.value)" elif .outcome == "definite" then "0 none" else empty end')
    theirs=$(ask_etcd range "{\"key\":\"${base64[_$1]}\"}" |
        jq -r '.kvs[0] | if . then "\(.mod_revision) =\(.value // "" | @base64d)" else "0 none" end')
    version[$1]=${ours% *} revision[$1]=${theirs% *} value[$1]=
    [ "${version[$1]}" = 0 ] || value[$1]=${ours#*=}
    [ -n "$ours" ] && equal "$1 ${ours#* }" "$1 ${theirs#* }"
}
read_all() { local key; for key in "${keys[@]}"; do read_key "$key" || return 1; done; }

# These append to `operations`, `compares` and `writes`.
compare() { compares+=",{\"key\":\"${base64[_$1]}\",\"target\":\"$2\",\"result\":\"$3\",\"$4\":\"$5\"}"; }
check_absent() {
    operations+=",{\"op\":\"check\",\"key\":\"$1\",\"absent\":true}"
    compare "$1" CREATE EQUAL create_revision 0
}
check_value() {
    operations+=",{\"op\":\"check\",\"key\":\"$1\",\"value\":\"$2\"}"
    compare "$1" VALUE EQUAL value "${base64[_$2]}"
}
check_version() { # check_version KEY OTHER: with the version that was read for OTHER
    [ "${version[$2]}" != 0 ] || { check_absent "$1"; return; }
    operations+=",{\"op\":\"check\",\"key\":\"$1\",\"version\":${version[$2]}}"
    compare "$1" MOD EQUAL mod_revision "${revision[$2]}"
}
add_put() {
    operations+=",{\"op\":\"put\",\"key\":\"$1\",\"value\":\"$2\"}"
    writes+=",{\"request_put\":{\"key\":\"${base64[_$1]}\",\"value\":\"${base64[_$2]}\"}}"
}
add_delete() {
    operations+=",{\"op\":\"delete\",\"key\":\"$1\"}"
    compare "$1" CREATE GREATER create_revision 0
    writes+=",{\"request_delete_range\":{\"key\":\"${base64[_$1]}\"}}"
}

draw_transaction() {
    local left key other text written=' '
    operations='' compares='' writes=''
    for ((left = 1 + RANDOM % 5; left > 0; left--)); do
        key=${keys[RANDOM % ${#keys[@]}]} other=${keys[RANDOM % ${#keys[@]}]} text=${values[RANDOM % ${#values[@]}]}
        [[ $written != *" $key "* ]] || continue
        case $((RANDOM % 16)) in
            0) check_absent "$key" ;;
            1) check_value "$key" "$text" ;;
            2 | 3) check_value "$key" "${value[$key]}" ;;
            4) check_version "$key" "$other" ;;
            5 | 6 | 7 | 8) check_version "$key" "$key" ;;
            9 | 10) add_delete "$key"; written+="$key " ;;
            *) add_put "$key" "$text"; written+="$key " ;;
        esac
    done
}

run_transaction() {
    local ours theirs
    ours=$("$creto" tx submit - --new --key "$home/client.key" --api "$(url 0)" --json <<<"[${operations#,}]" \
        2>/dev/null | jq -r .result)
    theirs=$(ask_etcd txn "{\"compare\":[${compares#,}],\"success\":[${writes#,}]}" | jq -r '.succeeded // false')
    case $ours/$theirs in
        ok/true | check-failed/false | no-such-key/false) ;;
        *) echo "      [${operations#,}]: creto '$ours', etcd '$theirs'"; return 1 ;;
    esac
    [[ $ours != ok || $operations != *'"check"'* ]] || ours=checked
    outcomes[$ours]=$((${outcomes[$ours]:-0} + 1))
}

run_all() {
    local number
    for ((number = 1; number <= transactions; number++)); do
        draw_transaction
        if ! run_transaction || ! read_key "${keys[RANDOM % ${#keys[@]}]}"; then
            echo "      at transaction $number of seed $seed"
            return 1
        fi
    done
}

must 'a network starts' up 4
must 'etcd starts' start_etcd
must 'both are empty' read_all
must "$transactions transactions have the same outcome in both" run_all
check 'both end with the same records' read_all
echo "      ${outcomes[checked]:-0} passed their checks, ${outcomes[ok]:-0} had none," \
    "${outcomes[check-failed]:-0} failed a check, ${outcomes[no-such-key]:-0} a delete"
check 'each of these outcomes has occurred' equal "${#outcomes[@]}" 4
