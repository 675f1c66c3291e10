#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: no recovery is needed if a validator loses its data, or one file of its keys or its signer.
# Method: each file is damaged, cut or removed, and the advice is followed. By default a sample runs, with three
# validators, because these need each other. CR_EXHAUSTIVE=1 runs all cases, and E2E_NODES sets the number.
. "$(dirname "$0")/lib.sh"
spoil_log=$(realpath "$(dirname "$0")/spoil_log.py")
cd "$home" || exit 1
export CRETO_STORAGE_SNAPSHOT_SECONDS=1
count=${E2E_NODES:-3} nodes=() signer=
at0() { works "$creto" "$@" --home node0; }
start() {
    : >"node$1/node.log"
    "$creto" start --home "node$1" 2>"node$1/node.log" &
    started+=($!) nodes[$1]=$!
}
start_signer() {
    "$creto" signer start signer 2>>signer.log &
    started+=($!) signer=$!
}
stop() { kill "$@"; wait "$@"; } 2>/dev/null
epoch_of() { field 0 .epoch | grep . || echo 0; }
writes() { wait_until 30 is_ready 0 && works put 0 "key/$RANDOM" x; }

# Fails as long as node 0 has neither advice nor a certificate of this epoch.
has_settled() {
    advice=$({ field 0 .advice; grep -E 'event=(failed|not-signed|signer-away)' node0/node.log; } |
        grep -oE "creto (repair|key restore|guard keep|guard adopt --log|signer forget)" | head -n 1)
    [ -n "$advice" ] || { is_ready 0 && get 0 "/v1/epochs/$1" | grep -q votes; }
}
follow_advice() {
    echo "      $advice"
    stop "${nodes[0]}"
    case $advice in
        *repair) at0 repair --apply ;;
        *keep) at0 guard keep ;;
        *restore) at0 key restore backup --replace && { [ -z "$signer" ] || at0 signer add signer; } ;;
        *forget) stop "$signer" && works "$creto" signer forget signer --apply && start_signer ;;
        *--log) at0 guard adopt --log ;;
    esac
}
survives() { # survives HOW FILE
    local epoch=$(($(epoch_of) + 2))
    stop "${nodes[0]}"
    [ -z "$signer" ] || stop "$signer"
    case $1 in
        damaged) printf '?!' | dd of="$2" bs=1 seek=9 conv=notrunc status=none ;;
        cut) truncate -s $(($(stat -c %s "$2") / 2)) "$2" ;;
        emptied) : >"$2" ;;
        removed) rm -r "$2" ;;
    esac
    [ -z "$signer" ] || start_signer
    for _ in 1 2 3; do
        start 0
        wait_until 15 has_settled $epoch || { get 0 /v1/node/status; return 1; }
        [ -n "$advice" ] || { writes; return; }
        follow_advice || return
    done
    false
}
try() { must "${2/\/*[0-9]*./\/ID.} is $1" survives "$1" "$2"; }
try_all() {
    [ "${CR_EXHAUSTIVE:-}" = 1 ] || return 0
    for file; do
        for how in damaged cut emptied removed; do try $how "$file"; done
    done
}

idle_ms=20
# A chain that goes on without node 0 needs epochs in which that node can catch up.
make_network "$count" --epoch-rounds $((count < 4 ? 12 : 60)) --set absent_epochs=0
for ((n = 0; n < count; n++)); do start $n; done
for ((n = 0; n < count; n++)); do wait_until 30 is_ready $n; done
must 'the network runs' writes
at0 key backup backup
try cut node0/keys/guard
try emptied node0/keys/guard
[ "$count" = 1 ] || try removed node0/data
try_all node0/keys/{guard,epoch,consensus.key,transport.key}

stop "${nodes[0]}"
check 'a log that exists is not given up' fails_with 7 'is not lost' "$creto" guard keep --home node0
sleep 0.1 && cp -a node0 copy # birth times are coarse
check 'a copied log makes no guard' fails_with 7 'was copied' "$creto" guard adopt --log --home copy
start_signer
wait_until 20 test -S signer/socket
must 'the key moves to a signer' at0 signer add signer
start 0
must 'it signs there' writes
key=$(echo signer/*.key)
try damaged "${key%.key}.epoch"
try_all "${key%.key}".{headers,epoch,key} node0/keys/consensus.key
check 'no key has signed twice' equal "$(get 0 /v1/offences | jq -c .offences)" '[]'

stop "${nodes[0]}"
mv node0/keys/guard own-guard && python3 "$spoil_log" node0/data/log vertex:12 cut
check 'a log that is cut short makes no guard' \
    contains "$("$creto" guard adopt --log --home node0 2>&1)" 'is damaged'
mv own-guard node0/keys/guard && truncate -s 4096 node0/keys/guard && rm -r node0/data/log
start 0
check 'half a guard is not trusted by the start that gives up the log' \
    wait_until 20 grep -q 'missing or a copy' node0/node.log
