# SPDX-License-Identifier: Apache-2.0
"""Client of the Creto ledger."""
from ._async_client import AsyncClient, AsyncListing
from ._async_writer import AsyncWriter
from ._changes import Change, ChangeBatch
from ._client import Client, Listing
from ._contents import Proven
from ._delivery import OutcomeOpen, Refused
from ._errors import Error, NodeError, NodeWarning, StaleWarning
from ._expected import Expected
from ._key import Key, Signer
from ._nodes import Node
from ._operation_types import Reason, TypedOperation
from ._operations import Operation, actor_of
from ._possession import enrolment, key_change
from ._receipt import ReceiptError, verify_receipt
from ._results import (Account, Contract, DryRun, Event, Execution, Outcome, Proposal, QueryResult, Record, TraceStep,
                       Trap, Version, WriteResult)
from ._seal_guard import SealError
from ._transaction import Transaction
from ._trials import ContractError
from ._trust import Trust
from ._trust_update import trust_from_genesis
from ._write import Rejected, Written
from ._writer import Writer

__all__ = ["Account", "AsyncClient", "AsyncListing", "AsyncWriter", "Change", "ChangeBatch", "Client", "Contract",
           "ContractError", "DryRun", "Error", "Event", "Execution", "Expected", "Key", "Listing", "Node", "NodeError",
           "NodeWarning", "Operation", "Outcome", "OutcomeOpen", "Proposal", "Proven", "QueryResult", "Reason",
           "ReceiptError", "Record", "Refused", "Rejected", "SealError", "Signer", "StaleWarning", "TraceStep",
           "Transaction", "Trap", "Trust", "TypedOperation", "Version", "WriteResult", "Writer", "Written", "actor_of",
           "enrolment", "key_change", "trust_from_genesis", "verify_receipt"]
