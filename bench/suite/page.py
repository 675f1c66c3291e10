# SPDX-License-Identifier: Apache-2.0
"""The results as text: Markdown for the manual and the README, and the same as one HTML file."""
import inspect
import re
import textwrap
from base64 import b64encode
from collections.abc import Iterator
from statistics import median
from typing import NotRequired, TypedDict

from .experiment import EXPERIMENTS
from .plots import plot
from .runner import Run
from .verdicts import BUSY, PROMISES, number, spread, table


class Results(TypedDict):
    about: dict[str, str]
    verdicts: dict[str, str]
    experiments: dict[str, list[Run]]
    measured_apart: NotRequired[dict[str, dict[str, str]]]  # the `about` of each experiment that has another one


def origin(results: Results, name: str) -> dict[str, str]:
    return results.get("measured_apart", {}).get(name, results["about"])


VERDICTS = f"""A promise is *met* if every run keeps it, *missed* if three quarters of the runs miss it, and else
*undecided*. If other work took more than {100 * BUSY:.0f} % of the cores, a run misses only when it is five times worse
than its share of the cores explains. *Failed*: a transaction was lost, nodes disagreed, or one ended or hung."""

METHOD = """A figure is the median of its runs, with the least and the most in parentheses, and as a line or band in a
picture. Experiments take turns, so the runs of one are minutes apart. Compare only figures that were measured
together.

Unless a section says otherwise, each row has a new network of four validators with the default protocol of the build,
the profile `lan` and default settings: QUIC, all signatures, `fdatasync`. **All nodes and the load share the cores
and the disk of one machine.** A put writes 128 bytes under a new key. Clients use plain HTTP, sign before the clock
starts, and bundle the transactions that are due.

A load lasts 3 s in the quick form and 15 s in the full one, or until its signed transactions run out. So it ends
before compaction and pruning begin, unlike the [minute of full load](#a-minute-of-full-load). Latency counts from
the time at which a transaction was due until its final answer. After a measured load every node is asked for every
transaction, and the nodes' digests are compared.

A full load keeps a fixed number of calls open, its *window*. Where systems are compared, the windows are the
best of short trials on two cores, or within their noise. The build with Ed25519 and bundled batches take those of the
row *Creto*. `tools/report windows` tries others. The latency of such a row is mostly the wait in its window."""

HEADLINES = [  # text, experiment, row, columns
    ("operations/s, 64 of 128 bytes under one signature", "batches", "Creto", ["puts/s"]),
    ("transactions/s, one operation each, bundled", "transactions", "Creto, bundled", ["puts/s"]),
    ("puts/s at the gateway, with shared signatures", "applications", "gateway, shared", ["puts/s"]),
    ("time until a transaction is final, at 500 a second: p50, p99", "latency", "500", ["p50, ms", "p99, ms"]),
    ("the same for payments of 20,000 accounts, validators 40 ms apart", "distant_payers", "500 a second",
     ["p50, ms", "p99, ms"]),
    ("such payments/s, with 1,024 open", "distant_payers", "full", ["payments/s"])]

HEAD = """<!doctype html><html lang="en"><meta charset="utf-8"><title>Creto: benchmarks</title>
<meta name="viewport" content="width=device-width, initial-scale=1"><link rel="icon" href="data:,"><style>
body {font: 16px/1.5 system-ui, sans-serif; color: #1c2430; background: #fff; max-width: 62rem; margin: auto;
      padding: 1rem}
h2 {margin-top: 2.5rem} p {max-width: 48rem} img {max-width: 100%} pre {white-space: pre-wrap; overflow-wrap: anywhere}
table {display: block; overflow-x: auto; border-collapse: collapse; font-size: 14px; font-variant-numeric: tabular-nums}
th, td {padding: .35rem .7rem; border-bottom: 1px solid #d8dde3; text-align: left; vertical-align: top}
small {color: #5a6470; white-space: nowrap} a {color: #1a5fb4}
strong[class] {padding: .1rem .5rem; border-radius: .3rem; white-space: nowrap; background: #fdf0c2}
strong.met {background: #d3f2dc} strong.missed, strong.failed {background: #b3261e; color: #fff}
</style>
"""


def prose(text: str) -> Iterator[str]:
    for part in text.split("\n\n"):
        yield part if part.startswith("|") else textwrap.fill(part, 110, break_on_hyphens=False)


def verbatim(text: str) -> str:
    """What programs have printed stays text."""
    lines = ("".join(c if c.isprintable() else " " for c in line) for line in text.splitlines())
    return "\n".join("    " + part for line in lines for part in textwrap.wrap(line, 106))


def grid(head: list[str], rows: list[list[str]]) -> str:
    return "\n".join("| " + " | ".join(row) + " |" for row in [head, ["---"] * len(head), *rows])


def link(text: str, name: str) -> str:
    return f"[{text}](#{EXPERIMENTS[name].title.lower().replace(':', '').replace(' ', '-')})"


def promises(results: Results) -> Iterator[str]:
    rows = []
    for promise in PROMISES:
        if runs := results["experiments"].get(promise.experiment):
            values = promise.values(runs)
            rows.append([link(promise.text, promise.experiment), f"**{promise.verdict(runs)}**",
                         spread(values) if values else "", promise.includes])
    rows += [[link(EXPERIMENTS[name].title, name), "**failed**", "", "its section has the cause"]
             for name, runs in results["experiments"].items()
             if any(run["failure"] for run in runs) and all(promise.experiment != name for promise in PROMISES)]
    if rows:
        yield from ("## Promises", grid(["promise", "verdict", "measured", "what it includes"], rows), *prose(VERDICTS))


def origins(results: Results) -> Iterator[str]:
    def describe(about: dict[str, str]) -> str:
        return verbatim("\n".join(f"{key:10}{value}" for key, value in about.items()))

    yield describe(results["about"])
    sections: dict[str, list[str]] = {}
    for name, about in results.get("measured_apart", {}).items():
        machine = {key: value for key, value in about.items() if key not in ("date", "form", "commit")}
        sections.setdefault(describe(machine), []).append(f"- {link(EXPERIMENTS[name].title, name)}")
    for description, links in sections.items():
        yield from ("Other runs have measured these sections, and the promises that rest on them:", "\n".join(links))
        yield from ("Each section names its date and commit. These runs had:", description)


def section(results: Results, name: str) -> Iterator[str]:
    runs, about = results["experiments"][name], origin(results, name)
    experiment, rows = EXPERIMENTS[name], table(runs)
    columns = list(dict.fromkeys(column for figures in rows.values() for column in figures))
    yield f"## {experiment.title}"
    yield from prose(inspect.getdoc(experiment.measure) or "")
    if rows:
        yield grid([experiment.heading, *columns], [
            [row, *(spread(figures[column]) if column in figures else "" for column in columns)]
            for row, figures in rows.items()])
    if rows and experiment.plots:
        yield f"![{experiment.title}: a plot of the table above](img/bench-{name}.svg)"
    yield from prose(f"`{'FULL=1 ' if about['form'] == 'full' else ''}tools/report {name}`; "
                     f"{f'{len(runs)} runs' if len(runs) > 1 else 'one run, so the spread is not known'}; "
                     f"other work took up to {100 * max(run['other_work'] for run in runs):.0f} % of the cores.")
    if results.get("measured_apart"):
        yield from prose(f"Measured on {about['date']} with commit {about['commit']}, on {about['cores']} cores of "
                         f"{about['processor']}.")
    for note in dict.fromkeys(note for run in runs for note in run["left_out"]):
        yield from ("A part was **not measured**:", verbatim(note))
    for failure in filter(None, (run["failure"] for run in runs)):
        yield from ("A run has **failed**:", verbatim(failure))


def markdown(results: Results, introduction: str) -> str:
    parts = ["# Benchmarks", *prose(introduction), *origins(results), *promises(results), "## Method", *prose(METHOD)]
    for name in results["experiments"]:
        parts += section(results, name)
    return "\n\n".join(parts) + "\n"


def pictures(results: Results) -> dict[str, str]:
    return {f"img/bench-{name}.svg": plot(EXPERIMENTS[name], table(runs))
            for name, runs in results["experiments"].items() if EXPERIMENTS[name].plots and table(runs)}


def html(results: Results) -> str:
    from markdown import markdown as convert  # type: ignore
    text: str = convert(markdown(results, "Creto, measured by `make report`."), extensions=["tables", "toc"])
    for path, svg in pictures(results).items():
        text = text.replace(f'src="{path}"', f'src="data:image/svg+xml;base64,{b64encode(svg.encode()).decode()}"')
    text = re.sub(r"<strong>(met|missed|failed|undecided|not measured)<", r'<strong class="\1">\1<', text)
    return HEAD + re.sub(r"(\([\d,.]+ to [\d,.]+\))</td>", r"<small>\1</small></td>", text)


def manual(results: Results) -> str:
    return markdown(results, "`make report` has measured this page, and does the same on your machine "
                    "([how](internals/report.md)). [benchmarks.json](benchmarks.json) has every run. Experiments "
                    "that it does not cover are in [measurements.md](internals/measurements.md).")


def headlines(results: Results) -> str:
    """The heading names the machine of the first row. A row from another one names its own."""
    def machine(name: str) -> str:
        about = origin(results, name)
        return f"on {about['cores']} cores of {about['processor'].split(',')[0].replace('(R)', '')}"

    lines = []
    for text, name, row, columns in HEADLINES:
        if figures := table(results["experiments"].get(name, [])).get(row):
            medians = (f"{number(median(figures[column]))} {column.partition(', ')[2]}".strip() for column in columns)
            lines.append([text if machine(name) == machine("batches") else f"{text} ({machine(name)})",
                          ", ".join(medians)])
    return grid([machine("batches"), "median"], lines) + "\n"
