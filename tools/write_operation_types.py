#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Derives the types of operations and results, for mypy and TypeScript, from the libraries' table of operations.

As a test it fails if a file is out of date. With CR_GOLDEN_REWRITE (`make golden`) it writes the files.
"""
import os
import re
import runpy
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parent.parent
TABLES = runpy.run_path(str(ROOT / "clients/python/creto/_tables.py"))
NOTICE = "Written by `make golden`, from tools/write_operation_types.py. Do not edit."
OPERATION_TEXT = "An operation with exactly the fields of docs/reference/json-operations.md."
REASON_TEXT = 'Why a write was rejected: a label of docs/reference/results.md, or "key-taken".'
REASONS = [label for label in TABLES["RESULTS"].values() if label not in ("ok", "aborted")] + ["key-taken"]


class Type(NamedTuple):
    python: str
    typescript: str


TYPES = {kind: Type(python, typescript) for kinds, python, typescript in (
    ("id hex evidence label algorithm", "str", "string"),
    ("number limit", "int", "bigint | number"),
    ("flag", "bool", "boolean"),
    ("true", "Literal[True]", "true"),
    ("commit", "int", "number"),
    ("text value data", "Text | bytes", "Text | Uint8Array"),
    ("module", "str | bytes", "string | Uint8Array"),
    ("key", "Mapping[str, str]", "{ algorithm: Algorithm; hex: string }"),
    ("members", "Sequence[Mapping[str, object]]", "{ account: string; weight?: number }[]"),
    ("profile", "Mapping[str, object] | str", "Record<string, unknown> | string"),
    ("settings", "Mapping[str, int]", "Record<string, bigint | number>"),
) for kind in kinds.split()}

# The fields that callers give, where these differ from the binary form.
ROWS = {op: row.partition(" ")[2] for op, row in TABLES["OPERATIONS"].items()} | {
    "register": "",  # signing adds the key
    "check": "key:text absent?true version?commit value?data",
    "validator-add": "stake:number name:label address?label consensus_key:hex transport_key:hex "
                     "consensus_algorithm?algorithm transport_algorithm?algorithm",
}


def fields_of(op: str) -> Iterator[tuple[str, bool, Type]]:
    """The name of each field, whether it is optional, and its type."""
    for name, mark, kind in re.findall(r"(\w+)([:?])(\w+)", ROWS[op]):
        yield name, mark == "?", TYPES[kind]


def python_lines() -> Iterator[str]:
    classes = {op: op.title().replace("-", "") + "Operation" for op in ROWS}
    yield f"# SPDX-License-Identifier: Apache-2.0\n# {NOTICE}"
    yield "from collections.abc import Mapping, Sequence\nfrom typing import Literal, NotRequired, TypedDict"
    yield "\nfrom ._bytes import Text"
    for op, name in classes.items():
        yield f'\n\nclass {name}(TypedDict):\n    op: Literal["{op}"]'
        for field, is_optional, kind in fields_of(op):
            yield f"    {field}: " + (f"NotRequired[{kind.python}]" if is_optional else kind.python)
    yield f"\n\n# {OPERATION_TEXT}\nTypedOperation = (\n    " + "\n    | ".join(classes.values()) + "\n)"
    yield f"\n# {REASON_TEXT}\nReason = Literal["
    yield from (f'    "{label}",' for label in REASONS)
    yield "]"


def typescript_lines() -> Iterator[str]:
    yield f"// SPDX-License-Identifier: Apache-2.0\n// {NOTICE}"
    yield 'import type { Text } from "./bytes.js";\nimport type { Algorithm } from "./operations.js";'
    yield f"\n/** {OPERATION_TEXT} */\n// biome-ignore format: generated\nexport type TypedOperation ="
    for op in ROWS:
        fields = (f"; {field}{'?' * is_optional}: {kind.typescript}" for field, is_optional, kind in fields_of(op))
        yield f'  | {{ op: "{op}"{"".join(fields)} }}'
    yield f"\n/** {REASON_TEXT} */\nexport type Reason ="
    yield "\n".join(f'  | "{label}"' for label in REASONS) + ";"


def main() -> None:
    for name, lines in (("clients/python/creto/_operation_types.py", python_lines()),
                        ("clients/js/src/operation_types.ts", typescript_lines())):
        text = "\n".join(lines) + "\n"
        if "CR_GOLDEN_REWRITE" in os.environ:
            (ROOT / name).write_text(text)
        elif (ROOT / name).read_text() != text:
            sys.exit(f"{name} is out of date: run make golden")


if __name__ == "__main__":
    main()
