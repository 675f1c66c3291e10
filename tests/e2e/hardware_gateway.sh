#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a gateway and a relayer outlive the faults of a hardware module. The gateway serves reads meanwhile, pays once,
# and keeps the order of writes (docs/guides/hardware-keys.md).
# Method: the software token of NSS behind faulty_pkcs11.c, and two networks of one node.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/pkcs11_lib.sh"
cd "$home" || exit 1
top=$home idle_ms=50
must 'there is a token' pkcs11_token "$home/token"
must 'a node comes up' up 1
export CRETO_API=$(url 0) XDG_DATA_HOME=$home/data CRETO_PASSPHRASE_FILE=$home/token/pin
echo 0000 >wrong-pin
works in_token new bank.key bank
shop=$("$creto" key new shop.key --json | jq -r .account)
for name in bank shop; do works "$creto" account register --key $name.key; done
works "$creto" transfer bank.key 100000 --key client.key
echo "Authorization: Bearer $("$creto" token new app --right write --file callers 2>/dev/null)" >header

gateway=("$creto" gateway --key bank.key --callers callers --journal journal --share-signatures)
start() { # start CONDITION [OPTION...]
    : >gateway.log
    "${gateway[@]}" --listen "127.0.0.1:$((api_port + 9))" "${@:2}" 2>>gateway.log &
    started+=($!) pid=$!
    wait_until 20 "$1" 9
}
is_unready() { grep -q hardware-failed gateway.log && [[ $(ask /readyz -w '%{http_code}') = *hardware*503 ]]; }
stop() { kill $pid && wait $pid; }
ask() { curl --silent --max-time 100 -H @header "$(url 9)$1" "${@:2}"; }
send() { ask /v1/operations -H "Idempotency-Key: $1" --json "$2" "${@:3}"; } # send KEY OPERATION [OPTION...]
pay() { send "pay-$1" "{\"op\":\"transfer\",\"to\":\"$shop\",\"amount\":$1}" "${@:2}"; }
write() { send "write-$1" "{\"op\":\"put\",\"key\":\"k\",\"value\":\"$1\"}" "${@:2}"; }
is_final() { [ "$("$@" | jq -r .state)" = final ]; }
is_open() { contains "$("${@:2}" | jq -r 'select(.status == 503 and .outcome == "unknown") | .detail')" "$1"; }
balance() { ask "/v1/accounts/$shop" | jq .balance; }
has_signed() { [ "$(count_calls sign)" -gt "$1" ]; }
has_ended() { [[ $(ps -o stat= -p "$1") != [!Z]* ]]; }

# ---- a wrong PIN ----
check 'a start that fails sends no PIN' logs_in 0 fails_with 7 --listen "${gateway[@]}" --listen "127.0.0.1:$api_port"
must 'with a wrong PIN it stays up' logs_in 1 start is_unready --passphrase-file wrong-pin
check 'and does not send it again' logs_in 0 is_open 'check the PIN' pay 1
check 'it stops' stop
open_full_pipe
"${gateway[@]}" --listen "127.0.0.1:$((api_port + 9))" --passphrase-file wrong-pin 2>&$full &
started+=($!) pid=$!
must 'its warning does not wait for the reader of the log' wait_until 10 ask /livez --fail --max-time 1 -o /dev/null
check 'nor does its end' stop

# ---- faults ----
must 'it starts while the module is away' with_fault away start is_unready
check 'it gets ready without a write when that is back' wait_until 20 is_ready 9
check 'and pays' is_final pay 1
helper=$(pgrep -P $pid)
check 'the PIN is in no command line' equal "$(ps -o args= -p "$pid,$helper" | grep -cvFf token/pin)" 2
check 'a lost session goes unnoticed' with_fault forget logs_in 1 is_final pay 2
check 'a login that fails stops the signing' with_fault fail-login is_open CKR_FUNCTION_FAILED write away
check 'only until the module is back' wait_until 20 is_final write away
failures() { ask /metrics | sed -n 's/^creto_client_hardware_failures_total //p'; }
before=$(failures)
set_fault no-context
check 'a wrong signature is not sent' is_open 'wrong signature' pay 4
check 'the gateway is not ready then' wait_until 20 is_unready
check 'but the command still reads through it' \
    works "$creto" account show "$shop" --api "$(url 9)" --token-file <(echo "$(url 9) $(cut -d' ' -f3 header)")
set_fault none
check 'it recovers by itself' wait_until 20 is_final pay 4
has_both() { [ "$(grep -o 'hardware-[a-z]*' gateway.log | tail -n 2 | xargs)" = 'hardware-failed hardware-ready' ]; }
check 'the log has both' wait_until 10 has_both
check 'and a metric counts' test "$(failures)" -gt "$before"

check 'a shared write fails in a crash' with_fault crash is_open crashed write first
check 'a later write of its record succeeds' wait_until 20 is_final write second
check 'and so does the repetition of the first' wait_until 20 is_final write first
check 'which does not overwrite it' equal "$(ask /v1/state/k | jq -r .value)" second

set_fault hang
signatures=$(count_calls sign)
pay 8 -H 'Prefer: wait=0' >hung.json &
hung=$!
must 'the module hangs' wait_until 20 has_signed "$signatures"
check 'reads go on' equal "$(balance)" 7
check 'and so do repetitions' is_final pay 4
wait $hung
check 'the request ends at its deadline' is_open 'not signed in time' cat hung.json
helper=$(pgrep -P $pid)
kill -KILL $pid && wait $pid 2>/dev/null
check 'a hung module ends with its gateway' wait_until 20 has_ended "$helper"
set_fault slow
must 'it starts again' start is_ready
callers=()
for amount in 8 8 16 16 32 64; do
    wait_until 20 is_final pay $amount &
    callers+=($!)
    wait_until 20 is_final write $amount &
    callers+=($!)
done
all_succeed() { for caller; do wait "$caller" || return; done; }
check 'callers share a slow module' all_succeed "${callers[@]}"
check 'nothing was paid twice' equal "$(balance)" 127

set_fault hang
signatures=$(count_calls sign)
pay 128 >hung.json &
hung=$!
wait_until 20 has_signed "$signatures" && kill $pid
wait $hung
check 'a stop answers those that wait' is_open 'the gateway stops' cat hung.json
set_fault none
check 'and succeeds' wait $pid

# ---- a relayer ----
there() { home=$top/port api_port=$((api_port + 10)) p2p_port=$((p2p_port + 10)) "$@"; }
port() { env -u CRETO_API "$creto" "$@" --home "$top/port"; }
also_ended() { port localnet down &>/dev/null; }
mkdir port
must 'the contract is built' works make -C "$CRETO_ROOT/contracts" OUT="$top" "$top/link.wasm"
must 'a source comes up' there up 1 --epoch-rounds 10 --set unbonding_ms=1d
works port prefix set cargo/ port/client.key
must 'it has a certificate' wait_until 30 eval 'there get 0 /v1/epochs/latest >/dev/null'
signing=(--from "$(there url 0)" --key bank.key)
must 'the key deploys a link' \
    works "$creto" link new port.json --genesis port/genesis.json --prefix cargo/ --module link.wasm "${signing[@]}"
works port put cargo/7 held
relay() { # relay TEXT [OPTION...]: starts a relayer, and waits until it cannot sign for that reason
    "$creto" link relay port.json "${signing[@]}" "${@:2}" 2>relay.log &
    started+=($!) pid=$!
    wait_until 30 grep -qs "cannot sign.*$1" relay.log
}
check 'a relayer that fails to start sends no PIN' logs_in 0 \
    fails_with 7 --metrics "$creto" link relay port.json "${signing[@]}" --metrics "127.0.0.1:$api_port"
check 'it tries a wrong PIN once, and stays up' logs_in 1 relay 'check the PIN' --passphrase-file wrong-pin
stop 2>/dev/null
check 'it reports a module that is away' with_fault away relay connected
has_arrived() { [ "$("$creto" link get port.json cargo/7 --json 2>/dev/null | jq -r .value)" = held ]; }
check 'and imports when that is back' wait_until 30 has_arrived
