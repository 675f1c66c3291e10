#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a network changes from protocol 3 to 4, and goes on giving receipts. Then only a standby that runs gets votes.
# Method: four members and a standby. creto-byz plays an older program.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
at() { "$creto" "$@" --home "$home" --api "$(url 0)"; }
shows() { [ "$(get 0 "$1" | jq -c "$2")" = "$3" ]; }
has_receipt() { works put 0 "$1" x --receipt "$1.r" && works "$creto-verify" "$1.r" --trust trust.json; }

idle_ms=50
must 'a network of protocol 3 comes up' up 4 --standbys 1 --protocol 3 --epoch-rounds 30 --set absent_epochs=0
must 'a restart saves states of that protocol' eval 'works put 3 a 1 && localnet down && start_network 4 --standbys 1'
localnet kill 4
must 'it has a trust file' works at trust new
printf '\0asm\1\0\0\0\1\5\1\x60\0\1\x7e\2\x11\1\6creto1\6paused\0\0' >new.wasm
check 'a module with a new import names its protocol' contains "$("$creto" contract check new.wasm)" 'protocol 4'
check 'the chain refuses it' fails_with 1 'needs protocol 4, and this chain has protocol 3' at contract deploy new.wasm
check 'and a high budget' fails_with 2 'out of range' at settings set fuel_per_second=200000000
must 'the decider chooses protocol 4' works at settings set protocol=4 token_decimals=2
must 'the chain changes' wait_until 60 shows /v1/protocol .protocol 4
check 'the settings are kept' shows /v1/settings '.settings | [.protocol, .token_decimals, .deployers]' '[4,2,0]'
check 'the module is deployed now' works at contract deploy new.wasm
check 'a high budget has a warning' fails_with 0 'one caller can keep' at settings set fuel_per_second=200000000
check 'there is no way back' fails_with 1 bad-setting at settings set protocol=3
check 'a new receipt verifies with the old trust file' has_receipt after
check 'certificates lead across the change' works at trust update

# ---- slips that the command must still allow on older chains ----
must 'there is a partner' eval 'works "$creto" key new b.key && works at account register --key b.key'
pair=$(at group new --threshold 2 --member client.key --member b.key --json | jq -r .group)
blank=$(printf '{"op":"approve","proposal":"%064d"}' 7 | at tx submit - --as "$pair" --json | jq -r .proposal.id)
check 'an approval of an unknown proposal is not approved' fails_with 1 'which this one would approve' \
    at proposal approve "$blank" --key b.key
sealed() { CRETO_TRUST=trust.json CRETO_IDENTITY=a.age at "$@"; }
must 'a value is sealed' eval 'works sealed seal key a.age && works sealed seal new d --reader client.key --out d.json'
works sealed put d/1 '{"deal":"1","price":"9"}' --seal d.json
sealed list d/ --csv --seal d.json >opened.csv
check 'its table is not imported under other keys' fails_with 2 'plain text of a sealed record' \
    at import - --prefix open/ --key-column deal < <(cut -d, -f2- opened.csv)
check 'the mark does not become a member' fails_with 0 '1 unchanged' sealed import opened.csv --seal d.json

seats_show() { shows /v1/validators ".validators | sort_by(.name) | $1" "$2"; }
pass_epoch() { wait_until 60 shows /v1/protocol ".epoch > $(get 0 /v1/protocol | jq .epoch)" true; }
has_followed() { [ "$(get 3 /v1/protocol | jq .protocol)" = 4 ]; }
must 'a member has followed the change' wait_until 60 has_followed
localnet kill 3
check 'a killed node is offered no rollback' fails_with 2 'cannot run' "$creto" repair --downgrade-state --home node3
check 'and is not rolled back' fails_with 2 'cannot run' \
    "$creto" repair --downgrade-state --apply --home node3
must 'absent members are to be jailed soon' works at settings set absent_epochs=1
must 'a member is jailed' wait_until 60 seats_show '.[3].state' '"jailed"'
check 'the dead standby does not get its vote' eval 'pass_epoch && seats_show "map(.stake)" "[1,1,1,1,0]"'
check 'and is not expected to' seats_show '.[4].next_stake' 0
localnet restart 4
check 'it does once it runs' wait_until 60 seats_show '[.[3,4].stake]' '[0,1]'

must 'a new genesis is made' works "$creto" genesis new new.json --chain new --validator node0/validator.json
check 'it has protocol 4' equal "$(jq .protocol new.json)" 4
check 'an older program refuses it' fails_with 2 'protocol 4 needs a newer program' \
    env BYZ_STRATEGY=honest BYZ_PROTOCOL=3 "$creto-byz" genesis show new.json

check 'a long idle delay has a warning' fails_with 0 'for outdated' at settings set idle_delay_us=23s
