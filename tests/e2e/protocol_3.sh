#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a network changes from protocol 2 to 3 under load. Then it gives receipts, syncs a new node and recovers.
# A program that does not know protocol 3 follows its certificates. It refuses all else with both numbers.
# Method: four nodes. creto-byz plays the older program; node 3 is upgraded too late.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/changeover.sh"
cd "$home" || exit 1
at() { "$creto" "$@" --home "$home"; }
export BYZ_STRATEGY=honest BYZ_PROTOCOL=2
older() { timeout 60 "$creto-byz" "$@"; }
refuses() { fails_with "$1" 'protocol 3 needs a newer program; this one knows up to 2' older "${@:2}"; }
shows() { [ "$(get 0 "$1" | jq -c "$2")" = "$3" ]; }
pass_epoch() { wait_until 60 shows /v1/protocol ".epoch > $(get 0 /v1/protocol | jq .epoch)" true; }
has_receipt() { works put "$1" "$2" x --receipt "$2.r" && works "$creto-verify" "$2.r" --trust trust.json; }
on() { local n; for n in $1; do works "$creto" "${@:2}" --home "node$n" || return; done; }
write_until_told() {
    local i
    for ((i = 1; ; i++)); do
        works put $((i % 3)) load "$i" || return
        [ ! -e enough ] || break
    done
}

check 'an older program makes no network of protocol 3' fails_with 2 "'3' is not a number from 1 to 2" \
    older localnet up --protocol 3 --home other
check 'and no genesis' fails_with 2 "'3' is not a number from 1 to 2" \
    older genesis new other --chain other --protocol 3
check 'and nothing is made' test ! -e other

idle_ms=20
creto=$creto-byz must 'four nodes come up' up 4 --epoch-rounds 60
for n in 0 1 2; do must "node $n is upgraded" come_back $n; done
must 'they have a history' write_history
must 'and a receipt' eval 'works at trust new && has_receipt 0 before'
must 'a quorum signals protocol 3' wait_until 30 shows /v1/protocol '[.next.protocol, .next.stake]' '[3,3]'
show_at_0() { "$creto" protocol show --api "$(url 0)" --json; }
finds_old() { [ "$(show_at_0 2>/dev/null | jq -c '.next | [.too_old, .unconfirmed]')" = '[["node3"],[]]' ]; }
check 'one node knows which peer is too old' wait_until 20 finds_old
check 'an older command does not choose it' refuses 2 settings set protocol=3 --home "$home"
check 'nor from a file' refuses 2 tx submit - --home "$home" <<<'{"op":"settings","settings":{"protocol":3}}'
echo '{"op":"settings","settings":{"protocol":3}}' |
    "$creto" tx build - --genesis genesis.json --account client.key --valid-until 9999 >choice.json
check 'nor offline' refuses 2 tx sign choice.json --genesis genesis.json --key client.key --yes
check 'and this one does not choose 5' fails_with 2 'protocol 5 needs a newer program; this one knows up to 4' \
    at settings set protocol=5
check 'so the chain waits for its decider' eval 'pass_epoch && shows /v1/protocol .protocol 2'

write_until_told &
writer=$!
started+=("$writer")
must 'the decider chooses it, with another setting' eval 'at settings set protocol=3 token_decimals=2 &>chosen'
check 'the command warns' grep -q 'each member and standby' chosen
check 'and names the older node' grep -q 'node3 runs a binary that supports only protocol 2' chosen
must 'the chain changes' wait_until 60 shows /v1/protocol .protocol 3
changed=$(get 0 '/v1/events?limit=1' | jq '.next | split(".")[0] | tonumber')
check 'and ends epochs' pass_epoch
touch enough
check 'no write has failed' wait "$writer"
started=()
check 'the settings are kept' shows /v1/settings '.settings | [.protocol, .token_decimals, .replace_ms]' '[3,2,4000]'
check 'there is no way back' fails_with 1 bad-setting at settings set protocol=2
check 'a new receipt verifies with the old trust file' has_receipt 1 after
check 'an old one with the new trust file' \
    eval 'works at trust update && works "$creto-verify" before.r --trust trust.json'
check 'a record has a receipt' works at proof get invoice/1 --receipt record.r --trust trust.json

check 'the older node has stopped' wait_until 30 eval '! alive 3'
check 'and says why' fails_with 9 'has protocol 3, this program knows 2' older start --home node3
check 'the newer program goes on with its data' eval 'come_back 3 && executes_alike 3'
localnet kill 3
check 'the older one then refuses that data' \
    fails_with 9 'has protocol 3, this program knows 2' older start --home node3
check 'and does it no harm' eval 'come_back 3 && has_history 3'
works at epoch show --proof --out epochs.json
check 'certificates lead across the change' works "$creto" epoch verify epochs.json --genesis genesis.json
check 'the older program follows them' works older epoch verify epochs.json --genesis genesis.json
check 'also for a trust file' works older trust new --out older.json --home "$home"
check 'which proves a new receipt' works "$creto-verify" after.r --trust older.json
jq -c '.protocol = 3 | .later = 1' genesis.json >later.json
check 'it refuses a genesis by its protocol' refuses 2 genesis show later.json

must 'the nodes take snapshots' wait_until 60 have_snapshots "$changed" 0 1 2
lose_data 3 && : >node3/node.log
check 'the older program fetches none' refuses 9 start --home node3
rm -r node3/data
must 'a node with a new disk comes back' eval 'come_back 3 && executes_alike 3'
check 'by a snapshot' grep -q 'event=state-synced' node3/node.log
check 'and gives receipts' wait_until 30 has_receipt 3 synced

localnet down
check 'the older program finds the protocol in a saved state' refuses 9 config check --home node0
check 'and warns when it makes a backup' refuses 0 backup new saved --home node0
check 'verifies it' refuses 0 backup verify saved
mkdir restored && cp -a node0/keys restored
check 'or restores one' refuses 0 backup restore saved --home restored
must 'a quorum signs a recovery' eval 'on 0 recover new recovery.json && on "0 1 2" recover sign recovery.json'
for n in 1 2 3; do mv "node$n/data" "aside$n"; done
check 'the older program refuses its manifest' refuses 4 recover apply recovery.json --home node3
must 'all apply it' on '0 1 2 3' recover apply recovery.json
trusted=$("$creto" recover show recovery.json --home node0 --json | jq -r '"\(.epoch):\(.origin)"')
must 'the chain goes on' eval 'start_network 4; wait_until 60 is_ready 2 && executes_alike 2'
check 'with protocol 3' shows /v1/protocol '[.protocol, .epoch >= 1000000000]' '[3,true]'
check 'and receipts' eval 'works at trust update --trusted "$trusted" && has_receipt 0 recovered'
