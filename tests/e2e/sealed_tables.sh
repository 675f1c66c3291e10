#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a sealed table costs at most 3 times its bytes and one receipt for each transaction, in any order of rows. Its
# rows open after pruning, an auditor can verify one, and a writer who is no reader writes only what has changed.
# Method: proxies (seal_liar.py) before one node count the bytes: three, or 36; PROXIES names another number than 36.
# a reads, w only writes, and m copies.
# With --libraries the readers are JavaScript and Python; otherwise the command and the C library.
. "$(dirname "$0")/lib.sh"
tests=$(cd "$(dirname "$0")" && pwd) clients='command c'
[ "${1-}" != --libraries ] || clients='js python'
cd "$home" || exit 1
must 'a node comes up' up 1
export CRETO_API=$(url 0) CRETO_TRUST=trust.json
must 'there is a trust file' works "$creto" trust new --genesis genesis.json
by() { XDG_DATA_HOME=$home/$1.data CRETO_KEY=$1.key CRETO_IDENTITY=$1.age "$creto" "${@:2}"; }
id_of() { "$creto" key show "$1.key" --json | jq -r .account; }
for person in a w m; do
    works "$creto" key new $person.key
    must "$person publishes a key" eval "by $person seal key $person.age --register &>first-key"
done
must 'a collection begins' works by a seal new deals --reader a.key --out deals.json
: >lies
python3 "$tests/seal_liar.py" "$(url 0)" $(seq "${PROXIES:-36}" | sed 's/.*/0/') 2>proxy.log &
started+=($!)
must 'the proxies listen' wait_until 20 test -s proxies
many=$(<proxies) proxies=$(cut -d, -f-3 proxies)

list_by() { # list_by CLIENT PREFIX proven|unproven|small-cache|full-cache
    : >sizes
    case $1 in
    command) by a list "$2" --seal deals.json --json --api "$proxies" $([ "$3" = proven ] || echo --unproven) ;;
    c) "$CRETO_BIN_DIR/../tests/sealed_list" "$proxies" "$2" "$3" | jq -c '.records[]' ;;
    js) node "$CRETO_ROOT/clients/js/test/live/sealed_list.js" "$proxies" "$2" "$3" ;;
    python) "$PYTHON" "$CRETO_ROOT/clients/python/tests/live_sealed_list.py" "$proxies" "$2" "$3" ;;
    esac
}
load() { by w import "$1.csv" --prefix "deals/$1/" --key-column deal --value-column price --seal deals.json; }
reads_all() { # reads_all CLIENT TABLE MODE
    equal "$(list_by "$1" "deals/$2/" "$3" |
        jq -r --arg w "$(id_of w)" --arg mode "$3" \
            'select(.sender == $w or $mode == "unproven") | .key[-4:] + "," + .value')" \
        "$(tail -n +2 "$2.csv" | sort)"
}
# reads_once CLIENT TABLE MODE [whole]: it also fetches no transaction twice, and the large table is cheap. If the
# machine stalls, a client rightly asks further nodes: so the best of three reads counts. Each must have the right rows.
reads_once() {
    for _ in 1 2 3; do
        reads_all "$@" || return
        equal "$(awk '$1 == 200 && $3 ~ /transactions/ {print $3}' sizes | sort | uniq -d)" '' &&
            { [ "$2" != large ] || is_cheap "$1" "${4-}"; } && return
    done
}
# A large transaction comes beside its receipt. It counts against the factor, unless `whole` makes it a part of that.
is_cheap() { # is_cheap CLIENT [whole]: after it has read the large table
    awk -v client="$1" -v whole="${2-}" -v sealed="$sealed_bytes" '
        $3 ~ /\/contents$/ {contents += $2}
        $3 !~ /\/(receipt|contents)$/ {rest += $2}
        {all += $2}
        END {
            printf "      %s: %.2f times %d sealed bytes, %.2f with transactions, %.2f with receipts, %d requests\n",
                client, rest / sealed, sealed, (rest + contents) / sealed, all / sealed, NR
            exit !(all > sealed && rest + (whole ? 0 : contents) <= 3 * sealed)
        }' sizes
}

# ---- the cost of a list: neighbouring rows are in different transactions ----
rows=$((${CR_EXHAUSTIVE:-0} ? 1000 : 200))
awk -v n=$rows 'BEGIN {print "deal,price"; for (i = 0; i < n; i++) printf "%04d,%d.50\n", i * 103 % n, i}' >large.csv
must 'a table that is not sorted goes in' works load large
sealed_bytes=$("$creto" list deals/large/ --json | jq -s 'map(.value.hex | length / 2) | add')
printf '%s\n' deal,price 000{1..6},old >small.csv
works load small
"$creto" get deals/small/0004 | sha256sum | cut -c-64 >old-hash
sed -i '/^000[246]/s/old/new/' small.csv
check 'a writer who is no reader writes only what differs' contains \
    "$(load small 2>&1)" '3 changed, 0 deleted, 3 unchanged'
for n in 3 5 6; do echo "{\"op\":\"give\",\"key\":\"deals/small/000$n\",\"account\":\"$(id_of a)\"}"; done >gives.json
must 'some rows get another owner' works by w tx submit gives.json
get 0 '/v1/state?prefix=deals/small/&hashes=1' | jq --arg old "$(<old-hash)" '.records[3].value_sha256 = $old' >old.json
for client in $clients; do
    : >lies
    proxies=$many check "$client fetches each transaction once, and at most 3 times the sealed bytes" \
        reads_once $client large proven
    check 'it reads changed and given rows' reads_once $client small proven
    proxies=$many check 'an unproven list is as cheap' reads_once $client large unproven
    if [ $client != command ]; then
        check 'with fingerprints alone it fetches no transaction twice' reads_once $client small full-cache
        check 'a list beyond the cache is cheap' reads_once $client large small-cache
        check 'without a temporary file it fetches values again' eval \
            "TMPDIR=$home/none reads_once $client small small-cache && grep -q 'state/deals/small.*at=' sizes"
    fi
    echo 'prefix=deals/small other-keys' >lies
    proxies=$many check 'the node that sends a page first cannot change it' reads_once $client small proven
    printf '%s other-values\n' prefix=deals/small cursor= >lies
    check 'one node cannot change the values of an unproven list' reads_once $client small unproven
    echo 'hashes=1 400' >lies
    [ $client = c ] || check 'it does without hashes at nodes of version 0.4.0' reads_once $client small proven
    echo 'prefix=deals/small old.json' >lies
    check 'an old value from its cache does not pass for the new version' equal \
        "$(list_by $client deals/small/ proven 2>/dev/null | jq -r 'select(.key < "deals/small/0005").value // empty' |
            xargs)" 'old new old'
done

# ---- most rows are replaced; then all get another owner ----
if [ "${CR_EXHAUSTIVE:-0}" = 1 ]; then
    : >lies
    # The one node builds the page of each proxy, and looks up the writer of each given row. It stops after 3 s.
    many=$(cut -d, -f-7 proxies)
    seq -f "{\"op\":\"give\",\"key\":\"deals/large/%04g\",\"account\":\"$(id_of a)\"}" 0 $((rows - 1)) |
        split -l 32 - gives.part
    sed -i '2~10!s/50$/75/' large.csv
    must 'most rows are replaced' works load large
    for state in replaced given; do
        [ $state = replaced ] || for part in gives.part*; do must 'rows are given' works by w tx submit "$part"; done
        for client in $clients; do
            proxies=$many check "$client reads $state rows" reads_once $client large proven whole
            [ $client = command ] || proxies=$many check 'also with fingerprints alone' \
                reads_once $client large full-cache whole
        done
    done
fi

# ---- after pruning ----
works by w put deals/old/given 39.00 --seal deals.json
works by w record give deals/old/given a.key
must 'a stranger copies a value' eval '"$creto" get deals/old/given | works by m put deals/old/copy -'
unproven() { list_by "$1" deals/old/ unproven 2>warnings | jq -cs 'map([.value, .sender_unknown])'; }
for client in $clients; do
    echo '/v1/transactions/ 410' >lies
    check "$client opens a given record, and not its copy" equal "$(unproven $client)" '[[null,null],["39.00",null]]'
    echo '/v1/state no-writer' >>lies
    check 'if nodes name no writer, it says so' equal "$(unproven $client)" '[["39.00",true],["39.00",true]]'
    [ $client != command ] || check 'also to people' grep -q 'sender of a value is unknown' warnings
done
[ "${1-}" != --libraries ] || exit 0

# ---- disclosures ----
disclose() { by a seal disclose "deals/$1" --seal deals.json --out "$2" --api "$proxies" "${@:3}"; }
advice() { disclose "$@" 2>&1 | sed -n 's/.*an auditor runs: creto-verify \(.*\) FILE$/\1 trust.json/p'; }
check 'what may be a copy is not disclosed' fails_with 4 'another record' disclose old/copy copy --unproven
echo '/v1/transactions/ 410' >lies
words=$(advice old/given given --unproven)
check 'an auditor reads a pruned record' contains "$("$creto"-verify $words)" 'sealed="39.00"'
check 'without a sender' equal "$("$creto"-verify $words --json | jq -c .disclosed)" \
    '{"key":"deals/old/given","value":"39.00"}'
check 'and only on request' fails_with 4 --unproven "$creto"-verify ${words/--unproven/}
get 0 /v1/receipts/deals/old/copy >given.tlog-proof
check 'the secret does not open a copy' fails_with 4 'another sender, key' "$creto"-verify $words
: >lies
"$creto"-verify $(advice large/0000 row) >verified
check 'the printed command verifies a row of a table' grep -q 'key="deals/large/0000" sealed="0.50"' verified
check 'in a few lines' test "$(wc -l <verified)" -lt 8

# ---- a stranger puts a withdrawn value back, and the node that proves its author hides that ----
works by w put deals/bid 7.00 --seal deals.json
"$creto" get deals/bid >bid
get 0 '/v1/history/deals/bid?limit=1' >first.json
must 'a withdrawn value is back' eval \
    'works by w delete deals/bid && works by m put deals/bid - <bid && works by m record give deals/bid w.key'
echo 'deals/bid?limit=1&cursor= first.json' >lies
check 'it does not open' fails_with 4 'a copy' by a get deals/bid --seal deals.json --api "$proxies"
check 'nor in a list' equal "$(list_by command deals/bid proven 2>/dev/null | jq -c '[.key, .value]')" \
    '["deals/bid",null]'

# ---- a second secret ----
check 'a first secret gets no warning' eval '! grep replaces first-key'
answer() { script --quiet --return --command "${creto@Q} seal key $2 --key a.key" /dev/null <<<"$1"; }
keys() { "$creto" list "readers/$(id_of a)/" --json | jq -r '.key[-32:]'; }
first_key=$(keys)
check 'a person is asked before a second one' contains "$(answer n second.age)" 'Replace it?'
check 'and can keep the first' equal "$(keys)" "$first_key"
check 'or replace it' works answer y second.age
check 'a script gets a warning' contains "$(by a seal key second.age 2>&1)" 'replaces any earlier one'
check 'the manager learns whose key has changed' contains "$(by a seal renew deals.json 2>&1)" \
    "$(id_of a) has changed its key from $first_key"
works by w put deals/late 1 --seal deals.json
check 'a read with the first names the cause' fails_with 4 "key is $first_key" by a get deals/late --seal deals.json
cat second.age >>a.age
check 'both in one file open old and new values' eval \
    'works by a get deals/late --seal deals.json && works by a get deals/old/given --seal deals.json'
printf '%s\n' deal,price 0001,old 0002,new >small.csv
check 'a writer restores rows for a reader who has lost the first' eval \
    'works load small && works by a get deals/small/0001 --seal deals.json --identity second.age'
cp m.age w.age
check 'another secret recognises no row' contains "$(load small 2>&1)" '2 changed'
