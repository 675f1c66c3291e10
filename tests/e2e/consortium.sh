#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: five organisations govern a chain by groups (docs/guides/accounts.md), and no single key stands above it.
# Method: four found the chain and vote the fifth in. Then keys of operators are lost: one with a recovery account, one
# without, and at last all of them. Each organisation has its own folder; an epoch is 30 rounds.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
export XDG_DATA_HOME=$home/data CRETO_API
CRETO_API=$(url 0)
names=(a b c d e)

prepare() { # prepare N: the validator and the operator's key of an organisation
    local name=${names[$1]}
    "$creto" init --home "node$1" --name "bank-$name" --address "127.0.0.1:$((p2p_port + $1))" >/dev/null &&
        printf '[p2p]\nlisten = 127.0.0.1:%d\n[api]\nlisten = 127.0.0.1:%d\n' $((p2p_port + $1)) $((api_port + $1)) \
            >"node$1/creto.conf" &&
        new_key "$name"
}
new_key() { "$creto" keys new "$1.key" >/dev/null && "$creto" keys show "$1.key" --json >"$1.json"; }
start_node() {
    cp genesis.json "node$1/"
    "$creto" start --home "node$1" >>"node$1/node.log" 2>&1 &
    started+=($!)
}
by() { "$creto" "${@:2}" --key "$1.key" --json 2>>errors.txt; } # by OPERATOR COMMAND...
progress() { jq -r '.proposal | if .state == "open" then "\(.weight) of \(.threshold)" else .state end'; }
decide() { # decide 'PROPOSER OTHER...' COMMAND...: prints the state of the proposal after the last approval
    local operators=($1) answer id operator
    answer=$(by "${operators[0]}" "${@:2}")
    id=$(jq -r .proposal.id <<<"$answer")
    for operator in "${operators[@]:1}"; do answer=$(by "$operator" approve "$id"); done
    progress <<<"$answer"
}
shows() { [ "$(get 0 "$1" | jq -r "$2")" = "$3" ]; } # shows PATH FILTER VALUE
id_of() { jq -r '.id // .account' "$1.json"; }

# ---- the genesis ----
for n in 0 1 2 3 4; do must "bank-${names[n]} makes its keys" prepare $n; done
"$creto" group id --threshold 3 --member a.json --member b.json --member c.json --member d.json --json >board.json
board=$(id_of board)
found() {
    "$creto" genesis new genesis.json --chain trade --profile lan --epoch-rounds 30 \
        --set idle_delay_us=20000,absent_epochs=0,takeover_ms=5000 --validator=node{0..3}/validator.json \
        --group board.json --operator board.json "$@" 2>&1
}
check 'a member of the board must be an account' contains "$(found --account={a,b,c}.json=1000)" "$(id_of d)"
must 'four of them write the genesis' eval 'found --account={a,b,c,d}.json=1000 >/dev/null'
check 'it shows the board as the operator' equal \
    "$("$creto" genesis show genesis.json --json | jq -r '"\(.operator) \(.groups[0].id)"')" "$board $board"
for n in 0 1 2 3 4; do start_node $n; done
for n in 0 1 2 3; do must "node $n is ready" wait_until 60 is_ready $n; done

# ---- the fifth organisation ----
check 'bank-e cannot add itself' equal \
    "$(by e validator add node4/validator.json --register | jq -r .result)" not-operator
answer=$(by a validator add node4/validator.json)
adding=$(jq -r .proposal.id <<<"$answer")
check 'the same command of bank-a is a proposal' equal "$(progress <<<"$answer")" '1 of 3'
check 'bank-b finds it' contains "$("$creto" proposals --api "$(url 0)")" "$adding"
check 'and reads the keys that it would admit' equal \
    "$("$creto" proposal show "$adding" --json | jq -S '.operations[0] | del(.op)')" "$(jq -S . node4/validator.json)"
check 'bank-e has no say' equal "$(by e approve "$adding" | jq -r .result)" not-member
check 'two approvals are not enough' equal "$(by b approve "$adding" | progress)" '2 of 3'
check 'the third executes it' equal "$(by c approve "$adding" | progress)" executed
check 'bank-e has votes from the next epoch on' wait_until 60 shows /v1/validators '.validators[4].stake' 1
check 'its operator joins the board' equal \
    "$(decide 'b c d' group change "$board" --threshold 3 --member={a,b,c,d,e}.json)" executed
check 'and helps to change a setting' equal "$(decide 'e a b' settings set quota_window_ms=2000)" executed
check 'the board gives it a quota' equal \
    "$(decide 'a b c' organisation set e.json --transactions 1000 --bytes 50000000 --accounts 5)" executed
more=$(by a organisation set e.json --transactions 2000 | jq -r .proposal.id)
decide 'b c d' organisation set e.json --accounts 7 >/dev/null
for operator in b c; do by $operator approve "$more" >/dev/null; done
check 'of two open proposals each changes only its amount' equal \
    "$(get 0 "/v1/organisations/$(id_of e)" | jq -c '[.quota[]]')" '[2000,50000000,7]'
check 'it gives it a prefix' equal "$(decide 'c d e' prefix set bank-e/ e.json)" executed
check 'which others cannot use' equal \
    "$(by a tx submit - <<<'{"op":"put","key":"bank-e/1","value":"x"}' | jq -r .result)" reserved
check 'the setting is in force' wait_until 60 shows /v1/settings .settings.quota_window_ms 2000

# ---- bank-d loses its key, and the board is its recovery account ----
d=$(id_of d)
check 'bank-d names the board as its recovery account' equal "$(by d account recovery "$board" | jq -r .result)" ok
check 'that holds with the next epoch' wait_until 60 shows "/v1/accounts/$d" .recovery "$board"
new_key d2
"$creto" account prove d2.key "$d" >proof.json
check 'three others give it a new key' equal "$(decide 'a b e' account key proof.json --for "$d" --lock)" executed
raising=$(by a validator stake bank-a 1 | jq -r .proposal.id)
check 'the old key approves nothing' eval '! by d approve "$raising" --timeout 2 >/dev/null'
check 'the account has the new key' wait_until 60 shows "/v1/accounts/$d" .key "$(jq -r .key d2.json)"
check 'which approves for it' equal "$(by d2 approve "$raising" --account "$d" | progress)" '2 of 3'

# ---- bank-a loses its key, and has no recovery account ----
new_key a2
by a2 tx submit - <<<'{"op":"register"}' >/dev/null
check 'the board replaces the member' equal \
    "$(decide 'b c e' group change "$board" --threshold 3 --member={a2,b,c,e}.json --member "$d")" executed
check 'the approval of the lost key does not count' equal "$(by b approve "$raising" | progress)" '2 of 3'
check 'nor can it give another' equal "$(by a approve "$raising" | jq -r .result)" not-member
check 'the new member can' equal "$(by a2 approve "$raising" | progress)" executed

# ---- all operators have lost their keys ----
new_key rescue
by rescue tx submit - <<<'{"op":"register"}' >/dev/null
for n in 0 1 2 3; do by "node$n/keys/consensus" tx submit - <<<'{"op":"register"}' >/dev/null; done
check 'four of five validators name a new deciding account' equal \
    "$(decide "$(echo node{0..3}/keys/consensus)" decider set rescue.json)" executed
check 'it does not decide yet' equal "$(by rescue validator remove bank-c | jq -r .result)" not-operator
check 'but after takeover_ms' wait_until 120 shows /v1/settings .decider "$(id_of rescue)"
check 'one operator needs no proposal' equal \
    "$(by rescue validator stake bank-c 1 | jq -c '[.result, .proposal]')" '["ok",null]'
check 'the node of bank-e is ready' wait_until 60 is_ready 4
check 'all five agree' agree 0 1 2 3 4
[ "$failed" = 0 ] || cat errors.txt
