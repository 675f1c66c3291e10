#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: a command that sets up a validator can be repeated after it was interrupted, and hides nothing that is left.
# Method: a folder in the place of a file stops the first attempt; or its remains are put there by hand.
. "$(dirname "$0")/lib.sh"
cd "$home" || exit 1
init() { "$creto" init --name a --address "127.0.0.1:$p2p_port" --api-listen "127.0.0.1:$api_port" --home "$@"; }

mkdir -p node0/keys/guard.new
check 'init cannot make the guard' fails_with 1 guard.new init node0
rmdir node0/keys/guard.new
check 'the second attempt works' works init node0
check 'and makes it' equal "$(ls -m node0/keys)" 'consensus.key, guard, transport.key'

mkdir -p used/keys lost/keys other configured
cp node0/keys/consensus.key used/keys
check 'a key that may have signed gets no guard' eval 'works init used && [ ! -e used/keys/guard ]'
cp node0/keys/guard lost/keys
for attempt in first second; do
    check "the $attempt attempt puts no key beside the guard of another" fails_with 7 'creto key restore' init lost
done
touch configured/creto.conf
check 'ports that were not written are named' fails_with 0 'keeps its creto.conf' init configured

works "$creto" genesis new node0/genesis.json --chain t --profile lan --validator node0/validator.json
head -c 100 node0/genesis.json >other/genesis.json
check 'another genesis is refused' fails_with 7 'another genesis' init other --genesis node0/genesis.json
cp node0/genesis.json other/
check 'the same one is not' works init other --genesis node0/genesis.json

echo 'correct horse battery' >phrase
cp used/keys/consensus.key{,.creto-1}
check 'a forgotten copy of a key is named' fails_with 7 consensus.key.creto- \
    "$creto" key encrypt used/keys/consensus.key --passphrase-file phrase
check 'a command destroys it' eval 'works "$creto" key destroy --apply --home used &&
    [ ! -e used/keys/consensus.key.creto-1 ] && [ -s used/keys/consensus.key ]'
unused=used/keys/next.unused-17
mkdir $unused && cp node0/keys/*.key $unused
check 'the keys of an abandoned rotation are named' contains "$("$creto" key destroy --apply --home used)" $unused
check 'and kept for a proposal' test -s $unused/consensus.key
works "$creto" key destroy --displaced --apply --home used
check 'or destroyed on request' equal "$(cat $unused/*.key | wc -c)" 0

if [ "$(id -u)" = 0 ]; then
    install -m 600 -g 4001 /dev/null used/tokens
    check 'a file of a foreign group is replaced' \
        works setpriv --inh-caps -all --bounding-set -chown "$creto" token new a --right read --home used
    check 'and stays private' equal "$(stat -c %a used/tokens)" 600
else
    skip 'a file of a foreign group needs root'
fi

"$creto" start --home node0 2>node0/node.log &
started+=($!)
must 'the validator signs' wait_until 30 is_ready 0
rotate() { "$creto" validator rotate --home node0 --pending pending; }
cp node0/validator.json old.json
check 'its keys are rotated' works rotate
mv node0/validator.json new.json && cp old.json node0/validator.json
check 'a second rotation works' works rotate
check 'and completes the first' cmp new.json node0/validator.json
"$creto" keys new stranger.key &>/dev/null
check 'one that fails says that the first holds' fails_with 1 'no other is needed' \
    "$creto" validator rotate --home node0 --pending pending --key stranger.key
