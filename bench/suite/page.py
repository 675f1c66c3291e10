# SPDX-License-Identifier: Apache-2.0
"""The results as text: Markdown for the manual and the README, and the same as one HTML file."""
import inspect
import re
import textwrap
from base64 import b64encode
from collections.abc import Iterable, Iterator
from statistics import median
from typing import NotRequired, TypedDict

from . import outline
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


VERDICTS = f"""A promise is *met* if every run keeps it, *missed* if three quarters of the runs miss it, and otherwise
*undecided*. If other work took more than {100 * BUSY:.0f} % of the cores, a run misses only when it is five times worse
than its share of the cores explains. *Failed* means that a transaction was lost, that nodes disagreed, or that a node
exited or hung."""

METHOD = """A figure is the median of its runs. The lowest and the highest value follow in parentheses, and a picture
shows them as a line or band. Experiments take turns, so the runs of one experiment are minutes apart. Compare only
figures that were measured together.

Unless a section says otherwise, each row uses a new network of four validators with the default protocol of the build,
the profile `lan` and default settings: QUIC, all signatures, `fdatasync`. All nodes and the load share the cores
and the disk of one machine. A put writes 128 bytes under a new key. Clients use plain HTTP, sign before the clock
starts, and bundle the transactions that are due.

A load lasts 3 s in the quick form and 15 s in the full one, or until its signed transactions run out. So it ends
before compaction and pruning begin, unlike the [minute of full load](#a-minute-of-full-load). Latency counts from
the time at which a transaction was due until its final answer. After a measured load every node is asked for every
transaction, and the nodes' digests are compared.

A full load keeps a fixed number of calls open, its *window*. Where systems are compared, the windows are the
best of short trials on two cores, or within their noise. The build with Ed25519 and bundled batches use the windows of
the row *Creto*. `tools/report windows` tries other windows. At full load, latency is mostly the wait in the window."""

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


def machine(about: dict[str, str]) -> str:
    return f"on {about['cores']} cores of {about['processor'].split(',')[0].replace('(R)', '')}"


def medians(results: Results, figures: Iterable[outline.Figure]) -> str:
    texts = []
    for name, row, column, note in figures:
        if values := table(results["experiments"].get(name, [])).get(row, {}).get(column):
            texts.append(f"{number(median(values))} {column.partition(', ')[2]}".strip() + f" ({note})" * bool(note))
    return "; ".join(texts)


def comparison(results: Results, lines: list[outline.Line], has_links: bool) -> str:
    """The heading names the machine of the first row, and a row from another machine names its own. A figure of etcd
    appears only beside a figure from the same report."""
    rows, machines = [], []
    for text, creto, etcd in lines:
        name = creto[0].experiment
        about = origin(results, name)
        if figures := medians(results, creto):
            machines.append(machine(about))
            text = link(text, name) if has_links else text
            rows.append([text if machines[-1] == machines[0] else f"{text} ({machines[-1]})", figures,
                         medians(results, (each for each in etcd if origin(results, each.experiment) == about))])
    return grid([machines[0], "Creto", "etcd"], rows) if rows else ""


def summary(results: Results) -> Iterator[str]:
    if figures := comparison(results, outline.SUMMARY, has_links=True):
        yield from ("## What an application gets", *prose(outline.APPLICATIONS), figures)
        yield from prose("**All servers and clients share this one machine.** Each figure is a median of short runs, "
                         "and each row links to its spread and its method. An empty cell was not measured. The report "
                         "also gives a verdict on each of the project's [promises](#promises).")


def failures(results: Results) -> Iterator[str]:
    for name, runs in results["experiments"].items():
        if any(run["failure"] for run in runs):
            yield from prose(f"A run of {link(EXPERIMENTS[name].title, name)} has **failed**.")


def promises(results: Results) -> Iterator[str]:
    rows = []
    for promise in PROMISES:
        if runs := results["experiments"].get(promise.experiment):
            values = promise.values(runs)
            rows.append([link(promise.text, promise.experiment), f"**{promise.verdict(runs)}**",
                         spread(values) if values else "", promise.includes])
    yield "## Promises"
    if rows:
        yield "A *promise* is a target for speed, size or safety that the project has set for itself."
        yield from (grid(["promise", "verdict", "measured", "what it includes"], rows), *prose(VERDICTS))
    else:
        yield "No promise rests on these experiments."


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
        yield from ("Each of these sections names its date and commit. Their runs used:", description)


def section(results: Results, name: str) -> Iterator[str]:
    runs, about = results["experiments"][name], origin(results, name)
    experiment, rows = EXPERIMENTS[name], table(runs)
    columns = list(dict.fromkeys(column for figures in rows.values() for column in figures))
    yield f"### {experiment.title}"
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
    if name in results.get("measured_apart", {}):
        yield from prose(f"Measured on {about['date']} with commit {about['commit']}, on {about['cores']} cores of "
                         f"{about['processor']}.")
    for note in dict.fromkeys(note for run in runs for note in run["left_out"]):
        yield from ("A part was **not measured**:", verbatim(note))
    for failure in filter(None, (run["failure"] for run in runs)):
        yield from ("A run has **failed**:", verbatim(failure))


def parts(results: Results, chosen: list[outline.Part]) -> Iterator[str]:
    for title, introduction, experiments in chosen:
        if names := [name for name in experiments.split() if name in results["experiments"]]:
            yield from (f"## {title}", *filter(None, prose(introduction)))
            for name in names:
                yield from section(results, name)


def markdown(results: Results, introduction: str) -> str:
    placed = {name for part in outline.FIRST_PARTS + outline.LATER_PARTS for name in part.experiments.split()}
    others = outline.Part("Other experiments", "", " ".join(name for name in EXPERIMENTS if name not in placed))
    return "\n\n".join(["# Benchmarks", *prose(introduction), *failures(results), *summary(results),
                        *parts(results, outline.FIRST_PARTS), *promises(results),
                        "## Method", *prose(METHOD), *origins(results),
                        *parts(results, [*outline.LATER_PARTS, others])]) + "\n"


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
    return markdown(results, "`make report` has measured this page, and [does the same on your machine]"
                    "(internals/report.md). [benchmarks.json](benchmarks.json) contains every run, and "
                    "[measurements.md](measurements.md) describes further measurements.")


def headlines(results: Results) -> str:
    return comparison(results, outline.README, has_links=False) + "\n"
