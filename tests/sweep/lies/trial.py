# SPDX-License-Identifier: Apache-2.0
"""One run of a scenario, with or without a lie."""
import difflib
import json
import os
import re
import shutil

from members import route_of
from world import commit_of

from . import effects
from .clients import Call
from .exemptions import SKIPPED_ROUTES, is_hint, rules_of
from .fronts import OUTCOMES, Hearing, Lie, without_moment
from .setups import Setup, Stage

DOUBTS = re.compile("not confirmed|unconfirmed|may be (old|ahead)")


class Trial:
    def __init__(self, stage: Stage, setup: Setup, call: Call, lie: Lie | None = None) -> None:
        folder = stage.folder / stage.name()
        folder.mkdir()
        os.chdir(folder)
        network = stage.network = getattr(stage, call.network)
        stage.are_old, stage.context = setup.are_old, str(stage.network_file) if setup.has_context else ""
        stage.commit_before = commit_of(network.port)
        stage.proxy.first_liar = 1 if call.title == "link import" else setup.first_liar  # it begins at the second
        stage.proxy.run = Hearing(stage.proxy, None, False)
        prepared = call.prepare(stage)
        commit, position, files = network.settle(), network.position(), effects.list_files()

        self.hearing = stage.proxy.run = Hearing(stage.proxy, lie, setup.are_old)
        self.code, output, messages = call.run(stage, prepared)
        network.settle()

        self.skipped = {OUTCOMES, *SKIPPED_ROUTES.get(call.title, ())}
        self.questions = {question: request for question, request in list(self.hearing.questions.items())
                          if question.route not in self.skipped}
        self.liars = stage.proxy.liars
        self.accusations = [line for line in messages.splitlines()
                            if any(url in line for url in self.liars) and not DOUBTS.search(line)]
        output = effects.describe_value(stage, output)
        parts = {
            "printed": (output if isinstance(output, str) else json.dumps(output)).splitlines(),
            "said": [line for line in messages.splitlines() if line not in self.accusations],
            "stored": effects.describe_files(stage, files),
            "signed": effects.describe_signed(stage, self.hearing.requests, commit),
            "executed": [each["result"] for each in network.events_after(position)],
        }
        self.parts = {name: re.sub(call.varies, "", "\n".join(lines)) for name, lines in parts.items()}
        self.ids = stage.ids
        os.chdir(stage.folder)
        shutil.rmtree(folder)

    def lines(self, with_output: bool = True) -> list[str]:
        lines = [f"{name}: {line}" for name, text in self.parts.items() if with_output or name != "printed"
                 for line in effects.blur(text, self.ids).splitlines() if line]
        return [f"exit code {self.code}", *lines]

    def differences(self, expected: "Trial") -> list[str]:
        with_output = not (self.hearing.lie and self.hearing.lie.is_own)
        wanted, got = ("\n".join(each.lines(with_output)).replace(',"', ', "').replace(', "', ',\n "').splitlines()
                       for each in (expected, self))
        return [line[:240] for line in difflib.unified_diff(wanted, got, n=0) if line[0] != "@"][2:40]

    def missed_routes(self) -> set[str]:
        """Those that no liar was asked, so that they would get no lie."""
        routes = {route_of(request) for request in self.hearing.requests} - self.skipped
        return routes - {question.route for question in self.questions}

    def unchecked_paths(self) -> set[str]:
        """What only liars were asked, although nothing but other nodes can confirm it."""
        asked: dict[bool, set[str]] = {True: set(), False: set()}
        for request in self.hearing.requests:
            route = route_of(request)
            if rules_of(route)["kind"] == "compared" and not is_hint(request.path):
                # The witnesses of a list get the hash of the first page. Each node has its own position in the events.
                path = re.sub(r"&known=\w+", "", without_moment(request.path))
                asked[request.front in self.liars].add(route if route == "/v1/events" else path)
        return asked[True] - asked[False]
