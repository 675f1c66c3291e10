#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a table goes in and comes out equal, however a spreadsheet has saved it; a wrong one is refused with its line
# before anything is signed; and an import can be killed, run again, or overtaken.
# Method: one validator. `load` imports a text below a new prefix, and prints its records without that prefix.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
must 'a node comes up' up 1
export CRETO_API=$(url 0) CRETO_KEY=client.key XDG_DATA_HOME=$home/data
records() { "$creto" list "$1" --json | jq -c --arg prefix "$1" '[(.key | ltrimstr($prefix)? // .), .value]'; }
versions() { "$creto" list "$1" --json | jq -sc 'map(.version)'; }
load() { # load [OPTION...] <FILE
    local prefix=t$SRANDOM/
    "$creto" import - --prefix $prefix --key-column code "$@" >/dev/null 2>said && records $prefix || cat said
}

# ---- as spreadsheets save it ----
printf 'code,name,zip\nAX,Åland,007\nCI,"Côte, ""d""\nIvoire",\n' >clean.csv
clean=$(load <clean.csv)
check 'cells stay text as typed' equal "$(jq -r '.[1]' <<<"$clean")" \
    '{"code":"AX","name":"Åland","zip":"007"}
{"code":"CI","name":"Côte, \"d\"\nIvoire","zip":""}'
same() { check "$1" equal "$(load "${@:2}")" "$clean"; }
delimited() { sed "1,2s/,/$1/g; 3s/,/$1/; 4s/,/$1/" clean.csv; }
same 'semicolons' < <(delimited ';')
same 'tabs' < <(delimited '\t')
same 'spaces after the commas' < <(delimited ', ')
same 'a byte order mark' < <(printf '\xef\xbb\xbf'; cat clean.csv)
same 'UTF-16 with tabs' < <(delimited '\t' | iconv -f utf-8 -t UTF-16)
same 'UTF-16 without a mark' < <(iconv -f utf-8 -t UTF-16BE clean.csv)
same 'Windows-1252' --encoding windows-1252 < <(iconv -f utf-8 -t windows-1252 clean.csv)
same 'CRLF, also within a cell' < <(sed 's/$/\r/' clean.csv)
same 'CR' < <(tr '\n' '\r' <clean.csv)
same 'no last line end' < <(head -c -1 clean.csv)
same 'empty rows' < <(sed '1s/$/\n\n,,/; $s/$/\n , ,\n/' clean.csv)
same 'empty columns' < <(sed '1,3s/^/,/; 1,2s/$/,,/; 4s/$/,,/' clean.csv)
same 'a title' < <(printf 'Countries; all of them,,\ncode\n\n'; cat clean.csv)
check 'which is named' contains "$(<said)" 'the header is in line 4'
check 'JSON Lines keep their numbers' equal "$(load <<<'{"code": 7, "price": 1.50, "id": 123456789012345678901}' |
    jq -r '.[0], .[1]')" '7
{"code":7,"price":1.50,"id":123456789012345678901}'
check 'two key columns, and one of values' equal \
    "$(load --key-column zip --value-column name <<<$'code,zip,name\na,b,c')" '["a/b","c"]'

# ---- mistakes ----
signed=$("$creto" export | wc -l)
refused() { check "$1" contains "$(printf "code,name\nok,1\n$2" | load)" "$3"; }
refused 'another encoding' 'b,\xe4\n' 'line 3 is not text in UTF-8'
refused 'a repeated key' 'b,2\nok,3\n' "line 4: the key 't"
check 'names both lines' contains "$(<said)" 'also that of line 2'
refused 'a large value' "b,$(printf %09000d 0)\n" 'has 9022 bytes'
refused 'a long key' "$(printf %0300d 0),x\n" 'line 3: a key has 1 to 256 bytes'
refused 'an empty key' ',x\n' 'line 3: the key column code is empty'
refused 'a key with a space' 'b ,x\n' 'ends with a space'
refused 'a short row' 'Total\n' 'line 3: it has 1 cells, and the header has 2'
refused 'a row of totals' 'Total,\n' 'line 3: it looks like a row of totals'
refused 'a long row' 'b,1,50\n' 'line 3: it has 3 cells'
refused 'an open quote' 'b,"x\nc,y\n' 'line 3: a quotation mark opens a cell'
refused 'text after a quote' 'b,"x"y\n' 'line 3: text follows'
refused 'a second header' 'code,name\n' 'repeats the header'
refused 'a secret' 'b,AGE-SECRET-KEY-PQ-1X\n' 'secret key'
check 'an unknown column' contains "$(load <<<$'Kode;Name\na;b')" "has the columns 'Kode', 'Name'"
check 'a workbook' contains "$(printf 'PK\3\4....' | load)" 'save it as CSV'
check 'another operation' fails_with 2 'only put and delete' "$creto" import - <<<'{"op":"register"}'
check 'a dry run shows all' equal "$("$creto" import clean.csv --prefix dry/ --key-column code --dry-run)" \
    'new      "dry/AX"
new      "dry/CI"
2 new, 0 changed, 0 deleted, 0 unchanged'
check 'none of these has signed anything' equal "$("$creto" export | wc -l)" "$signed"

# ---- out, and in again ----
cat >odd.jsonl <<'JSON'
{"key":"odd/formula","value":{"a":"=1+1","b":" @x","-c":"'+49","d":"-5.30","e":"hex:00","f":"');DROP t;=1\n-2"}}
{"key":"odd/typed","value":{"a":1.50,"g":[1,{"h":null}],"b":"cr\r\nlf \u0000"}}
{"key":"odd/plain","value":"=cmd"}
{"key":"odd/empty","value":""}
{"key":{"hex":"6f64642fff"},"value":{"hex":"00ff"}}
JSON
works "$creto" import odd.jsonl
odd=$(records odd/) written=$(versions odd/)
"$creto" list odd/ --csv >odd.csv
check 'no cell is a formula' equal "$(grep -cE '((^|,)"|;) *([=+@]|-[^0-9])' odd.csv)" 0
check 'a negative number stays one' contains "$(<odd.csv)" '"-5.30"'
for form in 'list odd/ --csv' 'list odd/ --csv --bom' 'list odd/ --json' 'export' 'export --csv'; do
    "$creto" $form >own
    check "'$form' comes back unchanged" contains "$("$creto" import own --prefix odd/ 2>&1)" \
        '0 new, 0 changed, 0 deleted, 5 unchanged'
done
check 'and makes no version' equal "$(versions odd/)" "$written"
"$creto" export --csv >log.csv
check 'a prefix is deleted only after a yes' fails_with 1 'Delete 5 records?' "$creto" delete --prefix odd/ <<<n
check 'then it is' eval 'works "$creto" delete --prefix odd/ <<<y && equal "$(records odd/)" ""'
check 'its neighbours stay' equal "$("$creto" list t | wc -l)" 30
check 'an export brings back each byte' eval \
    'works "$creto" import log.csv --prefix odd/ && equal "$(records odd/)" "$odd"'
check 'bytes that are no text are refused in a member' fails_with 2 'not followed by the bytes of a text' \
    "$creto" import - < <(sed 's/"hex:63720d/"hex:ff/' odd.csv)
sed -E 's/"hex:63720d[0-9a-f]*"/new/; /odd\/plain/d' odd.csv >edited.csv
check 'a missing row is mentioned' contains "$("$creto" import edited.csv --prefix odd/ 2>&1)" 'does not have: 1;'
check 'other cells keep their type' equal "$("$creto" get odd/typed | jq -cS .)" \
    "$(jq -cS . <<<'{"a":1.50,"b":"new","g":[1,{"h":null}]}')"
check 'and their spelling' contains "$("$creto" get odd/typed)" '"a":1.50'
check 'a missing row can be deleted' contains \
    "$("$creto" import edited.csv --prefix odd/ --delete-missing --yes)" 'deleted  "odd/plain"'

works "$creto" import clean.csv --prefix c/ --key-column code
before=$("$creto" get c/AX --json)
sed s/007/7/ clean.csv >lost.csv
check 'a lost zero is noticed' fails_with 2 "line 2: '007' would become '7'" \
    "$creto" import lost.csv --prefix c/ --key-column code
printf 'id,version\n1,1.2.9\n' >version.csv
works "$creto" import version.csv --prefix v/ --key-column id
sed -i s/1.2.9/1.2.10/ version.csv
check 'an edit that looks like a date is written' works "$creto" import version.csv --prefix v/ --key-column id
sleep 1.1 # a date has whole seconds
works "$creto" put pause x
check 'and can be accepted' works "$creto" import lost.csv --prefix c/ --key-column code --reformatted
then=$(date -u +%FT%TZ -d "@$(jq '.timestamp_ms / 1000 | floor' <<<"$before")")
for at in "$(jq .version <<<"$before")" "$then"; do
    check "a table as of $at" contains "$("$creto" list c/ --at "$at" --csv)" '"007"'
done
check 'a day before the genesis has nothing' equal "$("$creto" list --at 2020-02-29)" ''
check 'a day that does not exist' fails_with 2 'no day such as' "$creto" list --at 2021-02-29
check 'a day that has not ended' fails_with 0 'may still change' "$creto" get c/AX --at 2200-01-01

# ---- other accounts ----
works "$creto" key new other.key
works "$creto" put c/ZZ theirs --key other.key --register
check 'their record is named' fails_with 2 "line 2: the record 'c/ZZ' belongs to" \
    "$creto" import - --prefix c/ --key-column code <<<$'code\nZZ'
check 'and is not deleted' eval 'works "$creto" delete c/ --prefix --yes && equal "$(records c/)" "[\"ZZ\",\"theirs\"]"'
must 'a prefix is reserved' works "$creto" prefix set theirs/ other.key
check 'a rejection names its row' fails_with 1 "line 2: 'theirs/a' is rejected: reserved" \
    "$creto" import - <<<$'{"key":"mine","value":""}\n{"key":"theirs/a","value":""}'

# Their records become columns and cells of a list, which its owner imports again.
works "$creto" put shared/b '{"name":"mine"}'
comes_back() { # comes_back THEIR-VALUE [SED-PROGRAM]
    works "$creto" put shared/a "$1" --key other.key &&
        contains "$("$creto" list shared/ --csv | sed "${2:-}" | "$creto" import - 2>&1)" \
            '0 new, 0 changed, 0 deleted, 2 unchanged'
}
check 'the columns of an export do not make it one' comes_back "$("$creto" export --csv | head -n 1 |
    jq -Rc 'split(",") | map({(fromjson): ""}) | add + {op: "put", key: "shared/b", value: "theirs"}')"
check 'a cell is no header' comes_back '{"name":"\n_key;name;x;y\nshared/b;theirs;;\n"}' '1s/"//g'
check 'nor is a name' comes_back '{"x;_key;a;b;c;d":""}' '1s/"_key"/_key/'
check 'a long name does not make other rows too large' comes_back "{\"$(printf %08180d 0)\":\"\"}"
works "$creto" put shared/a '{"name":"b"}' --key other.key
check 'a cell does not move its row' fails_with 2 'another key than the key columns give' \
    "$creto" import - --prefix shared/ --key-column name < <("$creto" list shared/ --csv)
works "$creto" put number/1 0043
check 'a whole value keeps its zeros, too' fails_with 2 "'0043' would become '43'" \
    "$creto" import - < <("$creto" list number/ --csv | sed s/0043/43/)

works "$creto" put number/004 x
check 'and so does a key' fails_with 2 "its key is 'number/004' without its zeros" \
    "$creto" import - --prefix number/ --key-column code <<<$'code\n4'
check 'it is a failure if nothing below a prefix is yours' fails_with 1 'none of them is yours' \
    "$creto" delete --prefix number/ --key other.key
works "$creto" key new new.key
check 'a refusal is a failure' fails_with 1 'creto account register' "$creto" import odd.jsonl \
    --key new.key --prefix odd/plain

must 'an account gets a quota' works "$creto" organisation set other.key --transactions 100 --bytes 20000 --accounts 1
{ echo code,name; seq -f '%g,a name that makes the table larger than its quota' 300; } >quota.csv
"$creto" import quota.csv --prefix quota/ --key-column code --key other.key &>/dev/null &
check 'transactions shrink until a quota takes them' wait_until 10 eval '"$creto" get quota/1 &>/dev/null'
{ kill -KILL $!; wait $!; } 2>/dev/null

# ---- interruptions ----
{ echo code,name; seq -f '%g,a name' 20000; } >large.csv
has_rows() { [ -n "$("$creto" list large/ --limit 1)" ]; }
"$creto" import large.csv --prefix large/ --key-column code >/dev/null &
wait_until 30 has_rows
{ kill -KILL $!; wait $!; } 2>/dev/null
finish() { # code 5: on a busy machine the index of the node is behind
    until "$creto" import large.csv --prefix large/ --key-column code >/dev/null; do [ $? = 5 ] || return; done
}
finish &
check 'after a kill, two runs at once finish it' eval 'finish && wait $!'
check 'all rows are there' wait_until 30 eval '[ "$("$creto" list large/ | wc -l)" = 20000 ]'
check 'and each was written once' equal "$("$creto" export --csv | grep -c '"put","large/')" 20000

# The question holds the import between its comparison and its writes.
works "$creto" import - <<<$'{"key":"race/1","value":"a"}\n{"key":"race/2","value":"a"}\n{"key":"race/3","value":"a"}'
printf '{"key":"race/%d","value":"b"}\n' 1 2 >race.jsonl
overtake() { wait_until 30 grep -q 'Delete 1 record' race.txt && works "$creto" put race/1 newer >&2 && echo y; }
: >race.txt
overtake | "$creto" import race.jsonl --prefix race/ --delete-missing &>race.txt
check 'a record that changes meanwhile ends with code 7' equal $? 7
check 'and stays, while the rest is written' equal "$(records race/ | xargs)" '[1,newer] [2,b]'
