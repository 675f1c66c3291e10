# SPDX-License-Identifier: Apache-2.0
"""A limit of memory that includes the page cache: a control group of version 1 or 2."""
import os
import re
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from .experiment import ROOT, Unavailable


def parent_group() -> Path:
    if given := os.environ.get("MEMORY_GROUP"):
        return Path(given)
    own = dict(re.findall(r"^\d+:([^:]*):/(.*)", Path("/proc/self/cgroup").read_text(), re.MULTILINE))
    return Path("/sys/fs/cgroup", f"memory/{own['memory']}" if "memory" in own else own.get("", ""))


@contextmanager
def memory_limit(name: str, megabytes: int) -> Iterator[Path]:
    """A new group without swap. Its processes must end within the block."""
    group, limit = parent_group() / f"creto-report-{ROOT.stat().st_ino}-{name}", megabytes * 10**6
    if group.exists():  # a run was killed
        group.rmdir()
    group.mkdir()
    try:
        if not any((group / file).exists() for file in ("memory.max", "memory.limit_in_bytes")):
            raise Unavailable(f"groups below {group.parent} cannot limit memory; name another one in MEMORY_GROUP")
        for setting, value in {"max": limit, "swap.max": 0, "limit_in_bytes": limit, "swappiness": 0}.items():
            if (file := group / f"memory.{setting}").exists():
                file.write_text(str(value))
        yield group
    finally:
        group.rmdir()
