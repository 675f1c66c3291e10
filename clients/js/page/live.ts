// SPDX-License-Identifier: Apache-2.0
// Asks the node several times a second, and shows its health, its figures and the validators.

import { NodeError } from "../src/errors.js";
import { pause } from "../src/tasks.js";
import { hasEdges, showDag, showLegend } from "./dag.js";
import { resetFeed, showFeed } from "./feed.js";
import { validatorLink } from "./links.js";
import { readDecimals } from "./money.js";
import { byName, type Dag, node, type Status, type Validators } from "./node.js";
import { fragmentOf } from "./place.js";
import { loadChart, showRate } from "./rate.js";
import { byId, count, fill, make, say } from "./view.js";

interface Offences {
  offences: { validator_index: number; conflict: string }[];
}
type Members = Validators & Offences;

function stateOf(status: Status, name: string): string {
  return name === status.validator
    ? "alive"
    : (status.peers.find((peer) => peer.validator === name)?.state ?? "down");
}

function showValidators(status: Status, dag: Dag, { validators, offences }: Members): void {
  const rows = [...validators].sort(byName).map(({ seat, name, stake, state, jailed_for }) => {
    const {
      last_round = 0,
      slots_committed = 0,
      slots_skipped = 0,
      suspended,
    } = dag.validators[seat] ?? {};
    const reach = stateOf(status, name);
    const notes = [
      name === status.validator && "this node",
      state !== "active" && (jailed_for ? `${state}: ${jailed_for}` : state),
      suspended && `does not lead: ${suspended}`,
      ...offences
        .filter((offence) => offence.validator_index === seat)
        .map(({ conflict }) => `offence: ${conflict}`),
    ];
    const badge = make(
      `span.badge.${reach === "alive" ? "good" : reach === "down" ? "bad" : "warn"}`,
      reach,
    );
    return make(
      "tr",
      make("td", validatorLink(name)),
      make("td", badge, " ", make("small", notes.filter(Boolean).join(", "))),
      ...[stake, last_round, slots_committed, slots_skipped].map((value) =>
        make("td", count(value)),
      ),
    );
  });
  fill(byId("validators"), rows);
}

/** If the largest fail first. Negative: there is no quorum. */
function countSpare(status: Status, { validators }: Members): number {
  const stakes = validators
    .filter(({ name }) => stateOf(status, name) === "alive")
    .map(({ stake }) => BigInt(stake));
  let missing = BigInt(status.stake_quorum);
  stakes.sort((a, b) => Number(b - a));
  while (missing > 0 && stakes.length > 0) missing -= stakes.pop() ?? 0n;
  return missing > 0 ? -1 : stakes.length;
}

function showFigures(status: Status, dag: Dag, spare: number): void {
  const [p50, p99] = [dag.final_p50_us, dag.final_p99_us].map((us) => Math.round(us / 1000));
  say("commit", count(status.commit_index));
  byId<HTMLAnchorElement>("commit").href = fragmentOf(`${status.commit_index}`);
  say("epoch", count(status.epoch));
  showRate(dag.transactions);
  say("finality", p99 ? `${p50} · ${p99} ms` : "–");
  say("spare", spare < 0 ? "no quorum" : `${spare}`, ["bad", "warn"][spare + 1] ?? "good");
}

function showHealth({ chain, ready, following, not_ready_because, degraded }: Status): void {
  const problem = ready || following ? degraded.causes[0]?.text : not_ready_because;
  document.title = `${chain} · Creto`;
  say("chain", chain);
  say(
    "health",
    ready || following ? "live" : "not ready",
    `badge ${ready || following ? "good" : "warn"}`,
  );
  say("notice", problem ?? "", "wide warn");
}

function showFailure(error: unknown): void {
  const status = error instanceof NodeError ? error.status : -1;
  const [health, notice] = {
    0: [
      "offline",
      "The node does not answer. This page tries again; receipts can still be checked.",
    ],
    401: ["locked", "This node needs a valid token. Its operator makes one with: creto token new"],
  }[status] ?? ["not ready", (error as Error).message];
  say("health", health, "badge bad");
  say("notice", notice, "wide bad");
  byId("login").hidden = status !== 401;
}

export async function follow(): Promise<void> {
  let members: Members | undefined;
  showLegend();
  for (let turn = 0; ; turn++, await pause(members ? 250 : 1000)) {
    if (document.hidden) continue;
    try {
      const [status, dag] = await Promise.all([
        node.read<Status>("/v1/node/status"),
        node.read<Dag>(`/v1/node/dag?edges=${Number(!members || hasEdges(members))}`),
      ]);
      if (!members) loadChart().catch(() => {}); // the chart then begins empty
      if (members?.epoch !== status.epoch || turn % 20 === 0) {
        await readDecimals(node).catch(() => {}); // health is shown without them
        members = {
          ...(await node.read<Validators>("/v1/validators")),
          ...(await node.read<Offences>("/v1/offences")),
        };
      }
      byId("login").hidden = true;
      showHealth(status);
      showFigures(status, dag, countSpare(status, members));
      showDag(dag, members);
      showValidators(status, dag, members);
      if (turn % 2 === 0) await showFeed(status.commit_index).catch(resetFeed);
    } catch (error) {
      members = undefined;
      resetFeed();
      showFailure(error);
    }
    document.body.classList.toggle("stale", !members);
  }
}
