#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a command that is run again with other options, beside the first one or at another network, sends no second
# transaction.
# Method: while one of two nodes is paused nothing is final, so that the first run leaves its transaction.
. "$(dirname "$0")/lib.sh"
export XDG_DATA_HOME=$home/data
also_ended() { "$creto" localnet down --home "$home/other" >/dev/null 2>&1; }
must 'two nodes come up' up 2
submit() { # submit VALUE [OPTION...]
    local value=$1
    shift
    jq -cn --arg value "$value" '{op:"put",key:"k",value:$value}' |
        "$creto" tx submit - --key "$home/client.key" --api "$(url 0)" --json "$@" 2>>"$home/submit.txt"
}
open_count() { "$creto" tx pending --json | jq '.pending | length'; }
is_open() { [ "$(open_count)" = "$1" ]; }
exits() { # exits CODE COMMAND...
    local code=$1
    shift
    "$@" >"$home/out.txt" 2>&1
    equal $? "$code"
}

# ---- with an --id ----
id=$(printf %032x 1)
last=$(($(commit_of 0) + 10000))
localnet pause 1
submit a --id "$id" --valid-until $last >/dev/null &
first=$!
started+=("$first")
check 'a first run waits' wait_until 10 is_open 1
check 'the same --id beside it waits, and then is a conflict' exits 7 submit a --id "$id" --timeout 1
{ kill -TERM $(pgrep -P $first); wait $first; } 2>/dev/null
localnet resume 1
ask() { eval "$(sed -n 's/.*or ask: //p' "$home/submit.txt")" >/dev/null; }
check 'an interrupted run says how to ask for its outcome' wait_until 10 ask
again=$(submit a --id "$id" --valid-until $((last + 1)))
check 'a retry with another --valid-until settles the first run' equal \
    "$(jq -c '[.state, .valid_until_commit]' <<<"$again")" "[\"final\",$last]"

# ---- without one; its answer names the id that it had ----
localnet pause 1
: >"$XDG_DATA_HOME/creto/pending/.creto-pending.abcdef" # as a killed command leaves it
left=$(submit b --timeout 1)
check 'half a file of a killed command is removed' [ ! -e "$XDG_DATA_HOME/creto/pending/.creto-pending.abcdef" ]
check 'a run without an outcome' equal "$(jq -r .outcome <<<"$left")" unknown
localnet resume 1
id=$(jq -r .client_id <<<"$left")
same="[\"final\",$(jq .id <<<"$left")]"
check 'a retry with this id sends the same transaction' equal "$(submit b --id "$id" | jq -c '[.state, .id]')" "$same"
check 'nothing is left open' is_open 0
check 'and it is never made again' equal "$(submit b --id "$id" | jq -c '[.state, .id]')" "$same"

# ---- another network ----
other=http://127.0.0.1:$((api_port + 10))
check 'another network comes up' eval '"$creto" localnet up -n 1 --home "$home/other" \
    --api-port $((api_port + 10)) --p2p-port $((p2p_port + 10)) >/dev/null'
localnet pause 1
left=$(submit c --timeout 1 | jq -r .id)
check 'a transaction is not sent to another network' exits 2 "$creto" tx send "$left" --api "$other"
check 'the message says so' contains "$(cat "$home/out.txt")" 'another chain'
check 'and it stays open' is_open 1
localnet resume 1
check 'until its own network has it' exits 0 "$creto" tx send "$left" --api "$(url 0)"
check 'then it is done' is_open 0

localnet pause 1
check 'one that is not wanted any more is forgotten' exits 0 "$creto" tx forget "$(submit d --timeout 1 | jq -r .id)"
check 'and gone' is_open 0
check 'a folder that cannot be read does not look empty' \
    contains "$("$creto" tx pending --pending "$home/client.key" 2>&1)" 'cannot read'
localnet resume 1

# ---- a refusal ----
"$creto" keys new "$home/new.key" >/dev/null
check 'what one node refuses while the other is gone is over' exits 1 \
    submit e --key "$home/new.key" --api "http://127.0.0.1:$((api_port + 9)),$(url 0)"
