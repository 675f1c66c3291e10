#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: the deciding account changes the settings of a running network. They hold from the next epoch on, on every node
# and after a restart, and the certificates of the epochs prove them. The validators replace a lost deciding account.
# Method: four nodes with short epochs; then one node at the slowest rhythm.
. "$(dirname "$0")/lib.sh"
export XDG_DATA_HOME=$home/data
ask() { "$creto" "$@" --api "$(urls 0 1)" 2>&1; }
as() { ask "${@:2}" --key "$home/$1"; }
decide() { as client.key "$@"; }
settings() { get "$1" /v1/settings | jq -c "$2"; }
says() { [ "$(settings "$1" "$2")" = "$3" ]; }
in_epoch() { [ "$(field "$1" .epoch 2>/dev/null || echo 0)" -ge "$2" ] 2>/dev/null; }
certified() { [ "$(metric "$1" creto_epoch_certified)" -ge "$2" ] 2>/dev/null; }
new_network() { localnet down; rm -rf "${home:?}"/{node*,genesis.json,localnet.json,client.key}; up "$@"; }

founded() { start_network 4 "$@"; local code=$?; cat "$home/up.txt"; return $code; }
check 'a genesis keeps the bounds' fails_with 2 'must be 0 to 9' founded --set token_decimals=10
must 'four nodes come up' up 4 --epoch-rounds 16 --set idle_delay_us=20000,token_decimals=2 \
    --set epoch_ms=10000,absent_epochs=0,takeover_ms=5000 \
    --set quota_window=400,proposal_ttl_max=80000,half_life=2000,unbonding_epochs=100,jail_epochs=10
check 'the genesis has the first settings' says 3 '.settings | [.token_decimals, .tx_ttl_max]' '[2,65536]'

# Periods in commits or epochs are converted: a commit stands for 25 ms, and an idle epoch takes 320 ms here.
periods='.next.settings | [.quota_window_ms, .proposal_ttl_ms, .half_life_ms, .unbonding_ms, .jail_ms]'
check 'a genesis takes the names of protocol 1003' equal "$(settings 0 "$periods")" '[10000,2000000,50000,32000,3200]'
check 'and so does a change' works decide settings set quota_window=800 proposal_ttl_max=160000 half_life=4000 \
    unbonding_epochs=200 jail_epochs=20
check 'which sets the times' equal "$(settings 0 "$periods")" '[20000,4000000,100000,64000,6400]'

check 'an unknown name is named' fails_with 2 "'gc_depth' is not a setting" decide settings set gc_depth=8
check 'so are the bounds' fails_with 2 'must be 16 to 65536' decide settings set tx_ttl_max=15
check 'and a conflict' fails_with 2 'fees need economy=1' decide settings set fee_kib=1
check 'and a value that is no number' fails_with 2 'not a whole number' decide settings set tx_ttl_max=-1
check 'and a repeated name' fails_with 2 'given twice' decide settings set admission=0 admission=1
check 'the ledger checks, too' contains "$(decide settings set protocol=1)" bad-setting
"$creto" keys new "$home/heir.key" >/dev/null 2>&1
check 'another account cannot decide' contains "$(as heir.key settings set admission=1 --register)" not-operator

check 'the deciding account can' works decide settings set tx_ttl_max=2000 payload_bytes_max=262144,epoch_rounds=8 \
    round_delay_us=2000 score_window=4
for n in 0 1 2 3; do check "node $n follows" wait_until 30 says $n .settings.tx_ttl_max 2000; done
changed=$(settings 0 .epoch) hash=$(settings 0 .hash)
check 'a command shows it' eval 'ask settings | grep -q "^tx_ttl_max  *2000$"'
check 'a node is killed and comes back' eval 'localnet kill 2 && localnet restart 2'
check 'it has the limits of the epoch' equal "$(field 2 '[.tx_ttl_max, .next_epoch_rounds <= 8] | @csv')" 2000,true
check 'it refuses a longer life' contains "$(put 2 a b --ttl 20000 2>&1)" ttl-too-long
check 'commands keep within the limit' works put 2 a b

check 'the change has a certificate' wait_until 30 certified 0 "$changed"
ask epoch show "$changed" --chain --out "$home/epochs.json" >/dev/null
verify() { "$creto" epoch verify "$1" --genesis "$home/genesis.json"; }
check 'the genesis proves it' works verify "$home/epochs.json"
check 'with the hash of the settings' equal "$(jq -c '.[-1].settings' "$home/epochs.json")" "$hash"
jq '.[-1].settings |= .[1:] + .[:1]' "$home/epochs.json" >"$home/forged.json"
check 'and no other' fails_with 4 'table was signed' verify "$home/forged.json"

# The key of the deciding account counts as lost from here on.
heir=$("$creto" keys show "$home/heir.key" --json | jq .account)
owner() { as "node$1/keys/consensus.key" "${@:2}" --register; }
check 'a validator proposes an heir' works owner 0 decider set "$home/heir.key"
proposal=$(get 0 '/v1/proposals?state=open' | jq -r '.proposals[0].id')
check 'a second one approves' works owner 1 approve "$proposal"
check 'two are no quorum' says 0 .takeover null
check 'a third one approves' works owner 2 approve "$proposal"
check 'the heir decides after takeover_ms' wait_until 60 says 0 .decider "$heir"
check 'the former account does not' contains "$(decide settings set token_decimals=3)" not-operator
localnet kill 3
check 'the heir does, while a node is down' works as heir.key settings set payload_bytes_max=786432 score_window=10000 \
    epoch_ms=604800000 tx_ttl_max=65536 round_delay_us=500
check 'three epochs end with these bounds' wait_until 60 in_epoch 0 $(($(field 0 .epoch) + 4))
check 'the node comes back' localnet restart 3
check 'and learns them' wait_until 30 says 3 .settings.score_window 10000
check 'all nodes agree' agree 0 1 2 3

must 'one node comes up' new_network 1 --protocol draft --epoch-rounds 8 --set idle_delay_us=20000
check '--protocol draft means 2' equal "$(get 0 /v1/protocol | jq .protocol)" 2
check 'it takes the slowest rhythm' works decide settings set round_delay_us=10000000 idle_delay_us=60000000
check 'an epoch begins with it' wait_until 30 says 0 .settings.round_delay_us 10000000
check 'and the node runs it' wait_until 10 in_epoch 0 "$(settings 0 .epoch)"
