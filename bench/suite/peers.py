# SPDX-License-Identifier: Apache-2.0
"""etcd and Redis, each with three replicas under a full load of puts."""
import json
from pathlib import Path

from .experiment import SECONDS, Figures, require, run, wait_for
from .network import Servers, fetch


def figures(puts: float, seconds: float, p50_ms: float, p99_ms: float, cpu_seconds: float) -> Figures:
    return {"puts/s": puts / seconds, "p50, ms": p50_ms, "p99, ms": p99_ms,
            "CPU for a put, µs": 1e6 * cpu_seconds / puts}


def etcd(puts: int) -> Figures:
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
        leader = wait_for("etcd has a leader", lambda: [url for url in clients if leads(url)])[0]
        (servers.home / "load.lua").symlink_to(Path(__file__).with_name("etcd.lua"))
        cpu = servers.cpu_seconds()
        text = run(f"wrk -t1 -c{256 if puts == 1 else 32} -d{SECONDS}s --timeout 30s -s {servers.home}/load.lua "
                   f"{leader} -- {puts}")
        requests, errors, us, p50, p99 = map(float, text.split()[-5:])
        require(requests > 0 and errors == 0, f"etcd has refused requests: {text}")
        return figures(requests * puts, us / 1e6, p50 / 1000, p99 / 1000, servers.cpu_seconds() - cpu)


def redis(puts: int) -> Figures:
    count = SECONDS * (30000 if puts == 1 else 3000)
    with Servers() as servers:
        for n in range(3):
            (folder := servers.home / str(n)).mkdir()
            (folder / "conf").write_text(f'port {7820 + n}\ndir {folder}\nsave ""\nappendonly yes\nappendfsync always\n'
                                         "repl-diskless-sync-delay 0\n" + ("replicaof 127.0.0.1 7820" if n else ""))
            servers.start(str(n), f"redis-server {folder}/conf")
            wait_for("Redis is ready", lambda: ("Finished with success" if n else "Ready") in servers.log(str(n)))
        cpu = servers.cpu_seconds()
        text = run(f"redis-benchmark -p 7820 -r 100000000 -c {256 if puts == 1 else 32} -n {count} --csv MSET"
                   + puts * f" key:__rand_int__ {'v' * 128}")
        rate, _, _, p50, _, p99, _ = map(float, text.replace('"', "").split(",")[-7:])
        return figures(count * puts, count / rate, p50, p99, servers.cpu_seconds() - cpu)
