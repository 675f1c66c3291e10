#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Makes the stored network of protocol 2 and its expected answers: see ../README.md.
. "$(dirname "$0")/../making.sh"

for name in ann bob clerk next; do "$creto" key new $name.key --alg ml-dsa-44 >/dev/null 2>&1; done
rule=(--threshold 2 --member ann.key --member bob.key)
pair=$("$creto" group id "${rule[@]}")
make_network 4 --protocol 2 --epoch-rounds 12 --set round_delay_us=250000,idle_delay_us=250000,score_window=4 \
    --set absent_epochs=0,unbonding_ms=5000
for n in 4 5; do make_newcomer $n 2>/dev/null; done
cp node0/keys/consensus.key owner.key
must 'four nodes come up' up 4

for name in ann bob owner; do by $name account register; done
by client tx submit "$(ops '{op: "put", key: ("a", "b", "c"), value: "first"}')"
by client settings set fast_commits=0
by client organisation set client.key --transactions 1000 --bytes 9000000 --accounts 2
by client validator add node4/validator.json
must 'accounts, records and a seat' all_final

by client tx submit "$(ops '{op: "check", key: "a", value: "first"}, {op: "put", key: "a", value: "second"},
    {op: "delete", key: "b"}, {op: "give", key: "c", account: "ann.key"},
    {op: "prefix", prefix: ("bank/", "old/"), account: "client.key"}, {op: "release", prefix: "old/"},
    {op: "transfer", to: ("ann.key", "bob.key", "owner.key"), amount: 5000}')"
gives check-failed bob tx submit "$(ops '{op: "check", key: "a", absent: true}, {op: "put", key: "d", value: "no"}')"
gives not-owner ann put a no
by ann group new "${rule[@]}"
by client account enrol clerk.key
by client validator remove node4
must 'conditions, transfers, a group and an organisation' all_final

must 'an epoch without fast commits' wait_until 30 shows /v1/settings '.settings.fast_commits == 0'
by ann put deal signed --as "$pair"
by clerk put bank/1 entry
gives reserved bob put bank/2 no
by bob account recovery ann.key
must 'a proposal' all_final
by bob proposal approve "$(get 0 /v1/proposals | jq -r '.proposals[0].id')"
by ann account key next.key
by client account leave --for clerk.key
by client settings set fast_commits=1 economy=1 vote_value=1000 emission=1000 emission_ms=1000 burn_bps=2500 \
    fee_transaction=3 fee_operation=2 fee_kib=1 open_joining=1 committee_max=4
must 'its approval, and a new key' all_final

must 'the economy begins' wait_until 30 shows /v1/settings '.settings.economy == 1'
epoch=$(get 0 /v1/settings | jq .epoch)
by owner validator bond node0 100
by owner validator unbond node0 40
by owner validator commission node0 bob.key 500
by client validator profile node1 --owner bob.key
by bob validator join node5/validator.json 10 --api "$CRETO_API"
gives not-jailed owner validator unjail node0
gives not-jailed client validator pardon node2
must 'stake' all_final
localnet pause 3
must 'rewards, while a leader is missing' wait_until 30 shows /v1/settings ".epoch > $epoch"
localnet resume 3
by owner validator claim node0
gives too-early owner validator withdraw node0
by next put c mine --account ann.key
by client decider set "$pair"
by client put receipt kept --receipt receipt.tlog-proof
must 'a claim and a receipt' all_final
must 'some commits were fast' test "$(metric 0 creto_leader_slots_fast_total)" -gt 0
store_network /v1/state/{a,c,deal,bank/1} /v1/history/{a,b,c} /v1/prefixes/bank/1 "/v1/rewards/$epoch" \
    /v1/accounts/{"$pair","$(id_of ann)","$(id_of bob)","$(id_of clerk)","$(id_of owner)"}
