# SPDX-License-Identifier: Apache-2.0
"""etcd and Redis, each with three replicas under a full load."""
import json
from base64 import b64encode
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from .experiment import SECONDS, Figures, Rows, require, run, wait_for
from .network import Servers, fetch

REPLICA_CPU = "CPU of one replica, µs"


def figures(puts: float, seconds: float, p50_ms: float, p99_ms: float, cpu_seconds: float) -> Figures:
    return {"puts/s": puts / seconds, "p50, ms": p50_ms, "p99, ms": p99_ms,
            "CPU for a put, µs": 1e6 * cpu_seconds / puts}


def with_replica_cpu(replicas: int, row: Figures) -> Figures:
    return row | {REPLICA_CPU: row["CPU for a put, µs"] / replicas}


@contextmanager
def etcd_cluster() -> Iterator[tuple[Servers, str]]:
    """With the address of its leader."""
    def leads(url: str) -> bool:
        status = json.loads(fetch(url + "/v3/maintenance/status", b"{}") or "{}")
        return "leader" in status and bool(status["leader"] == status["header"]["member_id"])

    clients, peers = ([f"http://127.0.0.1:{port + n}" for n in range(3)] for port in (7800, 7810))
    with Servers() as servers:
        cluster = ",".join(f"n{n}={url}" for n, url in enumerate(peers))
        for n in range(3):
            servers.start(f"n{n}", f"etcd --name n{n} --data-dir {servers.home}/{n} --initial-cluster {cluster} "
                          f"--logger zap --log-level error --listen-client-urls {clients[n]} --advertise-client-urls "
                          f"{clients[n]} --listen-peer-urls {peers[n]} --initial-advertise-peer-urls {peers[n]}")
        yield servers, wait_for("etcd has a leader", lambda: [url for url in clients if leads(url)])[0]


def wrk(servers: Servers, script: str, arguments: str) -> tuple[float, float, float, float, float]:
    """Requests, seconds, p50 and p99 in milliseconds, and the CPU seconds of the servers."""
    link = servers.home / "load.lua"
    link.unlink(missing_ok=True)
    link.symlink_to(Path(__file__).with_name(script))
    cpu = servers.cpu_seconds()
    text = run(f"wrk -t1 -d{SECONDS}s --timeout 30s -s {link} {arguments}")
    requests, errors, us, p50, p99 = map(float, text.split()[-5:])
    require(errors == 0, f"requests were refused: {text}")
    require(requests > 0, f"no request was answered within {SECONDS} s; on a slow machine, set FULL=1")
    return requests, us / 1e6, p50 / 1000, p99 / 1000, servers.cpu_seconds() - cpu


def check_applied(leader: str, requests: float) -> None:
    revision = int(json.loads(fetch(leader + "/v3/maintenance/status", b"{}"))["header"]["revision"])
    require(0 < requests < revision, f"etcd has applied {revision - 1} of {requests:.0f} requests")


def etcd(puts: int, window: int) -> Figures:
    with etcd_cluster() as (servers, leader):
        requests, *rest = wrk(servers, "etcd.lua", f"-c{window} {leader} -- {puts}")
        check_applied(leader, requests)
        return with_replica_cpu(3, figures(requests * puts, *rest))


def protobuf_field(number: int, value: bytes) -> bytes:
    """Of less than 16 KiB."""
    length = [len(value)] if len(value) < 128 else [len(value) % 128 + 128, len(value) // 128]
    return bytes([number << 3 | 2, *length]) + value


def etcd_grpc(puts: int, window: int) -> Figures:
    """h2load sends one body again and again. The revision of etcd shows that it was applied each time."""
    each = [protobuf_field(1, b"key%013d" % number) + protobuf_field(2, b"v" * 128) for number in range(puts)]
    message = each[0] if puts == 1 else b"".join(protobuf_field(2, protobuf_field(2, put)) for put in each)
    with etcd_cluster() as (servers, leader):
        (servers.home / "body").write_bytes(b"\0" + len(message).to_bytes(4, "big") + message)
        cpu = servers.cpu_seconds()
        run(f"h2load -D {SECONDS} -c 4 -m {window // 4} -d {servers.home}/body -H te:trailers "
            f"-H content-type:application/grpc --log-file {servers.home}/times "
            f"{leader}/etcdserverpb.KV/{'Put' if puts == 1 else 'Txn'}")
        cpu = servers.cpu_seconds() - cpu
        us = sorted(int(line.split()[2]) for line in (servers.home / "times").read_text().splitlines())
        check_applied(leader, len(us))
        p50, p99 = us[len(us) // 2] / 1000, us[len(us) * 99 // 100] / 1000
        return with_replica_cpu(3, figures(len(us) * puts, SECONDS, p50, p99, cpu))


def reads(servers: Servers, url: str, body: str) -> Figures:
    requests, seconds, p50, p99, cpu = wrk(servers, "read.lua", f"-c32 {url} -- {body}")
    return {"reads/s": requests / seconds, "p50, ms": p50, "p99, ms": p99, "CPU for a read, µs": 1e6 * cpu / requests}


def etcd_reads() -> Rows:
    key = {"key": b64encode(b"record").decode()}
    with etcd_cluster() as (servers, leader):
        put = json.dumps(key | {"value": b64encode(b"v" * 128).decode()})
        require(fetch(leader + "/v3/kv/put", put.encode()), "etcd has refused the record")
        for row, is_local in ("etcd", False), ("etcd, serializable", True):
            body = json.dumps({**key, "serializable": is_local}, separators=(",", ":"))
            yield row, reads(servers, leader + "/v3/kv/range", body)


@contextmanager
def redis_cluster() -> Iterator[Servers]:
    """Its primary has the port 7820."""
    with Servers() as servers:
        for n in range(3):
            (folder := servers.home / str(n)).mkdir()
            (folder / "conf").write_text(f'port {7820 + n}\ndir {folder}\nsave ""\nappendonly yes\nappendfsync always\n'
                                         "repl-diskless-sync-delay 0\n" + ("replicaof 127.0.0.1 7820" if n else ""))
            servers.start(str(n), f"redis-server {folder}/conf")
            wait_for("Redis is ready", lambda: ("Finished with success" if n else "Ready") in servers.log(str(n)))
        yield servers


def redis(puts: int, window: int) -> Figures:
    count = SECONDS * (30000 if puts == 1 else 3000)
    with redis_cluster() as servers:
        cpu = servers.cpu_seconds()
        text = run(f"redis-benchmark -p 7820 -r 100000000 -c {window} -n {count} --csv MSET"
                   + puts * f" key:__rand_int__ {'v' * 128}")
        rate, _, _, p50, _, p99, _ = map(float, text.replace('"', "").split(",")[-7:])
        return with_replica_cpu(3, figures(count * puts, count / rate, p50, p99, servers.cpu_seconds() - cpu))


def redis_transfers() -> float:
    """Of a token, in a second. No word of the script has a space."""
    script = ("assert(tonumber(redis.call('GET',KEYS[1]))>=tonumber(ARGV[1]));redis.call('DECRBY',KEYS[1],ARGV[1]);"
              "redis.call('INCRBY',KEYS[2],ARGV[1]);redis.call('XADD',KEYS[3],'*',KEYS[1],KEYS[2],'amount',ARGV[1])")
    count = SECONDS * 15000
    with redis_cluster():
        run(f"redis-cli -p 7820 SET sender {10**12}")
        digest = run(f"redis-cli -p 7820 SCRIPT LOAD {script}").strip()
        text = run(f"redis-benchmark -p 7820 -c 256 -n {count} --csv EVALSHA {digest} 3 sender receiver events 1")
        require(int(run("redis-cli -p 7820 GET receiver")) >= count, "Redis has not made all transfers")
        return float(text.replace('"', "").split(",")[-7])
