#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: what a proposal does is an ordinary transaction for clients: it has a status, a history and a place in lists.
# Commands find their way through nested groups, and never propose twice.
# Method: a group of two people, which is also a member of a second group.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
export XDG_DATA_HOME=$home/data CRETO_API
CRETO_API=$(url 0)
by() { "$creto" "${@:2}" --key "$1.key" --json 2>>errors.txt; } # by PERSON COMMAND...
id_of() { "$creto" keys show "$1.key" --json | jq -r .account; }
progress() { jq -r '.proposal | if .state == "open" then "\(.weight) of \(.threshold)" else .state end'; }
write() { jq -cn --arg k "$1" --arg v "$2" '{op:"put",key:$k,value:$v}'; }
open_count() { get 0 /v1/proposals | jq .open; }
status_of() { curl --silent --output /dev/null --write-out '%{http_code}' "$(url 0)$1"; }
exit_of() { "$@" >/dev/null 2>&1; echo $?; }
answers() { [ "$(get "$1" "$2" | jq -c "$3")" = "$4" ]; } # answers NODE PATH FILTER VALUE

idle_ms=20
must 'four nodes come up' up 4
for person in ann bob eve; do
    "$creto" keys new $person.key >/dev/null
    by $person tx submit - <<<'{"op":"register"}' >/dev/null
done

# ---- groups ----
rule=(--threshold 2 --member ann.key --member bob.key)
pair=$(by ann group new "${rule[@]}" | jq -r .group)
check 'a new group has the id that was computed offline' equal "$pair" "$("$creto" group id "${rule[@]}")"
words() { "$creto" "$@" 2>&1; }
"$creto" group id "${rule[@]}" --json >pair.json
check 'its file names it' contains "$(words account pair.json)" "account     $pair"
check 'a mistyped file is not taken for a missing key' contains "$(words decider set piar.json --key ann.key)" \
    'piar.json: no such file; name an account by'
check 'a stranger is told who can change it' contains "$(words group change pair.json "${rule[@]}" --key eve.key)" \
    'does not come from a member'
check 'its file is no offer of a validator' contains "$(words validator join pair.json --amount 1 --key ann.key)" \
    'pair.json is neither'
check 'it is created once' equal "$(by bob group new "${rule[@]}" | jq -r .result)" already-registered
check 'it has members and no key' equal \
    "$(get 0 "/v1/accounts/$pair" | jq -c '[.threshold, (.members | length), .key]')" '[2,2,null]'
for wrong in '--threshold 3 --member ann.key --member bob.key' '--threshold 1 --member ann.key --member ann.key' \
    '--threshold 1 --member ann.key=0' '--threshold 1 --member ann.key=4294967296' '--threshold 1' \
    '--threshold 1 --member ann.key --salt 00'; do
    check "refused: $wrong" equal "$(exit_of "$creto" group new $wrong --key ann.key)" 2
done
check 'no key signs for a group' equal \
    "$(write k v | by ann tx submit - --account "$pair" | jq -r .result)" bad-signature
check 'a stranger sends nothing' contains "$(write k v | by eve tx submit - --as "$pair")" 'nothing was sent'
check 'a proposal is limited' contains "$(write k "$(printf %08192d 0)" | by ann tx submit - --as "$pair")" '8192 bytes'
check 'one that can never be executed is not signed' fails_with 1 '(already-registered); nothing was signed' \
    "$creto" group new "${rule[@]}" --as "$pair" --key ann.key
check 'and not proposed' equal "$(open_count)" 0

# ---- trials ----
chain=$(field 0 '.genesis_id[:16]')
until=ffffff0000000000 put_k_v=01000301006b0100000076 # little-endian, as in src/wire/tx.h
unsigned() { echo "4354583101000000$chain$1$(printf %032d 0)$until$2"; } # unsigned ACCOUNT OPERATIONS
post_trial() {
    curl -s --max-time 10 -H 'Content-Type: application/octet-stream' --data-binary @- "$(url 0)/v1/trials" |
        jq -r '.result // "\(.status) \(.type | sub(".*:"; ""))"'
}
trial() { printf %b "$(sed 's/../\\x&/g' <<<"$1")" | post_trial; } # trial HEX
body=$(unsigned "$pair" $put_k_v)
check 'a trial says that a proposal would succeed' equal "$(trial "$body")" ok
check 'and writes nothing' equal "$(status_of /v1/state/k)" 404
check 'or why it would fail' equal "$(trial "$(unsigned "$pair" 01000401006b)")" no-such-key
check 'it also tries what an account sends' equal "$(trial "$(unsigned "$(id_of ann)" $put_k_v)")" ok
check 'but only for this chain' equal "$(trial "${body/$chain/0000000000000000}")" bad-proposal
check 'a trial needs a body' equal "$(trial '')" '400 malformed'
check 'a whole one' equal "$(trial "${body%??}")" '400 malformed'
check 'and nothing behind it' equal "$(trial "${body}00")" '400 malformed'
check 'an operation' equal "$(trial "$(unsigned "$pair" 0000)")" '400 malformed'
check 'that is known' equal "$(trial "$(unsigned "$pair" 0100ff)")" '400 malformed'
check 'JSON is no trial' equal "$(write k v | post_trial)" '400 malformed'
check 'nor are 2 MB' equal "$(head -c 2000000 /dev/zero | post_trial)" '413 too-large'

# ---- records of a group ----
first=$(write deal/1 draft | by ann tx submit - --as "$pair" | jq -r .proposal.id)
second=$(write deal/1 signed | by ann tx submit - --as "$pair" | jq -r .proposal.id)
third=$(write deal/2 other | by ann tx submit - --as "$pair" | jq -r .proposal.id)
check 'a page lists some' equal "$(get 0 '/v1/proposals?state=open&limit=2' | jq -c '[.proposals[].id, .next]')" \
    "[\"$third\",\"$second\",\"1\"]"
check 'the next page the rest' equal "$(get 0 '/v1/proposals?cursor=1' | jq -c '[.proposals[].id, .next]')" \
    "[\"$first\",null]"
check 'the metric counts them' wait_until 10 eval '[ "$(metric 0 creto_proposals_open)" = 3 ]'
for path in 'proposals?state=executed' 'proposals?limit=0' 'proposals?cursor=x' proposals/12; do
    check "400: $path" equal "$(status_of "/v1/$path")" 400
done
check '404: an unknown proposal' equal "$(exit_of "$creto" proposal show "$pair")" 3
check 'an approval executes the first' equal "$(by bob approve "$first" | progress)" executed
check 'its contents are those of the group, without a signature' answers 0 "/v1/transactions/$first/contents" \
    '[.result, .proposal, .account, .transaction.signature, .timestamp_ms > 0]' "[\"ok\",true,\"$pair\",null,true]"

# Without a quorum node 0 stops at a round, so that all it takes meanwhile goes into one vertex. On a slow machine it
# may not have stopped yet, or refuse already. unit.store.commit_walk always has both in one commit.
sign() { # sign PERSON: the operation on its input
    "$creto" tx build - --account "$1.key" --genesis genesis.json --valid-until 50000 >"$1.json" &&
        works "$creto" tx sign "$1.json" --key "$1.key" --genesis genesis.json --yes
}
send() { curl --silent "$(url 0)/v1/transactions" --json "@$1.json" -H "Prefer: wait=$2"; } # send PERSON SECONDS
is_final() { [ "$(send "$1" 5 | jq -r .state)" = final ]; }
jq -n --arg id "$second" '{op:"approve",proposal:$id}' | sign bob
write after yes | sign eve
pay() { jq -cn --arg to "$(id_of eve)" '{op:"transfer",to:$to,amount:1}' | by ann tx submit - --as "$pair" "$@"; }
localnet pause 2
localnet pause 3
sleep 0.5
send bob 0 >/dev/null
send eve 0 >/dev/null
check 'a command is interrupted' equal "$(exit_of pay --timeout 1)" 5
localnet resume 2
localnet resume 3
must 'an approval and a write are executed' eval 'wait_until 20 is_final bob && wait_until 20 is_final eve'
after=$(send eve 5 | jq -r .id)
payment=$(pay | jq -r .proposal.id)
check 'run again, it has proposed once' equal "$(get 0 /v1/proposals | jq -c '[.proposals[].id] | sort')" \
    "$(jq -cn --arg a "$third" --arg b "$payment" '[$a, $b] | sort')"
commit=$("$creto" tx status "$second" --json | jq .commit_index)
place_of() { "$creto" tx status "$1" --json | jq -r '"\(.commit_index).\(.position)"'; }
later=$("$creto" tx status "$after" --json | jq .commit_index)
check 'an execution moves the next transaction up' equal \
    "$(place_of "$second") $(place_of "$after")" "$commit.1 $later.$((later == commit ? 2 : 0))"
has_index() { # has_index NODE
    answers "$1" /v1/history/deal%2F1 '[.versions[] | .value, .owner, .transaction]' \
        "[\"signed\",\"$pair\",\"$second\",\"draft\",\"$pair\",\"$first\"]" &&
        answers "$1" "/v1/state?owner=$pair" '[.records[].key]' '["deal/1"]' &&
        answers "$1" "/v1/accounts/$pair/transactions" '[.transactions[].id]' "[\"$second\",\"$first\"]" &&
        answers "$1" /v1/history/after '[.versions[].transaction]' "[\"$after\"]"
}
check 'both are in histories and lists' wait_until 20 has_index 0
localnet kill 1
rm -r node1/data/index
localnet restart 1
check 'also in an index that is made again' wait_until 60 has_index 1

# ---- failures and withdrawals ----
check 'the proposer was warned' grep -q 'warning: executed now, this proposal would fail (overdraft)' errors.txt
check 'of that proposal only' equal "$(grep warning: errors.txt | grep -vc 'overdraft\|is stale')" 0
answer=$(by bob approve "$payment")
check 'a failed execution fails the command' equal \
    "$? $(jq -r '.proposal | "\(.state) \(.last_result)"' <<<"$answer")" '1 failed overdraft'
check 'and has no status' equal "$(exit_of "$creto" tx status "$payment")" 3
jq -cn --arg to "$pair" '{op:"transfer",to:$to,amount:2}' | by client tx submit - >/dev/null
check 'the proposal is over' fails_with 1 'no open proposal' "$creto" approve "$payment" --key ann.key
check 'a new one is executed' equal "$(by bob approve "$(pay | jq -r .proposal.id)" | progress)" executed
check 'it has paid once' answers 0 "/v1/accounts/$(id_of eve)" .balance 1
by ann approve "$third" --withdraw >/dev/null
check 'a proposal ends when its proposer withdraws' equal "$(open_count)" 0

# ---- a group in a group ----
top=$(by eve group new --threshold 2 --member "$pair" --member eve.key | jq -r .group)
inner=$(write top/1 x | by ann tx submit - --as "$top" | jq -r .proposal.id)
check 'a member of a member proposes to propose' equal \
    "$(get 0 "/v1/proposals/$inner" | jq -c '[.group, .operations[0].group, .operations[0].operations[0].key]')" \
    "[\"$pair\",\"$top\",\"top/1\"]"
answer=$(by bob approve "$inner")
check 'the command follows to the proposal above' equal \
    "$(jq -r .proposal.group <<<"$answer") $(progress <<<"$answer")" "$top 1 of 2"
check 'which the other member executes' equal \
    "$(by eve approve "$(jq -r .proposal.id <<<"$answer")" | progress)" executed
outer=$(by eve group change "$top" --threshold 1 --member eve.key | jq -r .proposal.id)
inner=$(by ann approve "$outer" | jq -r .proposal.id)
check 'a member of a member proposes to approve' equal \
    "$(by bob approve "$inner" | jq -r '"\(.proposal.id) \(.proposal.state)"')" "$outer executed"
check 'all four agree' agree 0 1 2 3
[ "$failed" = 0 ] || cat errors.txt
