#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: members and standbys of a running network get keys in a token, and a signer without its record signs nothing
# in the epochs that the key may have used.
# Method: four members with short epochs. E2E_OLD_NODE names a released program to run as the node of the token.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/token_signer_lib.sh"
send() { works "$creto" "$@" --key client.key --api "$(url 1)"; }

start_signer
works "$creto" key new client.key
founders=()
for n in 0 1 2 3; do works init $n --stake 1000 && founders+=(--validator node$n/validator.json); done
works "$creto" genesis new genesis.json --chain token --profile lan --epoch-rounds 64 --epoch-time 0 "${founders[@]}" \
    --owner node0=client.key --decider client.key --account client.key=1000000 \
    --set idle_delay_us=30000,economy=1,min_stake=100,committee_max=4,open_joining=1
for n in 0 1 2 3; do cp genesis.json node$n; done
launch 0 "${E2E_OLD_NODE:-}" && launch 1 && launch 2 && launch 3
must 'the network commits' commits 0

works init 4 --signer signer --genesis genesis.json
"$creto" validator offer --home node4 --owner client.key --api "$(url 1)" >offer.json
check 'a newcomer joins with the proof of its token' send validator join offer.json 100
launch 4
check 'a member rotates into the token' eval 'rotates 0 --signer signer && commits 0'
check 'the newcomer reports that it is a ready standby' wait_until 30 eval '[ "$(metric 1 creto_standby_ready)" = 1 ]'
check 'a key that has signed proves nothing for another owner' \
    fails_with 6 'only of a new key' "$creto" validator offer --home node0 --owner client.key
stop "${nodes[4]}"
fault away
check 'the member waits for its token' logs 0 signer-away
fault none
check 'and goes on' logs 0 signer-back

stop "${nodes[0]}" $signer && rm -r signer
epoch=$(($(field 1 .epoch) + 1))
check 'a lost folder is made again' works restore "$(label_of 0)" --after-epoch $epoch
start_signer && launch 0 "${E2E_OLD_NODE:-}"
check 'the member follows without signing' logs 0 signer-ahead
check 'until that epoch is over' eval 'wait_until 60 is_ready 0 && [ "$(field 0 .epoch)" -gt $epoch ]'
check 'no node has seen an offence' eval '! grep event=offence node*/node.log'

if command -v systemd-analyze >/dev/null; then
    mkdir creto-signer@.service.d
    sed "s|/usr/bin/creto|$creto|" "$CRETO_ROOT/ops/systemd/creto-signer@.service" >creto-signer@.service
    awk -v RS='```[a-z]*\n' '/^\[Service\]/' "$CRETO_ROOT"/docs/{guides/signer,reference/hardware}.md |
        sed "s|/usr/bin/creto|$creto|" >creto-signer@.service.d/token.conf
    check 'the drop-ins of the guide are valid' eval 'grep -q pin-file creto-signer@.service.d/token.conf &&
        equal "$(systemd-analyze verify --man=no --recursive-errors=no ./creto-signer@.service 2>&1)" ""'
else
    skip 'checking the units needs systemd-analyze'
fi
