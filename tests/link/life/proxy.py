# SPDX-License-Identifier: Apache-2.0
"""A proxy before a node. Its mood says how it answers:

honest   as the node does
late     after a pause
down     not at all
stuck    with its first answer to each path
hiding   without events and records
lying    with false proofs, votes and digests, and an invented record
foreign  as a node of another network does
losing   honestly until it has passed on a transaction; it loses that answer, and is then down
"""
import json
import time
from collections import Counter

from bed.proxy import Answer, Request, listen

FALSIFIED = {"proofs": "entry", "votes": "signature", "commits": "effects_digest"}


def falsify(answer: dict) -> None:
    for items, member in FALSIFIED.items():
        for item in answer.get(items, []):
            text = item.get(member) or "00"
            item[member] = text[:-1] + ("1" if text[-1] == "0" else "0")
    if "records" in answer:
        answer["records"].append({"key": "cargo/~invented", "owner": 64 * "0", "version": 1})


def hide(answer: dict) -> None:
    for items in answer.keys() & {"events", "records"}:
        answer[items] = []


class Proxy:
    def __init__(self, node_port: int, foreign_port: int) -> None:
        self.foreign_port = foreign_port
        self.mood = "honest"
        self.first_answers: dict[str, Answer] = {}
        self.requests: Counter[str] = Counter()
        self.url = listen(self.respond, node_port)

    def respond(self, request: Request) -> Answer | None:
        mood = self.mood
        self.requests[mood] += 1
        if mood == "down":
            return None
        if mood == "losing" and request.method == "POST" and request.path.partition("?")[0] == "/v1/transactions":
            self.mood = "down"
        if mood == "foreign":
            request.port = self.foreign_port
        answer = request.forward()
        if mood == "losing" and self.mood == "down":
            return None
        if mood == "late":
            time.sleep(0.3)
        if mood == "stuck":
            return self.first_answers.setdefault(request.path, answer)
        if mood in ("lying", "hiding") and (fields := answer.json()):
            (falsify if mood == "lying" else hide)(fields)
            answer.body = json.dumps(fields).encode()
        return answer
