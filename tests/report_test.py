# SPDX-License-Identifier: Apache-2.0
"""Verdicts, comparisons and the journal of bench/suite, and that the manual has the published figures."""
import json
import tempfile
import unittest
from pathlib import Path
from unittest.mock import Mock, patch

from suite import outline, page
from suite.applications import count_records
from suite.command import REPORTED
from suite.compare import judge
from suite.experiment import ROOT, Failed, Unavailable
from suite.journal import Journal
from suite.publishing import merge, publish
from suite.runner import claim_machine, run_once
from suite.verdicts import Promise, change, number
from suite.windows import Way, measure_ways


def run(column="puts/s", *values, **more):
    rows = {str(row): {column: value} for row, value in enumerate(values)}
    return {"rows": rows, "failure": "", "left_out": [], "seconds": 1, "other_work": 0} | more


def verdict(column, limit, *values, **more):
    return Promise("", "", "", None, column, limit).verdict([run(column, *each, **more) for each in values])


def report(commit, processor, **experiments):
    about = {"date": "2026-01-01", "form": "quick", "commit": commit, "processor": processor, "cores": "2"}
    return {"about": about, "experiments": experiments}


class Report(unittest.TestCase):
    def test_a_promise_needs_every_run_and_row(self):
        self.assertEqual(verdict("puts/s", 10, [10], [11]), "met")
        self.assertEqual(verdict("puts/s", 10, [9], [11], [11]), "undecided")
        self.assertEqual(verdict("puts/s", 10, [9, 11], [8, 12]), "missed")
        self.assertEqual(verdict("p99, ms", 10, [9], [10]), "met")
        self.assertEqual(verdict("p99, ms", 10, [9], [99], [99], [99]), "missed")
        self.assertEqual(verdict("p99, ms", 10, [9, 11]), "missed")
        self.assertEqual(verdict("p99, ms", 10, []), "not measured")
        self.assertEqual(verdict("violations", 0, [0], left_out=["creto-byz"]), "not measured")

    def test_a_busy_machine_excuses_only_speed(self):
        self.assertEqual(verdict("puts/s", 10, [9], other_work=0.5), "undecided")
        self.assertEqual(verdict("puts/s", 10, [0.9], other_work=0.5), "missed")
        self.assertEqual(verdict("puts/s", 10, [11], other_work=0.5, failure="lost"), "failed")
        self.assertEqual(verdict("violations", 0, [0, 0], [0, 1], other_work=0.5), "failed")

    def test_a_change_lies_beyond_the_noise(self):
        low, high = [10, 11, 12, 13, 14], [15, 16, 17, 18, 19]
        self.assertEqual(change("puts/s", low, high), "better")
        self.assertEqual(change("puts/s", high, low), "worse")
        self.assertEqual(change("p99, ms", low, high), "worse")
        self.assertEqual(change("commits", low, high), "")
        self.assertEqual(change("puts/s", low, high[1:] + [13]), "undecided")
        self.assertEqual(change("puts/s", low, [12, 13, 14, 15, 16]), "")
        self.assertEqual(change("puts/s", low[:3], high[:3]), "undecided")
        self.assertEqual(change("puts/s", [100] * 5, [102] * 5), "")

    def test_numbers(self):
        self.assertEqual([number(n) for n in (0, 0.01234, 5, 999.7, 12345678)],
                         ["0", "0.0123", "5", "1,000", "12,300,000"])

    def test_a_journal_goes_on_only_with_the_same_programs(self):
        def new_runs(turns, **more):
            with patch("suite.journal.run_once", return_value=run(**more)) as mock:
                journal = Journal(folder / "in/journal", folder)
                for turn in range(turns):
                    journal.measure("a", turn, "a", folder)
                return mock.call_count

        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.assertEqual([new_runs(2), new_runs(3)], [2, 1])
        (folder / "creto").write_text("another program")
        self.assertEqual(new_runs(3), 3)
        (folder / "in/journal").write_text('{"torn')
        self.assertEqual([new_runs(3, failure="lost"), new_runs(3)], [1, 0])

    def test_a_failure_is_on_top_and_stays_text(self):
        text = page.markdown({"about": {"form": "quick"}, "experiments": {"links": [run(failure="a\n\n<b>\x1b")]}}, "")
        self.assertIn("**failed**", text.split("\n## ")[0])
        self.assertIn("\n\n    a\n    <b>\n", text)

    def test_sections_keep_their_origin_and_decide_their_promises(self):
        def puts(rate):
            return [run(rows={"Creto": {"puts/s": rate}, "Creto, bundled": {"puts/s": rate}})]

        old = report("aaa", "Old", transactions=puts(20000), batches=puts(7))
        new = report("bbb", "New", transactions=puts(5), batches=puts(8), applications=puts(9))
        mixed = merge(old, new, ["applications", "transactions"])
        self.assertEqual(mixed["verdicts"], {"10,000 transactions/s": "missed"})
        sections = page.manual(mixed).split("\n### ")[1:]
        self.assertEqual([(text.split()[0], "with commit bbb, on 2 cores of New." in text) for text in sections],
                         [("Applications", True), ("Transactions", True), ("Batches", False)])
        self.assertEqual(merge(mixed, mixed, list(mixed["experiments"])), mixed)
        self.assertEqual(merge(mixed, new, ["batches"]), new | {"verdicts": mixed["verdicts"]})

    def test_etcd_is_compared_only_within_one_report(self):
        def puts(rows):
            return [run(rows={row: {"puts/s": rate} for row, rate in rows.items()})]

        old = report("aaa", "Old", applications=puts({"C, shared": 9, "etcd, gRPC": 8}),
                     batches=puts({"etcd, gRPC": 7}))
        new = report("bbb", "New", batches=puts({"etcd, gRPC": 6}),
                     lone=[run(rows={"four validators": {"p50, ms": 5}})])
        self.assertIn("| 9 | 8 (gRPC); 7 (batched) |", page.headlines(old))
        self.assertRegex(page.headlines(merge(old, new, ["batches", "lone"])),
                         r"(?s)of Old \|.*\| 9 \| 8 \(gRPC\) \|.*\(on 2 cores of New\) \| 5 ms \|")

    def test_the_outline_fits_the_published_figures(self):
        results = json.loads((ROOT / "docs/benchmarks.json").read_bytes())
        names = [name for part in outline.FIRST_PARTS + outline.LATER_PARTS for name in part.experiments.split()]
        self.assertCountEqual(names, REPORTED)
        for line in outline.SUMMARY + outline.README:
            for figure in *line.creto, *line.etcd:
                self.assertTrue(page.medians(results, [figure]), figure)

    def test_only_sound_sections_of_the_report_are_published(self):
        path = Path(self.enterContext(tempfile.TemporaryDirectory()), "results.json")
        path.write_text(json.dumps(report("bbb", "New", lone=[run("p50, ms", 1, failure="lost")],
                                          idle=[run("p50, ms", 1)])))
        write = self.enterContext(patch("suite.publishing.write_whole"))
        for name, cause in ("lone", "has failed"), ("links", "is missing"), ("idle", "not part"):
            self.assertRaisesRegex(Unavailable, cause, publish, path, [name])
        write.assert_not_called()

    def test_a_row_that_a_build_cannot_do_is_left_out(self):
        ways = [Way("shared", Mock(side_effect=Unavailable()), 1), Way("plain", lambda _: {}, 8)]
        self.assertEqual(dict(measure_ways(ways)), {"plain": {"open": 8}})
        self.assertRaises(Failed, list, measure_ways([Way("plain", Mock(side_effect=Failed()), 1)]))
        fewer, more = [run("puts/s", 1)], [run("puts/s", 1, 2)]
        self.assertEqual([judge("", fewer, more), judge("", more, fewer)], [[""], ["", "not measured"]])

    def test_acknowledged_puts_must_be_at_the_nodes(self):
        pages = [{"records": [{"key": key} for key in "abc"], "next": "c"}, {"records": [{"key": "d"}]}]
        net = Mock(nodes=[Mock(get=Mock(side_effect=2 * pages))], common_commit=lambda: 5,
                   put=lambda _: {"commit_index": 5})
        self.assertEqual(count_records(net, 3), 3)
        self.assertRaises(Failed, count_records, net, 4)

    def test_an_experiment_runs_on_real_nodes(self):
        try:
            claim_machine()
        except Unavailable as cause:
            self.skipTest(str(cause))
        result = run_once("safeguards", ROOT / "build/release/bin")
        self.assertEqual((result["failure"], result["left_out"], list(result["rows"])), ("", [], ["slow disks"]))

    def test_the_manual_has_the_published_figures(self):
        results = json.loads((ROOT / "docs/benchmarks.json").read_bytes())
        hint = "run tools/report --publish docs/benchmarks.json"
        self.assertTrue(page.manual(results).encode() == (ROOT / "docs/benchmarks.md").read_bytes(), hint)
        self.assertTrue(page.headlines(results).encode() in (ROOT / "README.md").read_bytes(), hint)


unittest.main(buffer=True)
