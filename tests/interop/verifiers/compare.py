# SPDX-License-Identifier: Apache-2.0
"""Writes each case into the current folder, gives it to every verifier, and prints where they differ."""
import argparse
import hmac
import json
import os
import re
import subprocess
import sys
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple, cast

import cases
import creto
from cases import Case

PROGRAMS = Path(os.environ["CRETO_BIN_DIR"])
EXIT_CODES = {"format": 4, "contents": 4, "inclusion": 4, "chain": 4, "signatures": 4, "abandoned": 4, "quorum": 5,
              "expected": 1}
Question = dict[str, Any]  # a case with paths in place of bytes


class Answer(NamedTuple):
    verdict: str
    proven: Any = None


def write_question(number: int, case: Case) -> Question:
    def write(ending: str, data: bytes) -> str:
        Path(f"{number}.{ending}").write_bytes(data)
        return f"{number}.{ending}"

    question = {"receipt": write("tlog-proof", case.receipt), "trust": write("json", case.trust),
                "also": [write(f"also{i}", text) for i, text in enumerate(case.also)], "strict": case.strict}
    if case.expect is not None:
        question["expect"] = case.expect
    if case.transaction is not None:
        question["transaction"] = write("tx", case.transaction)
    return question


def refusal_of(done: subprocess.CompletedProcess[str]) -> Answer:
    """The step in the message counts only with its exit code."""
    step = re.search(r"\.(?:tlog-proof|also\d): (\w+): ", done.stderr)
    if step and EXIT_CODES.get(step[1]) == done.returncode:
        return Answer(step[1])
    return Answer("usage" if done.returncode == 2 else f"exit code {done.returncode}: {done.stderr}")


def ask_program(program: Path, question: Question) -> Answer:
    words = [question["receipt"], "--trust", question["trust"], "--json"]
    words += [f"--also={path}" for path in question["also"]]
    if "expect" in question:
        words += [f"--expect={name}={value}" for name, value in question["expect"].items()]
    if "transaction" in question:
        words += ["--transaction", question["transaction"]]
    if question["strict"]:
        words += ["--strict"]
    done = subprocess.run([program, *words], capture_output=True, encoding="utf-8")
    return Answer("proven", json.loads(done.stdout)) if done.returncode == 0 else refusal_of(done)


def write_unrecorded_file() -> None:
    value = '{"hmac-sha256":"%s","bytes":0}' % hmac.digest(bytes(32), b"", "sha256").hex()
    Path("unrecorded").touch()
    Path("unrecorded.creto").write_text(json.dumps({"hmac_key": bytes(32).hex(), "value": value}))


def ask_command(question: Question) -> Answer | None:
    """`creto file check` verifies a receipt before it looks for its file there. It has no options for more."""
    if "expect" in question or "transaction" in question or question["also"] or question["strict"]:
        return None
    done = subprocess.run([PROGRAMS / "creto", "file", "check", "unrecorded", "--receipt", question["receipt"],
                           "--trust", question["trust"]], capture_output=True, encoding="utf-8")
    return Answer("proven") if "does not show that this file was recorded" in done.stderr else refusal_of(done)


def ask_python(case: Case) -> Answer:
    options = {} if case.expect is None else {"expect": cast(creto.Expected, case.expect)}
    try:
        return Answer("proven", creto.verify_receipt(case.receipt, case.trust, case.transaction or b"",
                                                     strict=case.strict, also=case.also, **options))
    except creto.ReceiptError as error:
        return Answer(error.step)
    except ValueError:
        return Answer("usage")


def ask_node(path: str, questions: list[Question]) -> list[Answer | None]:
    output = subprocess.check_output(["node", Path(__file__).with_name("ask.mjs"), path],
                                     input=json.dumps(questions).encode())
    return [Answer(**answer) for answer in json.loads(output)]


def find_fault(case: Case, answers: dict[str, Answer]) -> str | None:
    if case.verdict:
        answers = answers | {"the vector": Answer(case.verdict, case.proves if case.verdict == "proven" else None)}
    if len({answer.verdict for answer in answers.values()}) > 1:
        return ", ".join(f"{name}: {answer.verdict}" for name, answer in answers.items())
    first = answers["creto-verify"].proven
    for name, answer in answers.items():
        if answer.proven is not None and answer.proven != first:
            return f"{name} proves {answer.proven}, and creto-verify {first}"
    return None


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--library", required=True, help="the bundle of the library for JavaScript")
    parser.add_argument("--page", required=True, help="creto-verify.html")
    parser.add_argument("--windows", type=Path, help="a program that runs creto-verify.exe")
    parser.add_argument("--seeds", type=int, default=40, help="how many mutations")
    given = parser.parse_args()
    chosen = [*cases.vectors(), *cases.saved_again(), *cases.edges(), *map(cases.mutation, range(given.seeds))]
    questions = [write_question(number, case) for number, case in enumerate(chosen)]
    write_unrecorded_file()
    with ThreadPoolExecutor() as pool:
        page, library = (pool.submit(ask_node, path, questions) for path in (given.page, given.library))
        table: dict[str, list[Answer | None]] = {
            "creto-verify": list(pool.map(partial(ask_program, PROGRAMS / "creto-verify"), questions)),
            "creto": list(pool.map(ask_command, questions)),
            "Python": [ask_python(case) for case in chosen],
        }
        if given.windows:
            table["creto-verify.exe"] = list(pool.map(partial(ask_program, given.windows), questions))
        table |= {"JavaScript": library.result(), "creto-verify.html": page.result()}
    faults = 0
    for case, *row in zip(chosen, *table.values(), strict=True):
        if fault := find_fault(case, {name: answer for name, answer in zip(table, row) if answer}):
            print(f"      {case.name}: {fault}")
            faults += 1
    for name, column in table.items():
        verdicts = Counter(answer.verdict for answer in column if answer)
        print(f"      {name}: {verdicts.total()} cases, {verdicts['proven']} proven")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
