#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a clerk can read amounts, tables, changes and statements on the live page, and download them.
# Method: one node, whose clock (inject.c) is set to three days in turn. packages.sh must have built the package.
. "$(dirname "$0")/../e2e/lib.sh"
export NODES CRETO_NODE_SANDBOX=false INJECT_FOLDER=$home XDG_STATE_HOME=$home
NODES=$(url 0)
umask 077
cd "$home" || exit 1

as() { works "$creto" "${@:2}" --home . --key "$1.key"; }
set_clock() { echo $(($(date -ud "$1 12:00" +%s) - EPOCHSECONDS)) >clock-s; }
writes_on() {
    as client put today "$1" && [[ $(get 0 /v1/state/today | jq -r '.timestamp_ms / 1000 | todate') = $1* ]]
}
begin_day() { # a running node would follow the jump only after a minute
    localnet kill 0 && set_clock "$1" && LD_PRELOAD=$(inject_library) localnet restart 0 &&
        wait_until 20 writes_on "$1"
}
trade() { # trade STATUS AMOUNT: each third of 90 invoices gets this status, and the shop is paid
    seq 101 190 | awk -v status="$1" 'BEGIN { print "number,customer,total,status" }
        { print $1 ",Müller & Söhne," $1 ".50," (NR % 3 == 1 ? status : "open") }' >invoices.csv
    as shop import invoices.csv --prefix invoice/ --key-column number && as client transfer shop.key "$2" --once "=$1"
}

set_clock 2026-01-31
LD_PRELOAD=$(inject_library) must 'a node comes up' up 1 --set token_decimals=2
must 'with a trust file' works "$creto" trust new --home .
must 'and a shop' eval 'works "$creto" key new shop.key && as shop account register'
must 'the first day' trade open 10.50
must 'the second day' eval 'begin_day 2026-02-01 && trade disputed 1234.00 && as shop transfer client.key 0.05'
must 'the third day' eval 'begin_day 2026-02-02 && trade paid 7.00'
check 'the page' works timeout 200 node "$CRETO_ROOT/clients/js/test/live/clerk.js"
