// SPDX-License-Identifier: Apache-2.0
// The figures, the DAG, the validators and the latest transactions.

import { NodeError } from "../src/errors.js";
import { pause } from "../src/nodes.js";
import type { LedgerEvent } from "../src/types.js";
import { checkFromNode } from "./check.js";
import { node, type Status, type Validators } from "./node.js";
import { button, byId, count, fill, idLink, make, operation, say, time } from "./view.js";

interface Dag {
  first_round: number;
  transactions: number;
  final_p50_us: number;
  final_p99_us: number;
  validators: {
    name: string;
    last_round: number;
    slots_committed: number;
    slots_skipped: number;
    suspended?: string;
    rounds: string;
  }[];
}
interface Offences {
  offences: { validator_index: number; conflict: string }[];
}
interface Events {
  events: { data: LedgerEvent & { event: "transaction" } }[];
  next: string;
  more: boolean;
}
type Members = Validators & Offences;

const STATES = ["committed", "proposed", "skipped", "missing", "equivocated"];
const FEED_ROWS = 6;

function vertex(letter: string, round: number): HTMLElement {
  const state = STATES.find((state) => state[0] === letter);
  return state
    ? make(
        "td",
        Object.assign(make(`i.vertex.${state}`), {
          role: "img",
          title: `round ${round}: ${state}`,
        }),
      )
    : make("td");
}

const byName = (a: { name: string }, b: { name: string }) =>
  a.name.localeCompare(b.name, "en", { numeric: true });

function showDag({ first_round, validators }: Dag, members: Members): void {
  const lanes = validators.filter((_, seat) => members.validators[seat]?.stake > 0).sort(byName);
  say(
    "rounds",
    `one vertex for each validator and round, up to ${count(Math.max(...validators.map((v) => v.last_round)))}`,
  );
  const rounds = Math.max(...lanes.map((lane) => lane.rounds.trimEnd().length)); // the newest at the right
  fill(
    byId("dag"),
    lanes.map(({ name, rounds: letters }) =>
      make(
        "tr",
        make("th", name),
        ...[...letters]
          .map((_, i) => i + rounds - letters.length)
          .map((i) => vertex(letters[i], first_round + i)),
      ),
    ),
  );
}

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
      make("td", name),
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

let samples: [ms: number, transactions: number][] = [];

function showFigures(status: Status, dag: Dag, spare: number): void {
  const now = performance.now();
  samples = [
    ...samples.filter(([ms, total]) => ms > now - 5000 && total <= dag.transactions),
    [now, dag.transactions],
  ];
  const rate = ((dag.transactions - samples[0][1]) * 1000) / Math.max(now - samples[0][0], 1000);
  const [p50, p99] = [dag.final_p50_us, dag.final_p99_us].map((us) => Math.round(us / 1000));
  say("commit", count(status.commit_index));
  say("epoch", count(status.epoch));
  say("rate", rate > 0 && rate < 10 ? rate.toFixed(1) : count(Math.round(rate)));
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

let after: string | undefined;

/** It shows samples if the network is faster than a reader, and stands still under the pointer. */
async function showFeed({ commit_index, first_commit }: Status): Promise<void> {
  const feed = byId("feed");
  if (
    feed.querySelector(":focus-visible") ||
    (feed.matches(":hover") && matchMedia("(hover)").matches)
  )
    return;
  after ??= `${Math.max(first_commit - 1, commit_index - 200)}`;
  const page = await node
    .read<Events>(`/v1/events?limit=100&after=${after}`)
    .catch(() => undefined);
  after =
    page &&
    (page.more && Number.parseInt(page.next, 10) < commit_index ? `${commit_index}` : page.next);
  for (const {
    data: { id, operations, timestamp_ms },
  } of page?.events.slice(-FEED_ROWS) ?? []) {
    const more = operations.length > 1 ? ` and ${operations.length - 1} more` : "";
    if (feed.querySelector(`[href="#${id}"]`)) continue;
    feed.prepend(
      make(
        "li",
        idLink(id, 8),
        make("span", ...operation(operations[0]), more),
        make("small", time(timestamp_ms).slice(11)),
        button("Receipt", () => checkFromNode((client) => client.receipt(id))),
      ),
    );
    feed.children[FEED_ROWS]?.remove();
  }
}

export async function follow(): Promise<void> {
  let members: Members | undefined;
  fill(
    byId("legend"),
    STATES.map((state) => make("li", make(`i.vertex.${state}`), ` ${state}`)),
  );
  for (let turn = 0; ; turn++, await pause(members ? 250 : 1000)) {
    if (document.hidden) continue;
    try {
      const [status, dag] = await Promise.all([
        node.read<Status>("/v1/node/status"),
        node.read<Dag>("/v1/node/dag"),
      ]);
      if (members?.epoch !== status.epoch || turn % 20 === 0) {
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
      if (turn % 2 === 0) await showFeed(status);
    } catch (error) {
      members = after = undefined;
      showFailure(error);
    }
    document.body.classList.toggle("stale", !members);
  }
}
