# SPDX-License-Identifier: Apache-2.0
"""Client of the Creto ledger."""
from ._async_client import AsyncClient
from ._client import Client
from ._contents import Proven
from ._delivery import OutcomeOpen, Refused
from ._errors import NodeError, NodeWarning
from ._expected import Expected
from ._key import Key, Signer
from ._nodes import Node
from ._operations import Operation
from ._possession import enrolment, key_change
from ._receipt import ReceiptError, verify_receipt
from ._results import Account, Event, Outcome, Proposal, Record, Version
from ._transaction import Transaction
from ._trust import Trust

__all__ = ["Account", "AsyncClient", "Client", "Event", "Expected", "Key", "Node", "NodeError", "NodeWarning",
           "Operation", "Outcome", "OutcomeOpen", "Proposal", "Proven", "ReceiptError", "Record", "Refused",
           "Signer", "Transaction", "Trust", "Version", "enrolment", "key_change", "verify_receipt"]
