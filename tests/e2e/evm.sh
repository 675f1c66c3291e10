#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: events of an EVM chain arrive once each and none is false; messages, anchors and sets go out; no sequence pays
# both sides of an escrow (bridges/evm/README.md).
# Method: creto-evm is installed from its tarball. anvil and hardhat are the chains, and Creto has one validator. The
# tests are in bridges/evm/test. hardhat, the lives, the demo and each `variant` need CR_EXHAUSTIVE=1.
. "$(dirname "$0")/lib.sh"
package=$CRETO_ROOT/bridges/evm
cd "$home" || exit 1
idle_ms=150
export XDG_STATE_HOME=$home CRETO_API=$(url 0) CRETO_KEY=$home/client.key
export CRETO_TRUST=$home/trust.json EVM_PORT=$((api_port + 10))
PATH=$CRETO_ROOT/build/evm/node_modules/.bin:$CRETO_BIN_DIR:$PATH

is_exhaustive() { [ "${CR_EXHAUSTIVE:-}" = 1 ]; }
if is_exhaustive; then
    seconds_max=7200 without=() brief=()
else
    seconds_max=1200 without=(--no-hardhat)
    # These processes are too short for inlining and for the threads of the collector to pay off.
    brief=(--no-turbo-inlining --liftoff-only --single-threaded-gc --min-semi-space-size=32)
fi
node_test() { works timeout "$seconds_max" node "${brief[@]}" --test-reporter=spec "$package/test/$1.test.js"; }

must 'the package is built, and installs' works "$CRETO_ROOT/tools/evm" "${without[@]}"
check lint works npm run --prefix "$package" lint # the build has checked the types
check 'a repeated option gets a warning' fails_with 2 '--api is given more than once' \
    creto-evm configuration none --api '' --api ''
check 'and one without effect' fails_with 2 '--from has no effect' creto-evm configuration none --api '' --from 1
check 'the example is installed, too' fails_with 2 deposit creto-evm-escrow
for name in attestors judge; do
    check "the rules of $name.wasm" \
        works "$creto" contract test "$CRETO_ROOT/contracts/attestors/$name.test" --modules "$package/dist/modules"
done
for file in "$package"/test/*.test.js; do
    name=$(basename "$file" .test.js)
    [[ $name == @(bridge|life) ]] || check "$name.test.js" node_test "$name" # these start their own nodes
done
must 'a validator comes up' up 1 --epoch-rounds 20
works "$creto" trust new --home "$home"
check 'installed attestors beside real nodes' node_test bridge
localnet down
is_exhaustive || exit 0
check life.test.js node_test life
works make -C "$CRETO_ROOT/contracts" bridges
DEMO_API_PORT=$api_port DEMO_P2P_PORT=$p2p_port check 'the demo ends as it says' works "$CRETO_ROOT/tools/demo-bridges"
