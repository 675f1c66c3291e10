#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The source of the dashboards: `dashboards.py FOLDER` writes them. `make golden` runs it.

In a query, @name is the metric creto_name of the chosen nodes, and [] is the interval of a rate.
"""
import json
import re
import sys
from pathlib import Path
from typing import Any

Json = dict[str, Any]
SOURCE = {"type": "prometheus", "uid": "$source"}
NODE, VALIDATOR = "{{instance}}", "{{validator}}"
HEIGHTS = {"stat": 4, "state-timeline": 6, "timeseries": 8}


def expand(query: str) -> str:
    query = re.sub(r"@(\w+)(?:\{(.*?)\})?", r'creto_\1{job="creto",instance=~"$node",\2}', query)
    return query.replace(",}", "}").replace("[]", "[$__rate_interval]")


def panel(kind: str, title: str, description: str, queries: dict[str, str], field: Json, options: Json) -> Json:
    # A stat asks for the present, so that it does not show the last value of a node that is down.
    targets = [{"refId": chr(ord("A") + i), "expr": expand(query), "legendFormat": legend, "instant": kind == "stat"}
               for i, (legend, query) in enumerate(queries.items())]
    return {"type": kind, "title": title, "description": description, "datasource": SOURCE, "targets": targets,
            "fieldConfig": {"defaults": field, "overrides": []}, "options": options}


def stat(title: str, query: str, unit: str = "short", red_from: float | None = None) -> Json:
    steps: list[Json] = [{"value": None, "color": "text"}]
    if red_from is not None:
        steps = [{"value": None, "color": "green"}, {"value": red_from, "color": "red"}]
    return panel("stat", title, "", {title: query}, {"unit": unit, "thresholds": {"mode": "absolute", "steps": steps}},
                 {"graphMode": "none", "reduceOptions": {"calcs": ["lastNotNull"]}})


def graph(title: str, unit: str, queries: dict[str, str], description: str = "") -> Json:
    """The keys of `queries` are their legends."""
    return panel("timeseries", title, description, queries,
                 {"unit": unit, "noValue": "none", "custom": {"fillOpacity": 8, "axisSoftMin": 0}},
                 {"tooltip": {"mode": "multi", "sort": "desc"}})


def timeline(title: str, queries: dict[str, str], states: dict[int, tuple[str, str]], description: str = "") -> Json:
    """`states` has the text and the colour of each value."""
    names = {value: {"text": text, "color": color} for value, (text, color) in states.items()}
    return panel("state-timeline", title, description, queries,
                 {"noValue": "none", "mappings": [{"type": "value", "options": names}],
                  "color": {"mode": "fixed", "fixedColor": "transparent"}},
                 {"showValue": "auto", "mergeValues": True})


def quantiles(histogram: str, labels: str = "", interval: str = "") -> dict[str, str]:
    buckets = f"sum by (instance, le) (rate(@{histogram}_bucket{labels}[{interval}]))"
    return {f"{NODE} p{p}": f"histogram_quantile(0.{p}, {buckets})" for p in (50, 99)}


def or_zero(query: str) -> dict[str, str]:
    """For series of validators that appear only when they first differ from 0."""
    return {VALIDATOR: f"sum by (validator) ({query} or 0 * @validator_last_round)"}


def dashboard(name: str, rows: dict[str, list[list[Json]]], all_nodes: bool, since: str) -> Json:
    """A row has a title and lines; the panels of a line share its width."""
    panels: list[Json] = []
    y = 0
    for title, lines in rows.items():
        heading: Json = {"type": "row", "title": title, "collapsed": False, "panels": []}
        for line in [[heading], *lines]:
            width, height = 24 // len(line), max(HEIGHTS.get(each["type"], 1) for each in line)
            for i, each in enumerate(line):
                place = {"x": i * width, "y": y, "w": width, "h": height}
                panels.append({"id": len(panels) + 1, **each, "gridPos": place})
            y += height
    # Grafana escapes a value for =~ only if several can be chosen.
    if not all_nodes:
        panels = json.loads(json.dumps(panels).replace("instance=~", "instance="))
    node = {"name": "node", "label": "Nodes" if all_nodes else "As seen by", "type": "query", "datasource": SOURCE,
            "query": 'label_values(up{job="creto"}, instance)', "refresh": 2, "sort": 1}
    if all_nodes:
        node |= {"multi": True, "includeAll": True, "current": {"text": "All", "value": "$__all"}}
    source = {"name": "source", "label": "Prometheus", "type": "datasource", "query": "prometheus"}
    link = {"type": "dashboards", "tags": ["creto"], "title": "Creto", "tooltip": "", "icon": "dashboard",
            "asDropdown": False, "includeVars": False, "keepTime": True, "targetBlank": False}
    return {"uid": f"creto-{name}", "title": f"Creto: {name}", "tags": ["creto"], "schemaVersion": 36,
            "time": {"from": f"now-{since}", "to": "now"}, "refresh": "30s", "graphTooltip": 1, "links": [link],
            "templating": {"list": [source, node]}, "panels": panels}


UP = 'up{job="creto",instance=~"$node"}'
ALERTS = 'ALERTS{alertname=~"Creto.*",alertstate="firing"}'
SINCE_START = "Since the start of this node."

OVERVIEW = {
    "Health": [[
        stat("Alerts", f"count({ALERTS}) or vector(0)", red_from=1),
        stat("Nodes down", f"sum(1 - {UP})", red_from=1),
        stat("Nodes not ready", "sum(@ready + @following == bool 0)", red_from=1),
        stat("Commit", "max(@commit_index)", "locale"),
        stat("Transactions/s", "max(sum by (instance) (rate(@transactions_total[])))"),
        stat("Fullest disk", "max(@disk_used_ratio)", "percentunit", red_from=0.9),
    ], [
        timeline("Nodes", {NODE: f"max by (instance) (@degraded_level or 5 + ({UP} == 0))"},
                 {0: ("normal", "green"), 1: ("strained", "yellow"), 2: ("impaired", "orange"),
                  3: ("read-only", "red"), 4: ("halted", "purple"), 5: ("down", "dark-red")}),
    ], [
        timeline("Causes", {NODE + " {{cause}}": "@degraded_cause"}, {1: ("holds", "orange")},
                 "Why a node is degraded: docs/reference/degraded.md. Empty while all is well."),
        timeline("Alerts", {"{{alertname}} {{instance}}{{validator}}": ALERTS}, {1: ("firing", "red")},
                 "What to do: docs/guides/runbooks.md. Empty while all is well."),
    ]],
    "Transactions": [[
        graph("Results", "ops", {"{{result}}": "max by (result) (rate(@transactions_total[]) and @transactions_total"
                                               " > 0)"}, "Of the whole chain."),
        graph("Time to finality", "s", quantiles("final_seconds", '{stage="final"}'),
              "From the arrival at a node to the result. Estimated from buckets that grow fourfold."),
        graph("Mempool", "short", {NODE: "@mempool_transactions"}, "Transactions without a result."),
    ]],
    "Clients": [[
        graph("Answers", "reqps", {"{{code}}": "sum by (code) (rate(@api_requests_total[]))"}),
        graph("Refusals", "reqps", {"{{reason}}": "sum by (reason) (rate(@api_refused_total[]))"}),
        graph("Connections", "short", {NODE: "sum by (instance) (@api_connections)"}),
    ]],
    "Upgrades": [[
        graph("Nodes by version", "short", {"{{version}}": "count by (version) (@build_info)"}),
        graph("Protocol", "short", {NODE: "@protocol"}),
    ]],
}

CONSENSUS = {
    "Progress": [[
        stat("Epoch", "max(@stake_epoch)", "locale"),
        stat("Certified epoch", "min(@epoch_certified)", "locale"),
        stat("Equivocations seen", "max(@equivocations_total)", red_from=1),
        stat("Contradictions seen", "max(@contradictions_total)", red_from=1),
    ], [
        graph("Commits", "ops", {NODE: "deriv(@commit_index[])"}, "An idle network commits too, but slowly."),
        graph("Commits behind", "short", {NODE: "clamp_min(@commit_index_quorum - @executed_index, 0)"}),
        graph("Time to commit", "s", quantiles("commit_seconds"), "Of own vertices. It is longer without load."),
    ]],
    "Leaders": [[
        graph("Slots", "ops", {"{{outcome}}": "max by (outcome) (rate(@leader_slots_total[]))"},
              "Nearly all are direct while the validators are in time."),
        graph("Round timeouts", "ops", {NODE: "rate(@round_timeouts_total[])"}, "A leader was late."),
        timeline("Who may lead", {VALIDATOR: "max by (validator) (@validator_suspended)"},
                 {0: ("may lead", "green"), 1: ("suspended", "orange")}),
    ]],
    "Vertices": [[
        graph("Proposed", "ops", {NODE: "rate(@vertices_proposed_total[])"}, "0: the node signs nothing."),
        graph("Waiting for an ancestor", "short", {NODE: "@vertices_suspended"}),
        graph("Memory in use", "percentunit", {NODE: "@vertex_memory_bytes / @vertex_memory_bytes_max"}),
    ]],
    "Work": [[
        graph("Signatures of clients", "ops", {NODE: "sum by (instance) (rate(@signature_verifications_total[]))"}),
        graph("Signatures waiting", "short", {NODE: "@verify_waiting"}, "If they pile up, add cores."),
        graph("Time spent on execution", "percentunit", {NODE: "rate(@execution_seconds_sum[])"},
              "Near 100 % execution limits the throughput."),
    ]],
}

PEERS = {
    "Connections": [[
        stat("Peers connected", "sum(@peer_up)"),
        stat("Votes not connected", "sum(@stake_power_ratio * (1 - @peer_up))", "percentunit", red_from=0.0001),
        stat("Longest round trip", "max(@peer_rtt_seconds)", "s"),
        stat("Largest clock error", "max(abs(@validator_clock_ahead_seconds))", "s", red_from=0.5),
    ], [
        timeline("Failure detector", {VALIDATOR: "@peer_state"},
                 {0: ("unknown", "blue"), 1: ("alive", "green"), 2: ("suspected", "orange"), 3: ("down", "red")}),
    ], [
        graph("Round trip", "s", {VALIDATOR: "@peer_rtt_seconds"}),
        graph("Rounds behind", "short", {VALIDATOR: "scalar(max(@validator_last_round)) - @validator_last_round"
                                                    " and @stake_power_ratio > 0"}),
        graph("Clock ahead of the median", "s", {VALIDATOR: "@validator_clock_ahead_seconds"}),
    ]],
    "Traffic": [[
        graph("Bytes", "Bps", {"{{class}} {{direction}}": "rate(@net_bytes_total[])"}),
        graph("Requests", "reqps", {"for vertices": "rate(@fetches_total[])", "for commits": "rate(@syncs_total[])",
                                    "for commits, served": "rate(@ranges_served_total[])"}),
        graph("Open circuit breakers", "short", or_zero("@peer_breakers_open"), "The peer does not answer requests."),
    ]],
    "Faults": [[
        graph("Dropped messages", "ops", or_zero("rate(@peer_faults_total[])"),
              "A correct peer that is early or late causes some, too: docs/security.md."),
        graph("Refused", "ops", {"handshakes": "rate(@handshakes_bad_total[])",
                                 "datagrams": "rate(@datagrams_bad_total[])"}, "Strangers, or a wrong key or genesis."),
    ]],
}

STORAGE = {
    "Space": [[
        stat("Least free space", "min(@disk_free_bytes)", "bytes"),
        stat("Damage found", "sum(@scrub_damage_total + @log_unreadable_total + @history_damaged_pieces)", red_from=1),
        stat("Failed saves", "sum(@state_saves_failed_total)", red_from=1),
        stat("Nodes that cannot prune", "sum(@pruning_stalled)", red_from=1),
    ], [
        timeline("Disks", {NODE: "@disk_level"},
                 {0: ("ample", "green"), 1: ("low", "yellow"), 2: ("short", "orange"), 3: ("refuses clients", "red")}),
    ], [
        graph("Free", "bytes", {NODE: "@disk_free_bytes"}),
        graph("State", "bytes", {NODE: "@state_bytes"}),
        graph("History", "bytes", {NODE: "@history_bytes"}),
    ]],
    "Log": [[
        graph("Written", "Bps", {NODE: "rate(@log_bytes_total[])"}),
        graph("Syncs", "ops", {NODE: "rate(@sync_seconds_count[])"}),
        graph("Time of a sync", "s", quantiles("sync_seconds"), "Each vertex waits for one. Above 20 ms it is slow."),
    ]],
    "Retention": [[
        graph("Commits in the log", "short", {NODE: "@commit_index - @first_commit + 1"}, "Pruning lowers it."),
        graph("Oldest commit for queries", "locale", {NODE: "@history_first_commit"}),
        graph("Commits that no peer supplies", "short", {NODE: "@history_missing_commits"}),
    ]],
}

ECONOMY = {
    "Stake": [[
        stat("Epoch", "@stake_epoch", "locale"),
        stat("Quorum", "@stake_quorum_tokens"),
        stat("Standbys ready", "@standby_ready"),
        stat("Broken invariants", "sum(@stake_invariant_failures_total or 0 * @stake_epoch)", red_from=1),
    ], [
        graph("Share of the votes", "percentunit", {VALIDATOR: "@stake_power_ratio"}),
        graph("Validators", "short", {"{{state}}": "@stake_validators"}),
        graph("Money", "short", {"{{state}}": "@stake_total_tokens", "pool": "@rewards_pool_tokens"}),
    ], [
        graph("Bonded", "short", {VALIDATOR: "@stake_bonded_tokens"}, "Votes, while the economy is off."),
        graph("Unbonding", "short", or_zero("@stake_unbonding_tokens")),
        graph("Waiting to get or lose votes", "short", {"tokens": "sum(@stake_queue_tokens or 0 * @stake_epoch)"}),
        graph("Operations", "short", {"{{kind}} {{result}}": "@stake_operations_total",
                                      "claim {{result}}": "@rewards_claims_total"}, SINCE_START),
    ]],
    "Reputation": [[
        graph("Reputation", "percentunit", {VALIDATOR: "@reputation_ratio"}, "A new validator has 25 %."),
        graph("Performance", "percentunit", {VALIDATOR: "@reputation_performance_ratio"}),
        graph("Penalty", "percentunit", or_zero("@reputation_penalty_ratio")),
        graph("Uptime in this epoch", "percentunit", or_zero("@reputation_uptime_ratio")),
    ], [
        graph("Score of the last window", "percentunit",
              {VALIDATOR: "@reputation_window_score_ratio", "median": "@reputation_median_ratio"}),
        graph("Timely support", "percentunit", {VALIDATOR: "@reputation_timely_support_ratio"}),
        graph("Leaders voted for", "percentunit", {VALIDATOR: "@reputation_vote_ratio"}),
        graph("Leader slots", "ops", {VALIDATOR + " {{outcome}}": "rate(@reputation_leader_slots_total[])"}),
    ], [
        timeline("Leaders", or_zero("@reputation_leader_bad"), {0: ("good", "green"), 1: ("bad", "orange")}),
        graph("Stake of bad leaders", "percentunit", {"share": "@reputation_bad_stake_ratio"}),
        graph("Windows", "short", {"scored": "@reputation_windows_total",
                                   "with other bad leaders": "@reputation_schedule_changes_total"}, SINCE_START),
    ]],
    "Rewards": [[
        graph("Share of the last pool", "percentunit", {VALIDATOR: "@rewards_share_ratio"}),
        graph("Validators in the last epoch", "short", {"eligible": "@rewards_eligible_validators",
                                                        "with the bonus": "@rewards_bonus_validators"}),
        graph("Sources", "short", {"emission": "@rewards_emission_tokens_total", "fees": "@rewards_fees_tokens_total",
                                   "burned {{reason}}": "@rewards_burned_tokens_total"}, SINCE_START),
        graph("Components", "short", {"{{component}}": "@rewards_component_tokens_total"}, SINCE_START),
    ], [
        graph("Earned", "short", {VALIDATOR: "@rewards_distributed_tokens_total"}, SINCE_START),
        graph("Commission", "short", or_zero("@rewards_commission_tokens_total"), SINCE_START),
        graph("Claimed", "short", or_zero("@rewards_claimed_tokens_total"), SINCE_START),
        graph("Unclaimed", "short", {VALIDATOR: "@rewards_pending_tokens"}),
    ]],
    "Offences": [[
        graph("Slashed", "short", or_zero("@stake_slashed_tokens_total"), SINCE_START),
        graph("Penalties", "short", {VALIDATOR + " {{kind}}": "@reputation_penalties_total"}, SINCE_START),
        graph("Evidence", "short", {"{{kind}} {{result}}": "@stake_evidence_total",
                                    "{{kind}} recorded": "@stake_slashes_total"}, SINCE_START),
    ]],
    "Cost": [[
        graph("Time to score a window", "s", quantiles("reputation_update_seconds", interval="2h")),
        graph("Time to distribute rewards", "s", quantiles("rewards_distribution_seconds", interval="2h")),
    ]],
}


def write_dashboards(folder: Path) -> None:
    for name, rows, all_nodes, since in [("overview", OVERVIEW, True, "1h"), ("consensus", CONSENSUS, True, "1h"),
                                         ("peers", PEERS, False, "1h"), ("storage", STORAGE, True, "24h"),
                                         ("economy", ECONOMY, False, "24h")]:
        text = json.dumps(dashboard(name, rows, all_nodes, since)).replace(' {"id":', '\n{"id":')  # a panel a line
        (folder / f"{name}.json").write_text(text + "\n")


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    write_dashboards(Path(sys.argv[1]))
