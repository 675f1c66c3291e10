#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a script that repeats a payment until it has an outcome pays exactly once, whatever dies meanwhile.
# Method: PAYMENTS (default 40) transfers of 1 to one account, each repeated while the command was killed or its exit
# code is 5. The command is killed at a random moment, mostly; one node after the other is killed or frozen.
. "$(dirname "$0")/lib.sh"
payments=${PAYMENTS:-40}
RANDOM=${SEED:-1}
export XDG_DATA_HOME=$home/data
pending() { "$creto" tx pending --json | jq '.pending | length'; }
balance() { each "/v1/accounts/$1" 0 1 2 3 | jq -s 'map(.balance) | max'; } # a node may be behind

idle_ms=40
must 'four nodes come up' up 4
"$creto" keys new "$home/receiver.key" >/dev/null
receiver=$(echo '{"op":"put","key":"receiver","value":"1"}' |
    "$creto" tx submit - --register --key "$home/receiver.key" --api "$(url 0)" --json | jq -r .state)
check 'an account registers itself and writes at once' equal "$receiver" final
receiver=$("$creto" account --key "$home/receiver.key" --api "$(url 0)" --json | jq -r .id)

# A payment that is sent again late, from a machine without the file, is answered with its result.
late() { put 1 late 1 "$@"; }
first=$(late --id "$(printf %032x 99)" --ttl 20)
until_commit=$(jq .valid_until_commit <<<"$first")
check 'its last commit passes' wait_until 30 reached 1 $((until_commit + 5))
again=$(XDG_DATA_HOME=$home/elsewhere late --id "$(printf %032x 99)" --valid-until "$until_commit")
check 'a late copy has the same result' equal "$(jq -c '[.id,.state,.commit_index]' <<<"$again")" \
    "$(jq -c '[.id,.state,.commit_index]' <<<"$first")"

localnet pause 0
took=$(put 1 hung yes --api "$(urls 0 1)" | jq 'select(.state == "final") | .latency_ms | floor')
check "with the first of two nodes hung, a transaction is final within 3 s: $took ms" [ "$took" -lt 3000 ]
localnet resume 0

disturb() { # one node at a time, so that the others go on
    trap 'exit 0' TERM
    while :; do
        local n=$((RANDOM % 4))
        if [ $((RANDOM % 2)) = 0 ]; then
            localnet kill $n
            sleep 1
            localnet restart $n
        else
            localnet pause $n
            sleep 3
            localnet resume $n
        fi 2>/dev/null
        sleep 1
    done
}
jq -cn --arg to "$receiver" '{op:"transfer",to:$to,amount:1}' >"$home/pay.json"
command=("$creto" tx submit "$home/pay.json" --key "$home/client.key" --api "$(urls 0 1 2 3)")
pay() { "${command[@]}" "$@" >>"$home/pay.txt" 2>&1; } # pay [OPTION...]
within_ms=60 # follows the time that a payment takes on this machine
pay_and_kill() {
    "${command[@]}" "$@" >>"$home/pay.txt" 2>&1 &
    local pid=$!
    sleep "0.$(printf %03d $((RANDOM % within_ms)))"
    kill -KILL $pid 2>/dev/null
    wait $pid 2>/dev/null
    local code=$?
    within_ms=$((code != 137 ? within_ms / 2 + 1 : within_ms < 60 ? within_ms * 5 / 4 + 1 : 60))
    return $code
}
disturb &
disturber=$!
started+=("$disturber")
killed=0 open=0 others=0
for ((i = 1; i <= payments; i++)); do
    id=$(printf %032x $i)
    while :; do
        if [ $((RANDOM % 3)) != 0 ]; then pay_and_kill --id "$id"; else pay --timeout 5 --id "$id"; fi
        case $? in
        0) break ;;
        137) killed=$((killed + 1)) ;;
        5) open=$((open + 1)) ;;
        *) others=$((others + 1)); tail -n 3 "$home/pay.txt"; break ;;
        esac
    done
done
kill "$disturber"
wait "$disturber"
for n in 0 1 2 3; do localnet resume $n; localnet restart $n; done 2>/dev/null
echo "      killed $killed times, $open times without an outcome"
check 'each payment ends with an outcome' equal $others 0
check 'commands were killed' [ $killed -gt $((payments / 4)) ]
check 'exactly the payments that were wanted were made' equal "$(balance "$receiver")" "$payments"
check 'nothing is left open' equal "$(pending)" 0
pay --id "$(printf %032x 1)"
check 'a payment with an id is never made again' equal "$(balance "$receiver")" "$payments"

# Without an id the same command goes on until its outcome was reported, and then it is a new payment.
sent() { [ "$(pending)" = 1 ]; }
for n in 1 2 3; do localnet kill $n; done
"${command[@]}" >>"$home/pay.txt" 2>&1 &
payer=$!
check 'a payment waits' wait_until 10 sent
kill -TERM $payer
wait $payer
for n in 1 2 3; do localnet restart $n & done
wait
check 'an interrupted command says how to go on' grep -q 'run the same command again' "$home/pay.txt"
check 'the same command goes on' wait_until 30 pay
check 'with the same payment' equal "$(balance "$receiver")" $((payments + 1))
check 'after that it pays again' pay
check 'once' equal "$(balance "$receiver")" $((payments + 2))

# Commands that overlap, because nothing becomes final for a while.
overlap() { # overlap OPTION...: three payments at once, which must all end with 0
    local payers=() code=0
    for n in 2 3; do localnet pause $n; done
    for _ in 1 2 3; do pay "$@" </dev/null & payers+=($!); done
    sleep 1
    for n in 2 3; do localnet resume $n; done
    for payer in "${payers[@]}"; do wait "$payer" || code=1; done
    return $code
}
check 'commands with one id wait for each other' overlap --id "$(printf %032x 100)"
check 'and pay once' equal "$(balance "$receiver")" $((payments + 3))
check 'equal payments of a script do not' overlap
check 'and are all made' equal "$(balance "$receiver")" $((payments + 6))
for spelling in '[.]' '{mode:"atomic",operations:[.]}' '.to |= ascii_upcase'; do
    check "the payment with that id can be repeated as $spelling" "$creto" tx submit - --key "$home/client.key" \
        --api "$(url 0)" --id "$(printf %032x 100)" < <(jq "$spelling" "$home/pay.json")
done
check 'and is not made again' equal "$(balance "$receiver")" $((payments + 6))

# Node 0 is cut off and keeps the old balance. A user who saw that after a payment would pay again.
localnet kill 0
nowhere=127.0.0.1:$((p2p_port + 9))
"$creto" start --home "$home/node0" --set p2p.listen=127.0.0.1:$((p2p_port + 8)) --set p2p.peer.node1=$nowhere \
    --set p2p.peer.node2=$nowhere --set p2p.peer.node3=$nowhere 2>/dev/null &
started+=($!)
check 'a node starts without its peers' wait_until 20 eval 'get 0 /startupz >/dev/null'
check 'another one is ready' wait_until 20 is_ready 1
check 'a payment goes to that one' pay --api "$(urls 0 1)"
check 'and so does the question for the balance' \
    equal "$("$creto" account "$receiver" --api "$(urls 0 1)" --json | jq .balance)" $((payments + 7))
