#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# tests/e2e/maintenance.sh [STEPS [SEED]]
# Goal: whatever operators do by docs/guides/upgrade.md, one validator at a time, the network goes on.
# Method: a random sequence of steps with real processes under light load: new disks, old copies, moved folders,
# ends by signal and by force, other stakes, a validator that joins and leaves; meanwhile epochs end. The next step
# begins when all validators are ready. Afterwards each of them has to make a transaction final.
steps=${1:-6} seed=${2:-1}
. "$(dirname "$0")/lib.sh"
RANDOM=$seed
pids=() copied=() adopted=

start() { # start N
    "$creto" start --home "$home/node$1" >>"$home/node$1/node.log" 2>&1 &
    pids[$1]=$!
    started+=($!)
}
stop() { # stop N SIGNAL
    kill "-$2" "${pids[$1]}"
    wait "${pids[$1]}" 2>/dev/null
}
because() { curl --silent --max-time 5 "$(url "$1")/readyz" | jq -r '.because // "ready"'; }
stake_of() { get 0 /v1/validators | jq --arg n "node$1" '.validators[] | select(.name == $n) | .stake'; }
is_member() { [ "$(stake_of "$1")" -gt 0 ] 2>/dev/null; }
all_ready() { # those that have stake
    local n
    for n in "${!pids[@]}"; do is_ready "$n" || { [ "$n" = 4 ] && alive 4 && ! is_member 4; } || return 1; done
}
make_folder() { # make_folder N
    "$creto" init --home "$home/node$1" --name "node$1" --stake 10 \
        --address "127.0.0.1:$((p2p_port + $1))" >/dev/null &&
        printf '[p2p]\nlisten = 127.0.0.1:%d\n[api]\nlisten = 127.0.0.1:%d\n' $((p2p_port + $1)) $((api_port + $1)) \
            >"$home/node$1/creto.conf"
}
change_stake() {
    "$creto" validator "$@" --key "$home/client.key" --api "$(url $((RANDOM % 4)))" --json | jq -r .result
}

new_disk() { rm -rf "$home/node$1/data" "$home/node$1/keys/guard" "$home/node$1/keys/epoch"; }
lost_data() { # the guard is there: is the disk only not mounted?
    rm -r "$home/node$1/data"
    start "$1"
    wait "${pids[$1]}"
    check 'a guard without its log is refused' equal $? 74
    rm "$home/node$1/keys/guard"
}
old_copy() { # of the whole folder, or into its files: then the guard has to go
    [ -n "${copied[$1]:-}" ] || return 0
    cp "$home/node$1/node.log" "$home/copy$1/node.log"
    rm -r "$home/node$1/data"
    if [ $((RANDOM % 2)) = 0 ]; then
        rm "$home/node$1/keys/guard"
        cp -r "$home/copy$1/data" "$home/node$1/data"
    else
        rm -r "$home/node$1"
        cp -r "$home/copy$1" "$home/node$1"
    fi
}
moved() { # to another disk; the operator may say that the old place is out of use
    cp -r "$home/node$1" "$home/moved"
    rm -r "$home/node$1"
    mv "$home/moved" "$home/node$1"
    [ $((RANDOM % 2)) = 0 ] || "$creto" guard adopt --home "$home/node$1" >/dev/null
}
copy() { # for later
    rm -rf "$home/copy$1"
    cp -r "$home/node$1" "$home/copy$1"
    copied[$1]=yes
}

members=()
"$creto" keys new "$home/client.key" >/dev/null
for n in 0 1 2 3; do
    make_folder $n
    members+=(--validator "$home/node$n/validator.json")
done
must 'a genesis is made' eval '"$creto" genesis new "$home/genesis.json" \
    --chain maintained --profile lan "${members[@]}" \
    --account "$home/client.key=1000000" --operator "$home/client.key" --epoch-rounds 150 >/dev/null 2>&1'
for n in 0 1 2 3; do
    cp "$home/genesis.json" "$home/node$n/"
    start $n
done
must 'four nodes are ready' wait_until 30 all_ready
"$creto" bench --api "$(urls 0 1 2 3)" --clients 2 --ops-per-tx 1 --op-bytes 64 --rate 20 --seconds $((steps * 60)) \
    --json >/dev/null 2>&1 &
started+=($!)

for ((step = 1; step <= steps; step++)); do
    n=$((RANDOM % ${#pids[@]})) signal=TERM
    [ $((RANDOM % 3)) = 0 ] && signal=KILL
    case $((RANDOM % 10)) in
        0 | 1 | 2) what=new_disk ;;
        3) what=lost_data ;;
        4) what=old_copy ;;
        5) what=moved ;;
        6) what=copy ;;
        7 | 8) what=stake ;;
        9) what=join ;;
    esac
    if [ $what = stake ]; then
        [ $n = 4 ] && stake=$((RANDOM % 2 * 10)) || stake=$((9 + RANDOM % 3))
        what="node$n gets stake $stake: $(change_stake stake "node$n" $stake)"
    elif [ $what = join ] && [ -z "${pids[4]:-}" ]; then
        make_folder 4
        cp "$home/genesis.json" "$home/node4/"
        start 4
        what="node4 joins: $(change_stake add "$home/node4/validator.json")"
    else
        # Before node4 has had stake only people know that its key has signed nothing (creto guard adopt).
        [ $what != join ] && { [ $n != 4 ] || is_member 4; } || what=copy
        stop $n $signal
        $what $n
        sleep $((RANDOM % 3)).$((RANDOM % 10))
        start $n
        what="node$n, $signal, $what"
    fi
    must "step $step, $what: all are ready" wait_until 60 all_ready
done

for n in 0 1 2 3; do check "node$n makes a transaction final" eval 'put $n last-$n yes --wait final >/dev/null'; done
check 'all agree' agree 0 1 2 3
check 'nobody signed twice' equal "$("$creto" offences --api "$(url 0)" --json | jq '.offences | length')" 0
