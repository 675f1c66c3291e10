#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a standby replaces a member that is down, under load and on an idle network, and no transaction is lost.
# Method: the default local network with one standby. Its epochs are too long for any other rule to jail a member.
. "$(dirname "$0")/lib.sh"
ask() { "$creto" "$@" --api "$(url 0)"; }
shown() { get 0 /v1/validators | jq -r ".validators[] | select(.name == \"node$1\") | $2"; }
shows() { [ "$(shown "$1" "$2")" = true ]; }
genesis() { # genesis OPTION...: of nodes 0 to 2, with node 4 as a standby
    "$creto" genesis new "$home/other.json" --chain other --standby "$home/node4/validator.json" \
        --validator="$home"/node{0,1,2}/validator.json "$@"
}

check 'three members get no standby' fails_with 2 'four members' "$creto" localnet up -n 3 --standbys 1 --home "$home"
must 'four members and a standby come up' up 4 --standbys 1
check 'the standby is ready' wait_until 30 shows 4 .ready
check 'the list says so' contains "$(ask validator list)" 'node4: ready to replace'
check 'and the metric' wait_until 30 eval '[ "$(metric 0 creto_standby_ready)" = 1 ]'
check 'which names it' equal "$(get 0 /metrics | grep '^creto_standby{')" 'creto_standby{validator="node4"} 1'
"$creto" key new "$home/stranger.key" >/dev/null
check 'it delays no refusal' fails_with 1 'regist' "$creto" put k v --key "$home/stranger.key" --api "$(urls 4 0 1 2)"
check 'but takes nothing' fails_with 5 'is unavailable' put 4 k v --timeout 3s
printf '%s\n' node/status '.peers[].state = "down" | (.next_epoch_s, .next_epoch_rounds) = 999999999' >"$home/lie"
env -C "$home" python3 "$CRETO_ROOT/tests/e2e/one_liar.py" "$(url 0)" $((api_port + 9)) 2>/dev/null &
liar=$!
started+=($liar)
with_liar() { "$creto" validator list --api "$(urls 9 1 2 3)"; }
is_soon() { [[ $1 =~ about\ (.*Z) ]] && [ "$(date -d "${BASH_REMATCH[1]}" +%s)" -lt "$(date -d '1 month' +%s)" ]; }
must 'a liar answers' wait_until 30 alive 9
check 'it cannot call the standby down' wait_until 10 eval 'with_liar | grep -q "node4: ready"'
check 'nor choose the date of an epoch' is_soon "$(with_liar)"
kill $liar
localnet kill 4
check 'a dead one is not listed as ready' wait_until 30 eval 'ask validator list | grep -q "node4: down"'
localnet restart 4
must 'it comes back' wait_until 30 eval 'ask validator list | grep -q "node4: ready"'

"$creto" bench --api "$(urls 0 1 2)" --clients 3 --rate 60 --seconds 4 --json >"$home/bench.json" &
bench=$!
started+=($bench)
must 'node 3 is killed under load' localnet kill 3
must 'the standby gets its votes' wait_until 60 shows 4 '.stake == 1'
check 'node 3 is jailed' equal "$(shown 3 '"\(.stake) \(.jailed_for) \(.replaced)"')" '0 absent true'
check 'the log names it' wait_until 30 grep -q 'event=replaced .*validator=node3' "$home/node0/node.log"
wait $bench
check 'no transaction is lost' equal "$? $(jq '.final > 0 and .final == .submitted' "$home/bench.json")" '0 true'
must 'the standby becomes ready for clients' wait_until 30 is_ready 4
check 'and proposes their transactions' works put 4 by standby --wait final

must 'node 3 restarts' localnet restart 3
must 'it leaves the jail and is ready' wait_until 30 shows 3 .ready
must 'node 2 is killed while the network is idle' localnet kill 2
must 'node 3 gets votes again' wait_until 60 shows 3 '.stake == 1'
check 'and the standby keeps its own' equal "$(shown 2 .stake) $(shown 4 .stake)" '0 1'
check 'all agree' agree 0 1 3 4

# The next epoch is far away, so only the members can propose what node 1 takes before it is replaced.
must 'node 2 restarts' localnet restart 2
must 'and is the standby' wait_until 30 shows 2 .ready
strand() { # while no quorum runs, one transaction gets into a vertex at most, and the next one waits
    localnet pause 0 && localnet pause 3 && put 1 first yes --wait accepted && sleep 0.3 &&
        put 1 stranded yes --wait accepted && localnet pause 1 && localnet resume 0 && localnet resume 3
}
must 'node 1 takes a transaction and stands still' works strand
must 'it is replaced' wait_until 60 shows 2 '.stake == 1'
localnet resume 1
check 'and hands the transaction over' wait_until 30 eval 'get 0 /v1/state/stranded >/dev/null'
check 'its state is "following"' wait_until 30 eval '[[ $("$creto" status --api "$(urls 0 1)") == *following* ]]'

check 'a genesis needs four members for a standby' fails_with 2 'four members' genesis
fourth=(--validator "$home/node3/validator.json")
check 'and protocol 2' fails_with 2 'needs protocol 2' genesis "${fourth[@]}" --protocol 1
check 'with both it is made' works genesis "${fourth[@]}" --set economy=1
check 'and its committee is full' equal "$("$creto" genesis show "$home/other.json" --json |
    jq -c '[.parameters.committee_max, (.validators[] | select(.standby) | .name, .stake, .standby)]')" \
    '[4,"node4",0,1]'
