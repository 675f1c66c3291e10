# SPDX-License-Identifier: Apache-2.0
"""One scenario of a command, prepared in a folder of its own."""
import os
import re
import shlex
import subprocess
from pathlib import Path

import judge
import services
from bed.commands import CRETO
from bed.proxy import Run


def read_commands():
    """The commands that ask a node, each with its description. A golden test keeps this page equal to the program's
    table of commands."""
    page = (Path(__file__).parents[2] / "docs/reference/commands.md").read_text()
    sections = (section.partition("\n") for section in page.split("\n### creto ")[1:])
    return {name: text for name, _, text in sections if re.search("It signs a transaction|It asks a node", text)}


COMMANDS = read_commands()


def signs(command):
    return "It signs a transaction" in COMMANDS[command]


class Trial:
    def __init__(self, world, scenario):
        self.world, self.scenario = world, scenario
        self.network = getattr(world, scenario.network)
        self.folder = world.folder / world.name()
        self.folder.mkdir()
        os.chdir(self.folder)
        self.environment = self.network.environment(self.network.proxy)
        self.words = shlex.split(f"{scenario.command} {scenario.prepare(world)}")
        self.position = self.network.position()  # a result has the transactions after it
        self.process = None

    def takes_timeout(self):
        command = self.scenario.command
        return self.scenario.takes_timeout and (signs(command) or "`--timeout" in COMMANDS[command])

    def run(self, disturbance=None):
        words = self.words
        if disturbance and disturbance.timeout and self.takes_timeout():
            words = [*words, "--timeout", disturbance.timeout]
        os.chdir(self.folder)
        self.world.proxy.run = Run(disturbance)
        with subprocess.Popen([CRETO.path, *words], env=self.environment, text=True, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE) as self.process:
            try:
                ended = (self.scenario.drive or services.to_its_end)(self.world, self.process)
            finally:
                self.process.kill()
        self.network.settle()
        files = sorted(re.sub(r"fresh\d+", "NAME", name) for name in os.listdir() if name != ".user")
        return judge.Result(*ended, files, self.network.transactions_after(self.position))
