// SPDX-License-Identifier: Apache-2.0
// Shows the view or the search that the URL names.
import type { Client } from "../src/client.js";
import { contractsView } from "./accounts.js";
import { proposalsView, settingsView } from "./governance.js";
import { linkTo } from "./links.js";
import { readDecimals } from "./money.js";
import { namesView } from "./naming.js";
import { connect } from "./node.js";
import { currentPlace, fragmentOf, type Place } from "./place.js";
import { type Found, search } from "./search.js";
import { statementView } from "./statement.js";
import { recordsView } from "./table.js";
import { latestView } from "./transactions.js";
import { byId, make, warningLines } from "./view.js";

const VIEWS = new Map([
  ["transactions", latestView],
  ["records", recordsView],
  ["statement", statementView],
  ["names", namesView],
  ["proposals", proposalsView],
  ["contracts", contractsView],
  ["settings", settingsView],
]);

let visits = 0; // only the last one is shown
let shown: Place | undefined;

async function load(node: Client, { view, query }: Place): Promise<Found> {
  await readDecimals(node).catch(() => {}); // the view says why the node fails
  try {
    if (view === undefined) return await search(node, query);
    const article = await VIEWS.get(view)?.(node);
    return { articles: [article ?? [make("p", "This page has no such view.")]] };
  } catch (error) {
    return { articles: [[make("p.quiet", (error as Error).message)]] };
  }
}

function markTab({ view, query }: Place): void {
  const current = view === undefined ? fragmentOf(query) : `#/${view}`;
  for (const tab of byId("tabs").querySelectorAll("a"))
    tab.ariaCurrent = tab.getAttribute("href") === current ? "page" : null;
}

/** The list whose page was turned, if nothing else has changed. */
function findTurnedList(before: Place | undefined, now: Place): HTMLElement | undefined {
  if (!before || before.view !== now.view || before.query !== now.query) return undefined;
  const lists = [...before.parameters.keys(), ...now.parameters.keys()];
  const list = lists.find((name) => before.parameters.get(name) !== now.parameters.get(name));
  return byId(`list-${list}`) ?? undefined;
}

export async function explore(): Promise<void> {
  const [visit, place, panel] = [++visits, currentPlace(), byId("found")];
  byId<HTMLInputElement>("query").value = place.query;
  markTab(place);
  panel.hidden = place.view === undefined && !place.query;
  if (panel.hidden) return;
  panel.replaceChildren("Loading");
  const warnings: string[] = [];
  const { articles, id } = await load(connect(warnings), place);
  if (visit !== visits) return;
  panel.replaceChildren(
    linkTo("#", "Close"),
    ...warningLines(warnings),
    ...articles.map((parts) => make("article", ...parts)),
  );
  // Later ids may begin with the same digits, so a bookmark gets the whole id.
  if (id && id !== place.query && `${place.parameters}` === "")
    history.replaceState(null, "", fragmentOf(id));
  const list = findTurnedList(shown, place);
  if (!list) scrollTo(0, 0);
  (list ?? panel).focus({ preventScroll: !list });
  shown = currentPlace();
}
