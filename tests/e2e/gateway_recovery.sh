#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: after a recovery, a gateway with a key answers truly for each Idempotency-Key (docs/guides/gateway.md).
# So do a command with --id and the C library, which follow the same rule.
# Method: two nodes go back to a backup. The gateway asks the one that begins with a snapshot, and has no history.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
idle_ms=20
must 'two nodes come up' up 2 --epoch-rounds 60 --set tx_ttl_max=100
on() { works "$creto" "${@:2}" --home "node$1"; }
"$creto" token new shop --right write --file callers 2>/dev/null | sed 's/^/Authorization: Bearer /' >header
"$creto" gateway --api "$(url 1)" --listen 127.0.0.1:$((api_port + 9)) --key client.key --callers callers \
    --journal journal 2>gateway.log &
started+=($!)
"$creto" gateway --api "$(url 0),$(url 1)" --listen 127.0.0.1:$((api_port + 8)) --key client.key --callers callers \
    --journal shared --share-signatures 2>shared.log &
started+=($!)
send() { # [via=GATEWAY] send KEY OPERATION: prints the status
    wait_until 60 is_ready "${via:-9}" && curl --silent --retry 5 -H @header -H "Idempotency-Key: $1" --json "$2" \
        -o answer -w '%{http_code}' "$(url "${via:-9}")/v1/operations"
}
send_put() { send "$1" "{\"op\":\"put\",\"key\":\"$1\",\"value\":\"v\"}"; }
send_check() { send check '{"op":"check","key":"lost","absent":true}'; }
mkdir pending
by_command() { put 1 "$1" v --id "$(printf %032x 1)" --pending pending; }
by_library() { "$CRETO_BIN_DIR/pay_once" "$(url 1)" client.key pending "$1" '{"op":"put","key":"'"$1"'","value":"v"}'; }

command_id=$(by_command kept-command | jq .id)
library_id=$(by_library kept-library | jq .id)
must 'a write is final' equal "$(send_put kept)" 200
kept=$(<answer)
must 'and runs out' wait_until 60 reached 0 $(($(commit_of 1) + 110))
must 'then comes the backup' on 0 backup new saved
must 'and a success and a rejection' equal "$(send_put lost) $(send_check)" '200 422'
must 'and a write of the library' works by_library lost-library
must 'and two shared writes' equal "$(via=8 send_put untouched) $(via=8 send_put contested)" '200 200'
contested=$(jq -r .id answer)
must 'both nodes have them' wait_until 30 reached 1 "$(jq .commit_index answer)"
abandoned=$(commit_of 1)
localnet down
rm -r node{0,1}/data
must 'the nodes recover from the backup' eval 'on 0 backup restore saved && on 0 recover new m.json &&
    on 0 recover sign m.json && on 1 recover sign m.json && on 0 recover apply m.json && on 1 recover apply m.json'
export CRETO_STORAGE_KEEP_BYTES=0 # else it would fetch the old commits
must 'and go on' start_network 2
must 'so far that the lost writes are not voided' wait_until 60 reached 1 "$abandoned"

must 'another program writes one of their records' works put 0 contested newer
must 'both nodes show that' \
    wait_until 30 eval '[[ $(get 1 "/v1/events?prefix=contested&after=$abandoned&limit=100") = *newer* ]]'
check 'the next shared write succeeds' equal "$(via=8 send_put next)" 200
check 'only that transaction is withheld' equal "$(grep -oP 'writes-withheld.* id=\K\w+' shared.log)" "$contested"
check 'so the newer value stays' equal "$(get 0 /v1/state/contested | jq -r .value)" newer
check 'the rejection stands' equal "$(send_check)" 422
check 'the lost write is made again' eval '[ "$(send_put lost)" = 200 ] && works get 1 /v1/state/lost'
check 'the node has pruned the kept one' test "$(field 1 .first_commit)" -gt $(($(jq .commit_index <<<"$kept") + 100))
check 'but the gateway knows it' equal "$(send_put kept) $(<answer)" "200 $kept"
check 'so does the command' fails_with 0 "${command_id:?}" by_command kept-command
check 'and the library' fails_with 0 "${library_id:?}" by_library kept-library
check 'which makes its lost write again' eval 'works by_library lost-library && works get 1 /v1/state/lost-library'
