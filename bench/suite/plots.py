# SPDX-License-Identifier: Apache-2.0
"""The picture of an experiment, as SVG: medians, with the least and the most of its runs."""
from io import StringIO
from statistics import median
from typing import Any

from .experiment import Experiment
from .verdicts import number

Table = dict[str, dict[str, list[float]]]
OTHERS = "etcd", "Redis", "OpenSSL", "LMDB", "RocksDB"


def draw_bars(axes: Any, rows: Table, column: str) -> None:
    for place, (row, figures) in enumerate(rows.items()):
        values = figures[column]
        axes.barh(place, median(values), 0.6, color="#a0a8b0" if row.startswith(OTHERS) else "#4a8bd0")
        if len(values) > 1:
            axes.plot([min(values), max(values)], [place, place], "k|-", linewidth=0.8)
        axes.annotate(number(median(values)), (max(values), place), (7, 0), textcoords="offset points", va="center")
    axes.set_yticks(range(len(rows)), list(rows))
    axes.set(xticks=[], xmargin=0.4, ylim=(len(rows) - 0.5, -0.5))
    axes.set_title(column, loc="left", fontsize=10, fontweight="bold")
    axes.spines["bottom"].set_visible(False)


def draw_curves(axes: Any, rows: Table, experiment: Experiment) -> None:
    places = [float(row.replace(",", "")) for row in rows]
    for column, marker in zip(experiment.plots, "os^D"):
        name, unit = column.split(", ")
        values = [figures[column] for figures in rows.values()]
        axes.plot(places, [median(runs) for runs in values], marker=marker, label=name)
        axes.fill_between(places, [min(runs) for runs in values], [max(runs) for runs in values], alpha=0.12)
    axes.set(xscale="log", yscale="log", xlabel=experiment.heading, ylabel=unit)
    axes.minorticks_off()
    axes.set_xticks(places, list(rows))
    axes.yaxis.get_major_locator().set_params(subs=(1, 2, 5))
    axes.yaxis.set_major_formatter(lambda value, _: number(value))
    axes.grid(alpha=0.3)
    axes.legend(frameon=False)


def plot(experiment: Experiment, rows: Table) -> str:
    from matplotlib import figure, rcParams  # type: ignore
    rcParams.update({"svg.fonttype": "none", "svg.hashsalt": "creto", "axes.spines.top": False,
                     "axes.spines.right": False})
    picture = figure.Figure((8, 3.6 if experiment.curve else 0.5 + 0.33 * len(rows)), layout="constrained")
    if experiment.curve:
        draw_curves(picture.subplots(), rows, experiment)
    else:
        panels = picture.subplots(1, len(experiment.plots), sharey=True, squeeze=False)[0]
        for axes, column in zip(panels, experiment.plots):
            draw_bars(axes, rows, column)
    picture.savefig(text := StringIO(), format="svg", metadata=dict.fromkeys(["Date", "Creator", "Format", "Type"]))
    return text.getvalue()
