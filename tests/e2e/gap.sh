#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a node that cannot vote on epochs names the cause, and all clients cross the gap of certificates afterwards.
# Method: a lone validator finds a folder in place of keys/epoch.new for 90 epochs. Its stake changes in the gap, and
# its key after it. With --libraries, this script adds JavaScript and Python.
. "$(dirname "$0")/lib.sh"
installed=$PWD
cd "$home" || exit 1
export CRETO_API=$(url 0) XDG_DATA_HOME=$home/share XDG_STATE_HOME=$home/state
in_epoch() { [ "$(field 0 .epoch)" -ge "$1" ] 2>/dev/null; }
is_at_least() { [ "$(metric 0 "$1")" -ge "$2" ] 2>/dev/null; }
certifies_again() { wait_until 30 is_at_least creto_epoch_certified $(($(field 0 .epoch) + 1)); }
trust() { "$creto" trust "$@" --genesis genesis.json; }
verifies() { works "$creto-verify" "$1" --trust "$2"; }

idle_ms=2
must 'a node comes up' up 1 --epoch-rounds 8 --set round_delay_us=1000
must 'and certifies epochs' certifies_again
must 'an auditor makes a trust file' works trust new --out old.json

wait_until 10 mkdir node0/keys/epoch.new
cause="keys/epoch': Is a directory"
check 'a metric shows the failed vote' wait_until 20 is_at_least creto_proofs_failing 1
check 'the log names the cause' grep -q "epoch-not-signed.*$cause" node0/node.log
check 'and the status' contains "$(field 0 .advice)" "$cause"
check 'and the doctor' fails_with 1 "$cause" "$creto" doctor --home node0
missing=$(field 0 .epoch)
must 'the stake changes' works "$creto" validator stake node0 7 --key client.key
must '90 epochs pass' wait_until 60 in_epoch $(($(field 0 .epoch) + 90))
must 'a client gets a receipt' works "$creto" put in gap --key client.key --receipt gap.receipt
rmdir node0/keys/epoch.new
must 'the certified epoch passes the gap' certifies_again
check 'whose epochs are counted' is_at_least creto_epochs_skipped_total 70
check 'and logged' grep -q event=certificates-missing node0/node.log
check 'the failure is over' wait_until 10 eval '[ "$(metric 0 creto_proofs_failing)" = 0 ]'

works "$creto" validator rotate --home node0
must 'the key is replaced' wait_until 30 grep -q event=keys-rotated node0/node.log
works "$creto" settings set epoch_rounds=1000 idle_delay_us=100000 --key client.key
must 'and certified' wait_until 30 is_at_least creto_epoch_certified "$(field 0 .epoch)"
check 'a certificate in the gap names the next one' \
    fails_with 3 'its next one is of epoch' "$creto" epoch show "$missing"
check 'a new trust file names the gap' fails_with 0 'no node proves the validators' trust new --out new.json
check 'and proves the receipt' verifies gap.receipt new.json
check 'standard input cannot be updated' fails_with 2 'name a file' trust update - <old.json
cp old.json updated.json
works trust update updated.json --trusted "$(get 0 /v1/epochs/latest | jq -r '"\(.epoch):\(.origin)"')"
check 'an update with a trusted epoch has the same' \
    equal "$(jq -c .committees updated.json)" "$(jq -c .committees new.json)"
for kind in proof chain; do
    works "$creto" epoch show --$kind --out $kind.json
    check "a $kind of epochs crosses the gap" works "$creto" epoch verify $kind.json --genesis genesis.json
done
works make -C "$CRETO_ROOT/contracts" OUT="$home" "$home/link.wasm"
works "$creto" prefix set cargo/ client.key --key client.key
check 'so does a new link' works "$creto" link new own.json --genesis genesis.json --prefix cargo/ --from "$CRETO_API" \
    --module link.wasm --key client.key
[ "${1:-}" = --libraries ] || exit 0

cd "$installed" || exit 1
expected=$(jq -cS .committees "$home/new.json")
update_in_JavaScript() {
    node --input-type=module --eval '
import { Client } from "creto";
await new Client([process.env.CRETO_API], { trust: process.argv[1], onTrust: console.log }).updateTrust();
' "$(<"$home/old.json")"
}
update_in_Python() {
    "$PYTHON" -Bc '
import os, sys, creto
creto.Client([os.environ["CRETO_API"]], trust=sys.argv[1], on_trust=print).update_trust()
' "$(<"$home/old.json")"
}
for language in JavaScript Python; do
    check "$language crosses it" equal "$(update_in_$language | jq -cS .committees)" "$expected"
    CRETO_API=$(url 9) check 'and says if no node answers' fails_with 1 'out of date' update_in_$language
done
