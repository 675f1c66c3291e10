#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: five organisations found a chain, vote a sixth in and pay, with no edited file and no use of a node's key.
# Method: the commands that `creto init` names as the next steps. An epoch is 30 rounds.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
export XDG_DATA_HOME=$home/data

prepare() { # prepare N [OPTION...]: the validator and the key of its owner
    "$creto" init --home "node$1" --name "bank$1" --address "127.0.0.1:$((p2p_port + $1))" \
        --api-listen "127.0.0.1:$((api_port + $1))" "${@:2}" >init.txt 2>&1 &&
        "$creto" key new "$1.key" >/dev/null && "$creto" key show "$1.key" --json >"$1.json"
}
start_node() {
    "$creto" start --home "node$1" >>"node$1/node.log" 2>&1 &
    started+=($!)
}
by() { "$creto" "${@:2}" --key "$1.key" --home "node$1"; } # by N COMMAND...
found() { # found FILE OPTION...
    "$creto" genesis new "$1" --chain trade --profile lan --epoch-rounds 30 --validator=node{0..4}/validator.json \
        --set idle_delay_us=20ms,token_decimals=2 "${@:2}"
}
id_of() { jq -r '.id // .account' "$1.json"; }
sixth() { get 0 /v1/validators | jq -r '.validators[5] | "\(.stake) \(.owner)"'; }

# ---- the genesis ----
for n in 0 1 2 3 4; do must "bank$n makes its keys" prepare $n; done
check 'init warns of an address of this machine alone' contains "$(<init.txt)" 'no other machine can reach'
check 'and of one that cannot be dialled' fails_with 0 'not to dial' "$creto" init --home any --address 0.0.0.0:7000
check 'but not of a name' equal "$("$creto" init --home named --address a.example:7000 2>&1 >/dev/null)" ''
"$creto" group id --threshold 2 --member 3.json --member 4.json --json >pair.json
check 'a validator without an owner is named' fails_with 0 '--owner bank1=FILE' found 1.txt --owner bank0=0.json
check 'so is an owner that can stop the chain' fails_with 0 'can stop the chain' found 2.txt --owner=bank{0,1}=0.key
check 'and one that cannot pay for a vote' fails_with 0 'cannot pay' \
    found 3.txt --owner bank0=0.json --set economy=1,fee_transaction=1
check 'and a time in the future' fails_with 0 'in the future' found 4.txt --timestamp-ms $(($(date +%s) + 3600))000
check 'which genesis show repeats' fails_with 0 'in the future' "$creto" genesis show 4.txt
check 'a long idle delay has a warning' fails_with 0 'for outdated' \
    "$creto" genesis new slow.txt --chain slow --validator node0/validator.json --set idle_delay_us=23s
check 'and genesis show repeats it' fails_with 0 'for outdated' "$creto" genesis show slow.txt
check 'an owner needs its validator' fails_with 2 "has the name 'bank'" found no.txt --owner bank=0.json
check 'and so is the reader of that genesis' fails_with 0 'can stop the chain' "$creto" genesis show 2.txt
check 'a balance without decimals is shown' fails_with 0 'the balance is 10.00' found 6.txt --account 0.json=1000
check 'a folder is told how to join' fails_with 7 '[p2p]' "$creto" init --home node0 --genesis 1.txt
check 'a validator has one owner' fails_with 2 twice found no.txt --owner=bank0={0,1}.json
check 'a group must be in the genesis' fails_with 2 '--group' found no.txt --owner bank0=pair.json
check 'then it can own' works found 5.txt --owner bank0=pair.json --group pair.json --account={3,4}.json=0
check 'and its members are shown' contains "$("$creto" genesis show 5.txt)" "member  $(id_of 3)  weight 1"
check 'an amount has the decimals of the chain' fails_with 2 'the 2 decimals' found no.txt --account 0.json=1.5
must 'they write the genesis' works found genesis.json --account 0.json=100.00 \
    --owner={bank0=0,bank1=1,bank2=2,bank3=3,bank4=4}.json
shown=$("$creto" genesis show genesis.json)
check 'it shows the owners' contains "$shown" "$(id_of 0)  100.00  (owner of bank0)"
check 'and the keys as their folder does' contains "$shown" \
    "transport  $("$creto" key list --home node2 --json | jq -r .transport.account)"
for n in 0 1 2 3 4; do cp genesis.json "node$n/" && start_node $n; done
for n in 0 1 2 3 4; do must "node $n is ready" wait_until 60 is_ready $n; done

# ---- the sixth organisation ----
must 'it makes its keys' prepare 5 --genesis genesis.json
start_node 5
must 'it registers its owner' works "$creto" account register --key 5.key --api "$(url 0)"
proposal=$(by 0 validator add node5/validator.json --owner 5.json --json | jq -r .proposal.id)
check 'the key of a node has no vote' fails_with 1 not-member \
    "$creto" proposal approve "$proposal" --key node1/keys/consensus.key --register --home node1
for n in 1 2 3; do must "the owner of bank$n approves" works by $n proposal approve "$proposal"; done
check 'the sixth has votes and its owner' wait_until 60 eval '[ "$(sixth)" = "1 $(id_of 5)" ]'
must 'its node is ready' wait_until 60 is_ready 5
check 'its owner can propose' equal \
    "$(by 5 settings set quota_window_ms=2s --json | jq -r '.proposal | "\(.weight) of \(.threshold)"')" '1 of 5'
kill "${started[4]}"
must 'a payment is final although the quorum needs the sixth' works by 0 transfer 5.json 10.50
check 'it has arrived' equal "$(get 0 "/v1/accounts/$(id_of 5)" | jq .balance)" 1050
