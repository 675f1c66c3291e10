#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: an idempotency key of the C library, an --id and a --once each stand for one payment.
# Method: one node, at first without an index, and examples/pay_once.c. The balance of the shop counts the payments.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
export XDG_DATA_HOME=$home/data
idle_ms=20
must 'a node comes up' eval 'CRETO_STORAGE_INDEX=none up 1'
by() { "$creto" "${@:2}" --key "$1.key" --api "$(url 0)"; }
shop=$("$creto" key new shop.key --json | jq -r .account)
must 'the shop registers' works by shop account register
has_received() { equal "$(get 0 "/v1/accounts/$shop" | jq .balance)" "$1"; }
transfer() { echo "{\"op\":\"transfer\",\"to\":\"$shop\",\"amount\":$1}"; }
library() { "$CRETO_BIN_DIR/pay_once" "$(url 0)" "$1.key" "${@:2}"; } # library SIGNER FOLDER KEY OPERATIONS
edit() { jq "$1" "$2" >edited && mv edited "$2"; }

# ---- the library ----
check 'a missing folder is not taken for an empty one' fails_with 2 'must exist' library client paid a "$(transfer 1)"
mkdir paid refused others
check 'a key is needed' fails_with 2 CR_ERR_MALFORMED library client paid '' "$(transfer 1)"
check 'and so are operations' fails_with 2 CR_ERR_MALFORMED library client paid a '{"op":"pay"}'
first=$(library client paid a "$(transfer 1)")
check 'it pays' has_received 1
check 'another spelling gets the same outcome' equal "$(library client paid a "[$(transfer 1)]")" "$first"
check 'other operations are refused' fails_with 2 CR_ERR_EXISTS library client paid a "$(transfer 2)"
file=$(echo paid/*)
edit 'del(.outcome, .era)' "$file" # as a crash leaves it
check 'a lost outcome is found again' fails_with 0 "$(jq .id <<<"$first")" library client paid a "$(transfer 1)"
while_locked() { { flock 9 && "$@"; } 9<"$file"; }
check 'a key has one call at a time' fails_with 5 CR_ERR_BUSY while_locked library client paid a "$(transfer 1)"
truncate -s 100 "$file"
check 'a damaged file stops it' fails_with 2 CR_ERR_CORRUPT library client paid a "$(transfer 1)"
check 'none of these has paid' has_received 1

works "$creto" key new late.key
check 'a refusal leaves the outcome open' fails_with 5 unknown-account library late refused b "$(transfer 1)"
works by late account register
check 'a payment without money is rejected' fails_with 1 overdraft library late others c "$(transfer 1)"
works by client transfer late.key 10
check 'the rejection stands' fails_with 1 overdraft library late others c "$(transfer 1)"
# The digits from 128 on are the last valid commit, which becomes 1.
edit '.transaction |= .[:128] + "0100000000000000" + .[144:]' refused/*
for _ in 1 2; do check 'an expired payment is replaced' works library late refused b "$(transfer 1)"; done
check 'once' has_received 2

# ---- --id ----
pay_with_id() { by client transfer shop.key "$1" --id "$(printf %032x 1)" "${@:2}"; }
first=$(pay_with_id 10 --json 2>warnings | jq -r .id)
check 'a new --id has no warning' equal "$(<warnings)" ''
check '--unique allows a repetition' fails_with 0 'nothing new' pay_with_id 10 --unique
check 'but no other operations' fails_with 7 "other operations, in transaction $first" pay_with_id 20 --unique
check 'which are not paid' has_received 12
check 'without it they have a warning' fails_with 0 'warning: this --id was used' pay_with_id 20
check 'and are paid' has_received 32
for n in 1 2 3 4; do by client put "race/$n" v --id "$(printf %032x 2)" --unique >>race.txt 2>&1 & done
wait
check 'one of four simultaneous commands gets an id' equal "$(grep -c ^final race.txt)" 1

# ---- exit code 5 after a final transaction ----
pay_unheard() { by client transfer shop.key 100 >/dev/full; }
check 'an outcome cannot be printed' fails_with 5 'run the same command again' pay_unheard
check 'the repetition prints it' fails_with 0 'nothing new' by client transfer shop.key 100
check 'and pays nothing' has_received 132

# ---- --once ----
pay_rent() { by client transfer shop.key 1000 --once "rent/$1" "${@:2}"; }
must 'the node has no index' contains "$(curl --silent "$(url 0)/v1/history/rent/1")" not-indexed
must 'a rent is paid' works pay_rent 1
echo 'state/rent/1 404' >lies
python3 "$CRETO_ROOT/tests/e2e/seal_liar.py" "$(url 0)" $((api_port + 1)) 2>proxy.log &
started+=($!)
must 'a proxy stands for a node that is behind' wait_until 20 alive 1
check 'which does not turn the paid rent into a refusal' fails_with 5 'does not show its record' \
    "$creto" transfer shop.key 1000 --once rent/1 --key client.key --api "$(url 1)" --pending behind
check 'the node knows that all the same' fails_with 7 'was used in commit' pay_rent 1
group=$(by client group new --threshold 1 --member client.key --json | jq -r .group)
works by client transfer "$group" 5000
must 'a group pays one' works pay_rent 2 --as "$group"
check 'and it knows that, too' fails_with 7 'was used in commit' pay_rent 2 --as "$group"
works by shop put rent/3 transfer
check 'the record of another account is no payment' fails_with 1 'another account' pay_rent 3
works by shop record give rent/3 client.key
works by client record give rent/1 shop.key
check 'the writer of a given record needs no index' fails_with 1 'another account' pay_rent 3
check 'and neither does a payment whose record was given away' fails_with 7 'was used' pay_rent 1
localnet down
must 'the node gets an index' start_network 1
must 'and builds it' wait_until 20 eval 'get 0 /v1/history/rent/3 >/dev/null'
check 'then the gift is no payment' wait_until 5 fails_with 1 'another account' pay_rent 3
check 'and a payment stays one after its record was given away' wait_until 5 fails_with 7 'was used' pay_rent 1
check 'a paid key counts behind that of a stranger' fails_with 7 'was used' pay_rent 3 --once rent/1
head -c 8192 /dev/zero >large
works by shop put rent/4 @large
for _ in {1..15}; do works by shop record give rent/4 client.key && works by client record give rent/4 shop.key; done
check 'gifts that fill pages hide no writer' fails_with 1 'another account' pay_rent 4
works by client put rent/5 note && works by client record give rent/5 shop.key
jq -n '{op: "delete"}, {op: "put", value: "transfer"}, {op: "give", account: "client.key"} | .key = "rent/5"' |
    jq -s . | works by shop tx submit -
check 'nor does a gift hide a new record' fails_with 1 'another account' pay_rent 5
check 'two rents were paid' has_received 2132

# ---- a change of readers, which has several transactions ----
export CRETO_TRUST=trust.json
works "$creto" trust new --genesis genesis.json --api "$(url 0)"
for name in client shop late; do works by $name seal key $name.age; done
works by client seal new deals --reader client.key --out deals.json --id "$(printf %032d 71)"
works by client put deals/1 early --seal deals.json
check '--unique refuses a second collection' fails_with 7 'other operations' \
    by client seal new more --reader client.key --out more.json --id "$(printf %032d 71)" --unique
check 'before it has any effect' equal "$(get 0 '/v1/state?prefix=more/' | jq -c .records)" '[]'
add_shop=(seal add deals.json shop.key --history --identity client.age --key client.key --api "$(url 1)")
echo '.grant/ 503' >lies
check 'a reader is added, but the grants cannot be read' fails_with 5 'must still give' "$creto" "${add_shop[@]}"
: >lies
works by client seal renew deals.json
check 'the repetition grants the history, also after a further change' works "$creto" "${add_shop[@]}"
check 'which the reader opens' \
    equal "$("$creto" get deals/1 --seal deals.json --identity shop.age --api "$(url 0)")" early
works "$creto" key new other.key && works by other seal key other.age --register
add_late() { by client seal add deals.json late.key --history --id "$(printf %032d 72)" --identity "$@"; }
grants() { get 0 '/v1/state?prefix=deals/.grant/&values=0' | jq -r '.records[].key'; }
check 'a wrong identity grants nothing' fails_with 6 'must still give' add_late other.age --receipt added
check 'and the receipt of the change stays' test -s added
false_grant=deals/.grant/$(grants | cut -d/ -f3 | uniq -u)/1/false # only the new reader has a single grant
must 'a stranger gives the manager a false grant' \
    eval 'works by other put "$false_grant" x --unguarded && works by other record give "$false_grant" client.key'
check 'the same --id goes on with the right identity' works add_late client.age
check 'and grants the history' \
    equal "$("$creto" get deals/1 --seal deals.json --identity late.age --api "$(url 0)")" early
granted=$(grants)
check 'only once' eval 'works add_late client.age && equal "$(grants)" "$granted"'
works by client seal remove deals.json late.key
check 'and not to a removed reader' fails_with 0 'was removed since' add_late client.age
check 'a dry run does not mind that file' works by client tx submit - --dry-run --receipt added < <(transfer 1)
