#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: an import changes only what its user has meant to change (docs/reference/tables.md#saved-tables).
# Method: one validator, and sed as the spreadsheet. spreadsheet.sh has a real one, and pruned.sh a node that prunes.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
must 'a node comes up' up 1
export CRETO_API=$(url 0) CRETO_KEY=client.key XDG_DATA_HOME=$home/data
PATH=$CRETO_BIN_DIR:$PATH
seal=()
write() { works creto put "$p$1" "$2" "${seal[@]}"; }
holds() { equal "$(creto get "$p$1" "${seal[@]}")" "$2"; }
has_keys() { equal "$(creto list "$p" | cut -d '"' -f 2 | sed "s|$p||" | xargs)" "$1"; }
save() { creto list "$p" --for-edit "${seal[@]}" "$@" >saved.csv; }
import() { creto import - --prefix "$p" "${seal[@]}" "$@"; }
merge() { sed "$1" saved.csv | import --delete-missing --yes "${@:2}"; } # merge SED-PROGRAM [OPTION...]
begin() { # begin PREFIX: saves three new records
    p=$1
    printf '{"key":"%s","value":{"name":"%s","total":10,"paid":false}}\n' "${p}1" A "${p}2" B "${p}3" C | works import
    save
}
rename='s/"A"/"Z"/' drop='/"C"/d'

merges() { # merges PREFIX
    begin "$1"
    write 1 '{"name":"A","total":10,"paid":true}'
    write 2 changed
    write 4 new
    check "$p: the dry run shows the cell" fails_with 0 '"name": "A" -> "Z"' merge "$rename" --dry-run
    check 'edits are merged' fails_with 0 '0 new, 1 changed, 1 deleted' merge "$rename; $drop"
    check 'cell by cell' holds 1 '{"name":"Z","total":10,"paid":true}'
    check 'other changes stay' eval 'holds 2 changed && has_keys "1 2 4"'
    check 'a second import does nothing' fails_with 0 '0 new, 0 changed, 0 deleted' merge "$rename; $drop"
    write 1 '{"name":"A","total":10,"paid":false}'
    check 'nor does it repeat an edit that was undone' fails_with 7 'saved "A", table "Z", ledger "A"' merge "$rename"
    check 'a changed record is not deleted' fails_with 7 '-> "changed"' merge '/"B"/d'
}
merges plain/
export CRETO_TRUST=trust.json CRETO_IDENTITY=reader.age
must 'a collection begins' eval 'works creto trust new --genesis genesis.json && works creto seal key reader.age &&
    works creto seal new deals --reader client.key --out deals.json'
seal=(--seal deals.json)
merges deals/t/
works creto put deals/t/1 x --unguarded
check 'a conflict says why a value does not open' fails_with 7 '"deals/t/1"  unreadable' merge "$rename"
seal=()
check 'its table is not published under other keys' fails_with 2 'add --seal' creto import <(sed s,deals/,x/, saved.csv)
for option in --no-header '--first-line 2'; do
    check "nor by $option" fails_with 2 'saved for editing' creto import saved.csv --prefix x/ --make-key row $option
done

# ---- sealed values in a plain list ----
undo() { eval "$(sed -n 's/FILE/deals.json/g; s/.*have the history: //p' said)"; }
is_kept_secret() { fails_with 2 'plain text of a sealed record' creto import - "$@"; }
seal=(--seal deals.json)
begin deals/u/
write 4 yes
creto list $p --json "${seal[@]}" >open.jsonl
check 'opened JSON is not published' is_kept_secret < <(sed s,deals/,j/, open.jsonl)
check 'nor if it is unproven' is_kept_secret < <(creto list $p --json --unproven "${seal[@]}" | sed s,deals/,j/n,)
check 'nor as whole objects' is_kept_secret --prefix k/ --key-column key <open.jsonl
creto list $p --csv "${seal[@]}" >open.csv 2>said
if [ "${E2E_PROTOCOL:-}" = 3 ]; then
    check 'opened CSV comes with a warning' contains "$(<said)" 'can publish them'
else
    check 'nor is opened CSV' is_kept_secret < <(sed s,deals/,j/, open.csv)
fi
check 'no node has got it' equal "$(creto export | grep -cE '"key": ?"[jk]/')" 0
check 'it can be sealed again' works creto import <(sed s,/u/,/v/, open.csv) "${seal[@]}"
check 'or published on purpose' works creto import <(sed s,deals/,g/, open.jsonl) --unguarded
works creto put ${p}5 unreadable --unguarded
head -n 2 open.csv | import --delete-missing --yes &>said
check 'deleted sealed records come back' eval 'fails_with 0 "3 new" undo && holds 4 yes'
check 'but no value is invented' fails_with 2 'could not be read' \
    import --only-new <<<'{"key":"deals/u/6","pruned":true}'
seal=()
unset CRETO_TRUST CRETO_IDENTITY

# ---- conflicts ----
begin both/
write 1 '{"name":"\u001b[2J","total":10,"paid":false}'
check 'a conflict is shown as text' fails_with 7 'table "Z", ledger "\u001B[2J"' merge "$rename; $drop"
check 'and nothing is signed' has_keys '1 2 3'
check 'the ledger can win' fails_with 0 '0 changed, 1 deleted' merge "$rename; $drop" --prefer ledger
check 'or the table' fails_with 0 '1 changed' merge "$rename" --prefer table
check 'a deleted record does not come back' fails_with 7 'deleted in the ledger' merge 's/"C"/D/'
check 'a row after the end is new' works merge '$a both/5,7,7,TRUE,'
check 'and has the types of its columns' holds 5 '{"name":"7","total":7,"paid":true}'
works creto delete both/5
check 'once deleted, it stays so' fails_with 7 'deleted in the ledger' merge '$a both/5,7,7,TRUE,'

# ---- slips ----
begin slip/
check 'a table that is cut' fails_with 2 'may be incomplete' merge 3q
check 'a header that is sorted down' fails_with 2 'above the header' merge '1{h;d};2G'
check 'a damaged last column' fails_with 2 'Replace all' merge '2s/,"_/,"_AAAA/'
check 'a wider prefix' fails_with 2 'another prefix' creto import saved.csv --prefix sl --delete-missing --yes
check 'text for a number' fails_with 2 'line 4: the column total needs a number' merge "$rename; 4s/\"10\"/ten/"
check 'a deleted column changes nothing' fails_with 0 '3 unchanged' merge 's/,[^,]*//'
check 'another letter case' fails_with 2 "'Name=name'" merge 1s/name/Name/
check 'also in an update' fails_with 2 "'Total=total'" import --keep-members <<<$'_key,Total\nslip/1,11'
check 'decimal commas and a note' fails_with 2 --delimiter import --make-key row <<<$'a;1,50\nb;2,50\nwell, a note'
check 'none of these has written' eval 'holds 1 "{\"name\":\"A\",\"total\":10,\"paid\":false}" && has_keys "1 2 3"'
save --limit 1
check 'a filtered table' fails_with 2 'with a filter' merge ''
write 1 '{"from":"2026-03-04","to":"2026-05-20"}'
save
check 'a swapped day is no other spelling' fails_with 2 'day first' merge 's|2026-03-04|4/3/26|; s|2026-05-20|5/20/26|'
write 1 '{"litres":"2480.125","street":"a\r\nb"}'
save
check 'a point that was read as thousands' fails_with 2 "line 2: '2480.125' would become '2480125' in" \
    merge 's/"2480.125"/2480125/'
check 'also in a plain table' fails_with 2 "would become '2480125'" import <<<$'_key,litres\nslip/1,2480125'
check 'CR LF is readable' contains "$(<saved.csv)" $'"a\nb"'
check 'and outlasts an edit of its row' eval \
    'works merge s/2480.125/7/ && holds 1 "{\"litres\":\"7\",\"street\":\"a\\r\\nb\"}"'

# ---- a record that a stranger has written ----
p=given/
must 'it is given' eval 'works creto key new eve.key && works creto account register --key eve.key &&
    works creto put given/1 "{\"name\":\"A\",\"total\":900}" --key eve.key &&
    works creto record give given/1 client.key --key eve.key'
check 'a table names its writer' fails_with 0 "rows: 1 by $(creto key show eve.key --json | jq -r .account)" save
check 'unless it has that column' equal "$(save --with-writer 2>&1)" ''
check 'an edit does not make it our own' fails_with 2 --adopt merge "$rename" --prefer table
check 'nor does an update' fails_with 2 --adopt import --keep-members <<<$'_key,paid\ngiven/1,no'
check 'unless that is meant' fails_with 0 '1 changed' merge "$rename" --adopt

# ---- a part of a plain list ----
begin "it's/"
works creto put "${p}4" theirs --key eve.key
part() { creto list "$p" "$@" | import --delete-missing --yes; }
check 'a table of two writers names both' fails_with 0 ', 1 by ' creto list "$p" --csv
for filter in '--limit 1' '--owner eve.key' '--writer eve.key'; do
    check "JSON of $filter deletes nothing" fails_with 2 'with a filter' part --json $filter
    part --csv $filter &>said
    check 'its CSV is warned of' contains "$(<said)" 'of your 3 records'
    check 'and can be undone' eval 'works undo && equal "$(creto list "$p" | wc -l)" 4'
done
check 'a filter that hides nothing is harmless' works part --json --writer client.key
creto list "$p" --json --owner client.key --limit 9 | head -n 1 | import --delete-missing --yes &>said
check 'a list that is cut is warned of' contains "$(<said)" 'deletes 2 of your 3 records'
write 1 later
check 'its records come back' eval 'works undo && holds 3 "{\"name\":\"C\",\"total\":10,\"paid\":false}"'
check 'and later changes stay' holds 1 later

# ---- files that do not know their commit ----
begin other/
check 'the writer is named' fails_with 0 'replaces or deletes: 1, written by ' \
    import <<<$'_key,name,total,paid\nother/1,A,11,TRUE'
check 'types stay' holds 1 '{"name":"A","total":11,"paid":true}'
check 'or the row is refused' fails_with 2 --retype import <<<$'_key,paid\nother/1,soon'
works import --key-column id --column paid --keep-members --retype <<<$'id,name,paid\n1,X,soon'
works import --keep-members <<<'{"key":"other/1","value":{"total":12}}'
check 'other members can stay' holds 1 '{"name":"A","total":12,"paid":"soon"}'
printf '_key,total\nother/1,13\n' >fewer.csv
check 'a terminal is asked before they go' fails_with 1 'Remove these members?' \
    script -qec 'creto import fewer.csv' /dev/null <<<n
check 'a script is told' fails_with 0 "lose the member 'name': 1" import <fewer.csv

# ---- lists that fail or are killed ----
p=long/
{ echo id,text; seq -f "%g,$(printf %0200d 0)" 1100; } | works import --key-column id
mkfifo pipe
interrupt() { # interrupt HOW OPTION...: while the first page waits for its reader
    creto list long/ "${@:2}" >pipe 2>/dev/null &
    { dd bs=1 count=1 status=none; eval "$1"; cat; } <pipe >part
    wait $!
} 2>/dev/null
for form in --json --csv --for-edit; do
    interrupt 'kill -KILL $!' $form
    check "a killed list $form is refused" fails_with 2 line import --delete-missing --yes <part
done
for form in --json --csv; do
    creto export $form --to 999999999 >part 2>/dev/null
    check "a failed export $form says so" contains "$(tail -n 1 part)" 'this list is incomplete'
    check 'and is refused' fails_with 2 line import --delete-missing --yes <part
done

# ---- a recovery brings back a record that the table never had ----
begin era/
must 'a backup is made' works creto backup new backup --home node0
works creto delete era/2
write 1 '{"name":"A","total":99,"paid":false}'
save
interrupt 'localnet down' --json
rm -r node0/data
for step in 'backup restore backup' 'recover '{new,sign,apply}' m.json'; do
    must "$step" works creto $step --home node0
done
must 'the chain goes on' eval 'start_network 1 && wait_until 30 creto list era/ &>/dev/null'
check 'a list that has lost its node is refused' fails_with 2 'the list has failed' \
    creto import part --prefix long/ --delete-missing --yes
check 'an edit outlasts the recovery' works merge "$rename"
check 'an abandoned change does not' holds 1 '{"name":"Z","total":10,"paid":false}'
works creto delete era/3
check 'versions do not decide a deletion' fails_with 7 'may never have had it' merge "$drop"
check 'whichever side wins' eval 'works merge "$drop" --prefer table && has_keys "1 2"'
