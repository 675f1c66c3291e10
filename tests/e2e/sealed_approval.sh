#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: no member approves a head whose maker is no reader, also not through nested groups or a bad node.
# Method: one validator, and seal_liar.py before it. The head has the only reader a. The group `top` has the members
# a, m and `sub`, which has a, b and m.
. "$(dirname "$0")/lib.sh"
tests=$(cd "$(dirname "$0")" && pwd)
cd "$home" || exit 1
must 'a node comes up' up 1 --protocol 3 # 4 always refuses an unknown proposal: protocol_4.sh
export CRETO_API=$(url 0) CRETO_TRUST=trust.json
: >lies
python3 "$tests/seal_liar.py" "$(url 0)" $((api_port + 1)) 2>proxy.log &
started+=($!)
by() { XDG_DATA_HOME=$home/$1.data CRETO_KEY=$1.key "$creto" "${@:2}"; }
propose() { by "$@" --json 2>/dev/null | jq -r .proposal.id; }
approval_of() { # approval_of ID [WITHDRAW]: a proposal of `sub`
    echo "{\"op\":\"approve\",\"proposal\":\"$1\",\"withdraw\":${2:-false}}" | propose m tx submit - --as "$sub"
}
is_refused() { fails_with 4 'none of its readers' by b proposal approve "$@"; }
for person in a b m; do works "$creto" key new $person.key && works by $person account register; done

# ---- before anybody seals, the chain decides on an unknown proposal ----
unknown=$(printf %064d 7)
pair=$(by a group new --threshold 2 --member a.key --member b.key --json | jq -r .group)
batch_for() { # batch_for KEY: a proposal of `pair`
    jq -n --arg id "$unknown" --arg key "$1" \
        '{mode: "independent", operations: [{op: "approve", proposal: $id}, {op: "put", key: $key, value: "done"}]}' |
        propose a tx submit - --as "$pair"
}
must 'a record only resembles the key of a reader' works by a put readers/42 other
check 'an approval of nothing is sent, also if a node is down' \
    fails_with 1 'tx=' by b proposal approve "$unknown" --api "$(urls 0 2)"
check 'a nested one has a warning' contains "$(by b proposal approve "$(batch_for early)" 2>&1)" 'unknown proposal'
check 'and the rest of its batch is executed' equal "$("$creto" get early)" 'done'
early=(proposal approve "$(batch_for refused)" --pending early)
check 'an approval is refused' fails_with 1 bad-signature by m "${early[@]}" --account b.key
must 'the proxy answers' wait_until 20 eval 'get 1 /livez >/dev/null'
get 0 '/v1/state?prefix=readers/' >no-readers.json

works "$creto" trust new --genesis genesis.json
works by a seal key a.age
must 'a collection begins' works by a seal new deals --reader a.key --out deals.json
"$creto" get deals/.seal >head.bin
sub=$(by a group new --threshold 3 --member a.key --member b.key --member m.key --json | jq -r .group)
top=$(by a group new --threshold 3 --member a.key --member m.key --member "$sub" --json | jq -r .group)
good=$(propose a put other/.seal @head.bin --as "$top")
bad=$(propose m put other/.seal @head.bin --as "$top")

# ---- nested groups ----
nested=$(approval_of "$bad")
check 'the head of a reader is approved through a group' works by b proposal approve "$(approval_of "$good")"
check 'that of another member is not' is_refused "$nested"
check 'a group may withdraw its approval' works by b proposal approve "$(approval_of "$bad" true)"
check 'a head inside a nested proposal is checked' is_refused "$(propose b put other/.seal @head.bin --as "$top")"
check 'and passes if a reader has proposed it' works by b proposal approve \
    "$(get 0 "/v1/proposals/$good" | jq '{op: "propose", transaction}' | propose a tx submit - --as "$sub")"

# ---- a bad node ----
check 'what was refused is checked again' fails_with 1 'nothing was sent' by b "${early[@]}"
late=(proposal approve "$(batch_for late)")
echo 'prefix=readers/ 410' >lies
check 'a list that fails may have readers' fails_with 1 'nothing was sent' by b "${late[@]}" --api "$(url 1)"
echo 'prefix=readers/ no-readers.json' >lies
check 'one node of two does not hide them in silence' \
    grep -qE 'nothing was sent|not confirmed' <<<"$(by b proposal approve "$unknown" --api "$(urls 1 0)" 2>&1)"
jq '.next = "1.00"' no-readers.json >lie.json && echo 'prefix=readers/ lie.json' >lies
check 'a further page may have them' fails_with 1 'nothing was sent' by b "${late[@]}" --api "$(url 1)"
echo "proposals/$bad 410" >lies
check 'a failed read stops the approval' fails_with 5 'answers 410' by b proposal approve "$nested" --api "$(url 1)"
echo "proposals/$bad 404" >lies
check 'and so does a hidden proposal' \
    fails_with 1 '"result":"no-such-proposal"' by a proposal approve "$bad" --api "$(url 1)" --json
lie() { get 0 "/v1/proposals/$bad" | jq "$1" >lie.json && echo "proposals/$bad lie.json" >lies; }
lie '.operations = []'
check 'the head is taken from the bytes' is_refused "$bad" --api "$(url 1)"
lie '.transaction = "00"'
check 'which must have the id' fails_with 1 forged by b proposal approve "$bad" --api "$(url 1)"
lie ".proposer = $("$creto" key show a.key --json | jq .account)"
# If the true nodes are late, the client does not wait for them, and warns.
check 'one node of three does not choose the proposer' eval \
    'grep -qE "none of its readers|not confirmed|different answers" \
        <<<"$(by b proposal approve "$bad" --api "$(urls 1 0 0)" 2>&1)"'
echo 'prefixes/ lie.json' >lies
for prefix in '' ',"prefix":"b/"'; do
    echo "{\"owner\":\"$top\"$prefix}" >lie.json
    check 'an owner counts only with a prefix of the key' fails_with 5 'no prefix' by a prefix show a/1 --api "$(url 1)"
done

once=(proposal approve "$good" --id "$(printf %032d 1)")
works by m "${once[@]}"
exact=(proposal approve "$good" --id "$(printf %032d 2)" --valid-until 9000)
sent=$(by m "${exact[@]}" --json 2>/dev/null | jq -r .id)
check 'a proposer withdraws' works by a proposal approve "$good" --withdraw
check 'a retry needs no proposal' contains "$(by m "${once[@]}" 2>&1)" 'outcome of an earlier run'
check 'nor its file, if it is exact' fails_with 1 'final  tx=' by m "${exact[@]}" --pending elsewhere
get 0 "/v1/transactions/$sent" | jq '.state = "rejected" | .result = "insufficient-funds"' >lie.json
echo "transactions/$sent lie.json" >lies
for nodes in "$(urls 0 1 0)" "$(urls 1 2 2)"; do
    check 'one node of three does not choose its outcome' \
        equal "$(by m "${exact[@]}" --pending elsewhere --api "$nodes" 2>&1 | grep -c insufficient-funds)" 0
done

# ---- a refused proposal is repeated, with the key of the new attempt ----
refused=(put k v --as "$top" --pending refused)
check 'a wrong key is refused' fails_with 1 bad-signature by m "${refused[@]}" --account a.key
check 'a later deadline is not taken in silence' \
    fails_with 1 'an earlier run has signed this' by m "${refused[@]}" --account a.key --valid-until 60000
check 'the right key is taken, and learns of the first deadline' \
    fails_with 0 'an earlier run has signed this' by a "${refused[@]}" --valid-until 9000

# ---- a withdrawal is interrupted, and the member approves again ----
vote=(by m proposal approve "$(propose a put vote 1 --as "$top")")
works "${vote[@]}"
echo '/receipt 410' >lies
unset CRETO_TRUST # so the outcome is known without the receipt
must 'a withdrawal stays pending' \
    fails_with 5 'no receipt' "${vote[@]}" --withdraw --receipt withdrawn --api "$(url 1)"
works "${vote[@]}"
check 'its outcome does not pass for a second one' fails_with 7 'your approval again' "${vote[@]}" --withdraw
check 'which the next run sends' works "${vote[@]}" --withdraw
