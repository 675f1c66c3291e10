# SPDX-License-Identifier: Apache-2.0
"""For each seed, a clerk edits a saved table in LibreOffice, and an application changes the same records.

The model knows only what both have meant, and never reads the file. The clerk takes no care: the spreadsheet makes
numbers, dates and truth values of all that it can.
"""
import copy
import json
import os
import re
import signal
import subprocess
import sys
import time
from contextlib import contextmanager
from pathlib import Path
from random import Random
from typing import Any, Iterator

import uno

Table = dict[str, dict[str, Any]]
Conflicts = set[tuple[str, str]]  # a key, and a column or "" for the whole row
CSV = "Text - txt - csv (StarCalc)"
TYPED: dict[str, list[Any]] = {  # what the clerk may enter
    "name": ["Acme", 'Côte, "d"', "two\nlines", "a;b", "東京"],
    "total": [0, 1050, -7, 1234567],
    "rate": [0.5, 19.25, -1.75],
    "paid": [True, False],
    "tags": [[], ["a", 1], [{"b": None}]],
}
VALUES = TYPED | {
    "due": ["2026-03-04", "2026-12-31", "2027-01-01"],
    "code": ["007", "1.50", "123456789012345678", "=1+1", "+43 1", "true", "5%", "13:30", "1e3", "3/4/2026", "$5", ""],
}


def creto(*words: str, text: str = "", code: int = 0) -> str:
    done = subprocess.run(["creto", *words], input=text, capture_output=True, encoding="utf-8")
    assert done.returncode == code, f"{words} exits with {done.returncode}: {done.stdout}{done.stderr}"
    return done.stdout


def write_ledger(prefix: str, table: Table) -> None:
    lines = "\n".join(json.dumps({"key": key, "value": value}) for key, value in table.items())
    creto("import", "-", "--prefix", prefix, "--delete-missing", "--yes", text=lines)


def expect_ledger(prefix: str, table: Table) -> None:
    records = map(json.loads, creto("list", prefix, "--json").splitlines())
    found = {record["key"]: json.loads(record["value"]) for record in records}
    for key in found | table:
        has, wanted = (json.dumps(side.get(key), sort_keys=True) for side in (found, table))
        assert has == wanted, f"{key} is {has}, not {wanted}"


# ---- LibreOffice ----

def properties(**values: Any) -> tuple[Any, ...]:
    return tuple(uno.createUnoStruct("com.sun.star.beans.PropertyValue", Name=name, Handle=0, Value=value, State=0)
                 for name, value in values.items())


@contextmanager
def office() -> Iterator[Any]:
    address = f"socket,host=127.0.0.1,port={int(os.environ['CRETO_API'].split(':')[-1]) + 9},tcpNoDelay=1;urp;"
    process = subprocess.Popen(["soffice", "--headless", "--norestore", f"--accept={address}",
                                f"-env:UserInstallation={Path('office').resolve().as_uri()}"], start_new_session=True,
                               env=os.environ | {"LC_ALL": "C.UTF-8", "HOME": os.getcwd(), "TMPDIR": os.getcwd()})
    resolver = uno.getComponentContext().ServiceManager.createInstance("com.sun.star.bridge.UnoUrlResolver")
    try:
        while True:
            try:
                services = resolver.resolve(f"uno:{address}StarOffice.ServiceManager")
                break
            except uno.getClass("com.sun.star.connection.NoConnectException"):
                assert process.poll() is None, "LibreOffice has ended"
                time.sleep(0.2)
        yield services.createInstance("com.sun.star.frame.Desktop")
    finally:
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()


class Sheet:
    def __init__(self, desktop: Any, path: Path, options: str = "1033,false,true") -> None:
        self.url = path.resolve().as_uri()
        self.document = desktop.loadComponentFromURL(self.url, "_blank", 0, properties(
            Hidden=True, FilterName=CSV, FilterOptions=f"44,34,76,1,,{options}"))
        self.sheet = self.document.Sheets.getByIndex(0)
        self.columns = self.used().DataArray[0]

    def used(self) -> Any:
        cursor = self.sheet.createCursor()
        cursor.gotoStartOfUsedArea(False)
        cursor.gotoEndOfUsedArea(True)
        return cursor

    def keys(self) -> list[str]:
        return [row[0] for row in self.used().DataArray]

    def enter(self, key: str, column: str, value: Any) -> None:
        cell = self.sheet.getCellByPosition(self.columns.index(column), self.keys().index(key))
        cell.FormulaLocal = value if isinstance(value, str) else json.dumps(value)

    def append(self, key: str, original: str = "") -> None:
        cell = self.sheet.getCellByPosition(0, len(self.keys()))
        if original:
            self.sheet.copyRange(cell.CellAddress, self.sheet.Rows.getByIndex(self.keys().index(original)).RangeAddress)
        cell.String = key

    def delete(self, key: str) -> None:
        self.sheet.Rows.removeByIndex(self.keys().index(key), 1)

    def sort(self, column: str) -> None:
        field = uno.createUnoStruct("com.sun.star.table.TableSortField")
        field.Field = self.columns.index(column)
        before = self.keys()
        self.used().sort(properties(SortFields=uno.Any("[]com.sun.star.table.TableSortField", (field,)),
                                    ContainsHeader=True))
        assert self.keys() != before

    def format(self, column: str, code: str) -> None:
        formats, locale = self.document.NumberFormats, uno.createUnoStruct("com.sun.star.lang.Locale", "en", "US", "")
        number = formats.queryKey(code, locale, False)
        cells = self.sheet.Columns.getByIndex(self.columns.index(column))
        cells.NumberFormat = number if number >= 0 else formats.addNew(code, locale)

    def save(self, delimiter: str) -> None:
        self.document.storeToURL(self.url, properties(FilterName=CSV, FilterOptions=f"{ord(delimiter)},34,76,1"))
        self.document.close(True)


# ---- what both sides mean ----

def new_record(random: Random, values: dict[str, list[Any]]) -> dict[str, Any]:
    return {column: random.choice(choices) for column, choices in values.items()}


def edit_as_clerk(random: Random, prefix: str, saved: Table, sheet: Sheet) -> Table:
    table = copy.deepcopy(saved)
    original = random.choice(list(table))
    table[f"{prefix}copy"] = dict(table[original])
    sheet.append(f"{prefix}copy", original)
    table[f"{prefix}new"] = new_record(random, TYPED)
    sheet.append(f"{prefix}new")
    for column, value in table[f"{prefix}new"].items():
        sheet.enter(f"{prefix}new", column, value)
    sheet.sort(random.choice(list(VALUES)))
    for key in random.sample(list(saved), random.randrange(4)):
        del table[key]
        sheet.delete(key)
    for _ in range(20):
        key, column = random.choice(list(table)), random.choice(list(TYPED))
        table[key][column] = random.choice(TYPED[column])
        sheet.enter(key, column, table[key][column])
    sheet.format("due", random.choice(["MM/DD/YY", "DD.MM.YYYY", "DD/MM/YYYY"]))
    sheet.format("rate", random.choice(["0.0000", "[$-407]0.00"]))
    sheet.format("total", "#,##0.00")
    sheet.save(random.choice(",;\t"))
    return table


def change_as_application(random: Random, prefix: str, saved: Table) -> Table:
    ledger = copy.deepcopy(saved)
    for _ in range(25):
        column = random.choice(list(VALUES))
        ledger[random.choice(list(ledger))][column] = random.choice(VALUES[column])
    ledger[random.choice(list(ledger))]["added"] = 1
    del ledger[random.choice(list(ledger))]["name"]
    for key in random.sample(list(saved), random.randrange(3)):
        del ledger[key]
    ledger[prefix + random.choice(["new", "05a", "later"])] = new_record(random, VALUES)
    return ledger


def merge(saved: Table, table: Table, ledger: Table, winner: str) -> tuple[Table, Conflicts]:
    merged, conflicts = copy.deepcopy(ledger), set()
    for key in saved | table:
        if table.get(key) in (saved.get(key), ledger.get(key)):
            continue
        if key in table and key in ledger:
            for column, value in table[key].items():
                old, theirs = saved.get(key, {}).get(column), ledger[key].get(column)
                if value not in (old, theirs) and theirs != old:
                    conflicts.add((key, column))
                if value != old and (theirs == old or winner == "table"):
                    merged[key][column] = value
            continue
        if ledger.get(key) != saved.get(key):
            conflicts.add((key, ""))
        if ledger.get(key) == saved.get(key) or winner == "table":
            merged[key] = table.get(key, {})
    return {key: value for key, value in merged.items() if value}, conflicts


def run(desktop: Any, seed: int) -> None:
    random, prefix, path = Random(seed), f"s{seed}/", Path(f"{seed}.csv")
    saved = {f"{prefix}{i:02}": new_record(random, VALUES) for i in range(16)}
    write_ledger(prefix, saved)
    path.write_text(creto("list", prefix, "--for-edit"), encoding="utf-8")
    sheet = Sheet(desktop, path)
    ledger = change_as_application(random, prefix, saved)
    write_ledger(prefix, ledger)
    table = edit_as_clerk(random, prefix, saved, sheet)
    winner = random.choice(["ledger", "table"])
    merged, conflicts = merge(saved, table, ledger, winner)
    print(f"seed {seed}: {len(conflicts)} conflicts, and the {winner} wins", flush=True)

    words = ["import", str(path), "--prefix", prefix, "--delete-missing", "--yes", "--json"]
    rows = json.loads(creto(*words, code=7 if conflicts else 0)).get("rows", [])
    shown = {(row["key"], cell["column"] if "table" in cell else "") for row in rows for cell in row["cells"]}
    assert shown == conflicts, shown ^ conflicts
    expect_ledger(prefix, ledger if conflicts else merged)
    creto(*words, "--prefer", winner)
    expect_ledger(prefix, merged)
    assert json.loads(creto(*words, "--prefer", winner))["written"] == 0


def save_without_an_edit(desktop: Any, language: int) -> None:
    """With the default settings, each row is refused or stays as it is."""
    prefix, path = f"l{language}/", Path(f"{language}.csv")
    cells = VALUES["code"] + ["2480.125", "0.375", "-0.979", "2480,125", "1,500", "12E3", "a\r\nb"]
    write_ledger(prefix, {f"{prefix}{i:02}": {"cell": cell} for i, cell in enumerate(cells)})
    path.write_text(creto("list", prefix, "--for-edit"), encoding="utf-8")
    Sheet(desktop, path, f"{language},false,false").save(",")
    done = subprocess.run(["creto", "import", str(path)], capture_output=True, encoding="utf-8")
    refused = {int(line) for line in re.findall(r": line (\d+): .* would become", done.stderr)}
    assert done.returncode == (2 if refused else 0), done.stderr
    assert refused or f"{len(cells)} unchanged" in done.stdout, done.stdout
    rest = "".join(line for i, line in enumerate(path.read_text(encoding="utf-8").splitlines(True), 1)
                   if i not in refused)
    assert json.loads(creto("import", "-", "--json", text=rest))["written"] == 0


if __name__ == "__main__":
    with office() as opened:
        for word in sys.argv[1:]:
            run(opened, int(word))
        for english_or_german in 1033, 1031:
            save_without_an_edit(opened, english_or_german)
    sys.stdout.flush()
    os._exit(0)  # the threads of uno can crash while Python cleans up
