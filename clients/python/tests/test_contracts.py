# SPDX-License-Identifier: Apache-2.0
"""Contracts beside nodes that lie, lag or wait (docs/spec/client-rules.md, Contracts)."""
import pickle
from unittest.mock import patch

from creto import ContractError, OutcomeOpen, Transaction, actor_of
from mock_node import GENESIS, KEY, NodeTest, sign

CONTRACT, CODE, OTHER = "c0" * 32, "de" * 32, "07" * 32
FINAL = {"state": "final", "result": "ok", "commit_index": 3, "position": 0}
FAILED = {"result": "contract-failed", "operations": ["contract-failed"],
          "trace": [{"operation": 0, "fuel_used": 5, "message": "no\x1b\u202e"}]}
STATUS = {"genesis_id": GENESIS, "ready": True, "commit_index": 1}


def trace_of(output="true", fuel_used=150_000, code=CODE, contract=CONTRACT):
    start = {"op": "start", "contract": contract, "code": code, "function": "f", "account": KEY.account}
    return [{"operation": 0, "fuel_used": fuel_used, "output": output, "actions": [start]}]


def says(answer):
    return lambda request: (200, STATUS if request.path.endswith("/status") else answer, {})


class Contracts(NodeTest):
    def setUp(self):
        super().setUp()
        self.sent = []

    def node(self, trial=None, outcome=None):
        """`trial` and `outcome` replace members of the honest answers."""
        def answer(request):
            if request.path == "/v1/trials":
                return 200, {"result": "ok", "operations": ["ok"], "trace": trace_of(), **(trial or {})}, {}
            item = {**FINAL, "trace": trace_of(), **(outcome or {})}
            if not request.body:
                return 200, {"id": request.path.split("/")[3], **item}, {}
            self.sent.append(tx := Transaction.decode(request.body[4:]))
            return 200, {"results": [{"id": tx.id, **item}]}, {}
        return answer

    def call(self, *nodes, fuel=None, on_signed=None, **options):
        return self.client(*nodes, **options).call(KEY, CONTRACT, "f", valid_until=9, fuel=fuel, on_signed=on_signed)

    def assert_signed(self, fuel):
        self.assertEqual([self.sent[-1].operations[0][name] for name in ("fuel", "code")], [fuel, CODE])

    def test_over_fuel_is_no_outcome_and_a_retry_has_the_same_bytes_and_no_dry_run(self):
        stored = []
        nodes = [self.node(outcome={"state": "unknown", "result": word})
                 for word in ("fee-unpaid", "over-fuel", "over-fuel")] + [self.node()]
        client = self.client(lambda request: nodes[len(self.sent)](request))
        with self.assertRaises(OutcomeOpen) as caught:
            client.call(KEY, CONTRACT, "f", valid_until=9, on_signed=lambda tx: stored.append((tx, len(self.sent))))
        self.assertEqual(client.execute(caught.exception.transaction)["output"], "true")
        self.assertEqual(stored, [(caught.exception.transaction, 0)])
        self.assertEqual(self.sent, [caught.exception.transaction] * 4)
        self.assertEqual([path for path, _, _ in self.nodes[0].seen].count("/v1/trials"), 1)

    def quoting(self, **members):
        """A node of a chain with fees."""
        def answer(request):
            if "quote=1" not in request.path:
                return self.node(trial={"needs_quote": True})(request)
            return 200, {"result": "ok", "operations": ["ok"], "trace": trace_of(), **members}, {}
        return answer

    def test_the_fuel_is_that_of_the_agreed_quote(self):
        honest = self.quoting(quote={"fee": 9, "fuel": [170_000]})
        for liar in (self.quoting(quote={"fee": 9, "fuel": [170_001]}), self.node()):
            self.call(liar, honest, honest)
            self.assert_signed(170_000)

    def test_old_nodes_give_way_to_enough_that_quote(self):
        old, new = self.quoting(), self.quoting(quote={"fee": 9, "fuel": [170_000]})
        with self.assertRaisesRegex(Exception, "newer than"):
            self.client(old, old, old, new).call(KEY, CONTRACT, "f", valid_until=9, max_fee=9)
        self.client(old, old, new, new).call(KEY, CONTRACT, "f", valid_until=9, max_fee=9)
        self.assert_signed(170_000)

    def test_nothing_is_signed_above_max_fee_or_if_the_fee_is_unknown(self):
        with self.assertRaisesRegex(Exception, "newer than"):
            self.client(self.quoting()).call(KEY, CONTRACT, "f", valid_until=9, max_fee=9)
        client = self.client(self.quoting(quote={"fee": 9, "fuel": [170_000]}))
        with self.assertRaisesRegex(ContractError, "fee-too-high"):
            client.call(KEY, CONTRACT, "f", valid_until=9, max_fee=8)
        self.assertEqual(self.sent, [])
        client.call(KEY, CONTRACT, "f", valid_until=9, max_fee=9)
        self.assert_signed(170_000)

    def test_nothing_is_sent_if_the_transaction_cannot_be_stored(self):
        def fail(tx):
            raise OSError("disk full")

        async def store_later(tx):
            pass

        self.assertRaises(OSError, self.call, self.node(), on_signed=fail)
        self.assertRaisesRegex(ValueError, "plain function", self.call, self.node(), on_signed=store_later)
        self.assertEqual(self.sent, [])

    def test_the_fuel_is_twice_that_of_the_dry_run_within_its_limits_or_as_given(self):
        for used, fuel, signed in (5, None, 200_000), (150_000, None, 300_000), (6_000_000, None, 10 ** 7), (5, 77, 77):
            self.call(self.node({"trace": trace_of(fuel_used=used)}), fuel=fuel)
            self.assert_signed(signed)

    def test_a_trace_that_has_no_room_in_the_answer_to_a_batch_is_looked_up(self):
        cut, whole = self.node(outcome={"trace": "unavailable"}), self.node()
        self.assertEqual(self.call(lambda request: (cut if request.body else whole)(request))["output"], "true")

    @patch("creto._http.Clock.is_late", lambda self: False)
    def test_a_wrong_trace_is_named_but_not_a_missing_one(self) -> None:
        for trace in trace_of("false"), trace_of(contract=OTHER), trace_of() * 2, []:
            with self.subTest(trace), self.assertLogs("creto") as logs:
                execution = self.call(self.node(outcome={"trace": trace}), self.node(), self.node())
                self.assertEqual(execution["output"], "true")
                self.assertEqual([each.args for each in logs.records], [(self.nodes[0].url,)])
        with self.assertNoLogs("creto"):
            self.call(self.node(outcome={"trace": "unavailable"}), self.node(), self.node())
            failed = {**FAILED, "state": "rejected"}
            self.assertRaises(ContractError, self.call, self.node(outcome={**failed, "trace": "unavailable"}),
                              *[self.node(outcome=failed)] * 2)

    def test_a_node_is_named_if_the_look_up_of_its_trace_gives_another_result(self) -> None:
        lie, truth = self.node(outcome={"state": "rejected", "result": "trapped", "trace": "unavailable"}), self.node()
        with self.assertLogs("creto"), patch("creto._http.Clock.is_late", lambda self: False):
            self.call(lambda request: (lie if request.body else truth)(request), truth, truth)

    def test_one_node_of_three_cannot_fail_a_dry_run(self):
        self.assertEqual(self.call(self.node(FAILED), self.node(), self.node())["output"], "true")
        with self.assertRaises(ContractError) as caught:
            self.call(self.node(FAILED), self.node(FAILED), self.node())
        copy = pickle.loads(pickle.dumps(caught.exception))
        self.assertEqual((str(copy), copy.contract_message), (r"contract-failed: 'no\x1b\u202e'", "no\x1b\u202e"))

    def test_with_agree_a_liar_chooses_neither_code_nor_fuel_and_outputs_may_differ(self):
        for lie in trace_of(code=OTHER), trace_of(fuel_used=5_000_000), trace_of(fuel_used=1):
            self.call(*(self.node({"trace": trace}) for trace in (lie, trace_of("9:00"), trace_of("9:01"))), agree=2)
            self.assert_signed(300_000)

    def test_with_agree_the_trace_of_a_liar_does_not_count_and_without_it_no_unfit_one(self):
        lie, lacks = self.node(outcome={"trace": trace_of("false")}), self.node(outcome={"trace": "unavailable"})
        self.assertEqual(self.call(lie, self.node(), self.node(), agree=2)["output"], "true")
        self.assertRaises(OutcomeOpen, self.call, lie, self.node(), lacks, agree=2, timeout=0.3)
        [step] = trace_of("false")
        for unfit in ([], "unavailable", [None], [step, step], [{**step, "operation": 1}], [{**step, "actions": []}],
                      [{**step, "actions": [{"op": "start"}]}], [{**step, "output": 7}],
                      trace_of("false", code=OTHER), trace_of("false", contract=OTHER)):
            self.assertEqual(self.call(self.node(outcome={"trace": unfit}), self.node())["output"], "true")

    def test_with_agree_only_the_commit_of_a_query_dry_run_or_contract_may_differ(self):
        operations = [{"op": "call", "contract": CONTRACT, "function": "f"}]
        for answer, read in [
                (lambda word: {"result": "ok", "fuel_used": 1, "output": word}, lambda c: c.query(CONTRACT, "f")),
                (lambda word: {"id": CONTRACT, "code": word}, lambda c: c.contract(CONTRACT)),
                (lambda word: {"result": "ok", "operations": ["ok"], "trace": trace_of(word)},
                 lambda c: c.dry_run(KEY.account, operations)),
                (lambda word: {"id": OTHER, **FINAL, "trace": trace_of(word)}, lambda c: c.outcome(OTHER))]:
            nodes = [says({"commit_index": at, **answer(word)}) for at, word in enumerate(["lie", "truth", "truth"])]
            self.assertIn("truth", str(read(self.client(*nodes, agree=2))))

    def test_a_node_that_lacks_the_history_agrees_that_a_transaction_is_final(self):
        final = {"id": OTHER, **FINAL}
        client = self.client(says({**final, "trace": "unavailable"}), says(final), says({**final, "trace": [None]}),
                             agree=2)
        self.assertEqual(client.outcome(OTHER), final)

    def test_mistakes_are_refused_before_a_node_is_asked(self):
        client = self.client(self.node())
        half = {"op": "call", "contract": CONTRACT, "function": "f", "fuel": 5_000_001}
        for says_this, mistake in [
                ("function of call: a name has", lambda: client.call(KEY, CONTRACT, "a b", valid_until=9)),
                ("8192", lambda: client.call(KEY, CONTRACT, "f", "x" * 8193, valid_until=9)),
                ("or else cancel", lambda: client.upgrade(KEY, CONTRACT, None)),
                ("no owner", lambda: client.deploy(KEY, CODE, freeze=True, owner=OTHER)),
                ("a name has", lambda: client.query(CONTRACT, "../../trials")),
                ("a URL cannot", lambda: client.query(CONTRACT, "..")),
                ("use submit", lambda: client.execute(sign())),
                ("10,000,000 fuel", lambda: sign([half, half])),
                ("unknown operation", lambda: sign([{"op": "event", "name": "paid"}]))]:
            self.assertRaisesRegex(ValueError, says_this, mistake)
        self.assertEqual(self.nodes[0].seen, [])

    def test_the_account_that_an_operation_is_about_is_not_its_actor(self):
        self.assertEqual(actor_of({"op": "give", "key": "k", "account": OTHER}, KEY.account), KEY.account)
        self.assertEqual(actor_of({"op": "delete", "key": "k", "account": OTHER}, KEY.account), OTHER)
