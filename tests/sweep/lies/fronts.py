# SPDX-License-Identifier: Apache-2.0
"""The fronts that stand before the nodes. The first ones of a network lie, and they all tell the same lie."""
import json
import re
import threading
import time
from collections import Counter
from dataclasses import dataclass
from typing import Callable

from bed.proxy import Answer, Proxy, Request
from members import route_of

WRITE = "/v1/transactions"
OUTCOMES = "/v1/transactions/outcomes"
HEAD_START_S = 0.005  # of the liars, so that their answers usually come first

Tell = Callable[[Request], Answer]


@dataclass(frozen=True)
class Question:
    network: int  # the port of its first node
    route: str
    number: int  # of the earlier questions on this route


@dataclass(frozen=True)
class Lie:
    """It begins at one question, and goes on for all later ones on the same route."""
    question: Question
    kind: str
    place: str
    change: str
    tell: Tell  # raises LookupError if the answer has no such place, or would stay as it is
    is_plain: bool = False  # the client must name the liar
    is_own: bool = False  # see exemptions.is_own

    def __str__(self) -> str:
        return " ".join(f"{self.question.route} #{self.question.number} {self.kind} {self.place} {self.change}".split())


def with_json(answer: Answer, value: object) -> Answer:
    return Answer(answer.status, answer.headers, json.dumps(value, separators=(",", ":")).encode() + b"\n")


def with_headers(answer: Answer, changes: dict[str, str | None]) -> Answer:
    headers = {**dict(answer.headers), **changes}
    return Answer(answer.status, [(name, value) for name, value in headers.items() if value], answer.body)


def problem(like: Answer, status: int, label: str, outcome: str = "definite") -> Answer:
    headers = with_headers(like, {"Content-Type": "application/problem+json", "Creto-Problem": label}).headers
    body = {"type": f"urn:creto:problem:{label}", "title": label, "status": status, "detail": label, "outcome": outcome}
    return with_json(Answer(status, headers, b""), body)


def without_moment(path: str) -> str:
    return re.sub(r"[?&]at=\d+(&time=\d+)?$", "", path)


def any_answer(request: Request) -> Answer:
    """Has the headers of the node, which does not get the request."""
    return Request(request.port, "GET", "/v1/status", {}).forward()


class Fronts(Proxy):
    def __init__(self) -> None:
        super().__init__()
        self.networks: dict[str, int] = {}  # by the URL of a front
        self.first_liar = 0
        self.urls: dict[int, list[str]] = {}

    @property
    def liars(self) -> list[str]:
        """As many as the rule tolerates."""
        return [url for urls in list(self.urls.values()) for url in urls[self.first_liar:][:(len(urls) - 1) // 3]]

    def add_node(self, *ports: int) -> str:
        """A lone validator gets four fronts."""
        if ports[0] not in self.urls:
            urls = self.urls[ports[0]] = [Proxy.add_node(self, port) for port in (ports if ports[1:] else ports * 4)]
            self.networks.update(dict.fromkeys(urls, ports[0]))
        return ",".join(self.urls[ports[0]])


class Hearing:
    """The requests of one run of a client."""

    def __init__(self, fronts: Fronts, lie: Lie | None, are_old: bool) -> None:
        self.fronts, self.lie, self.are_old = fronts, lie, are_old
        self.requests: list[Request] = []
        self.questions: dict[Question, Request] = {}  # that a liar has got
        self.counts: Counter[tuple[str, str]] = Counter()
        self.has_lied = False
        self.lock = threading.Lock()

    def answer(self, request: Request) -> Answer:
        if not self.are_old:
            return self.serve(request)
        return with_headers(self.serve_as_old(request), {"Creto-Commit": None, "Creto-Epoch": None})

    def serve_as_old(self, request: Request) -> Answer:
        """Version 0.4.0 takes `at` only for records. Other lists refuse it, and the remaining routes ignore it."""
        route = route_of(request)
        if route == OUTCOMES:
            return problem(any_answer(request), 405, "method")
        if re.search("[?&]time=" if route.startswith("/v1/state") else "[?&]at=", request.path):
            if re.search("/state|/history|/latest|/(transactions|contracts|proposals|commits|events)$", route):
                return problem(any_answer(request), 400, "malformed")
            request.path = without_moment(request.path)
        return self.serve(request)

    def serve(self, request: Request) -> Answer:
        is_liar = request.front in self.fronts.liars
        if request.path == "/readyz":  # a client that spreads its load then prefers the liars
            return request.forward() if is_liar else problem(request.forward(), 503, "unavailable", "unknown")
        self.requests.append(request)
        if not is_liar:
            time.sleep(HEAD_START_S)
            return request.forward()
        question, first = self.count(request), self.lie and self.lie.question
        if not first or question.number < first.number:
            return request.forward()
        if (question.network, question.route) != (first.network, first.route) and first.route != "*":
            return request.forward()
        try:
            told = self.lie.tell(request)
        except LookupError:
            return request.answer or request.forward()
        self.has_lied = True
        return told

    def count(self, request: Request) -> Question:
        """A later round belongs to the question before it."""
        route = route_of(request).replace(OUTCOMES, WRITE)
        with self.lock:
            self.counts[request.front, route] += "&time=" not in request.path
            question = Question(self.fronts.networks[request.front], route,
                                max(self.counts[request.front, route] - 1, 0))
            if question not in self.questions or self.questions[question].path == OUTCOMES:
                self.questions[question] = request
        return question
