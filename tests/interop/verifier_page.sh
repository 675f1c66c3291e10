#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: creto-verify.html makes the trust file of the command, and judges receipts as creto-verify does.
# Method: a lone validator runs a chain of each genesis format, and exports certificates. The last chain has a new
# member, a rotation and two recoveries. Chromium starts when no node runs. packages.sh installs the tools of npm.
. "$(dirname "$0")/../e2e/lib.sh"
cd "$home" || exit 1
export CRETO_API=$(url 0) CRETO_KEY=client.key XDG_DATA_HOME=$home/share XDG_STATE_HOME=$home/state
idle_ms=5 trusted=
run() { works "$creto" "$@"; }
start() { "${1:-$creto}" start --home node0 2>>node0/node.log & started[0]=$! && wait_until 60 is_ready 0; }
stop() { kill "${started[0]}" && wait "${started[0]}"; unset 'started[0]'; }
certifies() { wait_until 60 eval "get 0 /v1/epochs/$(($(field 0 .epoch) + 2)) >/dev/null"; }
has_receipts() { get 0 /tlog/checkpoint >/dev/null; }
change_stake() { run validator stake node0 7 && certifies; }
found() { # found PROTOCOL FILTER: a new chain, whose genesis has passed this filter
    rm -rf node0 genesis.json localnet.json network.json client.key
    make_network 1 --protocol "$1" --epoch-rounds 8 --set round_delay_us=1000
    jq -cS "$2" genesis.json >changed.json && mv changed.json genesis.json
}
make_trust() { "$creto" trust new --genesis genesis.json "$@"; }
save() { # save NAME: a folder with all that an auditor gets, and the command's trust file
    local to=exports/$1
    mkdir -p "$to" && cp genesis.json "$to" && printf %s "$trusted" >"$to/trusted" && wait_until 60 has_receipts &&
        works make_trust --out "$to/trust.json" --certificates "$to/certificates.json" ${trusted:+--trusted $trusted} &&
        wait_until 10 run put export "$1" --receipt "$to/receipt" # the history can lag behind such short epochs
}
recover() { # recover MANIFEST [OPTION...]
    run recover new "$@" --home node0 && run recover sign "$@" --home node0 && run recover apply "$1" --home node0 &&
        trusted+=${trusted:+,}$("$creto" recover show "$1" --home node0 --json | jq -r '"\(.epoch):\(.origin)"') &&
        start && certifies
}
write_receipts() {
    local seal=(--seal deals.json --trust exports/format-3/trust.json)
    mkdir receipts && run put '<img src=x>' $'</code>\xe2\x80\xae\n\e[2J' --receipt receipts/nasty --dated &&
        run proof get '<img src=x>' --receipt receipts/record &&
        jq -nc '[range(6) | {op: "put", key: "large/\(.)", value: ("x" * 8000)}]' >large.json &&
        run tx submit large.json --receipt receipts/large && run proof get large/1 --receipt receipts/part &&
        run seal key reader.age && run seal new deals --reader client.key --out deals.json "${seal[@]:2}" &&
        run put deals/17 'price 41.50' "${seal[@]}" &&
        run seal disclose deals/17 "${seal[@]}" --identity reader.age --out receipts/deal &&
        run seal disclose deals/17 "${seal[@]}" --identity reader.age --out receipts/unproven --unproven
}

found 1 .
must 'a stake changes in protocol 1' eval 'start && change_stake && stop'
CRETO_NODE_ACCEPT_PROTOCOL=2 must 'then the chain gets receipts' \
    eval 'start && wait_until 60 has_receipts && certifies && save format-1 && stop'

found 2 '.format = 2 | .protocol = 1003 | .parameters |= with_entries(select(.key | test("^open_|^fast_|_ms$") | not)) +
    {epoch_ms: 0, jail_epochs: 1, quota_window: 65536, proposal_ttl_max: 80000, half_life: 2000, unbonding_epochs: 504}'
BYZ_STRATEGY=honest BYZ_PROTOCOL=0 must 'a stake changes in the draft' eval 'start "$creto-byz" && change_stake && stop'
must 'then the chain gets receipts' eval 'start && save format-2 && stop'

found 2 '.format = 4 | .validators[0].owner = .operator | .parameters.epoch_rounds = 100000'
must 'a chain with an owner is in its first epoch' eval 'start && save format-4 && stop'

found 3 .
must 'the last chain has receipts of all kinds' eval 'start && save format-3 && write_receipts'
check 'an export replaces no file' fails_with 7 exists make_trust --certificates genesis.json
check 'and needs a free name for the trust file' fails_with 7 exists make_trust --certificates c.json --out genesis.json
check 'it does not take --since' fails_with 2 --trusted make_trust --certificates c.json --since 2
check 'these have written nothing' test ! -e c.json -a ! -e trust.json
make_newcomer 1 2>/dev/null
must 'a member joins' eval 'change_stake && run validator add node1/validator.json && certifies'
must 'the key is replaced' eval 'run validator rotate --home node0 --key node0/keys/consensus.key --register &&
    wait_until 60 grep -q event=keys-rotated node0/node.log && certifies'
must 'that is exported' save rotated
trusted=$(get 0 /v1/epochs/latest | jq -r '"\(.epoch):\(.origin)"') must 'also from a trusted epoch on' save trusted
must 'a write follows the last backup' eval 'run backup new backup --home node0 && run put a b --receipt lost && stop'
must 'a recovery abandons it' eval 'mv node0/data aside && run backup restore backup --home node0 && recover first.json'
must 'that is exported' eval 'save recovered && stop'
must 'and so is a recovery that skips a number' eval 'recover second.json --number 3 && save skipped && stop'

check 'the page' works timeout 600 node "$CRETO_ROOT/clients/js/test/verifier/page.js"
