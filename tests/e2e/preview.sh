#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: scripts that were written for the preview work. One stakes on a network of `--protocol draft`. Another one
# waits until a node shows a change of the rules, and uses the new rules at once.
# Method: networks of one validator. The second script does not pause between its requests.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
export XDG_DATA_HOME=$home/data
at() { "$creto" "$@" --home "$home"; }
await() { # await PATH PATTERN
    local deadline=$((SECONDS + 30))
    until [[ $(fetch_from 0 "$1") =~ $2 ]]; do [ $SECONDS -lt $deadline ] || return; done
}
await_setting() { await /v1/settings "^\{[^{]*\"settings\":\{[^}]*\"$1\":$2[,}]"; }
open_joining() { # open_joining OPTION...: of a new genesis
    rm -f new.json
    "$creto" genesis new new.json --chain new --validator node0/validator.json "$@" &>/dev/null &&
        jq .parameters.open_joining new.json
}
# The command would send it again after a refusal that is not definite.
result_of() { # result_of VALID_UNTIL OPERATION
    "$creto" tx build - --genesis genesis.json --account client.key --valid-until "$1" <<<"$2" >tx.json &&
        works "$creto" tx sign tx.json --genesis genesis.json --key client.key --yes &&
        curl --silent --fail --retry 5 --header 'Prefer: wait=10' --json @tx.json "$(url 0)/v1/transactions" |
        jq -r .result
}

idle_ms=20
must 'a network of the preview comes up' up 1 --protocol draft --epoch-rounds 8
must 'the economy starts, with a warning of the open seats' fails_with 0 'also set committee_max=21' \
    at settings set economy=1 vote_value=100000 min_stake=50000 emission=10000
must 'with the next epoch' await_setting economy 1
make_newcomer 1 2>/dev/null
works "$creto" key new owner.key && works at account register --key owner.key && works at transfer owner.key 60000
check 'a validator joins without an invitation' \
    works "$creto" validator join node1/validator.json --amount 60000 --key owner.key --api "$(url 0)"
CRETO_API=$(url 9) check 'the folder of the network names its nodes' \
    works at validator profile node1 --owner client.key --key owner.key
check 'admission excludes that' fails_with 2 'needs admission=0' at settings set admission=1 open_joining=1
check 'and alone ends it' fails_with 0 'also sets open_joining=0' at settings set admission=1
check 'from the next epoch on' await_setting open_joining 0
check 'a genesis of the preview is open, too' equal "$(open_joining --protocol draft)" 1
check 'but not with admission' equal "$(open_joining --protocol draft --set admission=1)" 0
check 'or against the will of its founders' equal "$(open_joining --protocol draft --set open_joining=0)" 0
check 'or by default' equal "$(open_joining)" 0

localnet down && rm -r node? genesis.json localnet.json client.key
echo 5000 >free-mib # with so little space the node puts off writing its history
must 'a network of protocol 1 comes up' up 1 --protocol 1 --epoch-rounds 100 --set tx_ttl_max=10000
unproven=$(put 0 unproven 1 | jq -r .id)
localnet down
LD_PRELOAD=$(inject_library) INJECT_FOLDER=$home CRETO_NODE_ACCEPT_PROTOCOL=2 must 'it starts again' start_network 1
must 'it shows protocol 2' await /v1/protocol '^\{[^{]*"protocol":2[,}]'
check 'and takes its operations' equal "$(result_of 9000 '{"op":"check","key":"a","absent":true}')" ok
check 'and gives receipts' works at put a 1 --receipt a.r
early=$(put 0 early 1 | jq -r .id)
must 'transactions shall live longer' works at settings set tx_ttl_max=60000
must 'it shows that' await_setting tx_ttl_max 60000
check 'and takes such a transaction' equal "$(result_of 50000 '{"op":"put","key":"b","value":"1"}')" ok
check 'the epoch before still has receipts' works at tx receipt "$early" --out early.r
check 'but protocol 1 has none' \
    equal "$(curl --silent "$(url 0)/v1/transactions/$unproven/receipt" | jq '.type | endswith("no-proof")')" true
