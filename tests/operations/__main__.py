# SPDX-License-Identifier: Apache-2.0
"""Sends every operation through every way into the ledger, and reads it back through every way out.

The operations are made from their table, so a new one is tested without a change here. Each way names the source files
that it passes, and a file that reads or shows operations fails the test until some way names it.
"""
import json
import re
import sys

import ways_in
import ways_out
from node import ROOT, Sent, creto, expect
from samples import OPERATIONS, make_samples

CONVERTS = re.compile(r"\bcr_(op_json_\w+|json_operations\w*|json_effects|tx_json\w*|tx_file_add|"
                      r"cli_print_operations|receipt_json|receipt_print)\(")
# These show the receipt of a record, or that of the one put of `creto file add`, or look for a sealed put.
ONLY_RECORDS = {"src/cli/audit/proof.c", "src/cli/tx/file.c", "src/client/seal/prover.c", "src/cli/seal/proposed.c"}
# This one reads back shared puts and deletes, which gateway_shared.sh tries.
ONLY_SHARED = {"src/gateway/completion.c"}
# This one sees only operations that lack their fuel, and each sample has it.
ONLY_DRY_RUNS = {"src/client/fuel.c"}
# This one repeats one operation as a load, which contract_history.sh tries.
ONLY_LOADS = {"src/cli/bench/bench.c"}
# This one only counts members, which many_members.sh tries.
ONLY_MEMBERS = {"src/cli/validator/member_count.c"}
# These only look for a change of the protocol, or for a withdrawn approval, to warn of it.
ONLY_WARNINGS = {"src/cli/validator/binaries.c", "src/client/withdrawal.c"}


def check_that_no_way_is_missing():
    sources = [path for path in ROOT.glob("src/**/*.c")
               if path.parent.name != "json" and not path.name.endswith("_test.c")]
    found = [path for path in sources if CONVERTS.search(path.read_text())] + list(ROOT.glob("clients/*"))
    named = {source for way in ways_in.WAYS + ways_out.WAYS for source in way.sources}
    excepted = ONLY_RECORDS | ONLY_SHARED | ONLY_DRY_RUNS | ONLY_LOADS | ONLY_MEMBERS | ONLY_WARNINGS
    expect({str(path.relative_to(ROOT)) for path in found} - named - excepted, set())


def chosen(ways):
    return [way for way in ways if "--libraries" in sys.argv or not way.sources[0].startswith("clients/")]


def main():
    check_that_no_way_is_missing()
    creto("trust", "new", "--genesis", "genesis.json")
    shop = json.loads(creto("key", "new", "shop.key", "--json"))["account"]
    creto("account", "register", "--key", "shop.key")

    sent = {}
    for way in chosen(ways_in.WAYS):
        samples = make_samples(shop)
        sent[way] = [Sent(id, op) for op in samples if (id := way(op))]
        print(f"in   {way.__name__}: {len(sent[way])} samples of {len(OPERATIONS)} operations", flush=True)

    # Sent has seen that all ways give the same operations. Only a proposal differs: it has no signature.
    transactions = sent[ways_in.online] + sent[ways_in.proposal]
    took_effect = {tx.op["op"] for tx in transactions if tx.effects}
    assert {"transfer", "put", "delete", "settings", "code"} <= took_effect < OPERATIONS.keys(), took_effect
    for way in chosen(ways_out.WAYS):
        for tx in transactions:
            way(tx)
        print(f"out  {way.__name__}: {len(transactions)} transactions", flush=True)
    print("took effect:", *sorted(took_effect))


main()
