#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: no key is signed twice while gateways of this and the last release use one journal (docs/reference/gateway.md).
# Method: one node. Every key is repeated at each gateway, and its record must keep one version.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/../last_release/release.bash"
cd "$home" || exit 1
export XDG_DATA_HOME=$home/data CRETO_API=$(url 0)
use_release "$last_release"
must 'a node comes up' up 1
"$creto" token new shop --right write --file callers 2>/dev/null | sed 's/^/Authorization: Bearer /' >header
gateway=(gateway --key client.key --callers callers --share-signatures)

start() { # start GATEWAY PROGRAM JOURNAL
    "$2" "${gateway[@]}" --listen "127.0.0.1:$((api_port + $1))" --journal "$3" 2>"$1.log" &
    started+=($!) pids[$1]=$!
    must "gateway $1 starts" wait_until 20 is_ready "$1"
}
end() { kill -KILL "${pids[$1]}" && wait "${pids[$1]}" 2>/dev/null; }
send() { # send GATEWAY KEY...: prints each status, and whether it is a repetition
    for key in "${@:2}"; do
        curl --silent --max-time 60 -H @header "$(url "$1")/v1/operations" -H "Idempotency-Key: $key" -o answer \
            --json "{\"op\":\"put\",\"key\":\"$key\",\"value\":\"v\"}" -w '%{http_code} %header{idempotent-replayed} '
    done | xargs
}
has_packs() { grep -qa 'journal of version 0.6.0' journal; }

start 8 "$old" journal
check 'the old gateway writes' equal "$(send 8 a)" 200
start 9 "$creto" journal
check 'the new one knows that key, and writes' equal "$(send 9 a b)" '200 true 200'
check 'the running old one knows both' equal "$(send 8 a b c)" '200 true 200 true 200'
end 8
must 'the journal gets its new format when the new gateway is alone' wait_until 20 has_packs
check 'which keeps all keys' equal "$(send 9 a b c d d)" '200 true 200 true 200 true 200 200 true'
check 'the old gateway refuses it, and says why' contains \
    "$(timeout 20 "$old" "${gateway[@]}" --listen "127.0.0.1:$((api_port + 8))" --journal journal 2>&1)" 0.6.0
start 8 "$creto" journal
check 'two new gateways share it' equal "$(send 8 d e), $(send 9 e)" '200 true 200, 200 true'
end 8
end 9
start 8 "$old" other
check 'after a rollback, a new journal is completed from the ledger' equal "$(send 8 a e)" '200 true 200 true'
for key in a b c d e; do
    check "$key was written once" equal "$(curl --silent "$(url 0)/v1/history/$key" | jq '.versions | length')" 1
done
