#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a transaction with a check is executed only if the record is as expected, and otherwise names the check that
# failed. The command and the JSON interface agree on that.
# Method: one validator. The transactions for the interface are signed at a node that belongs to no network, where they
# stay pending.
. "$(dirname "$0")/lib.sh"
export XDG_DATA_HOME=$home/data
submit() { "$creto" tx submit - --key "$home/client.key" --api "$(url 0)" "$@"; }
guarded() { jq -cn --arg k "$1" "[{op: \"put\", key: \$k, value: \"x\"}, {op: \"check\", $2}]"; } # KEY CONDITION
outcome() { # outcome KEY: the result in the standard input, the operation that has failed, and what was written
    local answer
    answer=$(cat)
    echo "$(jq -r .result <<<"$answer")" "$(jq '.operations // [] | index("check-failed")' <<<"$answer")" \
        "$(get 0 "/v1/state/$1" | jq -r .value)"
}
post() { # post PENDING-FILE [FILTER]: an ML-DSA-44 signature has 2,420 bytes
    jq -c --argjson until "$until" '.transaction as $t | {chain: $t[16:32], account: $t[32:96], client_id: $t[96:128],
        valid_until_commit: $until, operations, signature: {algorithm: "ML-DSA-44", hex: $t[-4840:]}} | '"${2:-.}" \
        "$1" | curl -s -H 'Content-Type: application/json' -H 'Prefer: wait=20' -d @- "$(url 0)/v1/transactions"
}
is_malformed() { # is_malformed TEXT FILTER
    contains "$(post "$home"/signed/0/* "$2" | jq -r '"\(.status) \(.detail)"')" "400 operation 1: $1"
}

must 'one node comes up' up 1
must 'another one has a folder' make_newcomer 1
"$creto" start --home "$home/node1" 2>>"$home/node1/node.log" &
started+=($!)
version=$(put 0 full yes | jq .commit_index)
must 'there is an empty record, too' works put 0 empty ''
until=$((version + 10000))

holding=('key: "none", absent: true' "key: \"full\", version: $version" 'key: "full", value: "yes"'
    'key: "full", value: {hex: "796573"}' 'key: "empty", value: ""')
failing=('key: "empty", absent: true' "key: \"full\", version: $((version + 1))" 'key: "none", version: 1'
    'key: "full", value: "no"' 'key: "full", value: ""' 'key: "none", value: ""')
conditions=("${holding[@]}" "${failing[@]}")
must 'the other node answers' wait_until 20 eval 'get 1 /v1/protocol >/dev/null'
signers=()
for i in "${!conditions[@]}"; do
    guarded "posted/$i" "${conditions[i]}" |
        submit --api "$(url 1)" --valid-until $until --timeout 1 --pending "$home/signed/$i" >/dev/null 2>&1 &
    signers+=($!)
done
wait "${signers[@]}"
for i in "${!conditions[@]}"; do
    code=0 expected='ok null x'
    [ "$i" -lt ${#holding[@]} ] || code=1 expected='check-failed 1 '
    answer=$(guarded "submitted/$i" "${conditions[i]}" | submit --json 2>/dev/null)
    check "command: ${conditions[i]}" equal "$? $(outcome "submitted/$i" <<<"$answer")" "$code $expected"
    check 'and as JSON' equal "$(post "$home/signed/$i"/* | outcome "posted/$i")" "$expected"
done

for members in '' 'absent: false' 'version: 0' 'absent: true, version: 1' 'version: 1, value: ""'; do
    wrong=$(guarded k "key: \"full\"${members:+, }$members")
    check "not one condition: {$members}" fails_with 2 'a check needs one of' submit <<<"$wrong"
    check 'nor as JSON' is_malformed 'a check needs one of' ".operations = $wrong"
done
check 'independent operations have no check' fails_with 2 'needs the mode "atomic"' submit \
    <<<"{\"mode\":\"independent\",\"operations\":$(guarded k "${holding[0]}")}"
check 'nor as JSON' is_malformed 'a check needs the mode "atomic"' '.mode = "independent"'
