# SPDX-License-Identifier: Apache-2.0
"""Client of the Creto ledger."""
from ._client import Client, Event, Record
from ._delivery import Outcome, OutcomeOpen
from ._expected import Expected
from ._key import Key
from ._nodes import Node, NodeError
from ._receipt import ReceiptError, verify_receipt
from ._contents import Proven
from ._transaction import Transaction
from ._trust import Trust

__all__ = ["Client", "Event", "Expected", "Key", "Node", "NodeError", "Outcome", "OutcomeOpen",
           "Proven", "ReceiptError", "Record", "Transaction", "Trust", "verify_receipt"]
