#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Generates the tables of results, log events, exit codes and sizes in docs/reference from the C source.

The source determines which rows a table contains, and every cell whose content it knows. The other cells are
explanations, which are written in the page and kept. A new row gets a question mark in those cells, and this program
fails until somebody replaces it.

As a test it fails if a page is out of date. With CR_GOLDEN_REWRITE (`make golden`) it writes the pages.
"""
import itertools
import os
import re
import sys
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
STRING = r'"(?:[^"\\\n]|\\.)*"'
UNEXPLAINED = "?"
Row = dict[str, str]


# ---- the C source ----

def read_source(path: Path) -> str:
    """Removes comments and line continuations, and joins adjacent string literals."""
    text = re.sub(rf"""({STRING}|'(?:[^'\\]|\\.)')|/\*.*?\*/""", lambda match: match[1] or "",
                  path.read_text().replace("\\\n", ""), flags=re.S)
    return re.sub(r'(?<!\\)"\s*\n\s*"', "", text)


SOURCES = {str(path.relative_to(ROOT / "src")): read_source(path) for path in sorted(ROOT.glob("src/**/*.[ch]"))
           if not re.search(r"_test\.c|testing", str(path.relative_to(ROOT)))}


def constant(name: str, file: str = "") -> int:
    """The value of an enumerator or macro, defined in `file` or in exactly one header."""
    pattern = re.compile(rf"\b{name} = ([^,}}]+)|#define {name} (.+)")
    headers = [path for path, text in SOURCES.items() if path.endswith(".h") and name in text]
    found = [path for path in headers if pattern.search(SOURCES[path])]
    if file and pattern.search(SOURCES[file]):
        found = [file]
    if len(found) != 1:
        sys.exit(f"{name} has {len(found)} definitions: correct the name, or write FILE:NAME")
    expression = re.sub(r"UINT\d+_C|(?<=\d)u\b", "", "".join(pattern.findall(SOURCES[found[0]])[0]))
    expression = re.sub(r"\b[A-Z]\w+", lambda match: str(constant(match[0], found[0])), expression)
    return int(eval(f"({expression.replace('/', '//')})", {"__builtins__": {}}))


def calls(function: str, text: str) -> Iterator[tuple[int, list[str]]]:
    """The position and the arguments of each call inside a function body."""
    for call in re.finditer(rf"^ .*?\b{function}\(", text, re.M):
        arguments, depth = [""], 0
        for token in re.finditer(rf"{STRING}|.", text[call.end():], re.S):
            depth += (token[0] in "([{") - (token[0] in ")]}")
            if depth < 0:
                break
            if depth == 0 and token[0] == ",":
                arguments.append("")
            else:
                arguments[-1] += token[0]
        yield call.end(), [argument.strip() for argument in arguments]


def values(file: str, position: int, expressions: list[str]) -> Iterator[tuple[str, ...]]:
    """The values that expressions can have together. This follows both branches of a conditional expression, and a
    parameter to the callers of its function. Any other variable is returned as its name."""
    head = list(re.finditer(r"^(\w[^(\n]*?)(\w+)\(([^)]*)\)\n\{", SOURCES[file][:position], re.M))[-1:]
    parameters = re.findall(r"(\w+)\s*(?:,|$)", head[0][3]) if head else []
    if any(expression in parameters for expression in expressions):
        for caller in [file] if head[0][1].startswith("static") else SOURCES:
            for at, arguments in calls(head[0][2], SOURCES[caller]) if head[0][2] in SOURCES[caller] else ():
                given = dict(zip(parameters, arguments))
                yield from values(caller, at, [given.get(expression, expression) for expression in expressions])
    else:
        branches = [[branch.strip() for branch in each.rpartition("?")[2].split(":")] for each in expressions]
        yield from zip(*(itertools.islice(itertools.cycle(each), 2) for each in branches))


def c_table(macro: str, file: str) -> list[list[str]]:
    """The rows of an X macro, without quotation marks."""
    body = re.findall(rf"#define {macro}\(X\)(.*)", SOURCES[file])[0].replace("  X(", "\n X(")
    return [[re.sub(r'"\s+"', "", cell).strip('"') for cell in row] for _, row in calls("X", body)]


# ---- the pages ----

class Page:
    def __init__(self, name: str) -> None:
        self.name = f"docs/reference/{name}.md"
        self.text = (ROOT / self.name).read_text()

    def find_table(self, heading: str) -> re.Match[str]:
        """The first table below the heading: its titles, and its rows."""
        table = re.search(rf"^## {re.escape(heading)}\n(?:(?![|#]).*\n)*(\|.*\n)\|.*\n((?:\|.*\n)*)", self.text, re.M)
        return table or sys.exit(f"{self.name} needs a table below the heading '{heading}'")

    def rows(self, heading: str) -> list[Row]:
        table = self.find_table(heading)
        return [dict(zip(cells(table[1]), cells(line))) for line in table[2].splitlines()]

    def write_table(self, heading: str, key: str, facts: list[Row]) -> None:
        """Writes one row for each of `facts`. Its other cells come from the existing row with the same `key`."""
        table, old = self.find_table(heading), {row[key]: row for row in self.rows(heading)}
        rows = (old.get(row[key], {}) | row for row in facts)
        lines = ("| " + " | ".join(row.get(title, UNEXPLAINED) for title in cells(table[1])) + " |\n" for row in rows)
        self.text = self.text[:table.start(2)] + "".join(lines) + self.text[table.end(2):]

    def faults(self) -> Iterator[str]:
        if "CR_GOLDEN_REWRITE" in os.environ:
            (ROOT / self.name).write_text(self.text)
        elif (ROOT / self.name).read_text() != self.text:
            yield f"{self.name} is out of date: run make golden"
        yield from (f"{self.name} needs an explanation: {line}" for line in self.text.splitlines()
                    if UNEXPLAINED in cells(line))


def cells(line: str) -> list[str]:
    return [cell.strip() for cell in line.split("|")[1:-1]]


# ---- results and problems ----

def http_status(text: str) -> int:
    return int(text) if text.isdigit() else constant(text)


def problem_statuses(rejections: list[str]) -> dict[str, set[int]]:
    """The HTTP statuses of each label. `rejections` are the results with which a node rejects a submission."""
    uses: list[tuple[str, ...]] = []
    for file, text in SOURCES.items():
        if file.startswith(("api/", "gateway/")):
            for use in re.finditer(r"(?:\.status = (\w+)[,;]\s*\w*)?\.label = ([^,;]+)", text):
                if not use[1] and use[2].startswith('"'):
                    sys.exit(f"src/{file}: set the status of the problem {use[2]} right before its label")
                uses += values(file, use.start(), [use[1] or "", use[2]])
            for position, arguments in calls("cr_gateway_problem", text):
                uses += values(file, position, arguments[:2])
    uses += (("400", label) for label in re.findall(rf"->label = ({STRING})", SOURCES["client/seal/guard.c"]))

    labels = {name: label for name, _, label, _ in c_table("CR_RESULTS", "ledger/ledger.h")}
    statuses = defaultdict(set)
    for status, label in uses:
        if result := re.fullmatch(r"cr_result_label\((\w+)\)", label):
            statuses[labels[result[1]]].add(http_status(status))
        elif label.startswith('"'):  # a variable holds a result that a gateway passes on
            statuses[label.strip('"')].add(http_status(status))

    body = re.findall(r"status_of_rejection\(enum.*?\n}", SOURCES["api/routes/submit.c"], re.S)[0]
    *cases, (_, otherwise) = re.findall(r"([^;]*)return (\w+);", body)
    special = {labels[name]: status for condition, status in cases for name in re.findall(r"CR_RESULT_\w+", condition)}
    for label in rejections:
        statuses[label].add(http_status(special.get(label, otherwise)))
    return statuses


def results() -> Page:
    page = Page("results")
    for heading, macro, file in ("Results", "CR_RESULTS", "ledger/ledger.h"), ("Traps", "CR_TRAPS", "wire/trace.h"):
        page.write_table(heading, "label", [{"code": code, "label": f"`{label}`", "meaning": text}
                                            for _, code, label, text in c_table(macro, file)])
    rejections = [row["label"].strip("`") for row in page.rows("Results")
                  if row["applies to"] == "transaction" and row["label"] != "`duplicate`"]
    problems = sorted((sorted(statuses), label) for label, statuses in problem_statuses(rejections).items())
    page.write_table("Problems", "label", [{"label": f"`{label}`", "status": ", ".join(map(str, statuses))}
                                           for statuses, label in problems])
    return page


# ---- log events ----

def logged_events() -> Iterator[tuple[str, ...]]:
    """The level, part and name of every event."""
    for file, text in SOURCES.items():
        yield from re.findall(r"level=(\w+) part=(\w+) event=([\w-]+)", text)  # a signal handler writes its own line
        for position, arguments in calls("put_one" if file == "os/report.c" else "cr_report", text):
            for level, part, event in values(file, position, arguments[:3]):
                if not (level.startswith("CR_LOG_LEVEL_") and part.startswith('"') and event.startswith('"')):
                    sys.exit(f"src/{file}: write the level, part and event into the call: {arguments[:3]}")
                yield level.removeprefix("CR_LOG_LEVEL_").lower(), part.strip('"'), event.strip('"')


def log_events() -> Page:
    page = Page("log-events")
    levels: dict[str, dict[str, set[str]]] = defaultdict(lambda: defaultdict(set))
    for level, part, event in logged_events():
        levels[part][event].add(level)
    for part in sorted(levels.keys() | re.findall(r"^## `(\w+)`$", page.text, re.M)):
        page.write_table(f"`{part}`", "event", [{"event": f"`{event}`", "level": ", ".join(sorted(levels[part][event]))}
                                                for event in sorted(levels[part])])
    return page


# ---- exit codes ----

def exit_codes() -> Page:
    page = Page("exit-codes")
    codes = {name: int(code) for name, code in re.findall(r"(CR_EXIT_\w+) = (\d+)", SOURCES["os/exit.h"])}
    table = re.findall(r"exit_codes\[\]\[2\] = .*?};", SOURCES["cli/help/manual.c"], re.S)[0]
    meanings = dict(re.findall(r'\{"(\d+)",\s*"(.*?)"\}', table))
    page.write_table("All commands", "code", [{"code": str(code), "meaning": meanings.get(str(code), UNEXPLAINED)}
                                              for code in sorted(codes.values())])
    node = "".join(text for file, text in SOURCES.items() if file.startswith("node/"))
    page.write_table("A node: `creto start`", "code",
                     [{"code": str(code)} for code in sorted(code for name, code in codes.items() if name in node)])
    return page


# ---- sizes ----

def quantity(reference: str) -> str:
    """The value of NAME or FILE:NAME, in the unit that the name implies."""
    file, _, name = reference.rpartition(":")
    value, words = constant(name, file), set(name.split("_"))
    if value == 2**63 - 1:
        return "2^63 - 1"
    if words & {"US", "MS", "SECONDS"}:
        value *= 1 if "US" in words else 10**3 if "MS" in words else 10**6
        units = [(60 * 10**6, " min")] * (value > 60 * 10**6) + [(10**6, " s"), (10**3, " ms"), (1, " µs")]
    elif words & {"BYTES", "MEMORY", "MIB"}:
        value <<= 20 * ("MIB" in words)
        units = [(2**30, " GiB"), (2**20, " MiB"), (2**10, " KiB")] * (value > 8192) + [(1, " bytes")]
    else:
        units = [(1, "")]
    return next(f"{value // factor:,}{unit}" for factor, unit in units if value % factor == 0)


def sizes() -> Page:
    """Here the page chooses the rows, because only some constants concern users."""
    page = Page("sizes")
    for heading in re.findall(r"^## (.*)", page.text, re.M):
        rows = page.rows(heading)
        for row in rows:
            if references := re.findall(r"`(.*?)`", row["constant"]):
                row["value"] = "; ".join(map(quantity, references))
            elif re.search(r"\d", row["value"]):
                sys.exit(f"{page.name}: name the constant of '{row['limit']}'")
        page.write_table(heading, "limit", rows)
    return page


def main() -> None:
    faults = [fault for page in (results(), log_events(), exit_codes(), sizes()) for fault in page.faults()]
    sys.exit("\n".join(faults) or None)


if __name__ == "__main__":
    main()
