# SPDX-License-Identifier: Apache-2.0
"""A withdrawal warns of each approval that it leaves in force."""
from typing import Any

from mock_node import KEY, STATUS, NodeTest, problem, sign

OUTER, MIDDLE, INNER, FIRM, PAIR, EVE = (digit * 64 for digit in "abcdef")
GROUPS = {FIRM: PAIR, PAIR: KEY.account}


def approval(target: str, withdraw: bool = False) -> Any:
    return {"op": "approve", "proposal": target, "withdraw": withdraw}


def proposal(name: str, approver: str, *operations: Any) -> dict[str, Any]:
    return {"id": name, "group": FIRM, "proposer": approver, "mode": "atomic", "state": "open", "weight": 1,
            "last_result": None, "threshold": 2, "valid_until_commit": 9, "operations": list(operations),
            "approvals": [{"account": approver, "commit_index": 1}]}


class Withdrawals(NodeTest):
    def start(self, proposals: list[dict[str, Any]] | None) -> Any:
        known: dict[str, Any] = {"status": STATUS, EVE: {"id": EVE, "balance": 0}}
        known |= {each["id"]: each for each in proposals or []}
        for group, member in GROUPS.items():
            known[group] = {"id": group, "balance": 0, "threshold": 1,
                            "members": [{"account": member, "weight": 1, "is_group": member in GROUPS}]}

        def answer(request: Any) -> Any:
            name = request.path.split("?")[0].split("/")[-1]
            if name == "proposals" and proposals is not None:
                return 200, {"open": len(proposals), "proposals": proposals}, {}
            return (200, known[name], {}) if name in known else problem(404, "no-such-proposal")(request)

        return self.client(answer)

    def assert_logs(self, text: str, call: Any, *arguments: Any, **options: Any) -> None:
        with self.assertLogs("creto", "WARNING") as logs:
            call(*arguments, **options)
        self.assertEqual([text in line for line in logs.output], [True], logs.output)

    def test_each_way_to_the_proposal_is_named(self) -> None:
        wrapped = {"op": "propose", "transaction": sign([approval(OUTER)], account=FIRM).bytes[:-2423].hex()}
        for waiting in ([proposal(INNER, KEY.account, approval(OUTER))], [proposal(INNER, FIRM, wrapped)],
                        [proposal(INNER, PAIR, approval(MIDDLE)), proposal(MIDDLE, EVE, approval(OUTER))],
                        [proposal(INNER, KEY.account, approval(MIDDLE))], [proposal(OUTER, FIRM)]):
            self.assert_logs("stays in the proposal " + waiting[0]["id"],
                             self.start(waiting).approve, KEY, OUTER, withdraw=True)

    def test_other_approvals_cause_no_warning(self) -> None:
        client = self.start([proposal(OUTER, KEY.account), proposal(MIDDLE, EVE, approval(OUTER)),
                             proposal(INNER, KEY.account, approval(OUTER, True))])
        with self.assertNoLogs("creto", "WARNING"):
            client.approve(KEY, OUTER, withdraw=True)

    def test_a_group_withdraws_only_its_own_approval(self) -> None:
        client = self.start([proposal(OUTER, FIRM), proposal(INNER, KEY.account, approval(OUTER))])
        self.assert_logs("stays in the proposal " + INNER, client.propose, KEY, FIRM, [approval(OUTER, True)])

    def test_a_missing_answer_does_not_stop_a_withdrawal(self) -> None:
        self.assert_logs("no node says", self.start(None).approve, KEY, OUTER, withdraw=True)
