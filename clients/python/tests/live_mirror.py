# SPDX-License-Identifier: Apache-2.0
"""live_mirror.py STEP [ARGUMENT...]: writes to the network of tests/interop/mirror.sh, and checks its mirrors."""
import json
import os
import random
import sqlite3
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from functools import cache
from pathlib import Path

from creto import Client, Key
from creto._bytes import to_bytes

MIRROR = [sys.executable, "-m", "creto.mirror"]
TABLES = {"commits": "commit_index", "transactions": "commit_index", "operations": "commit_index",
          "payments": "commit_index", "versions": "version", "records": "version"}
AWKWARD = [b"nul\0byte", b"\xff\xfe", b"'); DROP TABLE creto_records; --", b"%s ? %(a)s $1 \\x00", b"007", b"1e3",
           "Zürich 🏔\r\n".encode(), b'{"hex":"00"}', b"k" * 256]
client = Client(os.environ["CRETO_API"].split(","), timeout=120)
payer = Key.from_pem(Path("client.key").read_bytes())


def send(key, *operations, **options):
    return client.submit(client.sign(key, operations, **options))["result"]


def put(key, value):
    return {"op": "put", "key": key, "value": value}


def give(key, account):
    return {"op": "give", "key": key, "account": account}


def pay(account, amount):
    return {"op": "transfer", "to": account, "amount": amount}


def fill(group):
    """Every way to write a record or to move money."""
    shop = Key()
    Path("shop").write_text(shop.account)
    assert send(shop, {"op": "register"}) == "ok"
    assert send(payer, pay(shop.account, 5000), pay(group, 5000), pay(payer.account, 9), put("empty", ""),
                put("large", bytes(range(256)) * 32), *(put(text, text) for text in AWKWARD)) == "ok"
    assert send(payer, give(AWKWARD[0], shop.account), {"op": "delete", "key": AWKWARD[3]},
                put("twice", "1"), put("twice", "2"), give("twice", shop.account),
                put("fleeting", "x"), {"op": "delete", "key": "fleeting"}) == "ok"
    assert send(shop, put("rejected", "x"), pay(payer.account, 10**6)) == "overdraft"
    send(shop, pay(payer.account, 10**6), put("independent", "x"), independent=True)
    for amount in (100, 10**6):  # the second proposal fails, but costs a fee
        client.submit(client.propose(payer, group, [pay(shop.account, amount), put("of the group", str(amount))]))
    contract = client.deploy(payer, Path("till.wasm").read_bytes(), b"first\0", amount=20)["contract"]
    client.call(payer, contract, "pay", bytes.fromhex(shop.account))


def change(name):
    """Creates, overwrites, deletes and gives records, and pays."""
    shop = Path("shop").read_text()
    assert send(payer, put(name, name), put("shared", name), put(f"{name}/next", name), pay(shop, len(name))) == "ok"
    old = [record["key"] for record in client.list("load/") if record["owner"] == payer.account]
    assert send(payer, {"op": "delete", "key": old[0]}, give(old[1], shop)) == "ok"


def kill_repeatedly(database):
    for _ in range(3):
        with subprocess.Popen([*MIRROR, database], stderr=subprocess.PIPE, text=True) as mirror:
            line = next((line for line in mirror.stderr if "following" in line), None)
            time.sleep(random.uniform(0, 0.3))
            assert line and mirror.poll() is None, mirror.stderr.read()
            mirror.kill()


def crash(*databases):
    shop = Path("shop").read_text()
    send(payer, *(put(f"load/{n}", "first") for n in range(50)))
    with ThreadPoolExecutor() as pool:
        killers = [pool.submit(kill_repeatedly, database) for database in databases]
        while not all(killer.done() for killer in killers):
            client.submit_all([client.sign(payer, [put(f"load/{random.randrange(50)}", os.urandom(8)), pay(shop, 1)])
                               for _ in range(5)])
            time.sleep(0.05)
        for killer in killers:
            killer.result()


@cache
def connect(database):
    if "://" not in database:
        return sqlite3.connect(database, timeout=60)
    import psycopg  # it loads slowly, and most steps do not need it
    return psycopg.connect(database, autocommit=True)


def select(database, query):
    return connect(database).execute(query).fetchall()


def neutral(value):
    """The same for both databases."""
    if isinstance(value, datetime):
        return time.strftime("%FT%T", value.utctimetuple()) + f".{value.microsecond // 1000:03}Z"
    return int(value) if isinstance(value, bool) else value


def dump(database, table, last):
    rows = [[neutral(value) for value in row]
            for row in select(database, f"SELECT * FROM creto_{table} WHERE {TABLES[table]} <= {last}")]
    if table == "operations":
        for row in rows:
            row[-1] = json.dumps(json.loads(row[-1]) if isinstance(row[-1], str) else row[-1], sort_keys=True)
    return set(map(tuple, rows))


def same(what, got, expected):
    assert got == expected, f"{what}: too much {list(got - expected)[:3]}, missing {list(expected - got)[:3]}"


def as_text(text):
    return text if isinstance(text, str) and "\0" not in text else None


def records(database):
    """The mirror has the records that the command lists."""
    listed = subprocess.check_output([os.environ["CRETO_BIN_DIR"] + "/creto", "list", "--json"])
    same(f"records of {database}",
         set(select(database, "SELECT key, value, key_bytes, value_bytes, owner, version FROM creto_records")),
         {(as_text(r["key"]), as_text(r["value"]), to_bytes(r["key"]), to_bytes(r["value"]), r["owner"], r["version"])
          for r in map(json.loads, listed.splitlines())})
    same(f"writers of {database}", set(select(database, "SELECT key_bytes, writer FROM creto_records")),
         {(to_bytes(record["key"]), record["writer"]) for record in client.list("")})


def wait_for(database, era, commit):
    deadline = time.monotonic() + 120
    while select(database, "SELECT era, commit_index FROM creto_mirror")[0] < (era, commit):
        assert time.monotonic() < deadline, f"{database} does not reach commit {commit}"
        time.sleep(0.05)


def mirror_anew():
    """Returns the era and commit of a new mirror, whose sums must be the balances at the node."""
    for file in Path().glob("new.db*"):
        file.unlink()
    for _ in range(4):  # the end of an epoch may pay the last fees to the treasury meanwhile
        subprocess.run([*MIRROR, "new.db", "--once", "--genesis", "genesis.json"], check=True)
        sums = set(select("new.db", "SELECT account, balance FROM creto_balances"))
        balances = {(account, client.account(account)["balance"]) for account, _ in sums}
        if sums == balances:
            break
    same("balances", sums, balances)
    assert len(sums) == 4, "the payer, the shop, the group and the contract have money"
    return select("new.db", "SELECT era, commit_index FROM creto_mirror")[0]


def compare(*databases):
    """A new mirror agrees with the node, and these running ones have the same rows."""
    era, commit = mirror_anew()
    keys = [key for key, in select("new.db", "SELECT DISTINCT key_bytes FROM creto_versions")]
    same("versions",
         set(select("new.db", "SELECT key_bytes, version, value_bytes, owner, transaction_id FROM creto_versions")),
         {(key, v["version"], to_bytes(v["value"]) if "value" in v else None, v.get("owner"), v["transaction"])
          for key in keys for v in client.history(key)})
    for database in databases:
        wait_for(database, era, commit)
        records(database)
        for table in TABLES:
            same(f"{table} of {database}", dump(database, table, commit), dump("new.db", table, commit))


def reach(*databases):
    page = client.read("/v1/events?limit=1")
    for database in databases:
        wait_for(database, page["era"], int(page["next"].partition(".")[0]))


if __name__ == "__main__":
    {step.__name__: step for step in (fill, change, crash, records, compare, reach)}[sys.argv[1]](*sys.argv[2:])
