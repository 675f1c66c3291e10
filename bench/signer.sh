#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# bench/signer.sh [PAIRS]: the latency of lone transactions at four validators, without and with signers, in turn.
set -euo pipefail
creto=${CRETO_BIN_DIR:-$(dirname "$0")/../build/bin}/creto
home=$(mktemp -d)
signers=()
up() { "$creto" localnet up --home "$home/$1" --api-port 7280 --p2p-port 7300 >/dev/null; }
down() { "$creto" localnet down --home "$home/$1" >/dev/null; }
trap 'set +e; down without; down with; kill "${signers[@]}"; wait; rm -rf "$home"' EXIT

up with && down with
for n in 0 1 2 3; do
    mkdir -m 700 "$home/signer$n"
    "$creto" signer start "$home/signer$n" 2>/dev/null &
    signers+=($!)
    "$creto" signer add "$home/signer$n" --home "$home/with/node$n" >/dev/null
done
for _ in $(seq "${1:-5}"); do
    for kind in without with; do
        up $kind
        "$creto" bench --home "$home/$kind" --rate 10 --seconds 10 --json 2>/dev/null |
            jq -c --arg signers $kind '{$signers, latency_ms}'
        down $kind
    done
done
