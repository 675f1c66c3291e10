#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: the audit log of docs/reference/c-library.md works, and the writer in C keeps to receipts and quotas.
# Method: its command and output are cut out of that page.
. "$(dirname "$0")/lib.sh"
ln -s "$CRETO_BIN_DIR/audit_log" "$home"
cd "$home" || exit 1
at() { "$creto" "$@" --home .; }
send() { works at "$@" --pending pending; }
block() { # block LANGUAGE: of that page
    awk -v fence="\`\`\`$1" '/^```/ {inside = $0 == fence; next} inside' "$CRETO_ROOT/docs/reference/c-library.md"
}
results() { cut -d' ' -f2 entries | xargs; }
transactions() { cut -d' ' -f3 entries | sort -u | wc -l; }
proves() { # proves PREFIX NUMBER VALUE: by the receipt of the id in `entries`
    rm -f receipt
    works at tx receipt "$(awk -v n="$2" '$1 == n {print $3}' entries)" --out receipt &&
        "$creto-verify" receipt --trust trust.json --expect "key=$(printf %s%08d "$1" "$2")" --expect "value=$3" >proven
}
example_works() { # example_works PREFIX COMMAND...
    timeout 100 "${@:2}" >entries && equal "$(results)" 'ok ok ok' && proves "$1" 1 'ada reads file 7'
}
log() { ./audit_log network.json "$@" >entries; } # log KEY PREFIX

must 'four nodes come up' up 4 --set quota_window_ms=400
must 'with a trust file' works at trust new
check 'C' example_works audit/c/ bash -c "$(block sh)"
check 'its receipt shows the neighbours' equal "$(grep ' put ' proven)" "$(block text)"
check 'that of a record does not' equal "$(at proof get audit/c/00000001 --receipt record | grep -c audit/c/)" 1

check 'more entries than the window' log client.key many/ < <(seq -f %0100g 0 1499)
check 'share signatures' test "$(transactions)" -le 20
check 'and a full transaction is in its receipt' proves many/ 7 "$(printf %0100d 7)"

"$creto" key new bank.key --json >bank.json
"$creto" key new clerk.key >/dev/null
must 'an organisation' send account register --key bank.key
must 'has a small quota' send organisation set bank.json --transactions 99 --bytes 9000 --accounts 1
at account prove clerk.key bank.json >clerk.json
must 'and a clerk' send account enrol clerk.json --key bank.key
must 'another account takes one of its keys' send put clerk/00000001 taken
newest=$(for n in 0 1 2 3; do commit_of $n; done | sort -n | tail -1)
for n in 0 1 2 3; do must "node $n knows all that" wait_until 20 reached $n "$newest"; done
check 'three bad entries are reported' fails_with 1 '4: a key has at most' log clerk.key clerk/ \
    < <(printf '%04000d\n%d\n%08000d\n%04000d\n%09000d\n%d\n' 0 1 2 3 4 5)
check 'and fail no others, which exceed the quota together' equal "$(results)" 'ok not-owner above-quota ok ok'
