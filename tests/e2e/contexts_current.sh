#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: the stakes and keys of a context stay current without a person, and a recovery asks for one.
# Method: of five validators one leaves and one replaces its keys, beside a gateway. A proxy lies for node0.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
unset CRETO_API CRETO_CONTEXT CRETO_NODE_HOME CRETO_TRUST
export PATH=$CRETO_BIN_DIR:$PATH XDG_DATA_HOME=$home/user CRETO_KEY=client.key
on() { works creto "${@:2}" --home "node$1"; }
stakes() { creto context show "$1" --json 2>/dev/null | jq -c '[.nodes[].stake]'; }
idle_ms=100
must 'five nodes come up' up 5 --epoch-rounds 16
must 'with a record' works creto put a 1 --home .
check 'one node proves it, with a warning' fails_with 0 'not confirmed' creto proof get a --agree --api "$(urls 0 8 9)"

creto context add service network.json &>/dev/null
creto gateway --listen 127.0.0.1:$((api_port + 9)) --transport http3 2>gateway.log &
started+=($!)
jq '.nodes |= .[3:]' network.json >pair.json
check 'two of five validators are believed' equal "$(creto get a --context pair.json 2>/dev/null)" 1
check 'but they may be behind the others' fails_with 0 'may be stale' creto get a --context pair.json
must 'one of them is removed' on 0 validator remove node4
has_noticed() { [ "$(stakes service)" = '[1,1,1,1,0]' ]; }
must 'a gateway notices that' wait_until 60 has_noticed
check 'now the two are too few' fails_with 5 'no current URL of the validator' creto get a --context pair.json
check 'until a URL is entered' eval 'works creto context update pair.json --node "node1=$(url 1)" &&
    works creto get a --context pair.json'

printf '%s\n' '^$' . >lie
python3 "$CRETO_ROOT/tests/e2e/one_liar.py" "$(url 0)" $((api_port + 8)) 2>/dev/null &
started+=($!)
must 'the liar listens' wait_until 10 alive 8
jq --arg url "$(url 8)" '.nodes[0].url = $url' network.json >liar.json
bears() { # bears PATHS LIE: a client of the first epoch finds the true stakes
    printf '%s\n' "$@" >lie
    rm -rf user/creto/contexts/.files
    equal "$(creto get a --context liar.json 2>/dev/null) $(stakes liar.json)" '1 [1,1,1,1,0]' &&
        test "$(jq .checked.epoch user/creto/contexts/.files/*)" -lt 8000
}
check 'a liar hides no change, and puts off no check' bears committees '{changes: [], through: 8000}'
check 'nor does it invent stakes' bears 'epochs/\d' '.validators[0].stake = 9'
check 'or a recovery' bears latest '.epoch = 1000000000'
mkfifo never
check 'or stall the update' bears 'epochs/\d' @never
shows_node0() {
    rm -rf user/creto/contexts/.files
    [[ $(creto status --context liar.json 2>/dev/null) = *' node0 '* ]]
}
check 'status calls no node down while it waits for the update' wait_until 10 shows_node0
: <>never

must 'a validator replaces its keys' on 1 validator rotate
has_keys() { jq -e '.keys | length == 6 and all(length > 0)' user/creto/contexts/service/trust.json >/dev/null; }
check 'the gateway learns them' wait_until 60 has_keys
check 'a true file still passes its check' fails_with 0 'have changed since' creto context check network.json
jq '.trust.transport_keys |= (.node0 = .node1)' network.json >invented.json
check 'but no invented key' fails_with 4 trust.transport_keys creto context check invented.json
for n in 2 3 4; do localnet kill node$n; done
check 'and reaches it over HTTP/3' wait_until 30 works get 9 /v1/state/a

localnet down
recover() {
    on 0 recover new m.json || return
    for n in 0 1 2 3; do on $n recover sign m.json || return; done
    for n in 0 1 2 3; do on $n recover apply m.json || return; done
    for n in 0 1 2 3; do
        creto start --home node$n 2>>node$n/node.log &
        started+=($!)
    done
    for n in 0 1 2 3; do wait_until 60 is_ready $n || return; done
}
must 'the network recovers' recover
check 'which a command asks about' fails_with 5 'context update --trusted 1000000000:ORIGIN' creto get a
check 'also for an export' fails_with 5 'context update --trusted' creto export
check 'and for the status, although the last node is down' fails_with 5 'context update --trusted' creto status
check 'a follower ends' fails_with 7 'context update --trusted' timeout 60 creto watch --after 1.0.0
check 'a false origin is refused' fails_with 4 'another history' \
    creto context update --trusted "1000000000:$(printf %064d 1)"
check 'the true one is entered' works creto context update \
    --trusted "1000000000:$(get 0 /v1/epochs/1000000000 | jq -r .origin)"
check 'and all goes on' eval 'works creto put b 2 --receipt b.proof && works creto-verify b.proof'
check 'a skipped epoch is explained' fails_with 3 'before the recovery' creto epoch service 999999999
make_newcomer 5 2>/dev/null
check 'a node whose key has no seat in the manifest is warned' fails_with 0 "no member in m.json has this node's key" \
    creto recover apply m.json --home node5 --trusted "1000000000:$(get 0 /v1/epochs/1000000000 | jq -r .origin)"
