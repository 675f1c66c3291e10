# SPDX-License-Identifier: Apache-2.0
"""Parts of a node, measured alone by the programs of bench/."""
from .experiment import FULL, VERIFIERS, Rows, Unavailable, experiment, run_json


@experiment("Validation", "verifier, workers", plots=("records/s", "transactions/s"))
def validation() -> Rows:
    """The worker threads of a node check vertices of half a megabyte: payload hash, format, and the author's
    signature. *Records* are puts of 512 bytes, 64 in a transaction, **without** their clients' signatures.
    *Transactions* have 512 bytes and a signature each, which is verified with a prepared key. Network, consensus and
    execution are not included. A run gives the best tenth of its short trials."""
    for code, environment in VERIFIERS.items():
        lines = run_json(f"bin/bench-validate {5 if FULL else 1}", **environment)[-4:]
        for name, records, signed in zip(("one", "all"), lines[:2], lines[2:]):
            yield f"{code}, {name}", {"records/s": records["per_second"], "transactions/s": signed["per_second"]}


@experiment("Signatures", "back end", plots=("ML-DSA-44/s", "ML-DSA-65/s"))
def signatures() -> Rows:
    """One core verifies signed messages of 32 bytes, four at a time, with 16 prepared keys that stay in the caches.
    OpenSSL verifies one at a time. The last two columns are of ML-DSA-65. *node* is the back end that a node chooses
    on this processor. A run gives the best tenth of its short trials."""
    lines = run_json(f"bin/bench-mldsa {300 if FULL else 20}")
    rates = {(line["backend"] if line["library"] == "creto" else "OpenSSL", line["level"], line["mode"]):
             line["per_second"] for line in lines if line["batch"] <= 4}
    chosen = run_json("bin/creto version --json")[0]["mldsa"]
    for backend in dict.fromkeys(["OpenSSL", "scalar", *(key[0] for key in rates)]):
        known, unknown = ("prepared", "single") if backend == "OpenSSL" else ("batch", "cold")
        yield "node" if backend == chosen else backend, {
            **{f"ML-DSA-{level}/s": rates[backend, level, known] for level in (44, 65, 87)},
            "with new keys/s": rates[backend, 65, unknown],
            "against scalar, times": rates[backend, 65, known] / rates["scalar", 65, "batch"]}


@experiment("Hashing", "back end", plots=("GB/s",))
def hashing() -> Rows:
    """One core hashes 1,000 records of 512 bytes with each kernel of the BLAKE3 library. *node* is the call that a
    node makes, which also groups the records by length."""
    rates = {line["backend"]: line["bytes_per_second"] for line in run_json("bin/hash_bench")}
    if "scalar" not in rates:
        raise Unavailable("this BLAKE3 library hides its kernels")
    for backend, rate in rates.items():
        yield backend, {"GB/s": rate / 1e9, "against scalar, times": rate / rates["scalar"]}
