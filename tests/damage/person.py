# SPDX-License-Identifier: Apache-2.0
"""An operator who does not know what was harmed, and runs the commands that the program names."""
import json
import re
import shlex
import time
from collections import Counter
from typing import Callable

from bed.commands import CRETO, Fault, Result, Service, happens, stop
from world import LIVE, Network, Node

# Advice that is no command in quotation marks.
PHRASES = {
    r"[Rr]estore a backup": "backup restore",
    r"docs/guides/recovery.md": "recover new",
    r"docs/guides/incidents.md#damaged-files": "repair",
    r"unset storage.archive": "unset archive",
    r"as its user: creto signer forget": "signer forget",
}
# These give something up for good, have a condition that never holds here, or are a step of other advice.
IGNORED = re.compile(r"--accept-loss|^guard adopt$|^init$|^epoch show|^recover (show|sign|apply)|^status|^doctor")


def find_advice(text: str) -> list[str]:
    found = [(match.start(), match[1]) for match in re.finditer(r"'creto ([^']+)'", text)]
    found += [(match.start(), command) for phrase, command in PHRASES.items() for match in re.finditer(phrase, text)]
    return [command for _, command in sorted(found) if not IGNORED.search(command)]


def read_complaints(service: Service) -> str:
    """Since its last start, the newest first."""
    return "\n".join(line for line in reversed(service.read_last_run().splitlines()) if "level=info" not in line)


class Person:
    def __init__(self, network: Network, patience_s: float, story: list[str]) -> None:
        self.network = network
        self.patience_s = patience_s  # a running node gets so long to solve a problem by itself
        self.story = story
        self.followed: Counter[tuple[str, str]] = Counter()
        self.refused: list[tuple[str, str]] = []  # worth another try after any step that succeeds
        self.heard = {node.name: "" for node in network.nodes}  # the newest first
        self.recovery = ""  # what the author of the manifest was told

    def enter(self, *words: object) -> Result:
        result = CRETO.attempt(*words)
        self.story.append(f"$ creto {' '.join(map(str, words))}: exit code {result.code}\n{result.text.rstrip()}")
        return result

    def enter_at(self, node: Node, *words: object) -> Result:
        return self.enter(*words, "--home", node.home)

    # ---- single steps, with the arguments that the guides add ----

    def recover(self) -> Result:
        nodes, manifest = self.network.nodes, LIVE / "manifest.json"
        author = max(reversed(nodes), key=lambda node: node.field("commit_index"))
        stop(*nodes)
        result = self.enter_at(author, "recover", "new", manifest)
        if result.code != 0:
            return result
        if self.follow(author, result.text):  # on how to lose less
            manifest.unlink()
            return self.recover()
        self.recovery = result.text
        trusted = re.search(r"recovery +(\d+:\w+)", result.text)[1]
        for node in nodes:
            if node.has_signer:
                self.enter("signer", "allow", node.signer_folder, 1)
            self.enter_at(node, "recover", "sign", manifest, "--trusted", trusted)
        results = [self.enter_at(node, "recover", "apply", manifest, "--trusted", trusted) for node in nodes]
        return max(results, key=lambda result: result.code)

    def prove_keys(self, node: Node) -> Result:
        proof = LIVE / f"{node.name}.proof"
        self.enter("epoch", "show", "--proof", "--out", proof, "--api", self.network.nodes[-1].url)
        return self.enter_at(node, "init", "--epochs", proof)

    def carry_out(self, node: Node, command: str) -> Result:
        words = [node.backup if word in ("BACKUP", "FOLDER") else word for word in shlex.split(command)]
        options = [word for word in shlex.split(command) if word.startswith("--")]
        if command.startswith("recover new"):
            return self.recover()
        stop(node)
        if command == "unset archive":
            config = node.home / "creto.conf"
            config.write_text(config.read_text().replace("archive = true", ""))
            self.story.append(f"storage.archive is unset in {config}")
            return Result(0, "", "")
        if command.startswith("init --epochs"):
            return self.prove_keys(node)
        if command.startswith("signer forget"):
            stop(node.signer)
            return self.enter("signer", "forget", node.signer_folder, "--apply")
        folder = {"key": node.key_backup, "backup": node.backup, "signer": node.signer_folder}.get(words[0])
        if folder:
            words = [*words[:2], folder, *options]
        elif words[-1] == "--from":
            words.append(node.backup)
        elif words[-1] == "--undo":
            words += self.list_repairs(node)[-1:]
        result = self.enter_at(node, *words)
        return self.enter_at(node, *words, "--apply") if "again with --apply" in result.text else result

    def follow(self, node: Node, text: str) -> bool:
        """Carries out the first advice that is new, and then the advice of its refusal. False: there is none."""
        if all(other.forgets for other in self.network.nodes if other is not node):
            text = re.sub(r"[Ii]f another node has[^']*'[^']*'", "", text)
        for command in find_advice(text):
            needs_backup = command.startswith("backup") or "--from" in command
            if self.followed[node.name, command] >= (2 if command == "repair" else 1):
                continue
            if (needs_backup and not node.backed_up) or ("--undo" in command and not self.list_repairs(node)):
                continue
            self.followed[node.name, command] += 1
            result = self.carry_out(node, command)
            while result.code != 0 and self.follow(node, result.text) and command != "repair":
                result = self.carry_out(node, command)
            if result.code != 0:
                self.refused.append((node.name, command))
            else:
                self.followed.subtract(self.refused)
                self.refused.clear()
            self.heard[node.name] = result.text + self.heard[node.name]
            return True
        return False

    # ---- whole tasks ----

    def listen_to(self, node: Node) -> str:
        status = [node.field("not_ready_because"), node.field("advice")]
        return "\n".join(filter(None, [*status, read_complaints(node), read_complaints(node.signer)]))

    def help_one(self, nodes: list[Node]) -> bool:
        for node in nodes:
            said = self.listen_to(node)
            state = "runs" if node.runs() else f"has exited with {node.process.returncode}"
            self.story.append("\n".join([f"{node.name} {state}", *said.splitlines()[:4]]))
            if not node.runs() and node.process.returncode < 0:
                raise Fault(f"{node.name} crashes")
            if self.follow(node, said + self.heard[node.name]):
                return True
        return False

    def bring_back(self, find_problem: Callable[[], str]) -> None:
        """Like a service manager, it also starts a node again that has exited without advice."""
        def exited() -> list[Node]:
            return [node for node in self.network.nodes if not node.runs()]

        idle_rounds = 0
        while idle_rounds < 2:
            self.network.start()
            until = time.monotonic() + self.patience_s
            while (problem := find_problem()) and time.monotonic() < until and not happens(exited, 0.05):
                pass
            if not problem:
                return
            self.story.append(f"the problem: {problem}")
            idle_rounds = 0 if self.help_one(exited() or self.network.nodes) else idle_rounds + 1
        raise Fault(f"no advice leads on: {problem}")

    def list_repairs(self, node: Node) -> list[int]:
        return sorted(json.loads(path.read_text())["number"] for path in node.home.glob("data/set-aside-*/record.json"))

    def discard(self, node: Node) -> bool:
        """Tries to free the space of all repairs. False: there are none."""
        numbers = self.list_repairs(node)
        for number in numbers:
            self.follow(node, f"'creto repair --discard {number} --apply'")
        return bool(numbers)
