# SPDX-License-Identifier: Apache-2.0
"""Drives the commands whose result is not their exit code and output. Each function gets the running process, and
returns what an ordinary command would: an exit code, output and messages."""
import json
import subprocess
from pathlib import Path

from bed.commands import PATIENCE_S, happens, wait_until
from bed.proxy import Request

UNKNOWN = 5


def to_its_end(world, process):
    output, messages = process.communicate(timeout=PATIENCE_S)
    return process.returncode, output, messages


def serving(world, process, use):
    """Tries `use` until it has a result, and stops the service."""
    result = wait_until("it serves", lambda: use() if process.poll() is None else to_its_end(world, process), 0.02)
    process.terminate()
    process.wait(PATIENCE_S)
    return result


def has_said(process, text):
    try:
        return text in process.communicate(timeout=0.02)[1]
    except subprocess.TimeoutExpired as running:
        return text.encode() in (running.stderr or b"")


def relay(world, process):
    """The record can be read before the relayer knows the outcome of its transaction, and who has lied about it."""
    def read_record():
        record = world.net.run(f"link get {process.args[3]} cargo/7")
        if record.code != 0:
            return None
        happens(lambda: has_said(process, "event=imported"), 10, 0)
        process.terminate()
        messages = to_its_end(world, process)[2].splitlines(keepends=True)
        return 0, record.output, "".join(line for line in messages if "overruled" in line)
    return serving(world, process, read_record)


def gateway(world, process):
    headers = {"Authorization": f"Bearer {Path('token').read_text()}", "Content-Type": "application/json",
               "Idempotency-Key": Path.cwd().name}
    payment = json.dumps({"op": "transfer", "to": world.shop_id, "amount": 7}).encode()

    def pay():
        try:
            answer = Request(world.port + 3, "POST", "/v1/operations", headers, payment).forward()
        except ConnectionRefusedError:
            return None
        if answer.status == 202 or answer.status >= 500:
            return UNKNOWN, "", answer.body.decode()
        return int(answer.status != 200), answer.body.decode(), ""
    return serving(world, process, pay)


def doctor(world, process):
    """Its exit code is also about this machine, so only the findings about the node count."""
    _, output, messages = to_its_end(world, process)
    findings = [each for each in json.loads(output)["checks"] if each["check"] in ("version", "capacity")]
    failures = [each["found"] for each in findings if not each["ok"] and "see docs" not in each["advice"]]
    if failures:
        return UNKNOWN, "", failures[0]
    return 0, str([each for each in findings if each["check"] == "version"]), messages


def bench(world, process):
    """Its figures differ in each run, so only its verdict counts."""
    code, output, messages = to_its_end(world, process)
    return code, "", output + messages if code else ""
