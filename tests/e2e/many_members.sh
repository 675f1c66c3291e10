#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: each command that takes a network beyond 36 members warns, and none warns up to that number. With open
# joining, the limit is 21 seats.
# Method: only three nodes run. They have nearly all the stake.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit
says() { "$creto" "$@" 2>&1; }
warns() { contains "$(says "${@:2}")" "warning: this network can have $1 members"; }
is_silent() { says "$@" >said && ! grep 'can have' said || { cat said; false; }; }

members=()
for n in {0..37}; do
    "$creto" init --home "node$n" --name "node$n" --address "127.0.0.1:$((p2p_port + n))" \
        --api-listen "127.0.0.1:$((api_port + n))" --stake $((n < 3 ? 1000 : 1)) &>/dev/null
    [ "$n" -ge 36 ] || members+=(--validator "node$n/validator.json")
done
for name in owner1 owner2; do "$creto" key new "$name.key" &>/dev/null; done
members+=(--owner node1=owner1.key --owner node2=owner2.key)
founding=(--chain large --profile lan "${members[@]}")
check 'a genesis of 37 members has a warning' \
    warns 37 genesis new large.json "${founding[@]}" --validator node36/validator.json
check 'also for those who read it' warns 37 genesis show large.json
staked=("${founding[@]}" --standby node36/validator.json --set economy=1 --set vote_value=1000 --set min_stake=1)
check 'with the economy on, a standby takes a free seat' \
    warns 37 genesis new free.json "${staked[@]}" --set committee_max=50
check 'but none in a full committee' is_silent genesis new full.json "${staked[@]}"
proposes_21() { contains "$(says "$@")" 'also set committee_max=21'; }
proposes_nothing() { says "$@" >said && ! grep committee_max=21 said || { cat said; false; }; }
open=(--chain open --profile lan --validator node0/validator.json --set economy=1 --set open_joining=1)
check 'a genesis with open joining gets a committee size' proposes_21 genesis new open.json "${open[@]}"
check 'which ends the warning' proposes_nothing genesis new small.json "${open[@]}" --set committee_max=21
must 'one of 36 and a standby has none' \
    is_silent genesis new genesis.json "${founding[@]}" --standby node36/validator.json

for n in 0 1 2; do
    cp genesis.json "node$n"
    "$creto" start --home "node$n" 2>"node$n/node.log" &
    started+=($!)
done
must 'the large members run' wait_until 30 is_ready 0
owner=(--api "$(url 0)" --key owner1.key --as validators) # no proposal gets enough votes
check 'more stake for a member adds none' is_silent validator stake node3 2 "${owner[@]}"
check 'a newcomer is one too many' warns 37 validator add node37/validator.json "${owner[@]}"
check 'so is the standby with votes' warns 37 validator stake node36 1 "${owner[@]}"

jq '.op = "validator-add"' node37/validator.json >add.json
check 'a file of operations has the warning' warns 37 tx submit add.json "${owner[@]}"
leaver=$(get 0 /v1/validators | jq '.validators[] | select(.name == "node4").validator')
jq --argjson id "$leaver" '[., {op: "validator-stake", validator: $id, stake: 0}]' add.json >swap.json
check 'but not if another member leaves' is_silent tx submit swap.json "${owner[@]}"
jq '[., {op: "settings", settings: {economy: 1, vote_value: 1000, min_stake: 1, committee_max: 36}}]' \
    add.json >capped.json
check 'nor if the economy starts with 36 seats' is_silent tx submit capped.json "${owner[@]}"
economy=(settings set economy=1 vote_value=1000 min_stake=1 "${owner[@]}")
check 'opening the joining gets a committee size' proposes_21 "${economy[@]}" open_joining=1 admission=0
check 'unless it has that size' proposes_nothing "${economy[@]}" open_joining=1 admission=0 committee_max=21
check 'joining by invitation needs none' proposes_nothing "${economy[@]}"

proposal=$(get 0 /v1/proposals | jq -r 'first(.proposals[] | select([.operations[].op] == ["validator-add"])).id')
check 'a member who approves is warned' \
    warns 37 proposal approve "$proposal" --api "$(url 0)" --key owner2.key
