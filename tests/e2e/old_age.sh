#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a backup and an absence cost what is new, a gap hides only what is in it, and a wrong trusted epoch is named
# also where logs are pruned.
# Method: first all nodes keep their whole log. Then nodes 0 to 2 keep as little as they can.
. "$(dirname "$0")/lib.sh"
idle_ms=20
export CRETO_STORAGE_SNAPSHOT_SECONDS=1
node=$home/node3
cd "$home" || exit 1
on_3() { "$creto" "$@" --home "$node"; }
load() {
    "$creto" bench --api "$(urls 0 1)" --clients 2 --ops-per-tx 16 --op-bytes 4000 --keys 20 --rate 100 --seconds 1 \
        &>/dev/null
}
have_pruned() { # have_pruned COMMIT: under load, because only whole segments go
    local n first
    load
    for n in 0 1 2; do
        first=$(sed -n 's/.*event=pruned first_commit=//p' "node$n/node.log" | tail -n 1)
        [ "${first:-0}" -gt "$1" ] || return
    done
}
has_segment_0() { jq -e 'any(.files[]; .name == "log/00000000.seg")' "$1/manifest.json" >/dev/null; }
has_invoice() { get 3 '/v1/history/invoice' | grep -q '"open"' && get 3 '/v1/state?prefix=inv' | grep -q '"paid"'; }
has_receipt() { get 0 "/v1/transactions/$invoice/receipt" >r && grep -q . r && ! grep -q "^{" r; }
first_run() { cksum "$node"/data/index/00000001-*.run; }

# As archives, so that none that starts a little late begins with a snapshot.
must 'four nodes come up' eval 'CRETO_STORAGE_ARCHIVE=true up 4 --epoch-rounds 30'
must 'a record is written twice' eval 'works put 3 invoice open && put 3 invoice paid >paid'
invoice=$(jq -r .id paid) written=$(jq .commit_index paid)
must 'an epoch passes without transactions' wait_until 30 reached 3 $((written + 70))
must 'a backup leaves out the old log' wait_until 90 eval 'load; works on_3 backup new short && ! has_segment_0 short'
check 'it is complete' works "$creto" backup verify short
check 'unless it is wanted' eval 'works on_3 backup new whole --whole-log && has_segment_0 whole'
localnet kill 3
printf xxxx | dd of="$(compgen -G "$node/data/history/000000000001-*")" bs=1 seek=200 conv=notrunc status=none
check 'or a piece is damaged' eval 'works on_3 backup new careful && has_segment_0 careful'
must 'the short one is restored' eval 'works on_3 repair --set-aside data --apply && works on_3 backup restore short'
must 'and the node comes back' eval 'localnet restart 3; wait_until 60 is_ready 3'
check 'with the whole history' eval 'wait_until 30 has_invoice && equal "$(field 3 .first_commit)" 1'

localnet down
for n in 0 1 2; do printf '[storage]\nlog_bytes = 0\n' >>"node$n/creto.conf"; done
must 'the others begin to prune' start_network 4
must 'its index is complete' wait_until 60 has_invoice
left=$(commit_of 0)
kill "$(cut -d ' ' -f 1 "$node/node.pid")"
must 'it stops, and saves its index' wait_until 30 eval 'on_3 guard show &>/dev/null && run=$(first_run)'
must 'the others prune what it needs next' wait_until 90 have_pruned $((left + 60))
must 'it comes back by a snapshot' \
    eval 'localnet restart 3; wait_until 60 is_ready 3 && grep -q state-synced "$node/node.log"'
check 'its lists are complete' wait_until 60 has_invoice
check 'by the index that it had' equal "$(first_run)" "$run"

# All lose the piece after that of the invoice. Node 3 gets a new disk.
localnet down
lost=$(basename -a node0/data/history/*.piece | awk -F - -v after="$written" '$1 + 0 > after' | sed -n 1p)
rm -f node?/data/history/"$lost"
works on_3 repair --set-aside data --apply
must 'the chain goes on with a gap in its history' start_network 4
check 'what is in the gap is refused' wait_until 60 eval '[ "$(field 3 .first_commit)" = $((10#${lost:13:12} + 1)) ] &&
    ! get 3 "/v1/commits?from=$((10#${lost:0:12}))"'
payer=$("$creto" key show client.key --json | jq -r .account)
for n in 0 3; do
    check "node $n has the transaction before it" \
        wait_until 60 eval 'get $n "/v1/transactions/$invoice/contents" | grep -q paid'
    check 'and its commit' \
        wait_until 20 eval '[[ $(get $n "/v1/commits?from=$written&limit=1&transactions=1") == *$invoice* ]]'
    check 'its account lists it, after a warning' wait_until 20 eval \
        '[[ $("$creto" tx list "$payer" --api "$(url $n)" 2>&1) == *"commits $((10#${lost:0:12})) to "*$invoice* ]]'
done
check 'the command gives its versions' wait_until 20 \
    eval '[[ $("$creto" history invoice --api "$(url 3)") == *paid*open* ]]'
check 'its receipt verifies' eval 'wait_until 10 has_receipt && works "$creto" trust new --home . &&
    works "$creto-verify" r --trust trust.json'

localnet kill 3
works on_3 repair --set-aside data --apply
check 'a wrong trusted epoch ends a new node' \
    fails_with 8 "began at all peers from $(get 0 /v1/epochs/2 | jq -r .origin)" \
    timeout 60 "$creto" start --home "$node" --set "node.trusted_epoch=2:$(get 0 /v1/epochs/3 | jq -r .origin)"
