#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a chain of protocol 1003 starts at any age, and changes to protocol 2 by itself when a quorum has the program
# for it. Whatever was under way goes on: a proposal, a change of a key, an unbonding, a quota.
# Method: four nodes with the economy on. Nodes 2 and 3 play the program of the draft, which neither sends nor reads
# signals (creto-byz, $BYZ_PROTOCOL); node 3 is upgraded too late. Idle rounds are slow, so an epoch ends only when the
# test sends transactions.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/changeover.sh"
cd "$home" || exit 1
export CRETO_API
CRETO_API=$(url 0)
by() { "$creto" "${@:2}" --key "$1.key" --json 2>>errors.txt; } # by PERSON COMMAND...
id_of() { "$creto" keys show "$1.key" --json | jq -r .account; }
shows() { [ "$(answer_at 0 "$1" "$2")" = "$3" ]; } # shows PATH FILTER VALUE
under_load() { # under_load COMMAND...: one transaction after the other, until that succeeds
    local until=$((SECONDS + 60))
    until "$@"; do
        [ $SECONDS -lt $until ] && works put 0 traffic x || return
    done
}
pass_epoch() { under_load eval "[ \$(field 0 .epoch) -gt $(field 0 .epoch) ]"; }
play_draft() {
    BYZ_STRATEGY=honest BYZ_PROTOCOL=0 "$CRETO_BIN_DIR/creto-byz" start --home "node$1" 2>>"node$1/node.log" &
    started[$1]=$!
}
unbonding='.validators[] | select(.name == "node0") | [.unbondings[].amount]'

make_network 4 --protocol 2 --epoch-rounds 120 --set economy=1,vote_value=1000
jq -cS '.format = 2 | .protocol = 1003 | .timestamp_ms = 1700000000000 | .parameters |=
    with_entries(select(.key | test("^open_|^fast_|_ms$") | not)) + {epoch_ms: 0, absent_epochs: 0, jail_epochs: 1,
        quota_window: 65536, proposal_ttl_max: 80000, half_life: 2000, unbonding_epochs: 504}' genesis.json >draft.json
mv draft.json genesis.json
play_draft 2
play_draft 3
localnet restart 0 &
localnet restart 1
for n in 0 1 2 3; do must "node $n is ready" wait_until 30 is_ready $n; done
must 'the chain gets a history' write_history

for person in bob clerk second; do "$creto" keys new $person.key >/dev/null; done
cp node0/keys/consensus.key owner.key
clerk=$(id_of clerk)
by bob tx submit - <<<'{"op":"register"}' >/dev/null
must 'an organisation' works by client organisation set bob.key --transactions 1000 --bytes 9000000 --accounts 2
must 'with a prefix' works by client prefix set bank/ bob.key
must 'and a clerk' works by bob account enrol clerk.key
pair=$(by client group new --threshold 2 --member client.key --member bob.key | jq -r .group)
proposal=$(by client tx submit - --as "$pair" <<<'{"op":"put","key":"deal","value":"signed"}' | jq -r .proposal.id)
must 'an open proposal' shows "/v1/proposals/$proposal" .state '"open"'
must 'an owner unbonds' works by owner validator unbond node0 --amount 100 --register
must 'two of four signal protocol 2' under_load shows /v1/protocol '[.next.protocol, .next.stake]' '[2,2000]'
must 'an epoch ends' pass_epoch
check 'two are no quorum' shows /v1/protocol .protocol 1003
check 'the money is unbonding' shows /v1/validators "$unbonding" '[100]'

kill "${started[2]}" && wait "${started[2]}"
must 'a third node is upgraded' come_back 2
must 'and signals by itself' wait_until 30 shows /v1/protocol '.next.stake >= .next.quorum' true
must 'the organisation names a new key' works by bob account key second.key --for "$clerk"
must 'still in the draft' shows /v1/protocol .protocol 1003
must 'the epoch nears its end' under_load eval '[ "$(field 0 "select(.round < 110) | .epoch")" != '"$(field 0 .epoch) ]"
localnet kill 1
check 'a node that is killed there starts again' eval 'localnet restart 1; wait_until 20 alive 1'
must 'the next epoch has protocol 2' under_load shows /v1/protocol .protocol 2
must 'the old program halts' wait_until 30 eval '[ "$(field 3 .halted)" = true ]'
kill "${started[3]}" && wait "${started[3]}"
check 'the new one names the way out' fails_with 8 'creto repair --clear-halt --set-aside state' \
    timeout 60 "$creto" start --home node3
works "$creto" repair --clear-halt --set-aside state --apply --home node3
must 'which works' come_back 3

check 'periods have become times' equal \
    "$(answer_at 0 /v1/settings '.settings | [.quota_window_ms, .proposal_ttl_ms, .half_life_ms, .unbonding_ms]')" \
    "[1638400,2000000,50000,$((504 * 120 * 400))]"
check 'the key is still pending' shows "/v1/accounts/$clerk" '.change.by_guardian' true
check 'the proposal is executed' equal "$(by bob approve "$proposal" | jq -r .proposal.state)" executed
check 'the money is not free yet' equal "$(by owner validator withdraw node0 | jq -r .result)" too-early
check 'the quota stays' shows "/v1/organisations/$(id_of bob)" '[.quota[], .used.accounts]' '[1000,9000000,2,1]'
check 'and the prefix' equal "$(by client tx submit - <<<'{"op":"put","key":"bank/1","value":"x"}' | jq -r .result)" \
    reserved
must 'unbonding gets shorter' works by client settings set unbonding_ms=5000 idle_delay_us=20000 epoch_rounds=30
must 'an epoch ends' pass_epoch
check 'the clerk signs with the new key' works by second tx submit - --account "$clerk" \
    <<<'{"op":"put","key":"bank/1","value":"x"}'
check 'all nodes agree' agree 0 1 2 3

changed=$(commit_of 0)
check_crashes
must 'the others have snapshots' wait_until 60 have_snapshots "$changed" 0 1 3
lose_data 2
must 'a node that has lost its data comes back' come_back 2
check 'by a snapshot' test "$(metric 2 creto_first_commit)" -gt "$changed"
check 'it has the record of the draft' wait_until 30 has_record 2
check 'and its results' has_results 2
check 'and the same state' executes_alike 2
check 'the money becomes free' wait_until 30 eval 'by owner validator withdraw node0 >/dev/null'
check 'in full' shows "/v1/accounts/$(id_of owner)" .balance 100
check 'the supply adds up' shows /v1/validators \
    '.supply | .genesis + .minted - .liquid - .bonded - .unbonding - .pending - .pool - .burned' 0
check 'nobody signed twice' equal "$(for n in 0 1 2 3; do metric $n creto_equivocations_total; done | sort -u)" 0
[ "$failed" = 0 ] || cat errors.txt
