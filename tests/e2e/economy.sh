#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: members vote a validator in; a crashed one is jailed, replaced, and returns by itself; an equivocator is
# slashed at one commit everywhere; rewards are paid, and the supply adds up.
# Method: tools/demo-economy, which checks each of these, with shorter epochs. Other tests run beside this one, so
# the time to the slashing has a wide limit here.
. "$(dirname "$0")/lib.sh"

DEMO_API_PORT=$api_port DEMO_P2P_PORT=$p2p_port DEMO_EPOCH_ROUNDS=50 DEMO_SLASH_MS_MAX=20000 \
    check 'the demo passes its own checks' "$(dirname "$0")/../../tools/demo-economy" --no-prometheus
