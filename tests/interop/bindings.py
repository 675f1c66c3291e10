# SPDX-License-Identifier: Apache-2.0
"""Uses the clients that tests/e2e/contract_interfaces.sh has generated, and prints what they have read."""
import sys
from pathlib import Path

import calls
import queries
from creto import Client, Key

client, contract = Client([sys.argv[1]]), sys.argv[2]
key = Key.from_pem(Path("client.key").read_bytes())
read = queries.Contract(client, contract).query_echo({"amount": 2**63 - 1, "from": "shop", "lines": [{"a-b": '"7'}]})
done = calls.Contract(client, contract).call_echo(key, {"amount": 5}, fuel=300_000)
amount = calls.read_output_of_echo(done["output"])["amount"]
print(read["amount"], read["lines"][0]["a-b"], amount, calls.read_event_of_import("1.5"))

# mypy --strict fails unless these are errors.
incomplete: queries.InputOfEcho = {}  # type: ignore[typeddict-item]
unlisted: queries.InputOfEcho = {"amount": 1, "from": "other"}  # type: ignore[typeddict-item]
