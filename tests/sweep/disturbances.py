# SPDX-License-Identifier: Apache-2.0
"""The kinds of disturbance. A new kind is a class here, and an entry of KINDS."""
import json
import time

import members
from bed.proxy import Answer

UNAVAILABLE = Answer(503, [("Content-Type", "application/problem+json"), ("Creto-Level", "0")],
                     b'{"type":"urn:creto:problem:unavailable","title":"Unavailable","status":503}')


class Disturbance:
    """Disturbs the request with one number. The others reach their node."""
    timeout = None  # for a command that has the option --timeout

    def __init__(self, number):
        self.number = number

    @classmethod
    def cases(cls, number, request, sampler):
        """The disturbances of this kind for a request of the undisturbed run."""
        return [cls(number)]

    def answer(self, number, request):
        return self.disturb(request) if number == self.number else request.forward()

    def __str__(self):
        return type(self).__name__.lower()


class Fail(Disturbance):
    """The request does not reach the node, and gets 503."""

    def disturb(self, request):
        return UNAVAILABLE


class Lose(Disturbance):
    """The node serves the request, but the connection ends without the answer. For a read that is much like Fail."""

    @classmethod
    def cases(cls, number, request, sampler):
        return [cls(number)] if request.method == "POST" or sampler.takes() else []

    def disturb(self, request):
        request.forward()
        return None


class Outage(Lose):
    """The answer is lost, and all later requests fail until the command has given up, or for a while."""
    timeout = "1s"
    SECONDS = 1.5
    until = 0

    def answer(self, number, request):
        if time.monotonic() < self.until:
            return UNAVAILABLE
        answer = request.forward()
        if number != self.number:
            return answer
        self.until = time.monotonic() + self.SECONDS
        return None


class Mistype(Disturbance):
    """One member of the answer has another type."""
    only_required = False

    def __init__(self, number, member):
        super().__init__(number)
        self.member = member

    @classmethod
    def cases(cls, number, request, sampler):
        route, found = members.of_answer(request, cls.only_required)
        return [cls(number, member) for member in sampler.choose((cls, route), found)]

    def disturb(self, request):
        answer = request.forward()
        root = holder = answer.json()
        try:
            for step in self.member[:-1]:
                holder = holder[step]
            self.change(holder, self.member[-1])
        except (LookupError, TypeError):
            return answer  # the node answers otherwise this time
        return Answer(answer.status, answer.headers, json.dumps(root).encode())

    def change(self, holder, name):
        holder[name] = "yes" if isinstance(holder[name], bool) else True

    def __str__(self):
        return f"{super().__str__()} {'.'.join(map(str, self.member))}"


class Omit(Mistype):
    """One member is missing that every node sends. To leave out another one would be a lie."""
    only_required = True

    @classmethod
    def cases(cls, number, request, sampler):
        cases = super().cases(number, request, sampler)
        if request.path == "/v1/settings":  # its schema does not name the settings
            cases.append(cls(number, ("settings", "token_decimals")))
        if request.path.startswith("/v1/state?prefix=town/"):  # only a client that asks for values gets them
            cases.append(cls(number, ("records", 0, "value")))
        return cases

    def change(self, holder, name):
        del holder[name]


KINDS = {kind.__name__.lower(): kind for kind in (Fail, Lose, Outage, Mistype, Omit)}
