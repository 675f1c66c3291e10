#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# bench/state.sh [MILLIONS...]: state_bench for Creto, LMDB and RocksDB in turn, by default with 1, 10 and 50 million
# entries. That takes 25 GB below $TMPDIR. Without librocksdb-dev: STORES='creto lmdb'.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

[ $# -gt 0 ] || set -- 1 10 50
home=$(mktemp -d "${TMPDIR:-/tmp}/creto-state.XXXXXX")
trap 'rm -rf "$home"' EXIT
for millions; do
    for store in ${STORES:-creto lmdb rocksdb}; do
        mkdir "$home/data"
        build/bin/state_bench "$home/data" "$store" "$millions"
        rm -rf "$home/data"
    done
done
