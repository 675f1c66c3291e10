# SPDX-License-Identifier: Apache-2.0
# changeover.sh: what must hold after any change to protocol 2. Sourced after lib.sh. The nodes take a snapshot
# each second.
export CRETO_STORAGE_SNAPSHOT_SECONDS=1 XDG_DATA_HOME=$home/data

write_history() { # before the change: a record in two versions, and a transaction that is rejected
    opened=$(put 0 invoice/1 open) && paid=$(put 0 invoice/1 paid) || return
    rejected=$("$creto" tx submit - --key "$home/client.key" --api "$(url 0)" --json 2>/dev/null \
        <<<'{"op":"delete","key":"none"}')
    equal "$(jq -r .result <<<"$rejected")" no-such-key
}
answer_at() { # answer_at NODE PATH FILTER: asks again after a 503, with which an index says that it is behind
    curl --silent --show-error --fail --retry 30 --max-time 5 "$(url "$1")$2" | jq -c "$3"
}
results_at() { # results_at NODE FILTER
    curl --silent --max-time 5 "$(url "$1")/v1/transactions/{$(jq -rs 'map(.id) | join(",")' <<<"$paid$rejected")}" |
        jq -c "$2"
}
has_record() { [ "$(answer_at "$1" '/v1/state?prefix=invoice/' '[.records[].value]')" = '["paid"]' ]; }
has_results() {
    local place='[.result, .commit_index, .position]'
    equal "$(results_at "$1" "$place")" "$(jq -c "$place" <<<"$paid$rejected")"
}
has_history() {
    wait_until 30 has_record "$1" && has_results "$1" &&
        equal "$(answer_at "$1" /v1/history/invoice/1 '[.versions[].value]')" '["paid","open"]' &&
        equal "$(answer_at "$1" "/v1/state/invoice/1?at=$(jq .commit_index <<<"$opened")" .value)" '"open"'
}
have_snapshots() { # have_snapshots COMMIT NODE...: only later ones; only a state that changes gets them
    local n file
    put 0 traffic x >/dev/null
    for n in "${@:2}"; do
        for file in "$home/node$n"/data/state/*.snapshot; do
            [ -e "$file" ] && [ $((16#$(basename "$file" .snapshot))) -gt "$1" ] || return
        done
    done
}
come_back() { localnet restart "$1"; wait_until 60 is_ready "$1"; }

check_crashes() { # of node 1
    local changed
    changed=$(commit_of 0)
    localnet kill 1
    check 'a node that is killed after the change comes back' come_back 1
    check 'it answers about the time before it' has_history 1
    must 'it takes snapshots' wait_until 60 have_snapshots "$changed" 1
    localnet kill 1
    touch "$home/node1/data/state/condemned"
    check 'it also comes back from a snapshot' come_back 1
    check 'with the same answers' has_history 1
}
lose_data() { localnet kill "$1" && rm -r "$home/node$1/data" "$home/node$1/keys/guard"; }
executes_alike() { # executes_alike NODE: a new transaction has the effects that it has at node 0
    local at
    at=$(put "$1" "new/$RANDOM" x | jq .commit_index)
    effects() { get "$1" "/v1/commits?from=$at&limit=1" | jq -er '.commits[0].effects_digest'; }
    wait_until 10 effects 0 >/dev/null && equal "$(effects "$1")" "$(effects 0)"
}
