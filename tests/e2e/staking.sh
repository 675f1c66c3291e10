#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: every command and route of staking does what docs/guides/staking.md says, and names the way out of a mistake.
# Method: four nodes with short epochs, first without the economy. The validators that join have no node: they stay
# standbys.
. "$(dirname "$0")/lib.sh"
ask() { "$creto" "$@" --api "$(url 0)"; }
send() { ask "${@:2}" --key "$home/$1.key" --pending "$home/pending" --json 2>/dev/null | jq -r '.result // .error'; }
owner() { send client validator "$@"; }
shown() { ask validator show "$1" --json | jq -r "$2"; }
is() { [ "$(shown "$1" "$2")" = true ]; }
problem() { curl --silent --max-time 5 "$(url 0)$1" | jq -r '"\(.status) \(.type | sub(".*:"; ""))"'; }
balance() { ask account --key "$home/$1.key" --json | jq .balance; }
init() { "$creto" init --home "$home/$1" --name "$1" --address "127.0.0.1:$((p2p_port + $2))" >/dev/null; }
pay() { echo "{\"op\":\"transfer\",\"to\":\"$1\",\"amount\":$2}" | send client tx submit -; }

must 'four nodes come up' up 4 --set epoch_rounds=30,idle_delay_us=30000,score_window=8
init spare 4
init late 5
"$creto" keys new "$home/host.key" >/dev/null
host=$("$creto" keys show "$home/host.key" --json | jq -r .account)
check 'a second account registers' equal "$(echo '{"op":"register"}' | send host tx submit -)" ok

jq '.stake = 0' "$home/spare/validator.json" >"$home/spare.json"
check 'a genesis takes no seat without votes' fails_with 2 'not above 0' \
    "$creto" genesis new "$home/other.json" --chain other --validator "$home/spare.json"
check 'a running network does, with an owner' equal "$(owner add "$home/spare.json" --owner "$host")" ok
check 'it becomes a standby' equal "$(owner standby spare 1)" ok
check 'which has no vote yet' equal "$(shown spare '"\(.state) \(.granted) \(.next_stake)"')" 'standby 1 0'
check 'nobody joins with money yet' equal "$(owner join "$home/late/validator.json" --amount 5)" no-economy
check 'rewards name the setting' contains "$(ask rewards 2>&1)" 'the setting economy'
check 'an epoch ends' wait_until 30 eval 'ask service --epoch 1 >/dev/null 2>&1'
check 'all four have served in it' equal \
    "$(get 0 /v1/service/1 | jq '[.validators[] | select(.stake == 1 and .rounds_seen > 0)] | length')" 4
check 'an epoch to come is not found' equal "$(problem /v1/service/9223372036854775807)" '404 no-such-epoch'
for word in 0 -1 x 1/2 9223372036854775808 latest%00; do
    check "'$word' names no epoch" equal "$(problem "/v1/rewards/$word")" '400 malformed'
done

check 'the economy is started' equal "$(send client settings set economy=1 vote_value=1000 min_stake=100 \
    committee_max=4 emission=1000 emission_ms=1000 unbonding_ms=5000 fee_transaction=3)" ok
must 'and begins' wait_until 30 is node0 '.bonded == 1000'
check 'an epoch before it has no rewards' equal "$(problem /v1/rewards/1)" '404 no-economy'

text=$(ask tx submit - --key "$home/host.key" --pending "$home/pending" 2>&1 <<<'{"op":"put","key":"k","value":"v"}')
check 'an account without money is refused' equal $? 1
check 'before a commit, and told why' eval 'contains "$text" fee-unpaid && [[ $text != *commit=* ]]'
check 'and what to do' contains "$text" 'transfer money'
check 'it gets some' equal "$(pay "$host" 10)" ok
check 'then the same command works' equal "$(echo '{"op":"put","key":"k","value":"v"}' | send host tx submit -)" ok
check 'for the fee' equal "$(balance host)" 7

cp "$home/late/validator.json" "$home/copy.json"
check 'join needs an amount' contains "$(owner join "$home/copy.json")" 'missing: FILE AMOUNT'
check 'and the key, or an offer' contains "$(owner join "$home/copy.json" --amount 100)" 'validator offer'
check 'the right key' contains "$(owner join "$home/copy.json" --amount 100 --home "$home/spare")" 'is not the key'
ask validator offer --home "$home/late" --owner "$host" >"$home/other.json"
check 'an offer holds only for its owner' equal "$(owner join "$home/other.json" --amount 100)" bad-proof
ask validator offer --home "$home/late" --owner "$home/client.key" >"$home/offer.json"
check 'and from the minimum on' equal "$(owner join "$home/offer.json" --amount 99)" below-minimum
check 'the owner joins with it' equal "$(owner join "$home/offer.json" --amount 100)" ok
check 'bonds more' equal "$(owner bond late --amount 50)" ok
check 'but not nothing' equal "$(owner bond late --amount 0)" zero-amount
check 'or more than it has' equal "$(owner bond late --amount 9223372036854775807)" overdraft
check 'or for others' equal "$(owner bond node1 --amount 1)" not-owner
check 'or for nobody' contains "$(owner bond nobody --amount 1)" 'is not a validator'
check 'it unbonds a unit' equal "$(owner unbond late --amount 1)" ok
check 'and exits' equal "$(owner exit late)" ok
check 'it is not jailed' equal "$(owner unjail late; owner pardon late)" $'not-jailed\nnot-jailed'

init shared 6
rule=(--threshold 1 --member "$home/client.key")
group=$("$creto" group id "${rule[@]}" --json | jq -r .id)
check 'a group is made, and gets money' equal "$(send client group new "${rule[@]}"; pay "$group" 200)" $'ok\nok'
check 'nobody joins without an invitation' fails_with 1 "'creto validator add FILE'" \
    ask validator join "$home/shared/validator.json" --amount 100 --key "$home/host.key" --pending "$home/pending"
check 'the operator invites' equal "$(owner add "$home/shared/validator.json")" ok
check 'which is no seat yet' fails_with 3 'is not a validator' ask validator show shared
check 'the group joins by a proposal' equal "$(owner join "$home/shared/validator.json" --amount 100 --as "$group")" ok
check 'and is the owner' equal "$(shown shared '"\(.owner) \(.bonded)"')" "$group 100"
check 'the operator removes it' equal "$(owner remove shared)" ok
check 'then it cannot bond' fails_with 1 '(expelled)' \
    ask validator bond shared --amount 1 --as "$group" --key "$home/client.key" --pending "$home/pending"
check 'and its money unbonds in full' wait_until 30 is shared \
    '.expelled and .bonded == 0 and ([.unbondings[].amount] | add) == 100'
check 'a pardon lets it bond again' equal \
    "$(owner pardon shared; owner bond shared --amount 1 --as "$group"; shown shared .bonded)" $'ok\nok\n1'

cp "$home/node1/keys/consensus.key" "$home/node1.key"
check 'a genesis validator registers' equal "$(echo '{"op":"register"}' | send node1 tx submit -)" ok
check 'gets money for fees' equal "$(pay "$(shown node1 .owner)" 10)" ok
check 'and shares its rewards' equal "$(send node1 validator commission node1 "$host" --share-bps 5000)" ok
check 'with the host' wait_until 30 is node1 '.commission.pending > 10'
check 'which claims its part' equal "$(send host validator claim node1)" ok
check 'and has it' test "$(balance host)" -gt 10
check 'the text shows the share' contains "$(ask validator show node1)" "commission  50.00 % for $host"

cp "$home/node2/keys/consensus.key" "$home/node2.key"
check 'an owner without a balance has rewards' is node2 '.pending > 0'
check 'it claims them in spite of the fee' equal "$(send node2 validator claim node2 --register)" ok
claimed=$(balance node2)
check 'and has them' test "$claimed" -gt 0
check 'a rotation says what stays with the old key' contains \
    "$(ask validator rotate --home "$home/node2" --pending "$home/pending" 2>&1)" \
    "keeps its balance of $claimed;"

is_free() { get 0 /v1/validators | jq -e '.epoch as $e | .validators[] | select(.name == "late") |
    .bonded == 0 and all(.unbondings[]; .withdraw_epoch <= $e)' >/dev/null; }
check 'the money becomes free' wait_until 30 is_free
before=$(balance client)
check 'and is withdrawn' equal "$(owner withdraw late)" ok
check 'in full, without a fee' equal $(($(balance client) - before)) 150
check 'once' equal "$(owner withdraw late)" too-early
check 'the supply adds up' equal "$(get 1 /v1/validators |
    jq '.supply | .genesis + .minted - .liquid - .bonded - .unbonding - .pending - .pool - .burned')" 0
check 'all nodes agree' agree 0 1 2 3

bond_3() { ask validator bond node3 --amount 1 --key "$home/node3.key" --pending "$home/pending"; }
cp "$home/node3/keys/consensus.key" "$home/node3.key"
must 'another owner registers' equal "$(echo '{"op":"register"}' | send node3 tx submit -)" ok
must 'and gets money' equal "$(pay "$(shown node3 .owner)" 10)" ok
must 'its node dies' localnet kill 3
must 'and is jailed' wait_until 60 is node3 '.state == "jailed"'
check 'a bond does not promise that its stake grows' contains "$(bond_3)" 'a jailed validator has no stake'
