#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: each row of docs/spec/sealed-guard.md holds for the command and the gateway.
# Method: one validator. a manages, b reads, w only writes, and m is a stranger. Each command has a new data folder,
# so only the ledger says what is sealed. Each value that must stay sealed has the word TOPSECRET.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
must 'a node comes up' up 1
export CRETO_API=$(url 0) CRETO_TRUST=trust.json
by() { XDG_DATA_HOME=$(mktemp -d "$home/data.XXXXXX") CRETO_KEY=$1.key CRETO_IDENTITY=$1.age "$creto" "${@:2}"; }
is_plain() { fails_with 2 'would show this plain value' by "$@"; }
is_damage() { fails_with 2 'need this record' by "$@"; }
works "$creto" trust new --genesis genesis.json
for person in a b w m; do
    works "$creto" key new $person.key
    must "$person publishes a key" works by $person seal key $person.age --register
done
must 'a collection begins' works by a seal new deals/ab --reader a.key --reader b.key --out ab.json
must 'a writer seals' works by w put deals/ab/w TOPSECRET --seal ab.json

# ---- plain values ----
for person in a b w; do check "it binds $person" is_plain $person put deals/ab/1 TOPSECRET; done
check 'also after a dot' is_plain a put deals/ab/.draft TOPSECRET
check 'others get a warning' contains "$(by m put deals/ab/m public 2>&1)" 'has begun a sealed collection deals/ab'
works by m record give deals/ab/m b.key
check 'a gift frees nobody' is_plain b put deals/ab/1 TOPSECRET
must 'the head becomes younger than that plain record' works by a seal renew ab.json
check 'which frees nobody either' is_plain b put deals/ab/1 TOPSECRET
check 'there is a way out' works by w put deals/ab/notice public --unguarded
check 'for one command' is_plain w put deals/ab/1 TOPSECRET

printf 'deal,price\n17,TOPSECRET\n' >deals.csv
table=(import deals.csv --prefix deals/ab/ --key-column deal)
must 'a table goes in sealed' works by a "${table[@]}" --seal ab.json
check 'and not again without --seal' is_plain a "${table[@]}"
jq -n '[(range(300) | "order/\(.)/line"), "deals/ab/1" | {op: "put", key: ., value: "TOPSECRET"}]' >many.json
jq -c '.[] | del(.op)' many.json >many.jsonl
check 'one key among many names is found' is_plain a tx submit many.json --dry-run
check 'also by an import' is_plain a import many.jsonl
check 'the node filters names' equal "$(get 0 '/v1/seals?names=61.6465616c732f6162' | jq -c .present)" '[1]'
for names in '' 6 61. zz "$(printf %0202d 0)" "$(printf '61.%.0s' {1..256})61"; do
    check "and refuses '${names:0:9}'" contains "$(curl -s "$(url 0)/v1/seals?names=$names")" malformed
done
by a tx build many.json --genesis genesis.json --account a.key --valid-until 9999 >tx.json
must 'a key without a node signs it' works by a tx sign tx.json --genesis genesis.json --yes
check 'but it is not sent' is_plain a tx send tx.json
group=$(by a group new --threshold 2 --member a.key --member b.key --json | jq -r .group)
check 'nor proposed' is_plain a put deals/ab/1 TOPSECRET --as "$group"

token=$("$creto" token new billing --right write --file callers 2>/dev/null)
XDG_DATA_HOME=$home/gateway.data "$creto" gateway --listen "127.0.0.1:$((api_port + 1))" --callers callers \
    --journal journal --key a.key --share-signatures 2>gateway.log &
started+=($!)
post() { # post KEY VALUE
    curl -s "$(url 1)/v1/operations" -H "Authorization: Bearer $token" -H "Idempotency-Key: $1" \
        -H 'Content-Type: application/json' -d "{\"op\":\"put\",\"key\":\"$1\",\"value\":\"$2\"}"
}
must 'a gateway is ready' wait_until 30 curl -fs -o /dev/null "$(url 1)/readyz"
check 'it refuses a plain value' contains "$(post deals/ab/1 TOPSECRET)" problem:not-sealed
check 'and writes beside the collection' contains "$(post deals/open public)" '"state":"final"'

# ---- the collection's own records ----
"$creto" get deals/ab/.seal >head.bin
"$creto" list deals/ab/ --json >before.jsonl
must 'a reader is removed' works by a seal remove ab.json b.key
check 'undoing a load does not bring it back' is_damage a import before.jsonl --prefix deals/ab/ --delete-missing --yes
check 'nor does a put' is_damage a put deals/ab/.seal @head.bin \
    --if-version "$("$creto" get deals/ab/.seal --json | jq .version)"
for key in $("$creto" list deals/ab/. --json | jq -r .key); do
    check "${key:0:16} is not deleted" is_damage a delete "$key"
    check 'nor given' is_damage a record give "$key" m.key
done
check 'nor deleted by a prefix' is_damage a delete --prefix deals/ab/.grant/ --yes
proposal=$(by b delete deals/ab/.seal --as "$group" --unguarded --json 2>/dev/null | jq -r .proposal.id)
check 'nor by an approval' is_damage a proposal approve "$proposal"

# ---- nested collections ----
must 'a wider one begins' works by a seal new deals --reader a.key --reader m.key --out deals.json
for person in a m; do
    check "$person seals no value of the inner one to it" fails_with 2 'collection around that' \
        by $person put deals/ab/30 TOPSECRET --seal deals.json
done
printf 'deal,price\n30,TOPSECRET\n' >deals.csv
check 'nor does an import' fails_with 2 'collection around that' by a "${table[@]}" --seal deals.json
check 'the inner one takes it' works by a put deals/ab/30 TOPSECRET --seal ab.json
check 'its writer is not bound by the outer one' works by w put deals/w public

# ---- a stranger's head ----
works by a put invoice/1 public
must 'a stranger names readers' \
    works by m seal new invoice --reader m.key --reader a.key --reader b.key --out invoice.json
must 'and gives it the head' works by m record give invoice/.seal a.key --unguarded
for person in a b; do check "$person writes on" works by $person put invoice/$person public; done

# ---- bytes from before the collection ----
echo '{"op":"put","key":"late/1","value":"public"}' |
    by a tx build - --genesis genesis.json --account a.key --valid-until 9999 >late.json
works by a tx sign late.json --genesis genesis.json --yes
must 'a signed file executes' works by a tx send late.json
must 'before a collection begins' works by a seal new late --reader a.key --out late-collection.json
check 'a retry gets its outcome' works by a tx send late.json

# ---- a reserved prefix ----
must 'a prefix is reserved' works by client prefix set bank/ "$group"
must 'a collection begins there' works by a seal new bank/pay --reader a.key --out pay.json
check 'it binds a first write' is_plain b put bank/pay/1 TOPSECRET

check 'the node has no plaintext' eval 'grep -rqa deals/ab/notice node0 && ! grep -rqa TOPSECRET node0'
