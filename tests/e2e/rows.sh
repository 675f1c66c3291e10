#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a command says what became of each row of a file, and reads files as editors and clusters give them.
# Method: one validator, and files of operations that fail in part.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
must 'a node comes up' up 1
at() { "$creto" "$@" --api "$(url 0)"; }
send() { at "${@:2}" --key "$1.key" --pending pending; }
other=$("$creto" key new other.key --json | jq -r .account)
works send other account register

jq -n '[range(200) | {op: "put", key: "row/\(.)", value: ""}]' >many.json
row=$(send client tx submit many.json --json | jq -r '.id + "01" | gsub("(?<byte>..)"; "\\x\(.byte)")')
for _ in {1..4096}; do printf %b "$row"; done >ids
check 'a reader gets only so many results' equal "$(curl -s --data-binary @ids "$(url 0)/v1/transactions/outcomes" |
    jq -c '[.results[0, -1].state]')" '["final","unknown"]'

bills() { jq -n --arg to "$other" "{mode: \"independent\", operations: [{op: \"transfer\", \$to, amount: ($1)}]}"; }
bills '4000000000, 5000000000' >none.json && bills '1, 5000000000' >half.json
check 'payments that all fail' fails_with 1 'none of its operations' send client tx submit none.json
check 'a part that fails' fails_with 0 'warning: 1 of 2' send client tx submit half.json
check 'with --strict' fails_with 1 '1 of 2' send client tx submit half.json --strict
"$creto" tx build half.json --genesis genesis.json --account client.key --valid-until 9999 >signed.json
works "$creto" tx sign signed.json --genesis genesis.json --key client.key --yes
check 'also if it was signed offline' fails_with 1 '1 of 2' at tx send signed.json --strict
id=$(send client tx submit none.json --json 2>/dev/null | jq -r .id)
check 'tx status ends the same way' fails_with 1 overdraft at tx status "$id"
group=$(send client group new --threshold 1 --member client.key --member other.key --json | jq -r .group)
check 'so does a proposal' fails_with 1 'none of its operations' send client tx submit none.json --as "$group"

id=$(send client put minutes agreed --as "$group" --json | jq -r .proposal.id)
check 'a late approval is explained' fails_with 1 'was executed in commit' send other approve "$id"

jq -cn '{op: "put", key: "town/\(range(1; 101))", value: "v"}' >towns.jsonl
works send other put town/77 taken
check 'a rejected file names its row' fails_with 1 'row 77: put "town/77"' send client tx submit towns.jsonl
check 'among no others' eval '! send client tx submit towns.jsonl 2>&1 | grep -q aborted'
sed -i '77s|.*|{"op":"put","key":"town/3","value":"w"}|' towns.jsonl
check 'a repeated key is noticed' fails_with 0 '2 and 76' send client tx submit towns.jsonl

check 'a key may come through a pipe' works at put piped v --key <(cat client.key) --pending pending
printf '\357\273\277six or more words' >marked
check 'a new passphrase has no byte order mark' fails_with 6 'byte order mark' \
    "$creto" key new cold.key --encrypt --passphrase-file marked
if [ "$(id -u)" = 0 ]; then
    chmod 755 . && install -m 755 "$creto" creto && install -g 10001 -m 440 client.key mounted.key
    in_pod() { setpriv --reuid 10001 --regid 10001 --clear-groups ./creto key show mounted.key; }
    check 'a key that root has given to a group' works in_pod
    chmod 444 mounted.key
    check 'but not to everybody' fails_with 6 mounted.key in_pod
else
    skip 'giving a key to a group needs root'
fi
