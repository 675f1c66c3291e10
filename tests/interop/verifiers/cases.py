# SPDX-License-Identifier: Apache-2.0
"""What all verifiers are asked: the vectors of receipts, the same files saved again, and changed files."""
import base64
import json
import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from random import Random
from typing import Any

from blake3 import blake3

FOLDER = Path(__file__).parents[2] / "vectors"
VECTORS = json.loads((FOLDER / "receipts.json").read_bytes())
CONTRACTS = json.loads((FOLDER / "contract_receipts.json").read_bytes())


@dataclass(frozen=True)
class Case:
    name: str
    receipt: bytes
    trust: bytes
    verdict: str | None  # "proven", "usage", or the step that fails. None: the verifiers only have to agree.
    proves: Any = None
    expect: dict[str, Any] | None = None
    also: tuple[bytes, ...] = ()
    transaction: bytes | None = None
    strict: bool = False


def trust_file(trust: Any) -> bytes:
    return json.dumps(trust, indent=1).encode() + b"\n"


def good(name: str, vectors: Any = VECTORS) -> Case:
    vector = vectors["good"][name]
    proves = vector["proves"]
    # The libraries prove a contract only to a caller that expects one.
    expect = {"state": "contract", "contract": proves["contract"]} if proves["state"] == "contract" else None
    trust = trust_file(vectors["trusts"][vector["trust"]])
    return Case(f"good: {name}", vector["receipt"].encode(), trust, "proven", proves, expect)


QUORUM = good("quorum")
TEXT = QUORUM.receipt.decode()


def change_extra(receipt: bytes, change: Callable[[bytes], bytes]) -> bytes:
    return re.sub(rb"(?<=\nextra ).*", lambda old: base64.b64encode(change(base64.b64decode(old[0]))), receipt)


def with_results(extra: bytes, results: bytes) -> bytes:
    signed = extra[88 + int.from_bytes(extra[86:88], "little"):]
    return extra[:54] + blake3(results).digest() + len(results).to_bytes(2, "little") + results + signed


def vectors() -> Iterator[Case]:
    """As tests/vectors/README.md describes them. `data` has no receipts, so only unit tests can run it."""
    assert {*VECTORS, *CONTRACTS} == {"trusts", "texts", "good", "expectations", "bad", "harmless", "ends",
                                      "attached", "together", "traces", "data"}, "add the new kind of vector here"
    four, texts = VECTORS["trusts"]["four"], VECTORS["texts"]
    for file in VECTORS, CONTRACTS:
        yield from (good(name, file) for name in file["good"])
        for v in file["expectations"]:
            verdict = {"meets": "proven", "differs": "expected", "usage": "usage"}[v["verdict"]]
            yield replace(good(v["receipt"], file), name=f"expected: {v['name']}", expect=v["expect"], verdict=verdict)
    for v in VECTORS["bad"]:
        old, new = v["replace"]
        yield Case(f"bad: {v['name']}", TEXT.replace(old, new, 1).encode(), trust_file(four | v["trust"]), v["step"])
    for v in VECTORS["harmless"]:
        text = v["before"] + TEXT.replace(*v["replace"]) + v["after"]
        yield replace(QUORUM, name=f"harmless: {v['name']}", receipt=text.encode())
    for v in VECTORS["ends"]:
        trust = trust_file(four | {"committees": v["committees"], "earlier": v.get("earlier", [])})
        verdict = {"refused": "quorum", "abandoned": "abandoned"}.get(v["verdict"], "proven")
        yield Case(f"ends: {v['name']}", QUORUM.receipt, trust, verdict)
        if verdict == "proven":
            verdict = "quorum" if v["verdict"] == "retired" else "proven"
            yield Case(f"ends, strict: {v['name']}", QUORUM.receipt, trust, verdict, strict=True)
    for v in VECTORS["attached"]:
        yield replace(good(v["receipt"]), name=f"attached: {v['name']}", verdict=v.get("step", "proven"),
                      transaction=bytes.fromhex(v["transaction"]))
    for v in VECTORS["together"]:
        yield Case(f"together: {v['name']}", texts[v["receipt"]].encode(), trust_file(VECTORS["trusts"]["bank"]),
                   v.get("step", "proven"), v.get("proves"), v["expect"], tuple(texts[n].encode() for n in v["also"]))
    call = good("call")
    for v in VECTORS["traces"]:
        results = bytes.fromhex(v["results"] + v["then"] * v["times"])
        receipt = change_extra(call.receipt, lambda extra: with_results(extra, results))
        yield Case(f"traces: {v['name']}", receipt, call.trust, v["step"])


def redirected(text: str, code_page: str) -> bytes:
    """What `>` of Windows PowerShell makes of the output of a program."""
    return text.encode().decode(code_page).replace("\n", "\r\n").encode("utf-16")


def saved_again() -> Iterator[Case]:
    forms: dict[str, Callable[[str], bytes]] = {
        "Notepad": lambda text: text.replace("\n", "\r\n").encode("utf-8-sig"),
        "PowerShell with UTF-8": lambda text: redirected(text, "utf-8"),
        "PowerShell in the USA": lambda text: redirected(text, "cp437"),
        "PowerShell in Europe": lambda text: redirected(text, "cp850"),
        "PowerShell in Cyrillic": lambda text: redirected(text, "cp866"),
        "Get-Content in PowerShell": lambda text: redirected(text, "cp1252"),
        "a pipe of PowerShell": lambda text: text.encode("ascii", "replace"),
        "UTF-16 without a mark": lambda text: text.encode("utf-16-be"),
        "UTF-16 and half a character": lambda text: text.encode("utf-16") + b"\n",
        "Windows-1252": lambda text: text.encode("cp1252"),
        "Windows-1252, read as UTF-8": lambda text: text.encode("cp1252").decode(errors="replace").encode(),
        "Mac OS Roman": lambda text: text.replace("\n", "\r").encode("mac-roman"),
        "no-break spaces": lambda text: text.replace(" ", "\xa0").encode(),
        "many empty lines": lambda text: text.encode() + b"\n" * 3_000_000,
    }
    put = good("put")
    for name, save in forms.items():
        yield replace(put, name=f"saved: {name}", receipt=save(put.receipt.decode()), trust=save(put.trust.decode()))


def edges() -> Iterator[Case]:
    """Where parsers in different languages tend to differ."""
    put = good("put")
    for pattern, new in [
        (rb"(?s).+", b""), (rb"extra .*", b"extra"), (rb"\Z", b"\x1a"), (rb"\Z", b"\0"), (rb"(?s)\xe2.*", b""),
        (rb"index \d+", b"index %d" % 2**32), (rb"index \d+", b"index %d" % 2**63),
        (rb"(?m)^\d+$", b"0"), (rb"(?m)^\d+$", b"%d" % 2**63), (rb"(?m)^creto/.*", b""),
        (rb"\xe2\x80\x94", b"\xe2\x80"), (rb"\xe2\x80\x94", b"\xf1\x80\x94"), (rb"\xe2\x80\x94", b"\x80\x94"),
        (rb"\Z", b"-  " + base64.b64encode(bytes(2432))), (rb"\Z", b"- \xff \xf0\x9f\x98\x80"),
        (rb"\Z", b'- "a\xc2\xa0b'), (rb"\Z", b'- "a\xc2\xa0b c'),
    ]:
        receipt, count = re.subn(pattern, new, put.receipt, count=1)
        assert count == 1
        yield Case(f"edge: {pattern!r} becomes {new[:30]!r}", receipt, put.trust, None)
    for member in [b'"chain":"x"', b'"earlier":null', b'"earlier":{}', b'"x":"\\u0000"', b'"x":NaN', b'"x":1.5',
                   b'"x":1e999', b'"x":%d' % 2**63, b'"x":"\xff"', b'"x":"\\ud800"', b'"__proto__":{"earlier":1}']:
        yield Case(f"edge: trust with {member!r}", put.receipt, b"{" + member + b"," + put.trust[1:], None)
    for stake in 2**32, 2**53 + 1, 2**63 - 1, 0, -1, 1.0, True, "1":
        trust = json.loads(put.trust)
        for committee in trust["committees"]:
            committee["stakes"] = dict.fromkeys(committee["stakes"], stake)
        yield Case(f"edge: the stake {stake!r}", put.receipt, trust_file(trust), None)


def change_bytes(data: bytes, random: Random) -> bytes:
    """Most bytes are of keys and signatures, so half of the changes are beside a separator."""
    separators = [found.start() for found in re.finditer(rb'[\n ":/]', data)]
    at = random.randrange(len(data))
    if separators and random.random() < 0.5:
        at = (random.choice(separators) + random.randint(-2, 2)) % len(data)
    flipped, mark = data[at] ^ 1 << random.randrange(8), random.choice(b'\0\t\n\v\r "-/019=')
    new = random.choice([b"", bytes([flipped]), bytes([mark]), bytes([mark, data[at]])])
    return data[:at] + new + data[at + 1:]


def change_lines(data: bytes, random: Random) -> bytes:
    lines = data.splitlines(keepends=True)
    line = lines.pop(random.randrange(len(lines)))
    for _ in range(random.randrange(3)):
        lines.insert(random.randint(0, len(lines)), line)
    return b"".join(lines)


def mutation(seed: int) -> Case:
    random = Random(seed)
    file = random.choice([VECTORS, VECTORS, CONTRACTS])
    case = replace(good(random.choice(list(file["good"])), file), name=f"seed {seed}", verdict=None, proves=None)
    change = random.choice([change_bytes, change_bytes, change_lines])
    if seed % 4 == 0:
        return replace(case, trust=change(case.trust, random))
    if seed % 4 == 1:
        return replace(case, receipt=change_extra(case.receipt, lambda extra: change_bytes(extra, random)))
    return replace(case, receipt=change(case.receipt, random))
