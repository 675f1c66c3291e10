# SPDX-License-Identifier: Apache-2.0
"""The fixtures that pytest finds through the entry point of this package."""
from collections.abc import Iterator

import pytest

from ._client import Client
from .testing import LocalNetwork, local_network


@pytest.fixture
def creto_network() -> Iterator[LocalNetwork]:
    """A new Creto network of one validator, with its `context` and the `key` of an account with money."""
    with local_network() as network:
        yield network


@pytest.fixture
def creto_client(creto_network: LocalNetwork) -> Iterator[Client]:
    """A client of `creto_network`."""
    with Client(context=creto_network.context) as client:
        yield client
