# SPDX-License-Identifier: Apache-2.0
"""Puts results into the manual and the README: a whole report, or some sections of one."""
import json
import re
from pathlib import Path

from . import page
from .command import REPORTED
from .experiment import ROOT, Unavailable
from .journal import write_whole
from .verdicts import judge_all, table


def read_results(path: Path) -> page.Results:
    results: page.Results = json.loads(path.read_text(encoding="utf-8"), parse_constant=int)
    return results


def check_reported(names: list[str]) -> None:
    for name in names:
        if name not in REPORTED:
            raise Unavailable(f"the experiment {name} is not part of the published report; name only the others")


def merge(old: page.Results, new: page.Results, names: list[str]) -> page.Results:
    """The named sections of `new`, and the others of `old`. Each keeps its commit, date and machine."""
    sources = {name: new if name in names else old for name in REPORTED if name in (*names, *old["experiments"])}
    runs = {name: source["experiments"][name] for name, source in sources.items()}
    origins = {name: page.origin(source, name) for name, source in sources.items()}
    about = old["about"] if old["about"] in origins.values() else new["about"]
    results = page.Results(about=about, verdicts=judge_all(runs), experiments=runs)
    if apart := {name: origin for name, origin in origins.items() if origin != about}:
        results["measured_apart"] = apart
    return results


def publish(path: Path, names: list[str]) -> None:
    """Without names, all sections of the file. Nothing is written unless each of them is sound."""
    try:
        new = read_results(path)
        names = names or list(new["experiments"])
        check_reported(names)
        for name in names:
            runs = new["experiments"].get(name, [])
            if not table(runs) or any(run["failure"] for run in runs):
                raise Unavailable(f"the experiment {name} is missing, or has failed; measure it again, or name the "
                                  f"others after `tools/report --publish {path}`")
        is_whole = set(names) == set(REPORTED)
        results = merge(new if is_whole else read_results(ROOT / "docs/benchmarks.json"), new, names)
        files = {"benchmarks.json": json.dumps(results, ensure_ascii=False) + "\n",
                 "benchmarks.md": page.manual(results), **page.pictures(results)}
        files["../README.md"], count = re.subn(r"\| on \d+ cores .*\n(\|.*\n)+", lambda _: page.headlines(results),
                                               (ROOT / "README.md").read_text(encoding="utf-8"))
    except (ValueError, LookupError, TypeError, AttributeError) as cause:
        raise Unavailable(f"{path} or docs/benchmarks.json does not have the results of a report: {cause!r}")
    if count != 1:
        raise Unavailable("README.md needs one table that begins with '| on N cores'")
    for name, content in files.items():
        write_whole(ROOT / "docs" / name, content)
