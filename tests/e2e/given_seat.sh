#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a seat that was given to a person does not divert the vote of that person's group.
# Method: ann works for a bank, which owns node 0. Node 1 is given to her, and later to her desk in that bank.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
export XDG_DATA_HOME=$home/data CRETO_API
CRETO_API=$(url 0)
by() { "$creto" "${@:2}" --key "$1.key"; }
group() { by client group new --threshold 1 --member "$1" --json | jq -r .group; }
id_of() { "$creto" account show "$1" --json | jq -r .id; }
has_seat() { [[ $(get 0 "/v1/accounts/$validators") == *"$1"* ]]; }
give() { works by client validator profile "$1" --owner "$2" && wait_until 30 has_seat "$(id_of "$2")"; }
approvers() { get 0 "/v1/proposals/$id" | jq -r '.approvals[].account'; }

idle_ms=20
must 'four nodes come up' up 4 --epoch-rounds 30
"$creto" key new ann.key >/dev/null
works by ann account register
desk=$(group ann.key)
bank=$(group "$desk")
validators=$(id_of validators)
must 'a proposer has a seat' give node2 client.key
must 'so has the bank' give node0 "$bank"
must 'ann is given one' give node1 ann.key

id=$(by client put k v --as validators --json 2>/dev/null | jq -r .proposal.id)
check 'a proposal asks' fails_with 2 "--as validators,$bank,$desk" by ann decider set ann.key
check 'an approval asks' fails_with 2 "--as validators,$bank,$desk" by ann approve "$id"
check 'she can vote with the gift' works by ann approve "$id" --as validators
check 'and take that back' works by ann approve "$id" --as validators --withdraw

must 'the desk is given a seat' give node1 "$desk"
check 'a gift to a named group diverts nothing' fails_with 2 'several groups' by ann approve "$id" --as "$desk"
check 'the advice works' works by ann approve "$id" --as "validators,$bank,$desk"
check 'and gives the vote of the bank' contains "$(approvers)" "$bank"
