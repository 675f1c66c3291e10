#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: relayers replace each other, tidy up, notice what changes at the source, and pay for no import twice
# (contracts/link/relayer.md).
# Method: two networks of one validator. Only the source demands TLS and a token.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
top=$home idle_ms=100
export XDG_DATA_HOME=$top/data XDG_STATE_HOME=$top/state
there() { home=$top/port api_port=$((api_port + 10)) p2p_port=$((p2p_port + 10)) "$@"; }
port() { env -u CRETO_API -u CRETO_KEY "$creto" "$@" --home "$top/port"; }
also_ended() { port localnet down &>/dev/null; }
mkdir port
must 'the contract is built' works make -C "$CRETO_ROOT/contracts" OUT="$top" "$top/link.wasm"
must 'the source comes up' there start_network 1 --tls --epoch-rounds 10 --set unbonding_ms=1d
must 'and the home chain' up 1
export CRETO_API=$(url 0) CRETO_KEY=$top/client.key
from=(--from "$(there tls_url 0)" --from-ca-file port/tls.crt --from-token-file port/client.tokens)

newest_epoch() {
    curl --silent --fail -H @port/node0/client.header "$(there url 0)/v1/epochs/latest" | jq -r '"\(.epoch):\(.origin)"'
}
new_link() { "$creto" link new "$1" --genesis port/genesis.json --prefix cargo/ --module link.wasm "${@:2}"; }
has() { [ "$("$creto" link get port.json "$1" --json 2>/dev/null | jq -r .value)" = "$2" ]; }
arrives() { works port put "$1" "$2" && wait_until 30 has "$1" "$2"; }
relay() { # relay NUMBER OPTION...
    "$creto" link relay port.json --metrics "127.0.0.1:$((api_port + $1))" "${@:2}" 2>"relay$1.log" &
    relayers[$1]=$!
    started+=($!)
}
shows() { fetch_from "$1" /metrics | grep -q "^creto_link_$2{.*} $3\$"; } # shows RELAYER METRIC VALUE

works port prefix set cargo/ port/client.key
must 'the source has a certificate' wait_until 30 eval '[ -n "$(newest_epoch)" ]'
check 'it refuses a client without its token' eval '! new_link port.json "${from[@]:0:4}" &>/dev/null'
must 'a link is made with the files for the source' works new_link port.json "${from[@]}" --watcher client.key

# ---- an unknown outcome; the command waits while the rest goes on ----
import() { "$creto" link import single.json cargo/1 "${from[@]}" --key user.key "$@"; }
count_paid() { "$creto" tx list user.key --json | jq -s length; }
works "$creto" key new user.key
works "$creto" account register --key user.key
must 'a second link is opened' eval 'works new_link single.json "${from[@]}" && works import'
paid=$(count_paid)
python3 "$CRETO_ROOT/tests/link/mute.py" "$CRETO_API" $((api_port + 8)) 2>/dev/null &
started+=($!)
wait_until 30 fetch_from 8 /v1/settings >/dev/null
import --api "$(url 8)" 2>unknown.log &
unknown=$!

# ---- two relayers ----
relay 5 "${from[@]}"
must 'a record arrives' arrives cargo/7 held
relay 6 "${from[@]}"
check 'a second relayer stands by' \
    wait_until 30 eval 'arrives cargo/8 $RANDOM && { shows 5 active 0 || shows 6 active 0; }'
if shows 6 active 0; then active=5 spare=6; else active=6 spare=5; fi
kill "${relayers[active]}"
check 'and takes over' arrives cargo/7 cleared

relay 7 --from "$CRETO_API"
check 'a watcher refuses another network' wait_until 30 grep -q 'another chain' relay7.log
kill "${relayers[7]}"

open_full_pipe
"$creto" link relay port.json --metrics "127.0.0.1:$((api_port + 4))" --from "$CRETO_API" 2>&$full &
started+=($!) unread=$!
has_failed_twice() { fetch_from 4 /metrics | grep -qE '^creto_link_failures_total.* ([2-9]|[0-9]{2,})$'; }
check 'a relayer whose log nobody reads goes on' wait_until 30 has_failed_twice
kill $unread

# ---- old records ----
has_records() { [ -n "$("$creto" list "$1/" --contract port.json)" ]; }
must 'the first generation has records' has_records 1
works "$creto" link freeze port.json
works "$creto" link trust port.json "$(newest_epoch)"
check 'they are removed in the second' wait_until 30 eval 'has cargo/7 cleared && ! has_records 1'

# ---- the source changes what the link relies on ----
check 'all is well so far' eval 'shows $spare prefix_lost 0 && shows $spare period_unsafe 0'
works port prefix release cargo/
works port settings set unbonding_ms=1h
check 'a free prefix is noticed' wait_until 30 shows $spare prefix_lost 1
check 'and a short unbonding time' wait_until 30 shows $spare period_unsafe 1

wait $unknown
check 'an import without an outcome exits with 5' equal $? 5
id=$(grep -oE '[0-9a-f]{64}$' unknown.log)
check 'and names its transaction' contains "$("$creto" tx list user.key --json)" "${id:-none}"
check 'which is pending' contains "$("$creto" tx pending)" "${id:0:8}"
check 'its repetition succeeds' works import
check 'and pays nothing more' equal "$(count_paid)" $((paid + 1))
check 'a further one is a new import' eval 'works import && [ "$(count_paid)" -gt $((paid + 1)) ]'
