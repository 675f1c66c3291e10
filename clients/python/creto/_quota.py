# SPDX-License-Identifier: Apache-2.0
"""How large a transaction of an account may be (docs/spec/accounts.md)."""
from typing import Any

from ._errors import NodeError
from ._likeness import SAME
from ._nodes import Nodes, Reply
from ._reading import Reading
from ._transaction import TX_BYTES_MAX

NO_QUOTA = "no-such-organisation", "needs-protocol", "no-such-resource"


class MemberReading(Reading):
    """Older nodes cannot answer for a given commit, so under load their balances and counts differ.
    Of their answers only the wanted member is compared."""

    def __init__(self, nodes: Nodes, path: str, member: str) -> None:
        super().__init__(nodes, path, may_be_old=True)
        self._member = member

    def relate(self, a: Reply[Any], b: Reply[Any]) -> int:
        is_same = (isinstance(a.content, dict) and isinstance(b.content, dict)
                   and a.content.get(self._member) == b.content.get(self._member))
        return SAME if is_same and not (a.height[1] and b.height[1]) else super().relate(a, b)


async def find_bytes_max(nodes: Nodes, account: str) -> int:
    """Raises NodeError, also if the account does not exist."""
    found = await MemberReading(nodes, "/v1/accounts/" + account, "organisation").run()
    path = "/v1/organisations/" + found.get("organisation", account)
    try:
        quota: int = (await MemberReading(nodes, path, "quota").run())["quota"]["bytes"]
    except NodeError as error:
        if error.result not in NO_QUOTA:
            raise
        return TX_BYTES_MAX
    return quota or TX_BYTES_MAX  # 0 suspends the organisation, whatever the size
