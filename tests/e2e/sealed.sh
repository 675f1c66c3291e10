#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: only the readers open a sealed value, and each row of "What the rules allow" in docs/spec/sealed.md holds.
# Method: four validators, a proxy that lies (seal_liar.py), and the real age. Each person has a key, a secret and a
# data folder: a manages, b and c read, w only writes, and m is hostile. Every plaintext has the word TOPSECRET.
. "$(dirname "$0")/lib.sh"
tests=$(cd "$(dirname "$0")" && pwd) age=$CRETO_ROOT/.deps/age/bin/age
cd "$home" || exit 1
must 'age is there; tools/deps --contracts fetches it' test -x "$age"
must 'four nodes come up' up 4
export CRETO_API=$(urls 0 1 2 3) CRETO_TRUST=trust.json
must 'there is a trust file' works "$creto" trust new --genesis genesis.json
by() { XDG_DATA_HOME=$home/$1.data CRETO_KEY=$1.key CRETO_IDENTITY=$1.age "$creto" "${@:2}"; }
read_by() { by "$1" get "deals/$2" --seal deals.json "${@:3}"; }
seal_by() { by "$1" put "deals/$2" "$3" --seal deals.json "${@:4}"; }
id_of() { "$creto" key show "$1.key" --json | jq -r .account; }
forget() { by "$1" seal forget deals.json; }
for person in a b c w m; do
    works "$creto" key new $person.key
    must "$person publishes a key" works by $person seal key $person.age --register
done
export CRETO_API=$(url 0) # so that each command sees what the last one has written
: >lies
python3 "$tests/seal_liar.py" "$(url 0)" $((api_port + 9)) 2>proxy.log &
started+=($!)
liar=$(url 9)

# ---- the ordinary way ----
check 'the maker must be a reader' fails_with 2 'must be one of the readers' \
    by a seal new deals --reader b.key --out deals.json
must 'a collection begins' works by a seal new deals --reader a.key --reader b.key --out deals.json
check 'its name is taken' fails_with 7 'exists already' by m seal new deals --reader m.key --out m.json
check 'a writer need not be a reader' works seal_by w 1 'TOPSECRET 1'
check 'a reader opens it' equal "$(read_by b 1)" 'TOPSECRET 1'
check 'and learns the sender' equal "$(read_by b 1 --json | jq -r .sender)" "$(id_of w)"
check 'the writer does not' fails_with 4 'not sealed to a generation' read_by w 1
{ printf TOPSECRET; head -c 6444 /dev/urandom; } >largest
check 'the largest value' eval 'works seal_by w largest @largest && read_by a largest | cmp - largest'
check 'one byte more is refused' fails_with 2 'at most 6453 bytes' seal_by w more - < <(cat largest; printf x)
check 'an empty value' eval 'works seal_by w empty "" && equal "$(read_by a empty)" ""'
check 'a trust file that can be read only once serves the seal and the receipt' \
    works seal_by w empty '' --receipt empty.receipt --trust <(cat trust.json)
check 'a key outside is refused' fails_with 2 "begins with 'deals/'" by w put other/1 TOPSECRET --seal deals.json
check 'and so is one of its own records' fails_with 2 'no dot' seal_by w .seal TOPSECRET

echo '{"op":"put","key":"deals/2","value":"TOPSECRET"}' >plain.json
for words in 'put deals/2 TOPSECRET' 'tx submit plain.json' 'tx submit plain.json --dry-run' 'import plain.json' \
    'delete deals/1 --if-value TOPSECRET' \
    'tx build plain.json --genesis genesis.json --account w.key --valid-until 9'; do
    check "'$words' is refused" fails_with 2 'sealed collection deals' by w $words
done
check 'a condition shows no value' fails_with 2 'use --if-version' seal_by w 1 x --if-value TOPSECRET

send_once() { seal_by w retry TOPSECRET --id "$(printf %032d 1)" --json 2>/dev/null | jq -e .id; }
sent=$(send_once)
check 'a retry sends the stored bytes' equal "$(send_once)" "${sent:-an id}"
check 'the pending file has no plaintext' eval \
    'grep -q deals/retry w.data/creto/pending/* && ! grep -rq TOPSECRET w.data'

printf 'code,price\n1,TOPSECRET 1.50\n2,TOPSECRET 2.50\n' >prices.csv
import_prices() { by a import prices.csv --prefix deals/p/ --key-column code --seal deals.json; }
check 'a table goes in sealed' works import_prices
check 'and only once' contains "$(import_prices)" '2 unchanged'
check 'and comes out' contains "$(by b list deals/p/ --csv --seal deals.json)" '"deals/p/2","2","TOPSECRET 2.50"'
echo TOPSECRET >file.txt
check 'a file stays outside' works by w file add file.txt deals/file --seal deals.json
check 'a reader checks it' works by b file compare file.txt deals/file --seal deals.json
check 'and not another one' fails_with 4 'another file' by b file compare prices.csv deals/file --seal deals.json

# ---- age ----
grant_of() { "$creto" list "deals/.grant/$(by a seal show deals.json --json | jq -r --arg id "$(id_of "$1")" \
    '.readers[] | select(.account == $id).key[-32:]')/" --json | jq -r .key | tail -n 1; }
"$creto" get "$(grant_of b)" | "$age" -d -i b.age >first.age
check 'age opens a grant, and with it a value' eval \
    '"$creto" get deals/largest | "$age" -d -i first.age | tail -c +81 | cmp - largest'
binding() { # binding SENDER KEY
    { printf %s "$(jq -r .genesis_id deals.json)$(id_of "$1")" | tr a-f A-F | basenc -d --base16; printf %s "$2"; } |
        sha256sum | awk '{print "creto-sealed-1 " $1}'
}
by_age() { # by_age SENDER KEY [OPTION...] <VALUE
    { binding "$1" "deals/$2"; cat; } | "$age" -e -i first.age "${@:3}" | by "$1" put "deals/$2" - >/dev/null
}
check 'what age seals opens here' eval 'by_age m aged <largest && read_by b aged | cmp - largest'
check 'also if it is empty' eval 'by_age m aged </dev/null && equal "$(read_by b aged)" ""'
"$age"-keygen -pq -o theirs.age 2>/dev/null
by_age m two -i theirs.age <<<TOPSECRET
check 'a second stanza is refused' fails_with 4 'not a sealed value' read_by b two
check 'a secret of age-keygen can be published' works by m seal key theirs.age

# ---- hostile writers ----
"$creto" get deals/1 | by m put deals/copy - >/dev/null
check 'a copied bid does not open' fails_with 4 "another sender, key or chain; sent by account $(id_of m)" \
    read_by b copy
check 'and is not disclosed' fails_with 4 'another sender' by b seal disclose deals/copy --seal deals.json --out copy
{ binding a deals/given; echo forged; } | "$age" -e -i first.age | by m put deals/given - >/dev/null
works by m record give deals/given a.key
check 'a given record is not from its owner' fails_with 4 "sent by account $(id_of m)" read_by b given
works seal_by w passed TOPSECRET
works by w record give deals/passed m.key
check 'a true one keeps its sender' equal "$(read_by b passed --json | jq -r .sender)" "$(id_of w)"
grep AGE-SECRET theirs.age | "$age" -e -i b.age | by m put "$(grant_of b | sed 's|[^/]*$|0|')" - >/dev/null
{ binding m deals/private; echo x; } | "$age" -e -i theirs.age | by m put deals/private - >/dev/null
check 'a grant of another identity does not count' fails_with 4 'not sealed to a generation' read_by b private
check 'a list goes on after all these' equal \
    "$(by b list --seal deals.json --json | jq -r 'select(.unreadable).key' | xargs)" \
    'deals/copy deals/given deals/private deals/two'

check 'a table names the senders' contains "$(by b list --seal deals.json --csv 2>&1 >/dev/null)" " by $(id_of w)"
check 'a table without them is incomplete' fails_with 4 'values left out: 4' by b list --seal deals.json --csv
echo '{"key":"deals/m","value":""}' >m.jsonl
check 'an import does not delete what it cannot open' contains \
    "$(by m import m.jsonl --prefix deals/ --seal deals.json --delete-missing --dry-run 2>&1)" \
    '1 new, 0 changed, 0 deleted'
check 'deleting its prefix leaves the keys of a collection' equal \
    "$(by a delete --prefix deals --dry-run 2>/dev/null | grep ^deleted | xargs)" \
    'deleted deals/given deleted deals/p/1 deleted deals/p/2'

# ---- disclosure ----
verify() { "$creto"-verify one.tlog-proof --trust trust.json "$@"; }
must 'a reader discloses one record' works by b seal disclose deals/p/1 --seal deals.json --out one
check 'an auditor reads it offline' contains "$(verify --open one.secret)" 'key="deals/p/1" sealed="{'
check 'but not its neighbour in the transaction' equal "$(verify --open one.secret | grep -c TOPSECRET)" 1
check 'it can expect the value' works verify --open one.secret --expect key=deals/p/1 \
    --expect 'value={"code":"1","price":"TOPSECRET 1.50"}'
check 'and not another' fails_with 1 'expected' verify --open one.secret --expect key=deals/p/1 --expect value=x
works by b seal disclose deals/1 --seal deals.json --out two
check 'another secret opens nothing' fails_with 4 'opens no value' verify --open two.secret

# ---- readers change ----
get 0 /v1/receipts/deals/.seal >first-head.r
get 0 /v1/state/deals/.seal >first-head.json
check 'only the manager changes them' fails_with 6 'only its manager' by b seal add deals.json m.key
"$age"-keygen -y theirs.age | tr -d '\n' >theirs.txt
planted=$("$creto" list "readers/$(id_of m)/" --json |
    jq -r --rawfile key theirs.txt 'select(.value == $key).key[-32:]')
works by m put "readers/$(id_of c)/$planted" @theirs.txt
works by m record give "readers/$(id_of c)/$planted" c.key
must 'one is added' works by a seal add deals.json c.key
works seal_by w 1 'TOPSECRET 2'
check 'it opens later values' equal "$(read_by c 1)" 'TOPSECRET 2'
check 'a key that was given to it gets nothing' fails_with 4 unreadable read_by m 1 --identity theirs.age
check 'earlier values stay closed' equal \
    "$(by c history deals/1 --seal deals.json --json | jq -c .value | xargs)" 'TOPSECRET 2 null'
# Many false keys, in transactions of 16 puts and 16 gives.
for n in {1..80}; do "$age"-keygen -pq 2>/dev/null | sed -n 's/^# public key: //p'; done | python3 -c '
import hashlib, json, sys
for text in sys.stdin.read().split():
    bits = "".join(format("qpzry9x8gf2tvdw0s3jn54khce6mua7l".index(digit), "05b") for digit in text[7:])
    name = hashlib.sha256(int(bits[:8 * 1216], 2).to_bytes(1216, "big")).hexdigest()[:32]
    key = f"readers/{sys.argv[1]}/{name}"
    print(json.dumps({"op": "put", "key": key, "value": text}))
    print(json.dumps({"op": "give", "key": key, "account": sys.argv[1]}))' "$(id_of c)" | split -l 32 - false.
works by c seal key c.age # so the head no longer names its version
for part in false.*; do works by b tx submit "$part"; done
before=$("$creto" export | wc -l)
must 'one is removed, although it has given false keys to another' works by a seal remove deals.json b.key
check 'by two transactions' equal $(($("$creto" export | wc -l) - before)) 2
works seal_by w 1 'TOPSECRET 3'
check 'it keeps what it had, and no more' equal \
    "$(by b history deals/1 --seal deals.json --json | jq -c .value | xargs)" 'null TOPSECRET 2 TOPSECRET 1'
check 'it gets no grant' fails_with 2 'is no reader' by c seal grant deals.json b.key
rm c.age
check 'a reader deletes its keys, and those that it was given' works by c delete --prefix "readers/$(id_of c)/" --yes
works by c seal key c.age
check 'after a lost key any reader grants again' works by a seal grant deals.json c.key
check 'all generations' equal \
    "$(by c watch --after 0.0 --prefix deals/1 --limit 3 --seal deals.json |
        jq '.operations[-1].value' | xargs)" \
    'TOPSECRET 1 TOPSECRET 2 TOPSECRET 3'
library_grant() { "$CRETO_BIN_DIR/../tests/grant" "$(url 0)" trust.json deals.json a.age "$(id_of "$1")"; }
rm c.age && works by c seal key c.age
check 'another new key opens nothing' fails_with 4 'not sealed to a generation' read_by c 1
check 'the C library grants, too' eval 'library_grant c | works by a tx submit -'
check 'then the key opens the value' equal "$(read_by c 1)" 'TOPSECRET 3'
check 'the library refuses a removed reader' fails_with 1 'is no reader' library_grant b
cp c.age second.age && rm c.age
works by c seal key c.age && works by a seal renew deals.json
works by c delete "$(by a seal show deals.json --json | jq -r --arg id "$(id_of c)" '.readers[] |
    select(.account == $id).key')"
check 'a key that was replaced is never taken again' fails_with 3 'has no current key' by a seal renew deals.json
mv second.age c.age && works by c seal key c.age
check 'one is added with the history' eval \
    'works by a seal add deals.json w.key --history && read_by w largest >/dev/null'

# ---- a lying node ----
must 'the proxy answers' wait_until 20 get 9 /livez >/dev/null
printf '%s\n' 'receipts/deals/.seal first-head.r' 'state/deals/.seal first-head.json' >lies
check 'a writer does not go back to an old head' fails_with 5 'has seen another head' \
    seal_by w 4 TOPSECRET --api "$liar"
check 'it asks the next node' works seal_by w 4 TOPSECRET --api "$liar,$(url 0)"
mkdir clock
seal_after() { # seal_after SECONDS: when that old receipt is so old
    local signed_ms
    signed_ms=$("$creto"-verify first-head.r --trust trust.json --json | jq .timestamp_ms)
    echo $((signed_ms / 1000 + $1 - EPOCHSECONDS)) >clock/clock-s
    forget w
    INJECT_FOLDER=clock LD_PRELOAD=$(inject_library) seal_by w 5 TOPSECRET --api "$liar"
}
check 'a writer without memory takes it for two minutes, but the ledger does not' fails_with 1 check-failed \
    seal_after 60
check 'then the writer refuses it' fails_with 5 'younger than 2 minutes' seal_after 122
echo '{"commit_index":1,"records":[]}' >none.json
echo '.grant none.json' >lies
check 'hidden grants come from the next node' equal "$(read_by a 1 --api "$liar,$(url 0)")" 'TOPSECRET 3'
echo '/receipt first-head.r' >lies
check 'and so does a true receipt' equal "$(read_by a 1 --api "$liar,$(url 0)")" 'TOPSECRET 3'

get 0 /v1/receipts/deals/.seal >this-head.r
echo 'receipts/deals/.seal this-head.r' >lies
check 'a change counts only with a receipt' fails_with 5 'no receipt shows the new head' \
    by a seal renew deals.json --api "$liar"

get 0 /v1/node/status | jq '.genesis_id |= .[:63] + (if .[63:] == "0" then "1" else "0" end)' >status.json
echo 'node/status status.json' >lies
check 'another end of the genesis id does not let a plain value pass' fails_with 2 'sealed collection' \
    by w put deals/7 TOPSECRET --api "$liar"
get 0 /v1/history/deals/1 | jq '.versions = [.versions[0] + (.versions[1] | del(.version))]' >history.json
echo 'history/deals/1 history.json' >lies
check 'an old value does not pass for a new version' contains \
    "$(by a history deals/1 --seal deals.json --api "$liar")" 'shows no transaction that has put'
get 0 "/v1/state/deals/1?at=$(get 0 /v1/history/deals/1 | jq '.versions[1].version')" >old.json
echo 'state/deals/1 old.json' >lies
check 'nor for the current one' equal "$(read_by a 1 --api "$liar")" 'TOPSECRET 3'

works by m seal new fake --reader m.key --out fake.json
jq --arg id "$(id_of a)" '.manager = $id' fake.json >theirs.json
works by m record give fake/.seal a.key --unguarded
check 'a head that a stranger has given to the manager does not count' fails_with 4 'not written by its manager' \
    by w put fake/1 TOPSECRET --seal theirs.json

echo "/v1/transactions/ 410" >lies
forget w && forget c && forget a
check 'after pruning a new writer stops' fails_with 4 'seal renew' seal_by w 5 TOPSECRET --api "$liar"
check 'a value is not proven' fails_with 4 'read it unproven' read_by c 1 --api "$liar"
check 'but opens unproven' equal "$(read_by c 1 --api "$liar" --unproven)" 'TOPSECRET 3'
check 'the manager writes the head again' works by a seal renew deals.json --unproven --api "$liar"

# ---- a group of 32 readers ----
readers=(--reader a.key --reader c.key) publishers=()
for n in {3..32}; do
    readers+=(--reader r$n.key)
    { "$creto" key new r$n.key && by r$n seal key r$n.age --register; } &>/dev/null &
    publishers+=($!)
done
wait "${publishers[@]}"
group=$(by a group new --threshold 2 --member a.key --member c.key --json | jq -r .group)
approve() { works by c proposal approve "$(jq -r .proposal.id)"; }
name=$(printf %0100d 0)
check 'a group manages the largest collection' eval \
    'by a seal new $name "${readers[@]}" --as "$group" --out large.json --json 2>/dev/null | approve'
check 'a further reader is refused' fails_with 2 'at most 32' by a seal add large.json w.key
check 'its change fits a proposal' eval 'by a seal renew large.json --json 2>/dev/null | approve'
check 'its maker cannot delete the grants' equal \
    "$("$creto" list "$name/.grant/" --json | jq -r .owner | sort -u)" "$group"
others=$(by w group new --threshold 2 --member w.key --member c.key --json | jq -r .group)
hidden=$("$creto" get "$name/.seal" | by w put other/.seal - --as "$others" --json 2>/dev/null | jq -r .proposal.id)
check 'a proposer who knows the secret must be a reader' fails_with 4 'none of its readers' \
    by c proposal approve "$hidden"
check 'the group writes' eval 'by a put $name/1 TOPSECRET --seal large.json --as "$group" --json 2>/dev/null | approve'
check 'as the sender' equal "$(by r32 get "$name/1" --seal large.json --json | jq -r .sender)" "$group"

{ echo code; seq 40; } | works by a import - --prefix deals/many/ --key-column code --seal deals.json
check 'a sender is proven if the transaction is too large for its receipt' equal \
    "$(read_by a many/40)" '{"code":"40"}'

# ---- the C library ----
check 'examples/sealed.c' equal "$("$CRETO_BIN_DIR/sealed" network.json m.key "$(id_of m)" 2>&1 | tail -n 1)" \
    'an auditor sees: price 41.50'
check 'the command reads its collection' equal \
    "$("$creto" get example/17 --seal example.json --identity example.age)" 'price 41.50'

# ---- a recovery undoes a removal ----
on() { for n in $1; do works "$creto" "${@:2}" --home "node$n" || return; done; }
last=$(put 0 last x | jq .commit_index)
for n in 1 2 3; do wait_until 30 reached $n "$last"; done
localnet down
for n in 0 1 2 3; do cp -a node$n kept$n; done
must 'the nodes go on' eval 'start_network 4; wait_until 60 is_ready 0'
works by w seal key newer.age
must 'a reader is removed, and another has a new key' works by a seal remove deals.json c.key
check 'no plaintext is in a backup' eval 'works "$creto" backup create copy --home node0 && ! grep -rqa TOPSECRET copy'
localnet down
check 'nor in the folder of a node' eval 'grep -rqa deals/largest node? && ! grep -rqa TOPSECRET node?'
for n in 0 1 2 3; do rm -r node$n && mv kept$n node$n; done
must 'a recovery abandons that' eval \
    'on 0 recover new recovery.json && on "0 1 2 3" recover sign recovery.json &&
    on "0 1 2 3" recover apply recovery.json'
trusted=$("$creto" recover show recovery.json --home node0 --json | jq -r '"\(.epoch):\(.origin)"')
must 'the chain goes on' eval 'start_network 4; wait_until 60 is_ready 0'
must 'the trust file follows' wait_until 30 eval \
    '"$creto" trust update --genesis genesis.json --trusted "$trusted" &>/dev/null'
check 'writers stop' fails_with 4 'recovery may have undone' seal_by w 6 TOPSECRET
check 'readers go on' equal "$(read_by a 1)" 'TOPSECRET 3'
check 'the old key does not come back' fails_with 3 "$(id_of w) has no current key" by a seal renew deals.json
works by w seal key newer.age
check 'the manager renews the head' works by a seal renew deals.json
check 'without the removed reader' eval 'works seal_by w 6 TOPSECRET && works read_by a 6 && ! read_by c 6 2>/dev/null'
