#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a node that lies cannot make a command sign, or a member approve, something else than was meant.
# Nor does it get a false committee into a trust file, or keep a true one out.
# Method: one validator, and before it jq_liar.py, which passes each answer through a jq program.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
idle_ms=20
must 'a node comes up' up 1 --epoch-rounds 20
python3 "$CRETO_ROOT/tests/e2e/jq_liar.py" "$(url 0)" $((api_port + 1)) 2>proxy.log &
started+=($!)
lied() { echo "$1" >lie && "$creto" "${@:2}" --api "$(url 1)"; } # lied PROGRAM COMMAND...
send() { "$creto" "$@" --key client.key --api "$(url 0)" --pending pending --json; }
must 'the proxy answers' wait_until 20 eval 'lied . validator list &>/dev/null'

works "$creto" key new other.key
works "$creto" account register --key other.key --api "$(url 0)" --pending pending
group=$(send group new --threshold 2 --member client.key --member other.key | jq -r .group)
id=$(send put k meant --as "$group" | jq -r .proposal.id)
harmless=$(send put k harmless --as "$group" | jq .proposal.transaction)
check 'a proposal is shown from its bytes' contains "$(lied '.operations = []' proposal show "$id")" meant
check 'which must have its id' fails_with 1 forged lied ".transaction = $harmless" proposal show "$id"
check 'without them there is a warning' fails_with 0 'does not prove' lied 'del(.transaction)' proposal show "$id"

validator='(.validators[]? | objects)'
check 'an id is not taken for a name' fails_with 3 'is not a validator' \
    lied "$validator.name = \"$id\"" validator stake "$id" 2 --key client.key --pending pending
rotate=(validator rotate --home node0 --key other.key --pending pending)
check 'new keys go to no other validator' fails_with 7 'another name' lied "$validator.name = \"bank\"" "${rotate[@]}"
check 'an owner does not give its validator to them' fails_with 7 'owns this validator' \
    lied "$validator |= (.next_owner = .next_signer)" "${rotate[@]}"
check 'nor does the operator on the word of the node' fails_with 0 'so that key signs' eval \
    'lied . validator rotate --home node0 --key client.key --pending pending --timeout 1; true'
rm -rf node0/keys/next pending
shared=$(send group new --threshold 1 --member client.key | jq -r .group)
jq -n --arg to "$group" '{mode: "independent", operations: [{op: "settings", settings: {epoch_rounds: 30}},
    {op: "transfer", $to, amount: 1}]}' >mixed.json
check 'a node does not choose the group that pays' fails_with 2 "add --as $shared" \
    lied "(.operator // empty) = \"$shared\"" tx submit mixed.json --key client.key --pending pending

# ---- committees ----
trust() { rm -f trust.json && lied "$1" trust new --genesis genesis.json; }
stakes() { jq -c '[.committees[].stakes[]]' trust.json; }
has_stake() { # and an epoch more, so that a later certificate could hide the change
    local epoch
    works send validator stake node0 "$1" &&
        wait_until 30 eval "get 0 /v1/validators | jq -e '.validators[0].stake == $1' >/dev/null" || return
    epoch=$(get 0 /v1/committees | jq '.changes[-1] + 1')
    wait_until 30 eval 'get 0 /v1/epochs/$epoch >/dev/null'
}
must 'the stake changes' has_stake 2
check 'an honest node gets no warning' eval '! trust . 2>&1 | grep warning'
check 'a hidden change is named' fails_with 0 'leaves out' trust '(.changes // empty) = []'
check 'and found' equal "$(stakes)" '[1,2]'
check 'an invented one is named' fails_with 0 invents trust '(.changes // empty) |= . + [.[0] + 1]'
check 'another stake is refused' fails_with 4 'proves nothing' trust "($validator.stake // empty) += 1"
must 'the stake changes back' has_stake 1
rm -f trust.json && echo '(.changes // empty) = []' >lie
works "$creto" trust new --genesis genesis.json --api "$(urls 1 0)"
check 'one honest node shows a change that was undone' equal "$(stakes)" '[1,2,1]'

# ---- retired keys ----
works send put old receipt --receipt old.r
works "$creto" validator rotate --home node0 --key node0/keys/consensus.key --register --pending pending
is_retired() { "$creto" trust update --genesis genesis.json --api "$(url 0)" &>/dev/null &&
    "$creto-verify" old.r --trust trust.json --json | jq -e .retired >/dev/null; }
must 'the keys change' wait_until 30 is_retired
check 'an old receipt is no renewal' fails_with 5 'retired, too' lied . receipt renew old.r --trust trust.json

# ---- a recovery ----
localnet down
for step in new sign apply; do works "$creto" recover $step manifest.json --home node0; done
must 'the node recovers' start_network 1
trusted=$(get 0 /v1/epochs/1000000000 | jq -r '"\(.epoch):\(.origin)"')
echo 'if .votes and .epoch < 1e9 then {} else . end' >lie
earlier() {
    rm -f trust.json
    "$creto" trust new --genesis genesis.json --trusted "$trusted" --api "$1" 2>&1
}
check 'a hidden era is named' contains "$(earlier "$(url 1)")" 'no node proves the last validators'
check 'one honest node shows it' equal "$(earlier "$(urls 1 0)" | grep proves)$(jq '.earlier | length' trust.json)" 4
