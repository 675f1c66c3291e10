# SPDX-License-Identifier: Apache-2.0
"""A look-up that concurrent calls need is made once."""
from collections.abc import Hashable

from ._reading import Reading
from ._rule import Ruling


class SharedReading(Reading):
    """Joins an equal reading that is under way. Each caller then gets its own warnings and errors. The answer may
    be older than the call, so it serves only look-ups that tolerate this."""

    scope: Hashable = None  # only readings with the same scope are shared

    async def decide(self) -> Ruling:
        async def lead() -> SharedReading:
            await super(SharedReading, self).decide()
            return self

        leader = await self.nodes.transport.share((type(self), self.scope, self.request.path), lead)
        vars(self).update(vars(leader))
        return self.ruling
