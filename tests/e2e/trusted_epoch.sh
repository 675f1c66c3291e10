#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: old keys sign another history from the genesis on, and a node that has lost everything meets nothing
# else. With an epoch of the first history as its trusted one it signs nothing for the other, and refuses it; in the
# first it joins.
# Method: the folders of four validators are copied before anybody has signed. When the first network has made
# some epochs, three of the copies begin anew at the same addresses.
. "$(dirname "$0")/lib.sh"
in_epoch() { [ "$(field "$1" .epoch 2>/dev/null || echo 0)" -ge "$2" ] 2>/dev/null; }
certified() { [ "$(metric 0 creto_epoch_certified)" -ge 3 ] 2>/dev/null; }
load() { # load SECONDS: idle epochs are long
    "$creto" bench --api "$(urls 0 1 2)" --clients 2 --ops-per-tx 1 --op-bytes 64 --rate 60 --seconds "$1" \
        >/dev/null 2>&1 &
    started+=($!)
}
trust() { sed -i "s/^.*trusted_epoch = .*/trusted_epoch = $1/" "$home/node3/creto.conf"; }
forget() { rm -rf "$home"/node3/{data,keys/guard,keys/epoch}; }
start() { # start FOLDER
    "$creto" start --home "$home/$1" >>"$home/$1/node.log" 2>&1 &
    node=$!
    started+=($node)
}
ended_node() { ! kill -0 "$node" 2>/dev/null; }
ends_with() { # ends_with CODE
    wait_until 30 ended_node && wait "$node"
    equal $? "$1"
}
said() { tail -n 1 "$home/node3/node.log"; }
chain() { "$creto" epoch show --chain --api "$(url 0)" --out "$home/$1.json" 2>/dev/null; }
verify() { "$creto" epoch verify "$home/$1.json" --genesis "$home/genesis.json" "${@:2}" 2>&1; }

idle_ms=100
make_network 4 --epoch-rounds 80
must 'nobody has signed anything' equal "$(ls -d "$home"/node?/data 2>/dev/null)" ''
mkdir "$home/stolen"
cp -r "$home"/node[012] "$home/genesis.json" "$home/stolen"
must 'the first network comes up' up
load 12
must 'it goes over some ends' wait_until 20 in_epoch 0 4
must 'and has their certificates' wait_until 10 certified
must 'which it gives out' chain first
origin=$("$creto" epoch show 3 --api "$(url 0)" | awk '$1 == "origin" {print $2}')
other=$(tr 0-9a-f 1-9a-f0 <<<"$origin")

localnet kill 3
forget
trust "3:$origin"
check 'a lost node that trusts epoch 3 joins' localnet restart 3
check 'and has found it there' grep -q 'event=epoch-trusted number=3' "$home/node3/node.log"
check 'it signs' eval 'put 3 joined yes --wait final >/dev/null'
localnet kill 3
trust "3:$other"
start node3
check 'another origin is refused also behind that epoch' ends_with 8
check 'with both origins' contains "$(said)" "began here from $origin, and node.trusted_epoch says $other"
trust "3:${origin:1}"
text=$("$creto" config check --home "$home/node3" 2>&1)
check 'one that is cut is none' equal $? 2
check 'and it says where to get one' contains "$text" "creto epoch show"

for n in 0 1 2; do localnet kill $n; done
for n in 0 1 2; do
    "$creto" guard adopt --home "$home/stolen/node$n" >/dev/null
    start "stolen/node$n"
done
check 'old keys begin another history' wait_until 20 reached 0 5
forget
trust "3:$origin"
start node3
check 'the lost node is given it' wait_until 20 reached 3 5
check 'and follows' wait_until 20 reached 3 $(($(commit_of 0) + 10)) # long enough to sign, if it would
check 'it says why it is not ready' contains "$(curl --silent "$(url 3)/readyz")" 'has not come to node.trusted_epoch'
check 'it takes no transactions' eval '! put 3 no yes --timeout 1 >/dev/null 2>&1'
load 30
check 'in epoch 3 it ends' ends_with 8
check 'and says what was trusted' contains "$(said)" "and node.trusted_epoch says $origin"
guard=$("$creto" guard show --home "$home/node3" --json | jq -c '[.round, .lost]')
check 'it has signed no vertex' equal "$guard" '[0,true]'
check 'and no end of an epoch' eval '[ ! -e "$home/node3/keys/epoch" ]'
start node3
check 'a restart changes nothing' ends_with 8

check 'the other history has certificates, too' eval 'wait_until 10 certified && chain second'
check 'to the genesis both are true' eval 'verify first >/dev/null && verify second >/dev/null'
check 'to who trusts epoch 3 the first one is' eval 'verify first --trusted "3:$origin" >/dev/null'
false_origin=$(printf %064d 1)
check 'a false epoch counts before a true one' fails_with 4 'another history' \
    verify first --trusted "2:$false_origin" --trusted "3:$origin"
check 'and after it' fails_with 4 'another history' verify first --trusted "3:$origin" --trusted "2:$false_origin"
text=$(verify second --trusted "3:$origin")
check 'the second one is not' equal $? 4
check 'and it says so' contains "$text" 'this is another history'
trust ''
start node3
check 'who trusts nobody follows it' wait_until 20 in_epoch 3 4
