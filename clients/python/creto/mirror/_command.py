# SPDX-License-Identifier: Apache-2.0
"""The command line of creto-mirror."""
import argparse
import logging
import os
import re
import signal
import ssl
import sys
import threading
import warnings
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from itertools import takewhile
from typing import NoReturn

from .._client import Client
from .._context import Context
from ._database import Database
from ._errors import USAGE, Failure, report
from ._genesis import read_genesis
from ._mirror import Mirror, Options
from ._store import Store

LOCAL_NODE = "http://127.0.0.1:7080"
INTERRUPTED = 130
STOP_SECONDS = 3


class Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        """The messages of argparse quote arguments, and a misplaced one may hold a password."""
        without_arguments = re.sub(r"(unrecognized arguments|invalid \w+ value|explicit argument).*", r"\1", message,
                                   flags=re.DOTALL)
        raise Failure(f"{without_arguments}; see creto-mirror --help", USAGE)


def warn_of_options(arguments: Sequence[str], given: argparse.Namespace) -> None:
    """Names the options that do not count, but not their values, which may hold a password."""
    counts = Counter(word.partition("=")[0] for word in takewhile(lambda word: word != "--", arguments))
    for option in ("--" + name.replace("_", "-") for name in vars(given)):
        if counts[option] > 1:
            report(f"warning: {option} is given more than once; only the last value counts")
    if counts["--timeout"] and not given.once:
        report("warning: --timeout has no effect without --once")
    for option in "--ca-file", "--cert-file":
        if counts[option] and not given.context and "https://" not in given.api.lower():
            report(f"warning: {option} has no effect without a node that has an https URL")


def parse_arguments(arguments: Sequence[str] | None) -> argparse.Namespace:
    parser = Parser(prog="creto-mirror", allow_abbrev=False,
                    description="Copy the records, transactions and payments of a Creto ledger into SQL tables.",
                    epilog="The page reference/mirror.md of the manual describes the tables.")
    add, environment = parser.add_argument, os.environ.get
    add("database", metavar="DATABASE", help="a SQLite file, or postgresql://USER@HOST:PORT/DATABASE")
    add("--once", action="store_true", help="exit when caught up; default: follow until stopped")
    add("--timeout", metavar="SECONDS", type=float, default=30,
        help="with --once, fail after this time without progress; default 30")
    add("--genesis", metavar="FILE", help="the genesis.json of the chain, for the opening balances")
    add("--from-now", action="store_true", help="begin an empty mirror with the current records, without history")
    add("--schema", metavar="NAME", help="the schema in PostgreSQL; default: the first of the search path")
    add("--context", metavar="NAME|FILE", help="the network, instead of --api and --genesis; default: $CRETO_CONTEXT")
    add("--api", metavar="URL[,URL]", help=f"nodes to ask; default: $CRETO_API, or {LOCAL_NODE}")
    add("--agree", metavar="N", type=int, default=1,
        help="how many nodes must agree; default: more than a third of them")
    add("--token-file", metavar="FILE", default=environment("CRETO_TOKEN_FILE"),
        help="API tokens, one 'URL TOKEN' per line; default: $CRETO_TOKEN_FILE")
    add("--ca-file", metavar="FILE", default=environment("CRETO_CA_FILE"),
        help="CA certificates for HTTPS; default: $CRETO_CA_FILE, or the system's")
    add("--cert-file", metavar="FILE", default=environment("CRETO_CERT_FILE"),
        help="a client certificate with its key; default: $CRETO_CERT_FILE")
    given = parser.parse_args(arguments)
    if given.context is not None and (given.api is not None or not given.context):
        parser.error("--context needs a name or a file, and takes the place of --api")
    if given.schema is not None and not (given.schema and given.schema.isprintable()):
        parser.error("--schema needs a name")
    if given.api is None:
        given.context = given.context or (None if environment("CRETO_API") else environment("CRETO_CONTEXT"))
        given.api = environment("CRETO_API") or LOCAL_NODE
    warn_of_options(sys.argv[1:] if arguments is None else arguments, given)
    return given


def make_tls(ca_file: str | None, cert_file: str | None) -> ssl.SSLContext:
    option = "--ca-file"
    try:
        context = ssl.create_default_context(cafile=ca_file or None)
        option = "--cert-file"
        if cert_file:
            context.load_cert_chain(cert_file)
        return context
    except OSError as error:
        raise Failure(f"cannot read the {option} file: {error.strerror}", USAGE) from None


def open_database(name: str, schema: str | None = None) -> Database:
    if name.startswith(("postgresql://", "postgres://")):
        try:
            from ._postgresql import Postgresql
        except ImportError:
            raise Failure("PostgreSQL needs psycopg and libpq: pip install 'psycopg[binary]'", USAGE) from None
        logging.getLogger("psycopg").setLevel(logging.CRITICAL)  # it would repeat the errors that are reported
        return Postgresql(name, schema)
    # A mistyped URL or a string like "host=... password=..." must not become the name of a file.
    if not name or re.match(r"[\w+]{2,}:|\s*\w+\s*=|.*://", name):
        raise Failure("DATABASE is a SQLite file, or a URL that begins with postgresql://", USAGE)
    if schema:
        raise Failure("--schema is for PostgreSQL; a SQLite file has no schemas", USAGE)
    from ._sqlite import Sqlite  # some builds of Python have no sqlite3
    return Sqlite(name)


def open_client(given: argparse.Namespace, context: Context | None, genesis_id: str) -> Client:
    urls = [] if context else [url.strip() for url in given.api.split(",")]
    tls = None if context else make_tls(given.ca_file, given.cert_file)
    client = Client(urls, genesis_id=genesis_id, agree=given.agree, tls=tls, token_file=given.token_file or None,
                    context=context)
    if client._core.nodes.is_narrow:
        raise Failure("the context has too few URLs to confirm events; to trust a single node, name it with --api",
                      USAGE)
    return client


@contextmanager
def checking_usage() -> Iterator[None]:
    try:
        yield
    except (ValueError, OSError) as error:
        raise Failure(str(error), USAGE) from None


def run_command(given: argparse.Namespace) -> None:
    with checking_usage():
        context = Context(given.context) if given.context else None
    if context:
        context.local |= {name: path for name in ("ca_file", "cert_file") if (path := vars(given)[name])}

    def make_client(genesis_id: str) -> Client:
        with checking_usage():
            return open_client(given, context, genesis_id)

    make_client("").close()  # checks the options before a file is created
    genesis = read_genesis(given.genesis) if given.genesis else read_genesis(context.genesis) if context else None
    options = Options(genesis, given.from_now, given.once, given.timeout)
    with closing(open_database(given.database, given.schema)) as database:
        commit = Mirror(Store(database), make_client, options).run()
    print(f"mirrored up to commit {commit}")


def stop_on_signals(code: int) -> None:
    """The exception closes the database. A driver may swallow it or wait for its server, so a timer ends the
    process in any case. That is as safe as any crash."""
    def stop(*signal_and_frame: object) -> None:
        timer = threading.Timer(STOP_SECONDS, os._exit, [code])
        timer.daemon = True
        timer.start()
        raise SystemExit(code)

    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, stop)


def main(arguments: Sequence[str] | None = None) -> int:
    """Returns the exit code."""
    warnings.showwarning = lambda message, *rest, **named: report(f"warning: {message}")
    logging.basicConfig(format="creto-mirror: warning: %(message)s")  # for overruled nodes
    try:
        given = parse_arguments(arguments)
        stop_on_signals(INTERRUPTED if given.once else 0)
        run_command(given)
    except Failure as failure:
        report(failure)
        return failure.code
    return 0
