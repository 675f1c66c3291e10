# SPDX-License-Identifier: Apache-2.0
"""What happens to a link. After each step it needs nothing but a relayer, though it may be far behind."""
import copy
import json
import re
import signal
import time

from bed.commands import require, wait_until
from judge import KEYS
from nodes import note, spawn
from world import MODULE, World

MOODS = ["late", "down", "stuck", "hiding", "lying", "foreign"]


# ---- every day ----

def change_records(world: World) -> None:
    for key in world.random.choices(KEYS, k=2):
        world.random.choice([world.put, world.put, world.delete])(key)


def write_truly(world: World) -> str:
    """Returns a key to which the holder of the prefix has just written."""
    key = world.random.choice(KEYS)
    world.give(key, world.prefixes["cargo/"])
    world.put(key)
    return key


def disturb(world: World) -> None:
    """A kill comes while the relayer works on the changes."""
    world.faulty.mood = world.random.choice(MOODS)
    world.slow.mood = world.random.choice(["honest", "honest", "late"])
    note(f"the proxies are {world.faulty.mood} ({world.faulty.url}) and {world.slow.mood}")
    change_records(world)
    time.sleep(world.random.uniform(0, 0.1))
    crew = world.random.sample(["relayer", "watcher", "veteran"], 3)
    world.kill_relayers(*crew[:world.random.randint(1, 3)])
    world.start_relayer(crew[-1])


def try_payment(world: World) -> None:
    """Its conditions may be false, or not known to the link yet."""
    keys = world.random.sample(KEYS, world.random.randint(1, 2))
    world.pay({key: world.random.choice([world.judge.now(key).value, *world.written[key][-2:]]) for key in keys})
    world.get(keys[0])


def pay_on_truth(world: World, key: str) -> None:
    """An age makes the relayer prove a key again, except with the contract of 0.4.0."""
    now = world.judge.now(key)
    if world.judge.must_count(now):
        if world.judge.writer is None:
            world.import_key(key)
        wait_until(f"{key} releases a payment: {now}", lambda: world.pay({key: now.value}, has_age=True), 1)


def lose_answer(world: World) -> None:
    """The buyer repeats a payment with an unknown outcome, perhaps when its condition has become false."""
    world.kill_relayers("veteran")  # its imports do not count until they are proven
    key, amount = write_truly(world), next(world.numbers)
    world.settle()
    words = [*world.transfer(amount, {key: world.judge.now(key).value}), "--api", world.counter.url]
    world.counter.mood = "losing"
    named = []

    def send() -> bool:
        done = world.creto.attempt_once(*words, "--timeout", "2s")
        require(done.code == 5, f"a payment without an answer exits with {done.code}")
        named.extend(re.findall("[0-9a-f]{64}", done.messages))
        return world.received() != world.paid

    wait_until("the payment arrives", send)
    if world.random.random() < 0.5:
        world.delete(key)
        world.settle()
    world.counter.mood = "honest"
    outcome = json.loads(world.creto.run(*words))
    require(outcome["id"] in named, "a payment without an answer has not named its transaction")
    world.paid += amount
    world.count_money()


# ---- time, keys and history ----

def wait_hours(world: World, hours: int) -> None:
    def has_advanced() -> bool:
        status = world.status()
        return status["expires_ms"] - status["time_ms"] > status["period_ms"] * 0.6

    world.settle()
    world.pass_hours(hours)
    world.look()
    wait_until("the link has a recent epoch", has_advanced, 0.4)


def age(world: World) -> None:
    wait_hours(world, world.random.choice([1, 6 * 24, 8 * 24]))
    pay_on_truth(world, world.random.choice(KEYS))


def rotate(world: World) -> None:
    """So many keys change that the others are no quorum."""
    for node in world.random.sample(world.source.nodes, 2):
        world.source.rotate(node)
        wait_until(f"{node.name} has new keys", lambda: not (node.home / "keys/next").exists())
        change_records(world)
    world.source.next_epoch()


def prune(world: World) -> None:
    """The source forgets the commits in which its keys have changed. Only full segments of a log can go."""
    def has_pruned() -> bool:
        world.creto.attempt_once("bench", "--api", world.source.first.url, "--clients", 1, "--rate", 50, "--seconds", 1,
                                 "--ops-per-tx", 16, "--op-bytes", 8000, "--keys", 16)
        return all(node.status()["first_commit"] > last for node in world.source.nodes)

    world.settle()
    world.kill_relayers()
    rotate(world)
    last = world.judge.now(write_truly(world)).commit
    wait_until("the source has pruned", has_pruned, 1)


# ---- other writers ----

def lose_prefix(world: World) -> None:
    """The payee gets the prefix or a part of it, or anybody may write there. Later the holder has it back."""
    prefix, taker = world.random.choice([("cargo/", None), ("cargo/", "shop"), ("cargo/sea/", "shop")])
    holder = world.prefixes.get(prefix)
    key = world.random.choice([key for key in KEYS if key.startswith(prefix)])
    world.delete(key)
    world.reserve(prefix, taker)
    world.put(key)
    import_and_pay(world, key)
    if world.random.random() < 0.5:
        world.give(key, world.prefixes.get("cargo/") or holder)
    else:
        world.delete(key)
    import_and_pay(world, key)
    world.reserve(prefix, holder)
    world.settle()
    pay_on_truth(world, key)


def import_and_pay(world: World, key: str) -> None:
    world.import_key(key)
    world.pay({key: world.judge.now(key).value})
    world.get(key)


def return_gift(world: World) -> None:
    """The payee is given a record, changes it, and gives it back."""
    key = write_truly(world)
    world.give(key, "shop")
    world.put(key)
    world.give(key, world.prefixes["cargo/"])
    import_and_pay(world, key)


def hand_over(world: World) -> None:
    """The prefix has a rightful new holder, whose word counts when the admin says so."""
    heir = "heir" if world.prefixes["cargo/"] == "port" else "port"
    world.reserve("cargo/", heir)
    import_and_pay(world, write_truly(world))
    if world.judge.writer:
        pin_holder(world)


def pin_holder(world: World) -> None:
    world.judge.writer = world.prefixes["cargo/"]
    world.trust("--writer", f"{world.judge.writer}.key")


def upgrade(world: World) -> None:
    """A life with this step begins with the contract of 0.4.0."""
    words = ["contract", "upgrade", "link.json", MODULE, *world.at_bank("admin")]
    world.creto.run(*words)
    wait_hours(world, 2 * 24)  # its notice
    world.creto.run(*words)
    change_records(world)
    world.settle()
    pin_holder(world)


# ---- the link closes ----

def reopen(world: World, state: str) -> None:
    """The import of one key opens the link before a relayer has come to the others."""
    world.require_closed(state)
    change_records(world)
    world.trust()
    world.import_key(world.random.choice(KEYS))


def expire(world: World) -> None:
    key = write_truly(world)
    world.settle()
    if world.random.random() < 0.7:
        world.kill_relayers()
    world.delete(key)
    world.pass_hours(15 * 24)
    reopen(world, "expired")


def freeze(world: World) -> None:
    world.bank.send(world.random.choice(["admin", "watcher"]), "link", "freeze", "link.json")
    reopen(world, "frozen")


def misdirect(world: World) -> None:
    """The only URL of a watcher leads to another network, from its start or later. It gets some time to do harm."""
    world.settle()
    world.moved.mood = world.random.choice(["honest", "foreign"])
    stray = spawn("stray", "link", "relay", "link.json", "--from", world.moved.url, *world.at_bank("watcher"))
    for _ in range(2):
        write_truly(world)
        time.sleep(2)
        world.moved.mood = "foreign"
    stray.stop(signal.SIGKILL)


def import_from_fork(world: World) -> str:
    """Leaves the source stopped. The record counts until the link is frozen, so the judge must not look before."""
    true_versions = copy.deepcopy(world.judge.versions)
    with world.source.fork():
        key = write_truly(world)
        world.import_key(key)
    world.judge.versions = true_versions
    return key


def await_freeze(world: World) -> None:
    wait_until("the link is frozen", lambda: world.status()["state"] == "frozen", 0.4)
    reopen(world, "frozen")


def fork(world: World) -> None:
    """Copied keys get a false record in while no watcher runs. A true import may cover it."""
    world.settle()
    world.kill_relayers()
    key = import_from_fork(world)
    world.source.up()
    if world.random.random() < 0.5:
        forged = world.imported_at(key)
        wait_until("the source is past the fork", lambda: world.source.first.status()["commit_index"] > forged)
        world.put(key)
        world.import_key(key)
        world.met["covered forgeries"] += 1
    world.start_relayer("watcher")
    await_freeze(world)


def recover(world: World) -> None:
    """The source begins a new era, and may abandon a record that the link has."""
    if world.random.random() < 0.5:
        import_from_fork(world)
        world.met["abandoned records"] += 1
    world.source.stop()
    world.source.recover(world.source.first)
    world.source.up()
    world.need_relayer()
    await_freeze(world)


STEPS = {step.__name__: step for step in (lose_answer, age, rotate, prune, lose_prefix, return_gift, hand_over, upgrade,
                                          expire, freeze, misdirect, fork, recover)}
