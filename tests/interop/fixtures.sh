#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: the fixtures for pytest and node:test start a network with a funded key, and leave nothing behind.
# Method: packages.sh has installed both libraries. Each runs the test of its README, and a payment that must fail.
. "$(dirname "$0")/../e2e/lib.sh"
packages=$CRETO_ROOT/build/packages python=$CRETO_ROOT/.deps/python/bin/python node=$(command -v node)
export PYTHONPATH=$packages/site TMPDIR=$home/tmp PATH=$CRETO_BIN_DIR:$PATH
example() { # example LIBRARY: the program in that section of its README
    awk '/^## / {is_section = /Testing your/} /^```/ {inside = !inside; next} is_section && inside' \
        "$CRETO_ROOT/clients/$1/README.md"
}
pytest() { "$python" -m pytest --quiet -p no:cacheprovider "$@"; }
nothing_is_left() { ! compgen -G "$TMPDIR/creto-*" && ! pgrep -f "$TMPDIR/creto-"; }

cd "$home" && mkdir tmp && ln -s "$packages/node_modules" . || exit 1
example python >test_readme.py
cat >test_payment.py <<'P'
def test_a_payment(creto_client, creto_network):
    key = creto_network.key
    outcome = creto_client.submit(creto_client.sign(key, [{"op": "transfer", "to": key.account, "amount": 5}]))
    raise RuntimeError("the payment is " + outcome["state"])
P
check 'the test of the README for Python' works pytest test_readme.py
check 'its key has money' fails_with 1 'the payment is final' pytest test_payment.py
check 'and a failed test leaves nothing' nothing_is_left
check 'a wrong option is reported' fails_with 1 no_such "$python" -c \
    'from creto.testing import local_network; local_network(options=["--set", "no_such=1"]).__enter__()'
check 'and a missing CLI' fails_with 1 'install the Creto CLI' eval 'PATH=$home pytest test_readme.py'

example js >readme.mjs
cat >payment.mjs <<'J'
import { after, test } from "node:test";
import { startLocalNetwork } from "creto/testing";

const { client, key } = await startLocalNetwork({ after }, { options: process.argv.slice(2) });
test("a payment", async () => {
  const { state } = await client.submit(await client.sign(key, [{ op: "transfer", to: key.account, amount: 5 }]));
  throw new Error(`the payment is ${state}`);
});
J
check 'the test of the README for JavaScript' works node --test readme.mjs
check 'its key has money' fails_with 1 'the payment is final' node payment.mjs
check 'and a failed test leaves nothing' nothing_is_left
check 'a wrong option is reported' contains "$(node payment.mjs --set no_such=1 2>&1)" no_such
check 'and a missing CLI' contains "$(PATH=$home "$node" readme.mjs 2>&1)" 'install the Creto CLI'
check 'these leave nothing either' nothing_is_left
