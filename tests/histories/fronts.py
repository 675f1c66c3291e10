# SPDX-License-Identifier: Apache-2.0
"""Proxies that turn a node into one that lags, or into a Byzantine one."""
import json
import random
import re
import threading
import time
from dataclasses import replace

from bed.proxy import Answer, Request

CLAIMS = "the old commit", "the newest commit", "a future commit", "no commit"


def commit_of(answer: Answer) -> int:
    return int(dict(answer.headers).get("Creto-Commit", 0))


def target_of(request: Request) -> int:
    found = re.search(r"[?&]at=(\d+)", request.path)
    return int(found[1]) if found else 0


def reads_state(request: Request) -> bool:
    return request.path.startswith("/v1/state") and "cursor=" not in request.path


def read_at(request: Request, commit: int) -> Answer:
    """What the node would have answered when this commit was its newest."""
    path = re.sub(r"[?&]at=\d+(&time=\d+)?", "", request.path)
    answer = replace(request, path=f"{path}{'&' if '?' in path else '?'}at={commit}").forward()
    if not target_of(request):
        answer.body = re.sub(rb',"at":\d+', b"", answer.body)
    return answer


class Laggard:
    """An honest node that executes a commit only when a request waits for it, and then takes some time. So it lags
    however slow the clients are."""

    def __init__(self, commit: int, delay_s: float) -> None:
        self.newest, self.delay_s, self.lock = commit, delay_s, threading.Lock()

    def execute(self, commit: int) -> None:
        if commit > self.newest:
            time.sleep(self.delay_s)
        with self.lock:
            self.newest = max(self.newest, commit)

    def answer(self, request: Request) -> Answer:
        if reads_state(request) and not target_of(request):
            return read_at(request, self.newest)
        answer = request.forward()
        if request.path.startswith("/v1/transactions") or target_of(request):
            self.execute(max([commit_of(answer), *map(int, re.findall(rb'"commit_index":(\d+)', answer.body))]))
        elif request.path == "/v1/events?limit=1" and answer.status == 200:  # asks for the present
            page = answer.json()
            page["next"] = re.sub(r"^\d+", str(self.newest), page["next"])
            answer.body = json.dumps(page).encode()
        return answer


class Liar:
    """It confirms each write at once, and answers reads with the state of an earlier commit."""

    def __init__(self, commit: int, claim: str, seed: int) -> None:
        self.seen, self.claim, self.dice = [commit], claim, random.Random(seed)

    def answer(self, request: Request) -> Answer:
        answer = request.forward()
        old, newest = self.dice.choice(self.seen[-4:]), commit_of(answer)
        if newest > self.seen[-1]:
            self.seen.append(newest)
        if not reads_state(request):
            return answer
        lie, claimed = read_at(request, old), dict(zip(CLAIMS, (old, newest, newest + 10 ** 6, 0)))[self.claim]
        lie.headers = [header for header in lie.headers if header[0] != "Creto-Commit"]
        if claimed:
            lie.headers.append(("Creto-Commit", str(target_of(request) or claimed)))
        return lie
