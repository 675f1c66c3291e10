#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a table loads as it comes if its meaning is clear. Otherwise the message names an option, with which it loads.
# Method: one validator. Each table goes below a new prefix. Records are compared without it, and without quotes.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
must 'a node comes up' up 1
export CRETO_API=$(url 0) CRETO_KEY=client.key XDG_DATA_HOME=$home/data
table() { # table WHAT TEXT [OPTION...]
    what=$1 prefix=t$SRANDOM/ options=("${@:3}")
    printf %b "$2" >file
}
import() { "$creto" import file --prefix "$prefix" "${options[@]}"; }
records() {
    "$creto" list "$prefix" --json | jq -r '.key + " " + .value' |
        sed -E "s|^$prefix||; s/\"//g; s/[0-9a-f]{32}/HASH/" | LC_ALL=C sort | paste -sd ' '
}
has_loaded() { works import && equal "$(records)" "$1"; }
gives() { check "$what: loads" has_loaded "$1"; }
says() { check "$what: says $1" fails_with 2 "$1" import; }
needs() { says "$1" && options+=("$@"); }
id=(--key-column id)

# ---- names ----
table 'the index of pandas' ',id,a\n0,R,x\n' "${id[@]}"
gives 'R {column1:0,id:R,a:x}'
table 'that index as the key' ',a\n0,x\n' --key-column column1
gives '0 {column1:0,a:x}'
table 'an unnamed last column' 'id,a,\nR,x,y\nS,x,\n' "${id[@]}"
gives 'R {id:R,a:x,column3:y} S {id:S,a:x}'
table 'repeated names' 'id;a;a;a_2\nR;1;2;3\n' "${id[@]}"
gives 'R {id:R,a:1,a_3:2,a_2:3}'
table 'another letter case' 'ID,Language\nde,German\nid,Indonesian\n' "${id[@]}" --value-column language
gives 'de German id Indonesian'
table 'beyond ASCII' 'SCHLÜSSEL,a\nR,x\n' --key-column schlüssel --column a
gives 'R {a:x}'
table 'two names that are alike' 'ID,Id\n1,2\n' "${id[@]}"
says "has the columns 'ID', 'Id'"
table 'chosen columns' 'id,Name,salary,zip\nR,x,9,007\n' "${id[@]}" --column zip=code --column name
gives 'R {code:007,name:x}'
table 'chosen members' '# a comment\n{"ID":1,"a":1.50,"salary":9}\n{"ID":2}\n' "${id[@]}" --column a=b
gives '1 {b:1.50} 2 {}'
options+=(--column typo)
says 'no object has the member of --column typo'
table 'chosen members of whole values' '{"key":"k","value":{"a":1,"salary":9}}' --column a
says 'needs --key-column'
table 'a note beside a list' '_key,a,\nk,x,private\n'
says 'column 3 has text, but no name'

# ---- rows of other lengths ----
table 'omitted last cells' 'id,a,b\nR,1\nS,1,2\n' "${id[@]}"
gives 'R {id:R,a:1,b:} S {id:S,a:1,b:2}'
table 'a row that a line end has broken' 'id,a,b\nR,two\nlines,1\nS,1,2\n' "${id[@]}"
says 'line 2: it has 2 cells'
table 'a file that is cut off' 'id,a,b\nR,1\nS,1,2\nT,1' "${id[@]}"
says 'line 4: it has 2 cells'
table 'a cell that is missing somewhere' 'id,a,b\nR,1\nS,1,\n' "${id[@]}"
says 'line 2: it has 2 cells'
table 'a short row of a list' '_key,a,b\nk,1\n' --ragged
says 'line 2: it has 2 cells'
table 'a footer' 'id,a,b\nR,1,2\n\nBalance,9\n' "${id[@]}"
needs --footer 1
gives 'R {id:R,a:1,b:2}'
table 'a further cell' 'id,a,\nR,1,50,\nS\n' "${id[@]}"
says 'quotation marks'
needs --ragged
gives 'R {id:R,a:1,column3:50} S {id:S,a:}'
names='name\nSmith, Jones\nAcme\nZeta\n'
table 'one column with a comma' "$names" --key-column name --value-column name
needs --delimiter tab
gives 'Acme Acme Smith, Jones Smith, Jones Zeta Zeta'
table 'that column without a key' "$names" --make-key row
says 'above it. If the table has only one column, add --delimiter tab'
table 'that column without its header' "${names#name\\n}" --make-key row --no-header
needs --delimiter tab
gives '00000001 {column1:Smith, Jones} 00000002 {column1:Acme} 00000003 {column1:Zeta}'
table 'a note at the end' 'id,a,b\nR,1,2\nNote:,,\n' "${id[@]}"
check "$what: is shown" fails_with 0 "line 3, begins with 'Note:'" import
table 'totals without a key' 'text,sum\ntea,1\nTransactions Total,1\n' --make-key row
check "$what: are shown" fails_with 0 "begins with 'Transactions Total'" import

# ---- no header, and no key ----
table 'no header' '2026-01-02;Rent;-9,50\n' --key-column column1
needs --delimiter ';'
needs --no-header
gives '2026-01-02 {column1:2026-01-02,column2:Rent,column3:-9,50}'
table 'years as names' 'land,2025\nAX,1\n' --make-key row
needs --first-line 1
gives '00000001 {land:AX,2025:1}'
table 'a statement' 'Account;7\nday;text;sum\nMo;tea;1,5\nMo;tea;1,5\nMo;tea;1,5\n' --column text
needs --make-key content
needs --first-line 2
gives 'HASH {text:tea} HASH-2 {text:tea} HASH-3 {text:tea}'
sed -i '2a Su;cake;3' file
check 'one that overlaps it adds only what is new' contains "$(import)" '1 new, 0 changed, 0 deleted, 3 unchanged'
table 'a day with two rows' 'id,a\nMo,x\nMo,y\n' "${id[@]}"
needs --make-key content
gives 'Mo/HASH {id:Mo,a:x} Mo/HASH {id:Mo,a:y}'
export CRETO_CONTEXT=network.json
must 'a reader has a key' works "$creto" seal key reader.age
must 'a collection is made' works "$creto" seal new deals --reader client.key --out deals.json
options+=(--seal deals.json --identity reader.age)
says 'use --make-key row'

# ---- the true cause ----
table 'a long title' "$(seq 30)\nid,a\nR,x\n" "${id[@]}"
says '--first-line 31'
options+=(--first-line 31)
gives 'R {id:R,a:x}'
table 'UTF-8 under another name' 'id\nMüller\n' "${id[@]}" --encoding windows-1252
says 'leave out --encoding'
table 'a wide table' "id,$(seq -s , 1100)\n" "${id[@]}"
says 'more than 1024 cells'
table 'a packed file' '' "${id[@]}"
gzip <<<$'id\nR' >file
says 'gzip -dc'
