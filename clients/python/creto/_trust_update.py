# SPDX-License-Identifier: Apache-2.0
"""Adds later committees and keys to a trust file. Certificates prove them, so no node is trusted."""
import copy
import json
import math
import time
from collections import Counter
from contextlib import suppress
from functools import partial
from typing import NamedTuple

from ._bytes import Reader, demand, digest, encode_id, little_endian, sized, to_bytes
from ._errors import NodeError
from ._http import Request, Steps
from ._nodes import Nodes, Peer
from ._search import Search, ask_all
from ._signers import Json, ending_of, is_endorsed, is_signed, key_of, signers_of
from ._trust import Trust, is_quorum
from ._trust_format import ERA_EPOCHS, SEATS_MAX, era_of

PAGE_EPOCHS = 8192
GAP_TRIES_MAX = 64
MISSES_MAX = 4  # changes in a row that a node lists, and no certificate shows
DOUBT_SECONDS = 3.0  # that a context loses to a node whose changes few others list, and no certificate shows
CUT_SHORT = "the trust is out of date: the nodes list more changes of validators than they have proven in time"


class Update(NamedTuple):
    text: str
    is_whole: bool  # no time limit has kept it from a change
    has_keys: bool  # some node has sent its keys


def stakes_of(seats: list[Json], era: int) -> dict[str, int]:
    return {seat["name"] + ending_of(seat["consensus_key"], era): seat["stake"] for seat in seats if seat["stake"] > 0}


def origin_of(certificate: Json, genesis_id: str) -> bytes:
    seats = [sized(seat["name"].encode(), 1) + sized(seat["address"].encode(), 1)
             + little_endian(seat["stake"]) + key_of(seat["consensus_key"])
             + key_of(seat["transport_key"]) for seat in certificate["validators"]]
    table = (b"CVT3" + little_endian(certificate["protocol"], 4) + encode_id(certificate["settings"])
             + little_endian(len(seats), 2) + b"".join(seats))
    return digest(b"creto/epoch-origin/1" + encode_id(genesis_id)
                  + little_endian(certificate["epoch"]) + little_endian(certificate["commit_index"])
                  + encode_id(certificate["commit_digest"])
                  + encode_id(certificate["effects_digest"]) + digest(table))


def add_certificate(file: Json, epoch: int, needs_summary: bool, body: bytes) -> None:
    """Its signers must be a quorum of the newest committee."""
    certificate, newest, era = json.loads(body), file["committees"][-1], era_of(epoch)
    origin = origin_of(certificate, file["genesis_id"])
    demand(certificate["epoch"] == epoch and len(certificate["votes"]) <= SEATS_MAX,
           "it is another one")
    signers = {signer for vote in certificate["votes"] if is_signed(origin, b"creto/epoch/1", vote)
               for signer in signers_of(newest["stakes"], vote["consensus_key"], era)}
    demand(is_quorum(signers, newest), "no quorum has signed it")
    stakes = stakes_of(certificate["validators"], era)
    summary = bytes.fromhex(certificate.get("summary", ""))
    end = {"last_commit": certificate["commit_index"]}
    if digest(summary) == encode_id(certificate["effects_digest"]):
        end["last_ms"] = Reader(summary[76:]).number()
    demand("last_ms" in end or not needs_summary, "it has no summary")
    file.update(epoch=epoch, origin=origin.hex())
    if stakes == newest["stakes"]:
        return
    for committee in file["committees"]:
        if "last_commit" not in committee:
            committee.update(end)
    file["committees"].append({"epoch": epoch, "stakes": stakes})
    for signer in stakes:
        file["keys"].setdefault(signer, [])


async def list_changes(nodes: Nodes, after: int) -> tuple[dict[int, set[Peer]], dict[Peer, int]]:
    """The nodes that list each change after this epoch, and how far the list of each node reaches."""
    page = range(after + 1, min(after + PAGE_EPOCHS + 1, era_of(after) + ERA_EPOCHS))
    changes: dict[int, set[Peer]] = {}
    ends: dict[Peer, int] = {}

    def ask(peer: Peer) -> Steps[None]:
        request = Request(f"/v1/committees?after={after}", is_brief=True)
        answer = (yield from nodes.ask(peer, request, json.loads)).value()
        ends[peer] = answer["through"] if answer["through"] in page else after
        for epoch in answer["changes"]:
            if epoch in page:
                changes.setdefault(epoch, set()).add(peer)

    await ask_all(nodes, ask)
    return changes, ends


async def add_epoch(nodes: Nodes, file: Json, epoch: int, cutoff: float) -> bool:
    """Returns whether a node has proven it by this time."""
    for needs_summary in True, False:  # a node may have pruned it, or hide it
        with suppress(NodeError):
            read = partial(add_certificate, file, epoch, needs_summary)
            search = Search(nodes, f"/v1/epochs/{epoch}?full=1", read)
            search.request = search.request._replace(deadline=cutoff)
            await search.run()
            return True
    return False


async def cross_gap(nodes: Nodes, file: Json, epochs: range, deadline: float, cutoff: float) -> bool:
    """The first of these epochs has no certificate. Adds one of the first after its gap, if a node names one."""
    later: set[int] = set()

    def ask(peer: Peer) -> Steps[None]:
        request = Request(f"/v1/epochs/{epochs.start}", deadline=cutoff, is_brief=True)
        said = (yield from nodes.ask(peer, request, len)).content
        if isinstance(said, NodeError) and said.next_epoch in epochs:
            later.update(range(said.next_epoch, epochs.stop)[:GAP_TRIES_MAX])

    await ask_all(nodes, ask)
    for epoch in sorted(later):
        if time.monotonic() < min(deadline, cutoff) and await add_epoch(nodes, file, epoch, cutoff):
            return True
    return False


async def add_committees(nodes: Nodes, file: Json, seconds: float) -> bool:
    """Returns False if it ends before a change that enough nodes list, after this time without progress.

    It skips a change that no node proves. A node may have invented it, and must not use up the time."""
    after, is_proven, deadline = file.get("epoch", 1), True, time.monotonic() + seconds
    misses: Counter[Peer] = Counter()
    seconds_left, further = dict.fromkeys(nodes.all, DOUBT_SECONDS if nodes.keep_current else math.inf), nodes.all
    while True:
        listed, ends = await list_changes(nodes, after)
        if not is_proven:  # a gap may reach into this page
            listed.setdefault(after + 1, set()).update(further)
        changes, through = sorted(listed), max([after, *ends.values()])
        needed = min(nodes.needed, sum(peer.weight for peer in ends))
        for epoch, end in zip(changes, [*changes[1:], through + 1]):
            listers, begun_at, cutoff, count = listed[epoch], time.monotonic(), math.inf, len(file["committees"])
            if is_doubted := sum(peer.weight for peer in listers) < needed:
                cutoff = begun_at + max(seconds_left[peer] if misses[peer] < MISSES_MAX else 0 for peer in listers)
            elif begun_at > deadline:
                return False
            if cutoff <= begun_at:
                continue
            is_proven = (await add_epoch(nodes, file, epoch, cutoff)
                         or await cross_gap(nodes, file, range(epoch, end), deadline, cutoff))
            is_change, spent = len(file["committees"]) > count, time.monotonic() - begun_at
            for peer in listers:  # an invented change can have a true certificate
                misses[peer] = 0 if is_change else misses[peer] + 1
                seconds_left[peer] -= 0 if is_change else spent
            if is_change:
                deadline = time.monotonic() + seconds
            elif is_doubted:  # the listers have paid for this time
                deadline += spent
        further = [peer for peer in ends if ends[peer] == after + PAGE_EPOCHS]
        if sum(peer.weight for peer in further) < needed:
            misses.update(further)
            further = [peer for peer in further if misses[peer] < MISSES_MAX]
        elif len(further) > 1 and nodes.are_enough(further):
            deadline = time.monotonic() + seconds
        elif further and time.monotonic() > deadline:
            return False
        if not further:
            return True
        after = through


def add_keys(file: Json, taken: Counter[str], body: bytes) -> int:
    """A faulty validator can endorse any number of keys, so `taken` limits those of one node.
    Returns where the next page begins; 0: there is none."""
    page = json.loads(body)
    for endorsement in page["cosigners"]:
        era, key = endorsement["era"], encode_id(endorsement["key"], 1312)
        for signer in signers_of(file["keys"], endorsement["consensus_key"], era):
            taken[signer] += 1
            if (key.hex() not in file["keys"][signer] and taken[signer] <= SEATS_MAX
                    and is_endorsed(endorsement, file["genesis_id"])):
                file["keys"][signer].append(key.hex())
    return int(page.get("next", 0))


async def update_trust(nodes: Nodes, known: Trust, timeout: float) -> Update:
    """Adds what the nodes can prove. It enters no later era."""
    file = copy.deepcopy(known.file)
    is_whole = await add_committees(nodes, file, timeout / 2)
    deadline = time.monotonic() + timeout / 2 / len(nodes.all)
    senders: list[Peer] = []

    def ask_keys(peer: Peer) -> Steps[None]:
        read, start = partial(add_keys, file, Counter()), 0
        while True:
            start = (yield from nodes.ask(peer, Request(f"/v1/cosigners?from={start}"), read)).value()
            if start <= 0 or time.monotonic() > deadline:
                senders.append(peer)
                return

    await ask_all(nodes, ask_keys)
    return Update(json.dumps(file, indent=1) + "\n", is_whole, bool(senders))


def trust_from_genesis(genesis: str | bytes, genesis_id: str) -> str:
    """Returns the text of a trust file with the first validators of a chain, for the argument `trust`.

    A client adds their keys and all later validators when it fetches a receipt, or by `update_trust`. A chain that
    has begun with protocol 1 or has had a recovery needs `creto trust new` instead. `genesis` is the contents of the
    genesis file, from any source. Take `genesis_id` from a source that you trust. Raises ValueError if the file does
    not have this id.
    """
    found = digest(to_bytes(genesis))
    demand(found == encode_id(genesis_id), "the genesis file does not have this id")
    file = json.loads(genesis)
    stakes = stakes_of(file["validators"], 0)
    return json.dumps({"format": "creto-trust-1", "chain": file["chain"], "genesis_id": found.hex(), "epoch": 1,
                       "committees": [{"epoch": 1, "stakes": stakes}], "keys": {signer: [] for signer in stakes}},
                      indent=1) + "\n"
