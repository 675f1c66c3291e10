#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: what a command checks beside the rule for answers (docs/spec/answers.md): ids, prefixes, receipts, and what it
# stores. The sweep tries the rule itself.
# Method: four validators, and one_liar.py before the first. Two more such proxies let others seem pruned or down.
# Nothing listens at the URLs 7 and 8.
. "$(dirname "$0")/lib.sh"
tests=$(cd "$(dirname "$0")" && pwd)
cd "$home" || exit 1
export XDG_DATA_HOME=$home/data CRETO_API=$(url 0) CRETO_KEY=$home/client.key
PATH=$CRETO_BIN_DIR:$PATH
lie() { printf '%s\n' "$1" "$2" >lie.new && mv lie.new lie; } # lie PATTERN PROGRAM|@FILE
alone() { creto "$@" --api "$(url 9)"; }
first() { creto "$@" --api "$(urls 9 1 2 3)"; }
cut_off() { creto "$@" --api "$(urls 9 7 8)"; }
others() { (cd others && lie "$@"); }
proxied() { creto "$@" --api "$(urls 9 5 6)"; }
narrow() { creto "$@" --context ./narrow.json; }
is_placed() { equal "$("$@" --json 2>messages | jq '.position < 99 and .state == "final"')" true; }
write() { # write KEY VALUE: and waits until all nodes have it
    local n
    creto put "$@" --json >put.json || return
    for n in 1 2 3; do wait_until 20 reached $n "$(jq .commit_index put.json)" || return; done
}

idle_ms=100
must 'the nodes come up' up 4 --epoch-rounds 20
must 'with a trust file' wait_until 20 eval 'creto trust new --genesis genesis.json &>/dev/null'
lie nothing .
python3 "$tests/one_liar.py" "$(url 0)" $((api_port + 9)) 2>proxy.log &
started+=($!)
mkdir others && others nothing .
for n in 1 2; do
    env -C others python3 "$tests/one_liar.py" "$(url $n)" $((api_port + 4 + n)) 2>>proxy.log &
    started+=($!)
done
for n in 5 6 9; do must 'a proxy answers' wait_until 20 alive $n; done
must 'there is a record' write licence granted
works creto proof get licence --receipt old.r
works creto proof get licence --out old.json
must 'which changes' write licence revoked
id=$(jq -r .id put.json)

# ---- what needs no other node ----
lie contents '.transaction.operations[0].value = "granted"'
check 'contents must have their id' fails_with 5 'other contents' alone tx show "$id"
lie contents '.account = .id'
check 'and their sender' fails_with 5 'other contents' alone tx show "$id"
get 0 /v1/state >all.json && lie 'state\?' @all.json
check 'nothing outside a prefix is deleted' fails_with 5 prefix alone delete --prefix tmp/ --yes
lie prefix= '.next = "\(.commit_index)..."'
check 'nor on a later page' fails_with 5 prefix alone delete --prefix tmp/ --yes
lie contracts '.commit_index += 1'
check 'a commit is that of the header' fails_with 5 header alone contract list

# ---- the status ----
lie status '.commit_index = 0 | .first_commit = 1000000'
check 'a status does not shorten a list' equal "$(first commit list --limit 2 --json | jq '.commits | length')" 2
check 'nor a lifetime' test "$(first put k v --ttl 5000 --json | jq .valid_until_commit)" -gt 5000
lie status '.epoch = 1 | .next_epoch_rounds = 987654321 | .next_epoch_s = 987654321'
check 'nor the end of an epoch' grep -qE 'begins after.* [0-9]{1,2} rounds' <(first validator list)
lie status '.next_epoch_rounds = 0 | .next_epoch_s = 987654321'
check 'an epoch ends with its last round' \
    test "$(alone validator list | grep -oP 'begins after.*about \K\d{4}')" -le "$(date -u +%Y)"

# ---- history that a node has from one peer ----
lie 'transactions|commits' '(., .transactions[]?, .commits[]? | select(.position or .index)).unconfirmed = true'
check 'is marked in a transaction' contains "$(alone tx show "$(jq -r .id put.json)")" 'only one peer'
check 'in a list' fails_with 0 'this list is unconfirmed' alone tx list client.key
check 'and in a table' contains "$(alone export --csv 2>/dev/null)" '""unconfirmed"":true'

# ---- history that the others have pruned ----
marks() { proxied "$@" 2>/dev/null | jq -cs 'map(.unconfirmed)'; }
unindexed='{type: "urn:creto:problem:not-indexed", outcome: "unknown"}'
lie nothing .
others history '.first_commit = .versions[0].version | del(.versions[1])'
check 'an archive gives its usual text' equal "$(proxied history licence 2>messages)" "$(creto history licence)"
check 'and a warning names its rows' contains "$(cat messages)" 'from item 2 on, this list is unconfirmed'
check 'which JSON marks' equal "$(marks history licence --json)" '[null,true]'
check 'but not if the others are down' equal "$(cut_off history licence --json 2>messages)" \
    "$(creto history licence --json)"
others 'history|commits' "$unindexed"
check 'all are marked if they have none' equal "$(marks history licence --json)" '[true,true]'
check 'also in an export' equal "$(marks export | jq -c unique)" '[true]'
must 'a key is used once' write paid 1 --once order/1
lie history '.versions[0].owner = .versions[0].transaction'
check 'such history does not deny that' fails_with 7 'was used' proxied put paid 1 --once order/1

# ---- a date before a gap. Commit N seems to be of second N, and the one after the change is missing ----
changed=$(get 0 /v1/state/licence | jq .version)
for n in 0 1 2; do wait_until 20 reached $n $((changed + 3)); done
with_gap() { # with_gap RANGES
    echo "if .genesis_id then .first_commit = $changed + 2 | .earlier_commits = $1" \
        "elif .commits[0].index == $changed + 1 then $unindexed" \
        'else .commits[] |= (.timestamp_ms = .index * 1000) end'
}
others 'status|commits' "$(with_gap "[{first_commit: 1, last_commit: $changed}]")"
lie 'status|commits' "$(with_gap '[]')"
check 'no status hides it' equal "$(proxied get licence --at "$(date -u -d @$((changed - 1)) +%FT%TZ)")" granted

# ---- receipts of the state ----
lie /receipts/ @old.r
check 'a receipt is current' contains "$(first proof get licence --receipt new.r --trust trust.json)" revoked
lie /proofs/ @old.json
check 'and so is a proof' contains "$(first proof get licence)" revoked
lie /proofs/ '.entry = null'
check 'a false proof does not block' contains "$(first proof get licence)" revoked
lie /proofs/ '{type: "urn:creto:problem:no-proof", outcome: "definite"}'
check 'nor does a refusal' contains "$(first proof get licence)" revoked
lie /state/ '.value = "granted"'
check 'a read with --trust is proven' equal "$(alone get licence --trust trust.json 2>&1)" revoked
lie /state/ "$(get 0 /v1/state/licence | jq -c '.key = "none"')"
check 'and so is an absence' fails_with 3 'no record' alone get none --trust trust.json
lie /receipts/ @old.json
check 'with a false receipt it fails' fails_with 5 'no receipt' alone get licence --trust trust.json
jq -n '{type: "urn:creto:problem:no-proof", outcome: "unknown"}' >none.json && lie /receipts/ @none.json
check 'without any it warns' fails_with 0 'no receipt' alone get licence --trust trust.json

# ---- a narrow context ----
jq --arg url "$(url 9)" '.nodes = [.nodes[0] + {$url}]' network.json >narrow.json
check 'it needs a receipt' fails_with 5 'no receipt' narrow get licence --trust trust.json
lie /state/ '.value = "granted"'
check 'it proves a record, without a warning' equal "$(narrow get licence 2>&1)" revoked
lie 'accounts/[^/]*$' '.balance = 7'
check 'a balance' equal "$(narrow account show --json 2>&1)" "$(creto account show --json)"
lie "$id\$" '.position = 99'
check 'an earlier outcome' equal "$(narrow tx status "$id" 2>&1)" "$(creto tx status "$id")"
lie 'transactions\?' '.results[0].position = 99'
check 'and a new one' is_placed narrow put k v
check 'which has no warning' equal "$(cat messages)" ''
check 'a list has a warning' fails_with 0 'not confirmed' narrow list licence

# ---- certificates ----
for n in 0 1 2 3; do wait_until 30 get $n /v1/epochs/3 >/dev/null; done
lie /epochs/ '.origin = .genesis_id'
check 'an origin is compared' equal "$(first epoch show 3 --json | jq .origin)" "$(get 0 /v1/epochs/3 | jq .origin)"
lie /epochs/ '.votes[0].signature = .votes[1].signature'
works first epoch show 3 --proof --out epochs.json
check 'false votes are replaced' works creto epoch verify epochs.json --genesis genesis.json

# ---- outcomes ----
lie 'transactions\?' '.results[0].position = 99'
check 'a receipt decides the outcome' is_placed alone put k v --trust trust.json --receipt k.r
works alone put k v --id "$(printf %032d 1)"
check 'also a stored one' is_placed alone put k v --id "$(printf %032d 1)" --trust trust.json
works creto key new other.key
works creto account register --key other.key
group=$(creto group new --threshold 2 --member client.key --member other.key --json | jq -r .group)
lie proposals/ '. + {state: "executed", commit_index: 1, position: 0}'
check 'and whether a proposal is executed' fails_with 5 'no node says' alone put g v --as "$group" --trust trust.json
touch swallow
lie 'transactions\?' '.results[0] |= {id, state: "final", result: "ok", commit_index: 1, position: 0}'
check 'an invented outcome has none' fails_with 5 'no receipt' alone put lost 1 --trust trust.json
works creto put passed on --trust trust.json --api "$(urls 9 0)"
check 'so the next node gets the bytes' equal "$(creto get passed)" on
once=(put rent paid --id "$(printf %032d 2)")
check 'an unconfirmed outcome has a warning' fails_with 0 'not confirmed' cut_off "${once[@]}"
works creto "${once[@]}"
check 'and is not stored' equal "$(creto get rent)" paid
rm swallow
check 'an unconfirmed event has one' fails_with 0 'too few' cut_off watch --after 0.0 --position place --limit 1
check 'and moves the position' grep -q '^[1-9]' place
printed=$(cut_off watch --position place --limit 1 2>/dev/null)
check 'so the next run prints the next event' equal "$printed" "$(creto watch --after 0.0 --limit 2 | tail -n 1)"
