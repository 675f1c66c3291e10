// SPDX-License-Identifier: Apache-2.0
// Draws the last rounds: a table of vertices, over a picture of the edges to their parents.
import { validatorLink } from "./links.js";
import { byName, type Dag, type Validators } from "./node.js";
import { byId, count, drawPath, fill, make, say } from "./view.js";

const STATES = ["committed", "proposed", "skipped", "missing", "equivocated"];
const LABELS: Record<string, string> = { equivocated: "signed twice" };
const SEATS_MAX = 128;
/** The edges grow with the square of the validators. More would only fill the picture. */
const EDGE_LANES_MAX = 16;

type Lane = Dag["validators"][number] & { seat: number };

export const hasEdges = ({ validators }: Validators) =>
  validators.filter(({ stake }) => stake > 0).length <= EDGE_LANES_MAX;

export function showLegend(): void {
  fill(
    byId("legend"),
    STATES.map((state) => make("li", make(`i.vertex.${state}`), ` ${LABELS[state] ?? state}`)),
  );
}

function vertex(letter: string, round: number): HTMLElement {
  const state = STATES.find((state) => state[0] === letter);
  if (!state) return make("td");
  const title = `round ${round}: ${LABELS[state] ?? state}`;
  return make("td", Object.assign(make(`i.vertex.${state}`), { role: "img", title }));
}

/** In units of a cell. `columns` has the index of each round that is shown. */
function edgesOf(lanes: Lane[], columns: number[]): string[] {
  return lanes.flatMap(({ parents }, y) =>
    columns.flatMap((index, x) => {
      const bitmap = parents?.[index] ?? "";
      if (x === 0 || !/^[0-9a-f]{1,32}$/.test(bitmap)) return [];
      const seats = BigInt(`0x${bitmap}`);
      return lanes.flatMap(({ seat }, parentY) =>
        (seats >> BigInt(seat)) & 1n ? [`M${x} ${y}L${x - 1} ${parentY}`] : [],
      );
    }),
  );
}

export function showDag({ first_round, validators }: Dag, members: Validators): void {
  const lanes = validators
    .slice(0, SEATS_MAX)
    .map((lane, seat) => ({ ...lane, seat }))
    .filter(({ seat }) => members.validators[seat]?.stake > 0)
    .sort(byName);
  const end = Math.max(0, ...lanes.map(({ rounds }) => rounds.trimEnd().length));
  const width = matchMedia("(max-width: 820px)").matches ? 10 : 32;
  const columns = Array.from({ length: width }, (_, x) => end - width + x); // the newest at the right
  const edges = hasEdges(members)
    ? "each dot builds on the round before"
    : "too many validators for lines";
  say("rounds", `up to round ${count(first_round + end - 1)}; ${edges}`);
  fill(
    byId("dag"),
    lanes.map(({ name, rounds }) =>
      make(
        "tr",
        make("th", validatorLink(name)),
        ...columns.map((index) => vertex(rounds[index], first_round + index)),
      ),
    ),
  );
  const path = hasEdges(members) ? edgesOf(lanes, columns).join("") : "";
  drawPath("edges", `-0.5 -0.5 ${width} ${lanes.length}`, path);
}
