# SPDX-License-Identifier: Apache-2.0
"""customer.py URLS RECEIVER: a program for the library of 0.3.0. Until the file `enough` exists it pays 1, verifies the
receipt, finds the payment in one stream of events, and prints its id."""
import sys
import time
from pathlib import Path

from creto import Client, Key, verify_receipt

urls, receiver = sys.argv[1:]
trust, key = Path("trust.json").read_bytes(), Key.from_pem(Path("client.key").read_bytes())
client = Client(urls.split(","), trust=trust)
payments = (event for event in client.events(after="0") if any(op.get("to") == receiver for op in event["operations"]))
while not Path("enough").exists():
    tx = client.sign(key, [{"op": "transfer", "to": receiver, "amount": 1}])
    client.submit(tx)
    assert verify_receipt(client.receipt(tx), trust)["state"] == "final"
    assert next(payments)["id"] == tx.id
    print(tx.id, flush=True)
    time.sleep(0.2)
