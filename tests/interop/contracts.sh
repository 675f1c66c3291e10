#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Goal: the libraries, their guide and the live page work with contracts. A follower that uses a library of version
# 0.3.0 sees what a contract pays.
# Method: four nodes of protocol 3, and the contract of till.py. packages.sh must have built the packages.
. "$(dirname "$0")/../e2e/lib.sh"
js=$CRETO_ROOT/clients/js python=$CRETO_ROOT/.deps/python/bin/python
export NODES PYTHONPATH=$CRETO_ROOT/clients/python PYTHONDONTWRITEBYTECODE=1
NODES=$(urls 0 1 2 3)
umask 077
cd "$home" || exit 1

must 'four nodes come up' eval 'up 4 && works "$creto" trust new --home .'
till() { "$python" "$CRETO_ROOT/tests/interop/till.py" "$@"; }
till counter.wasm 0
for name in js python; do
    till $name-1.wasm ${#name}
    till $name-2.wasm $((240000 + ${#name}))
done
check 'the library for JavaScript, and the page' works timeout 200 node "$js/test/live/contracts.js"
check 'the library for Python' works timeout 200 "$python" "$CRETO_ROOT/clients/python/tests/live_contracts.py"

# ---- the manual ----
example() { # example LANGUAGE N: that program of the manual
    awk -v fence="\`\`\`$1" -v n="$2" '/^```/ {inside = $0 == fence && ++seen == n; next} inside' \
        "$CRETO_ROOT/docs/reference/contracts.md"
}
run_js() { example js "$1" >example.mjs && timeout 100 node example.mjs; }
run_python() { example python "$1" | timeout 100 "$python"; }
mkdir node_modules && ln -s "$js" node_modules/creto
check 'the manual: JavaScript' contains "$(run_js 1)" "op: 'event'"
check 'Python' contains "$(run_python 1)" "'op': 'event'"
contract=$(run_js 2)
check 'a program deploys' works wait_until 10 get 0 "/v1/accounts/$contract"
check 'and only once' equal "$(run_js 2)" "$contract"
check 'a follower' contains "$(run_python 2)" added

# ---- version 0.3.0 ----
mkdir old
if ! git -C "$CRETO_ROOT" archive --output "$home/old.tar" eebb96d clients 2>/dev/null; then
    skip_rest 'this checkout lacks the commit of the libraries of version 0.3.0'
fi
tar -xf old.tar -C old
till large.wasm 249000
"$python" - >paid <<'END'
import os
from pathlib import Path
from creto import Client, Key

client, key, shop = Client(os.environ["NODES"].split(",")), Key.from_pem(Path("client.key").read_bytes()), Key()
start = client.submit(client.sign(shop, [{"op": "register"}]))["commit_index"]
contract = client.deploy(key, Path("large.wasm").read_bytes(), amount=7)["contract"]
client.call(key, contract, "pay", bytes.fromhex(shop.account))
print(start, shop.account)
END
read -r start shop <paid

# Each prints what has happened after a commit, up to the first payment to an account.
cat >follow.py <<'END'
import os, sys
from creto import Client

for event in Client(os.environ["NODES"].split(",")).events(after=sys.argv[1]):
    for op in event["operations"]:
        if op["op"] == "transfer" and op["to"] == sys.argv[2]:
            print("paid", op["amount"])
            sys.exit()
        print(op["op"], end=" ")
END
cat >follow.js <<'END'
import { Client } from "creto";

for await (const event of new Client(process.env.NODES.split(",")).events({ after: process.argv[2] }))
  for (const op of event.operations) {
    if (op.op === "transfer" && op.to === process.argv[3]) {
      console.log(`paid ${op.amount}`);
      process.exit();
    }
    process.stdout.write(`${op.op} `);
  }
END
seen='code deploy start transfer put event call start paid 7'
check 'Python of 0.3.0 follows past a large module, and sees the payment of a contract' \
    equal "$(PYTHONPATH=old/clients/python timeout 100 "$python" follow.py "$start" "$shop")" "$seen"
NODE_PATH=$js/node_modules esbuild follow.js --bundle --platform=node --format=esm --log-level=error \
    --alias:creto="$home/old/clients/js/src/index.ts" --outfile=follow.mjs
check 'and so does JavaScript' equal "$(timeout 100 node follow.mjs "$start" "$shop")" "$seen"
