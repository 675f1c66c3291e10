# SPDX-License-Identifier: Apache-2.0
"""Sealed records: values that only named readers can open (docs/spec/sealed.md)."""
from ._async_collection import AsyncCollection
from ._collection import Collection
from ._seal_changes import Change
from ._seal_disclosure import Disclosed, Disclosure, verify_disclosure
from ._seal_guard import SealError
from ._seal_identity import Identity
from ._seal_values import SealedValue

__all__ = ["AsyncCollection", "Change", "Collection", "Disclosed", "Disclosure", "Identity", "SealError",
           "SealedValue", "verify_disclosure"]
