#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a link has the records of its source, whatever happens to keys, members and relayer. It closes after a theft
# and after a recovery, and opens again by its admin (contracts/link/README.md).
# Method: the source has four validators with protocol 2, and the home chain one. A proxy before node 0 of the source
# lies. A thief runs a copy of all nodes of the source while the real ones are down.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
top=$home idle_ms=100
export XDG_DATA_HOME=$top/data XDG_STATE_HOME=$top/state
must 'the contract is built' works make -C "$CRETO_ROOT/contracts" OUT="$top" "$top/link.wasm"
check 'its rules without signatures' works "$creto" contract test "$CRETO_ROOT/contracts/link/link.test" --modules .

there() { home=$top/port api_port=$((api_port + 10)) p2p_port=$((p2p_port + 10)) "$@"; }
port() { env -u CRETO_API "$creto" "$@" --home "$top/port"; }
also_ended() { for each in port thief; do "$creto" localnet down --home "$top/$each" &>/dev/null; done; }
link() { "$creto" link "$1" port.json "${@:2}"; }
says() { fails_with 0 "$@"; }
shows() { [ "$(link show --json | jq -c "$1")" = "$2" ]; }
has() { [ "$(link get "$1" --json 2>/dev/null | jq -r .value)" = "$2" ]; }
relay() { # relay OPTION...
    "$creto" link relay port.json --from "$from" "$@" 2>>relay.log &
    relayer=$!
    started+=($relayer)
}
kill_relayer() { kill -KILL "$relayer" && wait "$relayer" 2>/dev/null || true; }
at_source() { port list cargo/ --json | jq -cs 'map(select(.key | type != "string" or length <= 176) | .value)'; }
generation() { link show --json | jq .generation; }
at_link() { "$creto" list "$(generation)/is/" --contract port.json --json | jq -cs 'map(.value)'; }
are_equal() { [ "$(at_source)" = "$(at_link)" ]; }
end_equal() { wait_until 30 are_equal || { tail -n 5 relay.log; false; }; }
put_many() { # put_many COUNT VALUE
    jq -nc --argjson n "$1" --arg value "$2" '[range($n) | {op: "put", key: "cargo/many/\(.)", $value}]' |
        works port tx submit -
}
epoch_there() { there field 0 .epoch; }
is_past() { [ "$(epoch_there)" -gt "$1" ] 2>/dev/null; }
newest_epoch() { there get 0 /v1/epochs/latest | jq -r '"\(.epoch):\(.origin)"'; }

mkdir port
must 'the source comes up' there up 4 --protocol 2 --epoch-rounds 20 --set unbonding_ms=1d
must 'and the home chain' up 1
export CRETO_API=$(url 0)
for name in watcher relayer stranger; do works "$creto" key new $name.key; done
for name in watcher relayer; do works "$creto" account register --key $name.key; done
signs() { "$@" --key "$top/client.key"; }
start_liar() { # start_liar NUMBER MODE
    python3 "$CRETO_ROOT/tests/link/liar.py" "$(there url 0)" $((api_port + $1)) "$2" 2>/dev/null &
    started+=($!)
    wait_until 30 fetch_from "$1" /v1/settings >/dev/null
}
start_liar 6 reserved
start_liar 7 replay
start_liar 9 false
from=$(url 9),$(there urls 1 2 3)

# ---- a new link ----
new=(link new --genesis port/genesis.json --prefix cargo/ --from "$from" --module link.wasm --watcher watcher.key)
works port put cargo/old 'by a stranger' --key stranger.key --register
must 'the source has a certificate' wait_until 30 is_past 2
check 'a prefix that anybody can write is refused' fails_with 1 'anybody can write below' signs "${new[@]}"
for order in "$(url 6),$(there url 1)" "$(there url 1),$(url 6)"; do
    check 'whatever one node says' fails_with 5 'answer differently' \
        signs link new --genesis port/genesis.json --prefix cargo/ --from "$order" --module link.wasm
done
check 'one of four is overruled' fails_with 1 'anybody can write below' \
    signs link new --genesis port/genesis.json --prefix cargo/ --from "$(url 6),$(there urls 1 2 3)" --module link.wasm
check 'and not believed if the others are down' fails_with 5 'too few nodes' \
    signs link new --genesis port/genesis.json --prefix cargo/ --from "$(urls 6 2 3)" --module link.wasm
works port prefix set cargo/ port/client.key
check 'so is a period beyond the unbonding' fails_with 2 'two thirds' signs "${new[@]}" --period 17h
check 'and the genesis of another chain' fails_with 5 'no epoch of the source is proven' \
    signs link new --genesis genesis.json --prefix cargo/ --from "$from" --module link.wasm
must 'a link is deployed, with a warning of older records' says '"cargo/old" can be changed' signs "${new[@]}"
check 'it has no table yet' fails_with 5 'no table yet' link get cargo/old

status_of() { curl --silent --output /dev/null --write-out '%{http_code} ' "$(there url 0)/v1/proofs?keys=$1"; }
check 'a node proves 1 to 64 keys at once' \
    equal "$(for keys in 00 "$(seq -s, 10 73)" "$(seq -s, 10 74)" '' 00, 0 zz; do status_of "$keys"; done)" \
    '200 200 400 400 400 400 400 '

# ---- changes arrive ----
works port put cargo/7 arrived
works port put cargo/gone revoked
hex_of() { printf %s "$1" | od -An -tx1 | tr -d ' '; }
keep_proof() { # keep_proof KEY
    local path="/v1/proofs?witnesses=1&keys=$(hex_of "$1")"
    fetch_from 7 /v1/node/status &&
        fetch_from 7 "/v1/tlog/state?summary=$(fetch_from 7 "$path" | jq -r .summary)"
}
wait_until 30 eval 'there get 0 /v1/state/cargo/gone | grep -q revoked'
keep_proof cargo/gone >/dev/null
works port delete cargo/gone
relay --key relayer.key --metrics "127.0.0.1:$((api_port + 8))"
check 'a relayer imports what was there' wait_until 30 has cargo/7 arrived
works port put cargo/7 cleared
check 'and a change' wait_until 30 has cargo/7 cleared
check 'link get says as of when' says '"cleared"  as of commit' link get cargo/7
if_linked() { signs "$creto" put credit/7 released --if-linked "port.json:$1" "${@:2}"; }
check '--if-linked holds' works if_linked cargo/7=cleared
check 'but not for another value' fails_with 7 'another value' if_linked cargo/7=arrived
check 'also if a true condition follows' fails_with 7 'another value' \
    if_linked cargo/7=arrived --if-linked port.json:cargo/7=cleared
check 'nor for an unknown key' fails_with 7 'not imported' if_linked cargo/8
check 'nor for an old import' fails_with 7 'too old' if_linked cargo/7=cleared --linked-age 1ms
check 'an absence is imported on request' works signs link import cargo/8 --from port/network.json
check 'and then holds' works if_linked cargo/8
works if_linked cargo/8 --linked-age 2h --id "$(printf %032d 1)" # all that 0.4.0 made of the next command
check 'a command with repeated conditions finds what 0.4.0 has signed for it' says 'nothing new was sent' \
    if_linked cargo/7=cleared --if-linked port.json:cargo/8 --linked-age 1h --linked-age 2h --id "$(printf %032d 1)"
check 'a key outside the prefix is refused' fails_with 2 "begin with 'cargo/'" link get other/7
is_current() { fetch_from 8 /metrics | grep -qE '^creto_link_lag_seconds.* [01]$'; }
check 'a list without end holds up nothing' wait_until 30 is_current
check 'a stranger imports a proof from before a deletion' works signs link import cargo/gone --from "$(url 7)"
is_absent() { [[ $(link get "$1" 2>&1) == *'had no such record'* ]]; }
check 'the relayer corrects that' wait_until 30 is_absent cargo/gone
check 'one node cannot make an old proof the present' \
    eval 'works signs link import cargo/gone --from "$(url 7),$(there url 1)" && is_absent cargo/gone'

echo secret >phrase
works "$creto" key new locked.key --encrypt --passphrase-file phrase
works "$creto" account register --key locked.key --passphrase-file phrase
check 'the key of a relayer may be encrypted' \
    works link import cargo/8 --from "$from" --key locked.key --passphrase-file phrase

long=cargo/$(printf '%0171d' 0)
head -c 8192 /dev/urandom >large
works port put "$long" 'too long'
for n in 1 2 3 4; do works port put cargo/large/$n @large; done
works port put --hex "$(hex_of cargo/)ff00" binary
works port delete cargo/7
put_many 200 first
check 'large, binary, deleted and many records arrive' end_equal
check 'a deleted one is known to be absent' fails_with 3 'had no such record' link get cargo/7
check 'a key that is too long is reported' wait_until 10 grep -q event=key-too-long relay.log
check 'in the metrics, too' contains "$(fetch_from 8 /metrics | sed 's/{.*}//')" $'creto_link_open 1\n'
names_in() { grep -oE 'creto_link_[a-z_]+' | sort -u; }
check 'the alerts use only metrics that exist' \
    equal "$(comm -23 <(names_in <"$CRETO_ROOT/ops/prometheus/link-alerts.yml") <(fetch_from 8 /metrics | names_in))" ''
check 'the relayer leaves no records behind' equal "$("$creto" list link/)" ''

# ---- a relayer that cannot send says what helps ----
kill_relayer
advises() { # advises TEXT OPTION...
    relay "${@:2}"
    wait_until 30 grep -qF -- "$1" relay.log && kill_relayer
}
works port put cargo/large/1 @large
works signs "$creto" prefix set taken/ watcher.key
check 'without an account' advises 'creto account register' --key stranger.key
check 'with a reserved prefix for its records' advises --scratch --key relayer.key --scratch taken/
from=$(url 6) check 'with a node that repeats its list' advises 'out of order' --key relayer.key

# ---- all keys change while no relayer runs ----
has_rotated() { [ ! -e "port/node$1/keys/next" ]; }
for n in 0 1 2 3; do
    works env -u CRETO_API "$creto" validator rotate --home port/node$n
    must "node $n of the source has new keys" wait_until 30 has_rotated $n
    wait_until 30 is_past $(($(epoch_there) + 1))
done
there make_newcomer 4 2>/dev/null
"$creto" start --home port/node4 2>>port/node4/node.log &
newcomer=$!
started+=($newcomer)
must 'the source gets a fifth member' works port validator add port/node4/validator.json
has_five() { [ "$(there get 0 /v1/epochs/latest | jq '[.validators[] | select(.stake > 0)] | length')" = 5 ]; }
must 'which has votes' wait_until 60 has_five
put_many 100 second
works port delete cargo/many/150
relay --key relayer.key
wait_until 30 has cargo/many/0 second
kill_relayer
relay --key watcher.key
check 'both prefixes end equal' end_equal
check 'the watcher has no objection' shows '[.state, .generation]' '["open",1]'

# ---- a thief has the keys of a quorum ----
kill_relayer
kill "$newcomer" && wait "$newcomer"
start_source() { "$creto" localnet up --home "$top/$1" >/dev/null; }
there localnet down
cp -a port thief
for n in 0 1 2 3; do works "$creto" guard adopt --home thief/node$n; done
must 'a thief runs a copy of the source' start_source thief
works env -u CRETO_API "$creto" put cargo/7 forged --home thief
check 'the link believes it' works signs link import cargo/7 --from "$from"
works "$creto" localnet down --home thief
must 'the real source goes on' start_source port
relay --key watcher.key
check 'a watcher freezes the link' wait_until 30 shows .state '"frozen"'
check 'which shows nothing more' fails_with 1 frozen link get cargo/7
check 'and fails every check' fails_with 7 frozen if_linked cargo/7=forged
check 'a watcher does not open it' fails_with 1 '' link trust "$(newest_epoch)" --key watcher.key
must 'the admin does' works signs link trust "$(newest_epoch)"
check 'the forged record is gone' eval 'wait_until 30 shows .state \"open\" && end_equal && ! has cargo/7 forged'

# ---- the source recovers ----
at() { works env -u CRETO_API "$creto" "${@:2}" --home "port/node$1"; }
recover() { at 0 recover new "$1" && for n in 0 1 2 3; do at $n recover sign "$1" || return; done; }
meet_recovery() { # meet_recovery SOURCE GENERATION
    local manifest=manifest-$2.json value="in generation $2"
    kill_relayer
    from=$1 relay --key relayer.key
    there localnet down
    must 'the members sign a recovery' recover "$manifest"
    for n in 0 1 2 3; do at $n recover apply "$manifest"; done
    must 'the source goes on in a new era' start_source port
    check 'any relayer freezes the link' wait_until 30 shows .state '"frozen"'
    works port put cargo/7 "$value"
    must 'the admin trusts the new era' works signs link trust "$(newest_epoch)"
    check 'both prefixes end equal again' eval 'wait_until 30 has cargo/7 "$value" && end_equal'
    check "$value" shows .generation "$2"
}
meet_recovery port/network.json 3 # a context, which does not know the new era
meet_recovery "$from" 4

# ---- the home chain recovers, and loses an import ----
node() { works env -u CRETO_API "$creto" "$@" --home node0; }
node backup new backup
works port put cargo/7 lost
must 'a change arrives' wait_until 30 has cargo/7 lost
localnet down
node repair --set-aside data --apply
node backup restore backup
for verb in new sign apply; do node recover $verb home-manifest.json; done
localnet up
check 'the running relayer imports it again' wait_until 30 has cargo/7 lost
kill_relayer
