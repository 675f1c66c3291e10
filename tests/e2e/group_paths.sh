#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a command acts through the group that its user means, and says truly what has happened there.
# Method: ann works for a bank, which is on the board that decides. eve is on it through a group that lists ann, too.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
export XDG_DATA_HOME=$home/data CRETO_API
CRETO_API=$(url 0)
by() { "$creto" "${@:2}" --key "$1.key"; }
group() { # group THRESHOLD MEMBER...
    local members=("${@:2}")
    by client group new --threshold "$1" "${members[@]/#/--member=}" --json | jq -r .group
}
proposal() { by "$@" --json 2>/dev/null | jq -r .proposal.id; }
about() { get 0 "/v1/proposals/$1" | jq -r "$2"; }
shows() { [ "$(get 0 "$1" | jq -r "$2")" = "$3" ]; }

idle_ms=20
must 'a node comes up' up 1 --protocol 3 --epoch-rounds 30
for person in ann bob eve; do
    "$creto" key new $person.key >/dev/null
    works by $person account register
done
desk=$(group 1 ann.key)
bank=$(group 1 "$desk")
trap=$(group 1 eve.key ann.key)
board=$(group 2 "$bank" "$trap" bob.key)
check 'protocol 3 warns of several paths' fails_with 0 'the first is taken' by ann put old 1 --as "$board"

works by client settings set protocol=4 takeover_ms=3600000
works by client validator profile node0 --owner "$trap"
works by client decider set "$board"
must 'the board decides' wait_until 20 shows /v1/settings .decider "$board"

# ---- several paths ----
check 'a proposal takes no short cut' fails_with 2 "--as $board,$bank,$desk" by ann settings set jail_ms=1
check 'nor one for a named group' fails_with 2 "--as $board,$trap  # decider, owner of node0" \
    by ann put k v --as "$board"
id=$(proposal ann put k v --as "$board,$bank")
check 'a named path is taken' equal "$(about "$id" .proposer)" "$bank"
check 'but no wrong one' fails_with 1 'not a group of which' by ann put k v --as "$desk,$bank"
check 'a withdrawal asks, too' fails_with 2 "--as $bank,$desk" by ann approve "$id" --withdraw
check 'the proposing group ends its proposal' works by ann approve "$id" --withdraw --as "$bank,$desk"
check 'which is gone' fails_with 3 'no such proposal' "$creto" proposal show "$id"
id=$(proposal bob put k v --as "$board")
check 'an approval asks' fails_with 2 'nothing was signed' by ann approve "$id"
check 'and takes the same --as as a proposal' fails_with 0 "$id  executed" by ann approve "$id" --as "$board,$bank"
id=$(proposal ann put k v --as "$(group 2 ann.key "$desk"),$desk")
check 'a seat of her own does not divert a withdrawal' fails_with 7 'withdraw nothing' by ann approve "$id" --withdraw
shadow=$(group 1 "$desk" eve.key)
check 'so do two paths that meet' fails_with 2 'several groups' by ann put k v --as "$(group 2 "$shadow" "$bank")"
layer=(eve.key)
for _ in 1 2 3; do
    mapfile -t layer < <(for weight in {1..7}; do group 1 "${layer[@]}" "bob.key=$weight"; done)
done
check 'a search that is cut short does not say no' fails_with 2 'too many groups' \
    by ann put k v --as "$(group 1 "${layer[@]}")"
cp ann.key a,b.key
check 'the name of a file may have a comma' works by ann put mine v --as a,b.key

# ---- several roles ----
check "a rescue does not run as the thief's group" fails_with 2 "--as $board,$bank,$desk" \
    by ann validator profile node0 --owner bob.key
check 'an owner that is on the board needs no --as' works by eve validator profile node0 --owner "$trap"
check 'a takeover says when it is due' fails_with 0 'unless the decider objects' \
    by eve decider set eve.key --as validators
id=$(proposal ann validator profile node0 --owner bob.key --as "$board,$bank")
works by bob approve "$id"
# In the same epoch this fails. In a later one it becomes an open proposal of the board.
check 'the thief tries again' contains "$(by eve validator profile node0 --owner eve.key --as "$trap" 2>&1)" final
must 'two epochs pass' wait_until 20 shows /v1/validators ".epoch >= $(get 0 /v1/validators | jq '.epoch + 2')" true
check "the decider's rescue holds" shows /v1/validators '.validators[0].owner' \
    "$("$creto" account show bob.key --json | jq -r .id)"

# ---- proposals of a subgroup ----
pair=$(group 2 ann.key eve.key)
top=$(group 3 "$pair" bob.key client.key)
outer=$(proposal bob put top v --as "$top")
inner=$(proposal ann approve "$outer")
check 'a waiting approval is not left in force' fails_with 7 "approve $inner --withdraw" \
    by ann approve "$outer" --withdraw
works by ann approve "$inner" --withdraw
check 'that advice works' fails_with 1 no-such-proposal by eve approve "$inner"
jq -n --arg id "$outer" '[{op: "approve", proposal: $id}, {op: "put", key: "paid", value: "1"}]' >batch.json
inner=$(proposal eve tx submit batch.json --as "$pair")
check 'an executed batch is not called open' fails_with 0 "$inner  executed" by ann approve "$inner"

# ---- approvals that a withdrawal could miss ----
pair=$(group 2 ann.key bob.key)
outer=$(proposal eve put gone v --as "$(group 2 "$pair" eve.key)")
inner=$(proposal ann approve "$outer")
works by eve approve "$outer" --withdraw
check 'a proposer cannot hide its proposal for a while' fails_with 7 "approve $inner --withdraw" \
    by ann approve "$outer" --withdraw
works by ann approve "$inner" --withdraw
check 'without a waiting approval it is just gone' fails_with 1 'no open proposal' by ann approve "$outer" --withdraw

outer=$(proposal eve put twice v --as "$(group 4 "$pair=2" ann.key eve.key)")
works by ann approve "$outer"
inner=$(proposal ann approve "$outer" --as "$pair")
check 'a direct approval hides no waiting one' fails_with 7 "approve $inner --withdraw" \
    by ann approve "$outer" --withdraw

outer=$(proposal ann put own v --as "$(group 3 "$pair=2" ann.key)")
inner=$(proposal ann approve "$outer" --as "$pair")
check 'a proposer can end its proposal, with a warning' fails_with 0 "approve $inner --withdraw" \
    by ann approve "$outer" --withdraw

firm=$(group 2 "$pair" client.key)
outer=$(proposal eve put deep v --as "$(group 2 "$firm" eve.key)")
middle=$(proposal client approve "$outer")
inner=$(proposal ann approve "$middle")
check 'an approval waits two levels down' fails_with 7 "approve $inner --withdraw" by ann approve "$outer" --withdraw

firm=$(group 3 "$pair" client.key eve.key)
outer=$(proposal eve put passed v --as "$(group 2 "$firm" eve.key)")
middle=$(proposal client approve "$outer")
works by bob approve "$(proposal ann approve "$middle")"
works by eve approve "$outer" --withdraw
check "a group's approval waits for a hidden proposal" fails_with 7 "approve $middle --withdraw" \
    by ann approve "$outer" --withdraw

pair=$(group 2 bob.key client.key) # bob has no other waiting approval
firm=$(group 2 "$pair" eve.key)
outer=$(proposal eve put hidden v --as "$(group 5 "$firm" bob.key=2 eve.key=2)")
works by bob approve "$outer"
middle=$(proposal eve approve "$outer" --as "$firm")
inner=$(proposal bob approve "$middle")
works by eve approve "$middle" --withdraw
check 'a deleted proposal in between hides no approval' fails_with 0 "approve $inner --withdraw" \
    by bob approve "$outer" --withdraw

firm=$(group 3 "$pair" eve.key ann.key)
outer=$(proposal eve put aside v --as "$(group 5 "$firm" bob.key=2 eve.key=2)")
works by bob approve "$outer"
middle=$(proposal eve approve "$outer" --as "$firm")
works by client approve "$(proposal bob approve "$middle")"
check 'nor does a direct seat hide that of a subgroup' fails_with 0 "approve $middle --withdraw" \
    by bob approve "$outer" --withdraw
