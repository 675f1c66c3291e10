#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: docs/guides/upgrade.md is true. No acknowledged write is lost in an upgrade, a rollback or a change of protocol.
# Method: four validators of a release, built from git, under load; once for each protocol, and again with a validator
# that is upgraded too late; then four of version 0.1.0. Arguments choose among these cases.
# The longest pause is printed, not judged. The releases need libmicrohttpd-dev and a clone with its history.
. "$(dirname "$0")/../e2e/lib.sh"
. "$(dirname "$0")/customers/customers.bash"
. "$(dirname "$0")/customers/links.bash"
. "$(dirname "$0")/customers/office.bash"
. "$(dirname "$0")/../last_release/release.bash"
export XDG_DATA_HOME=$home/data
cd "$home" || exit 1

# ---- the steps of the guide, with a signal in place of systemctl; `started` has the nodes at 0 to 3 ----
start() { # start NODE PROGRAM
    "$2" start --home "node$1" 2>>"node$1/node.log" &
    started[$1]=$!
}
is_gone() { ! kill -0 "${started[$1]}" 2>/dev/null; }
ends_with() { wait_until 60 is_gone "$1" && { wait "${started[$1]}"; equal $? "$2"; } && unset "started[$1]"; }
# Version 0.3.0 can crash if a client of HTTP/3 arrives while it stops, so the customer in C takes this lock, too.
stop() { flock 9 && kill "${started[$1]}" && ends_with "$1" "${2:-0}"; } 9>stopping
says_ready() { [ "$("$creto" status --home "node$1" --json 2>/dev/null | jq .ready)" = true ]; }
come_up() { start "$@" && wait_until 120 says_ready "$1"; }
replace() { stop "$1" && come_up "$@"; }
roll_back() {
    local way=(--set-aside state)
    [[ $release != */01a3bd4 ]] || way=(--downgrade-state)
    [[ $release = */8260dad ]] || works "$creto" repair "${way[@]}" --apply --home "node$1" || return
    come_up "$1" "$old"
}
accept() { printf '[node]\naccept_protocol = 2\n' >>"node$1/creto.conf" && replace "$1" "$creto"; }

# ---- load: four clients that know all nodes, each with another first one, and creto bench ----
write_records() { # prints the time in microseconds and the key of each acknowledged write
    local i=0 api
    api=$(urls "$1" $((($1 + 1) % 4)) $((($1 + 2) % 4)) $((($1 + 3) % 4)))
    until [ -e enough ]; do
        i=$((i + 1))
        "$creto" put "w/$1/$i" "w/$1/$i" --key client.key --api "$api" >/dev/null 2>"said$1" &&
            echo "${EPOCHREALTIME/[.,]/} w/$1/$i" || echo "w/$1/$i: $(<"said$1")" >>refused
        sleep 0.05
    done
}
start_load() {
    touch refused
    for n in 0 1 2 3; do
        write_records $n >acknowledged$n &
        started[4 + n]=$!
    done
    "$old" bench --api "$(urls 0 1 2 3)" --clients 4 --ops-per-tx 2 --rate 100 --seconds 1000 --sign-live \
        &>bench.txt &
    started[8]=$!
}
longest_gap() { awk 'FNR > 1 && $1 - last > most {most = $1 - last} {last = $1} END {print int(most / 1000)}' "$@"; }
missing_at() {
    "$creto" list w/ --api "$(url "$1")" --json | jq -r 'select(.key == .value).key' | sort |
        comm -13 - <(cut -d ' ' -f 2 acknowledged? | sort)
}
has_all() { [ -z "$(missing_at "$1" 2>/dev/null)" ]; } # false while its index is behind
end_load() {
    touch enough
    check 'the load has lasted' kill -KILL "${started[8]}"
    for n in 8 4 5 6 7; do
        wait "${started[n]}" 2>/dev/null
        unset "started[n]"
    done
    echo "      longest pause: $(longest_gap acknowledged?) ms for one client," \
        "$(sort acknowledged? | longest_gap) ms for all; $(cat acknowledged? | wc -l) writes"
    check 'no write has failed' equal "$(<refused)" ''
}

# ---- what the cases share ----
shows() { [ "$(get "$1" "$2" | jq "$3")" = true ]; } # shows NODE PATH CONDITION
pass_epochs() { wait_until 300 shows 0 /v1/protocol ".epoch >= $(get 0 /v1/protocol | jq .epoch) + $1"; }
changes_protocol() { wait_until 300 shows "$1" /v1/protocol ".protocol == ${2:-2}"; }
begin() { # begin EPOCH_ROUNDS [OPTION...]
    creto=$old make_network 4 --epoch-rounds "$@"
    sed -i 's/"round_delay_us":[0-9]*/"round_delay_us":25000/' genesis.json # so an epoch has a least duration
    for n in 0 1 2 3; do start $n "$old"; done
    for n in 0 1 2 3; do must "node $n runs the release" wait_until 60 says_ready $n; done
    start_load
    for n in 0 1 2 3; do must "client $n writes" wait_until 60 grep -q '/10$' acknowledged$n; done
}
finish() {
    for n in 0 1 2 3; do check "node $n has every acknowledged write" wait_until 60 has_all $n; done
    check 'all agree' agree 0 1 2 3
    check 'nobody is accused' equal "$(get 0 /v1/offences)" '{"offences":[]}'
    check 'no file was taken for damaged' equal "$(grep -E 'event=\S*(damaged|rebuilt|state-lost)' node?/node.log)" ''
    for n in 0 1 2 3; do must "node $n stops" stop $n; done
    [ "$failed" = 0 ] && rm -r "${home:?}"/* || exit 1
}
contents() { find "node$1" -type f -exec cksum {} + -o -print | sort; }
check_refusal() { # of a stopped node
    sed -i /^accept_protocol/d "node$1/creto.conf" # else the release refuses that first
    contents "$1" >before
    check 'the release refuses its data' fails_with 2 'newer program' timeout 20 "$old" start --home "node$1"
    check 'and changes no byte' diff before <(contents "$1")
    must 'this version goes on' come_up "$1" "$creto"
}
crash() { kill -KILL "${started[$1]}" && ends_with "$1" 137; } 2>/dev/null
check_rollback() {
    must 'node 0 is upgraded' replace 0 "$creto"
    check 'the doctor tells the versions apart' equal "$("$creto" doctor --home node0 --api "$(urls 0 1)" --json |
        jq -c '[.checks[] | select(.check == "version").ok]')" '[true,false]'
    cp -r node0/keys unlocked-keys
    check 'its locks keep the release out of its data' fails_with 7 'is in use' \
        timeout 20 "$old" start --home node0 --set "node.keys=$home/unlocked-keys"
    must 'both versions end an epoch together' pass_epochs 1
    must 'node 0 stops' stop 0
    must 'it is rolled back' roll_back 0
}
check_change() {
    must 'the network changes to protocol 2' changes_protocol 1
    must 'node 1 is killed at once' crash 1
    check_refusal 1
    must 'an epoch of protocol 2 ends' pass_epochs 1
    must 'node 2 stops' stop 2
    check_refusal 2
    end_load
}

# ---- the cases ----
rolling_1() {
    begin 200
    check_rollback
    for n in 0 1 2 3; do must "node $n is upgraded" replace $n "$creto"; done
    must 'an epoch ends' pass_epochs 1
    check 'the protocol stays' shows 0 /v1/protocol '.protocol == 1'
    must 'node 3 is killed' crash 3
    must 'it can still be rolled back' roll_back 3
    must 'and upgraded again' replace 3 "$creto"
    for n in 0 1 2 3; do must "node $n accepts protocol 2" accept $n; done
    check_change
}
rolling_1003() {
    begin 1000 --protocol draft
    check_rollback
    for n in 0 1; do must "node $n is upgraded" replace $n "$creto"; done
    must 'an epoch begins' pass_epochs 1 # the third node makes the quorum, and the last must follow in the same epoch
    for n in 2 3; do must "node $n is upgraded" replace $n "$creto"; done
    check_change
}
converted() {
    unset CRETO_STORAGE_SNAPSHOT_SECONDS
    begin 200
    for n in 0 1 2 3; do must "node $n is upgraded" replace $n "$creto"; done
    must 'node 0 stops' stop 0
    check_refusal 0
    end_load
}
catch_up() {
    must 'this version catches up' come_up 3 "$creto"
    must 'node 2 stops' stop 2
    must 'the late one completes the quorum' pass_epochs 1
    must 'node 2 comes back' come_up 2 "$creto"
    end_load
}
late_1() {
    begin 60
    for n in 0 1 2; do must "node $n is upgraded and accepts protocol 2" accept $n; done
    must 'the network changes to protocol 2' changes_protocol 0
    must 'the release ends with exit code 9' ends_with 3 9
    must 'ten epochs pass' pass_epochs 10
    check 'each start says what to do' fails_with 9 'install a newer one and start it; nothing is lost' \
        timeout 60 "$old" start --home node3
    catch_up
}
has_pruned() { [ "$(metric "$1" creto_first_commit)" -gt "$2" ]; }
pruned_1() {
    local last
    begin 60
    for n in 0 1 2; do CRETO_STORAGE_LOG_BYTES=0 must "node $n is upgraded, and will prune" accept $n; done
    must 'the release ends with exit code 9' ends_with 3 9
    last=$(commit_of 0)
    for n in 0 1 2; do must "node $n prunes what it needs" wait_until 300 has_pruned $n $((last + 1)); done
    start 3 "$creto"
    check 'this version says what to do' wait_until 60 grep -q 'set storage.log_days' node3/node.log
    must 'it stops' stop 3
    CRETO_STORAGE_LOG_DAYS=7 catch_up
}
late_1003() {
    begin 60 --protocol draft
    for n in 0 1 2; do must "node $n is upgraded" replace $n "$creto"; done
    must 'the network changes to protocol 2' changes_protocol 0
    must 'the release halts' wait_until 60 shows 3 /v1/node/status .halted
    must 'ten epochs pass' pass_epochs 10
    must 'it ends with exit code 8' stop 3 8
    check 'this version says what to do' fails_with 8 "creto repair --clear-halt --set-aside state" \
        timeout 60 "$creto" start --home node3
    must 'that command works' works "$creto" repair --clear-halt --set-aside state --apply --home node3
    catch_up
}
choose() { works "$creto" settings set "protocol=$1" --key client.key --api "$(urls 0 1 2)"; }
call_contract() { # it passes a payment on
    local -x CRETO_API=$(urls 0 1 2) CRETO_KEY=client.key
    base64 -d "$CRETO_ROOT/tests/contracts/payer.wasm.base64" >payer.wasm
    "$creto" key show client.key --json | jq -r .account | tr a-f A-F | basenc --base16 --decode >receiver
    works "$creto" contract deploy payer.wasm --out payer.json &&
        "$creto" contract call payer.json pay @receiver --pay 5 --json >call.json
}
originals() { contents "$1" | grep -E "node$1/(keys|data/(log|history|epochs))"; } # the rest can be made again
exported_calls() {
    local commit
    commit=$(jq .commit_index call.json)
    "$creto" export --from "$commit" --to "$commit" --api "$(url "$1")" | grep '"op":"call"'
}
check_late_rollback() { # of a stopped node
    originals "$1" >before
    check 'the release says what to do' fails_with 2 'newer program' timeout 60 "$old" start --home "node$1"
    check 'and changes no original' diff before <(originals "$1")
    must 'this version goes on' come_up "$1" "$creto"
}
rolling_2() {
    must 'programs with its libraries are built' works build_customers
    begin 200
    start_customers
    check_rollback
    for n in 0 1 2 3; do must "node $n is upgraded" replace $n "$creto"; done
    must 'an epoch ends' pass_epochs 1
    check 'the protocol stays' shows 0 /v1/protocol '.protocol == 2'
    must 'the decider chooses protocol 3' choose 3
    must 'the network changes to it' changes_protocol 1 3
    must 'node 1 is killed at once' crash 1
    check_late_rollback 1
    must 'a contract runs' call_contract
    must 'an epoch of protocol 3 ends' pass_epochs 1
    must 'node 2 stops' stop 2
    check_late_rollback 2
    check 'with the trace of the call' equal "$(exported_calls 2)" "$(exported_calls 0 || echo none)"
    check_customers
    end_load
    end_customers
}
rolling_3() {
    must 'programs with its libraries are built' works build_customers
    begin 200 --set unbonding_ms=21d
    start_customers
    start_links
    check_rollback
    for n in 0 1 2 3; do must "node $n is upgraded" replace $n "$creto"; done
    check_links between
    must "the partner's relayer is upgraded" upgrade_relayer
    check 'the protocol stays' shows 0 /v1/protocol '.protocol == 3'
    must 'the decider chooses protocol 4' choose 4
    must 'the network changes to it' changes_protocol 1 4
    must 'node 1 is killed at once' crash 1
    check_late_rollback 1
    must 'two epochs of protocol 4 end' pass_epochs 2
    must 'node 2 stops' stop 2
    check_late_rollback 2
    check_customers
    check_links after
    end_load
    end_customers
    end_links
}
rolling_4() {
    must 'programs with its libraries are built' works build_customers
    begin 200 --set unbonding_ms=21d
    start_customers
    start_links
    start_office
    check_rollback
    for n in 0 1 2 3; do
        must "node $n is upgraded" replace $n "$creto"
        check_office
    done
    must 'an epoch ends' pass_epochs 1
    check_customers
    check_links between
    must "the partner's relayer is upgraded" upgrade_relayer
    upgrade_office
    must 'node 3 is killed' crash 3
    must 'the release continues with its data' come_up 3 "$old"
    for n in 2 1 0; do must "node $n is rolled back" replace $n "$old"; done
    must 'an epoch ends' pass_epochs 1
    check_office
    check_customers
    check_links after
    end_load
    end_customers
    end_office
    end_links
}
late_for() { # late_for PROTOCOL
    begin 60
    for n in 0 1 2; do must "node $n is upgraded" replace $n "$creto"; done
    must "the decider chooses protocol $1" choose "$1"
    must 'the network changes to it' changes_protocol 0 "$1"
    must 'the release ends with exit code 9' ends_with 3 9
    must 'a contract runs' call_contract
    must 'ten epochs pass' pass_epochs 10
    check 'each start says what to do' fails_with 9 'install a newer one and start it; nothing is lost' \
        timeout 60 "$old" start --home node3
    catch_up
}
late_2() { late_for 3; }
late_3() { late_for 4; }

[ $# -gt 0 ] ||
    set -- rolling_4 rolling_3 late_3 rolling_2 late_2 rolling_1 rolling_1003 late_1 pruned_1 late_1003 converted
for case; do
    echo "--- $case"
    case $case in
        *_4) use_release 8260dad ;;
        *_3) use_release 01a3bd4 ;;
        *_2) use_release eebb96d ;;
        converted) use_release 162da8d ;;
        *) use_release 5dbcb80 ;;
    esac
    export CRETO_STORAGE_SNAPSHOT_SECONDS=5
    "$case"
    finish
done
