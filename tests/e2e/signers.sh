#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: with signers, no crash needs a person or leaves an offence, and a node waits for a signer that is away.
# Method: four members and a standby, with signers and short epochs. Nobody is jailed or replaced: the standby is dead.
# E2E_KILLS is how often all are killed at a random moment (5).
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
export CRETO_STORAGE_SNAPSHOT_SECONDS=1
all=(0 1 2 3) nodes=() signers=()
# Linux shares the processors among sessions, and each node of the other tests has one.
start_signer() {
    setsid "$creto" signer start "signer$1" 2>>"signer$1.log" &
    started+=($!) signers[$1]=$!
}
start_node() {
    setsid "$creto" start --home "node$1" 2>>"node$1/node.log" &
    started+=($!) nodes[$1]=$!
}
end() { kill -KILL "$@" && wait "$@"; } 2>/dev/null
logged() { grep -c "event=$2 " "node$1/node.log"; }
all_ready() { for n in "${all[@]}"; do is_ready "$n" || return; done; }
goes_on() { wait_until 30 all_ready && wait_until 30 works put "$1" "key/$RANDOM" x --wait final; }
has_no_offence() { equal "$(get 0 /v1/offences | jq -c .offences)" '[]'; }
says_away() { curl --silent --max-time 5 "$(url "$1")/readyz" | grep -q 'waits for its signer'; }
passes_epochs() {
    local goal=$(($(field 0 .epoch) + 2))
    wait_until 30 eval "[ \$(field $1 .epoch) -ge $goal ]"
}

idle_ms=10
make_network 4 --epoch-rounds 60 --standbys 1 --set absent_epochs=0,replace_ms=0
for n in "${all[@]}" 4; do
    start_signer "$n"
    wait_until 20 test -S "signer$n/socket" && works "$creto" signer add "signer$n" --home "node$n" && start_node "$n"
done
must 'the chain runs' goes_on 0
end "${signers[4]}"
check 'a standby notices that its signer is gone' wait_until 20 says_away 4
end "${nodes[4]}"
unset 'nodes[4]' 'signers[4]'

kill -STOP "${signers[@]}"
check 'nodes say that their signers hang' wait_until 10 eval 'says_away 0 && says_away 1'
kill -STOP "${nodes[@]}"
kill -CONT "${signers[@]}"
sleep 0.5
end "${nodes[@]}"
for n in "${all[@]}"; do start_node "$n"; done
must 'it goes on after all were killed before they got their signatures' goes_on 0

kill_all_and_go_on() {
    put $((RANDOM % 4)) "key/$RANDOM" x --timeout 1s &>/dev/null &
    sleep "0.$((RANDOM % 3))$((RANDOM % 10))$((RANDOM % 10))"
    end "${nodes[@]}" "${signers[@]}"
    for n in "${all[@]}"; do start_node "$n" && start_signer "$n"; done
    goes_on $((RANDOM % 4))
}
for i in $(seq "${E2E_KILLS:-5}"); do must "it goes on after kill $i of all nodes and signers" kill_all_and_go_on; done
check 'no round was skipped' eval '! grep -q round-skipped node?/node.log'

stops_without_a_draft() { # an older program would skip its round
    kill "${nodes[1]}" && wait "${nodes[1]}"
    local signed=$(od -An -tu8 -j16 -N8 signer1/*.headers)
    equal "$("$creto" guard show --home node1 --json | jq .round)" $((signed))
    set -- $? && start_node 1 && wait_until 30 is_ready 1 && return "$1"
}
for i in 1 2 3 4; do check "clean stop $i leaves no draft" stops_without_a_draft; done

works "$creto" validator profile node3 --owner client.key --key client.key --api "$(url 0)" && passes_epochs 0
kill -STOP "${nodes[3]}" # or it might load the new key before the signer has it
works "$creto" validator rotate --home node3 --key client.key --api "$(url 0)" &&
    works "$creto" signer add signer3 --home node3
end "${signers[3]}"
kill -CONT "${nodes[3]}"
check 'a node says that its signer is gone' wait_until 10 says_away 3
check 'it follows over the ends of epochs, and changes its keys' \
    eval 'passes_epochs 3 && grep -q keys-rotated node3/node.log'
backs=$(logged 3 signer-back)
start_signer 3
check 'it signs when the signer is back' goes_on 3
check 'and says so' test "$(logged 3 signer-back)" -gt "$backs"
check 'its receipts verify' eval 'works put 3 a 1 --receipt r && works "$creto" trust new --home . &&
    works "$creto-verify" r --trust trust.json'

end "${nodes[3]}" "${signers[3]}"
rm -r node3/data node3/keys/guard
syncs=$(logged 3 state-synced)
start_node 3
check 'a node waits for its signer at the start' wait_until 30 says_away 3
start_signer 3
check 'it comes back with a new disk' goes_on 3
check 'by a state sync' test "$(logged 3 state-synced)" -gt "$syncs"

# A seat dials the higher ones, so the twin of the lowest reaches them from another port.
lowest=$(for n in 0 1 2; do echo "$(field $n .validator_index) $n"; done | sort -n | head -n 1 | cut -d' ' -f2)
mkdir twin && cp -r "node$lowest"/{keys,creto.conf} genesis.json twin/ && rm twin/keys/guard
setsid "$creto" start --home twin --set "api.listen=127.0.0.1:$((api_port + 9))" \
    --set "p2p.listen=127.0.0.1:$((p2p_port + 9))" 2>twin.log &
started+=($!) twin=$!
check 'a twin with the same signer reaches the others' wait_until 20 grep -q peer-up twin.log
sleep 4
kill $twin 2>/dev/null
wait $twin
kill -0 "${nodes[lowest]}" 2>/dev/null || start_node "$lowest"
check 'the chain goes on after it' goes_on 0
check 'nobody has an offence' has_no_offence
check 'they agree' agree "${all[@]}"
