#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a lost or restored journal pays nothing twice at nodes that list no transactions (docs/guides/gateway.md).
# Method: two nodes have no index. After a recovery, one of them also has no history.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
idle_ms=20
export CRETO_STORAGE_INDEX=none XDG_DATA_HOME=$home/data
must 'two nodes come up' up 2 --epoch-rounds 60 --set tx_ttl_max=100 --protocol 3 # 4 passes no gap
on() { works "$creto" "${@:2}" --home "node$1"; }
"$creto" token new shop --right write --file callers 2>/dev/null | sed 's/^/Authorization: Bearer /' >header

start() { # start NODE JOURNAL [OPTION...]
    [ -z "${gateway:-}" ] || { kill "$gateway" && wait "$gateway"; }
    "$creto" gateway --api "$(url "$1")" --listen "127.0.0.1:$((api_port + 9))" --key "${key:-client.key}" \
        --callers callers --journal "${@:2}" 2>>gateway.log &
    started+=($!) gateway=$!
    must "a gateway starts with the $2 journal" wait_until 60 is_ready 9
}
send() { # send KEY [OPERATION]: prints the status, and whether it is a repetition
    local put='{"op":"put","key":"note","value":"v"}'
    curl --silent --max-time 60 -H @header -H "Idempotency-Key: $1" --json "${2:-$put}" -o answer \
        -w '%{http_code} %header{idempotent-replayed}' "$(url 9)/v1/operations" | xargs
}
failing='{"op":"check","key":"note","absent":true}'

# ---- without an index ----
start 1 first
check 'a first start signs' equal "$(send a)" 200
start 1 first --share-signatures
cp first restored && cp first old
check 'and so does the next' equal "$(send b), $(send c "$failing")" '200, 422'
for journal in restored new; do
    start 1 $journal
    check 'it finds keys in the log' equal "$(send b), $(send c "$failing")" '200 true, 422 true'
done
start 1 deleted
must 'another journal gets a key' equal "$(send j)" 200

# ---- without the history ----
must 'these run out' wait_until 60 reached 0 $(($(commit_of 1) + 110))
must 'a backup is made' on 0 backup new saved
must 'the nodes pass it' wait_until 60 reached 1 $(($(commit_of 0) + 1))
start 1 first
must 'with that journal in use' equal "$(send d)" 200
localnet down
rm -r node{0,1}/data
must 'the nodes recover from the backup' eval 'on 0 backup restore saved && on 0 recover new m.json &&
    on 0 recover sign m.json && on 1 recover sign m.json && on 0 recover apply m.json && on 1 recover apply m.json'
CRETO_STORAGE_KEEP_BYTES=0 must 'and go on' start_network 2

rm deleted deleted-lock
start 1 deleted
check 'the stamp shows that it is lost' equal "$(send j) $(grep -c accept-gap answer)" '503 1'
start 1 elsewhere
check 'on another machine the manifest does' equal "$(send j)" 503
as_client() { "$creto" "$@" --key client.key --api "$(url 1)"; }
must 'which is deleted' works as_client delete "creto-gateway/$(as_client account show --json | jq -r .id)"
start 1 first
check 'a whole journal needs no history' equal "$(send e)" 200
for journal in old lost; do
    start 1 $journal
    [ $journal = old ] || check 'which looks like a first start, and says what it cannot check' \
        equal "$(send i) $(count_logged journal-unchecked gateway.log)" '200 1'
    check 'it answers for a key that the node has' equal "$(send e)" '200 true'
    check 'which shows the loss, so it signs nothing' equal "$(send b)" 503
    advice=$(grep -o -- '--accept-gap [0-9]*' answer)
done
start 0 old
check 'an archive has the key' equal "$(send b)" '200 true'
start 1 old
check 'and has closed the gap' equal "$(send b), $(send h)" '200 true, 200'
start 1 lost --accept-gap "${advice#* }"
check 'its advice works' equal "$(send f)" 200
start 1 lost
check 'and is needed once' equal "$(send g)" 200
works "$creto" key new young.key
key=young.key start 1 young
check 'a new account has no gap' equal "$(send a) $(jq -r .type answer)" '503 urn:creto:problem:unknown-account'
