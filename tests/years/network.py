# SPDX-License-Identifier: Apache-2.0
"""Real nodes in the current folder, with epochs of under a second, and the commands that operators have for them."""
import json
import os
import shutil
import signal
import subprocess
import time
import urllib.request
from pathlib import Path

BIN = Path(os.environ["CRETO_BIN_DIR"])
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))
STAKE = 100_000
SETTINGS = (f"economy=1,vote_value={STAKE},emission=10000,emission_ms=1s,fee_transaction=7,"
            "idle_delay_us=35000,score_window=8,replace_ms=1s,absent_epochs=3")


class Stuck(Exception):
    """A documented step has failed, so the run cannot go on."""


def attempt(*words, program="creto"):
    return subprocess.run([BIN / program, *map(str, words)], timeout=120, text=True, capture_output=True)


def creto(*words):
    done = attempt(*words)
    if done.returncode != 0:
        raise Stuck(f"creto {' '.join(map(str, words))}: exit code {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


def wait_until(what, condition, seconds=240):
    until = time.monotonic() + seconds
    while not (result := condition()):
        if time.monotonic() > until:
            raise Stuck(f"waited {seconds} s until {what}")
        time.sleep(0.1)
    return result


class Node:
    def __init__(self, number, api_port, p2p_port, stake=1):
        self.name = f"node{number}"
        self.home = Path(self.name)
        self.owner = f"owner{number}.key"
        self.url = f"http://127.0.0.1:{api_port + number}"
        self.listens = f"[p2p]\nlisten = 127.0.0.1:{p2p_port + number}\n[api]\nlisten = 127.0.0.1:{api_port + number}\n"
        self.prunes = False
        self.backup = None
        self.process = None
        self.run("init", "--name", self.name, "--address", f"127.0.0.1:{p2p_port + number}", "--stake", stake)
        creto("key", "new", self.owner)

    def run(self, *words):
        return creto(*words, "--home", self.home)

    def get(self, path):
        """An empty answer stands for any failure."""
        try:
            return json.load(OPENER.open(self.url + path, timeout=10))
        except (OSError, ValueError):
            return {}

    def status(self):
        return self.get("/v1/node/status")

    def configure(self, trusted=None):
        shutil.copy("genesis.json", self.home)
        text = self.listens + "[storage]\nsnapshot_seconds = 1\n"
        if self.prunes:
            text += "keep_bytes = 0\n"
        if trusted:
            text += f"[node]\ntrusted_epoch = {trusted}\n"
        (self.home / "creto.conf").write_text(text)

    def start(self):
        with open(f"{self.name}.log", "a") as log:
            self.process = subprocess.Popen([BIN / "creto", "start", "--home", self.home], stderr=log,
                                            start_new_session=True)  # its own share of the processors

    def stop(self, how=signal.SIGTERM):
        if self.process:
            self.process.send_signal(how)
            self.process.wait()
        self.process = None

    def lose_disk(self):
        shutil.rmtree(self.home / "data")
        (self.home / "keys/guard").unlink(missing_ok=True)


class Network:
    """Four members, and at least one standby."""

    def __init__(self, api_port, p2p_port):
        self.ports = (api_port, p2p_port)
        self.nodes = [Node(number, *self.ports) for number in range(5)]
        self.former = []
        self.recoveries = []  # NUMBER:ORIGIN of each

    def found(self):
        creto("key", "new", "decider.key")
        creto("key", "new", "shop.key")
        options = ["--decider", "decider.key", "--account", "decider.key=1000000000", "--account", "shop.key=1"]
        for node in self.nodes:
            options += ["--standby" if node is self.nodes[-1] else "--validator", node.home / "validator.json",
                        "--owner", f"{node.name}={node.owner}", "--account", f"{node.owner}=1000"]
        creto("genesis", "new", "genesis.json", "--chain", "years", "--profile", "lan", "--epoch-rounds", 20,
              "--epoch-time", 0, "--set", SETTINGS, *options)
        for node in self.nodes:
            node.configure()
            node.start()
        self.settle()

    def running(self):
        return [node for node in self.nodes if node.process]

    def urls(self):
        return ",".join(node.url for node in self.running())

    def ask(self, *words):
        return creto(*words, "--api", self.urls())

    def keeper(self):
        """A running node with the whole history."""
        return next(node for node in self.running() if not node.prunes)

    def validators(self):
        return {row["name"]: row for row in self.keeper().get("/v1/validators").get("validators", [])}

    def votes_of(self, node):
        return self.validators().get(node.name, {}).get("stake")

    def members(self):
        validators = self.validators()
        return [node for node in self.running() if validators[node.name]["stake"] > 0]

    def pass_epochs(self, count):
        last = wait_until("a node answers", self.keeper().status)["epoch"] + count
        wait_until(f"epoch {last} has a certificate", lambda: self.keeper().get(f"/v1/epochs/{last}"))

    def introduce(self, node):
        """What a node without data is told before its start."""
        Path("epochs.json").unlink(missing_ok=True)
        keeper = self.keeper()
        newest = wait_until("there is a certificate", lambda: keeper.get("/v1/epochs/latest"))
        node.configure(f"{newest['epoch']}:{newest['origin']}")
        wait_until("the certificates are complete", lambda: attempt(
            "epoch", "show", "--proof", "--out", "epochs.json", "--api", keeper.url).returncode == 0)
        node.run("init", "--epochs", "epochs.json")

    def is_whole(self, node, epoch):
        """The guide for incidents waits for this before the next disk may go."""
        status = node.status()
        if status.get("epoch", 0) < epoch or not (status.get("ready") or status.get("following")):
            return False
        has_history = node.prunes or status["first_commit"] == 1
        return has_history and not status.get("lacks_certificates") and not status.get("lacks_cosigner_keys")

    def settle(self):
        epoch = max(wait_until(f"{node.name} answers", node.status)["epoch"] for node in self.nodes)
        for node in self.nodes:
            wait_until(f"{node.name} lacks nothing", lambda node=node: self.is_whole(node, epoch))

    def count_starts(self):
        """A node that has fallen behind starts anew by itself, and its port is closed for a moment."""
        self.settle()
        return sum(Path(f"{node.name}.log").read_text().count("event=started") for node in self.nodes)

    def stop(self, how=signal.SIGTERM):
        for node in self.running():
            node.process.send_signal(how)
        for node in self.running():
            node.process.wait()
            node.process = None
