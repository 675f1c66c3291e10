// SPDX-License-Identifier: Apache-2.0
// Lists that page through. Their cursors are part of the URL.
import type { Client } from "../src/client.js";
import type { Gap } from "../src/errors.js";
import { linkTo } from "./links.js";
import { currentPlace, withCursor } from "./place.js";
import { type Content, count, make } from "./view.js";

export const ROWS = 20;
/** A node ends an answer early if it takes long. A node that only sends cursors must not hang us. */
const REQUESTS_MAX = 10;

export interface Page<T> {
  items: T[];
  next?: string;
  /** The node has pruned the commits before this one. */
  firstCommit?: number;
  gap?: Gap;
}

export interface Source {
  path: string;
  /** The member of the answer that has the items. */
  member: string;
  /** Parameters of each request, and of a request without a cursor. */
  always?: string;
  first?: string;
}

export async function readPage<T>(
  node: Client,
  { path, member, always, first }: Source,
  cursor?: string,
  rows = ROWS,
): Promise<Page<T>> {
  const page: Page<T> = { items: [], next: cursor };
  for (let requests = 0; requests < REQUESTS_MAX; requests++) {
    const limit = rows - page.items.length;
    const start = page.next === undefined ? first : `cursor=${encodeURIComponent(page.next)}`;
    const parameters = [`limit=${limit}`, always, start].filter(Boolean).join("&");
    const answer = await node.read(`${path}?${parameters}`);
    page.items.push(...(answer[member] as T[]).slice(0, limit));
    page.next = answer.next === undefined ? undefined : `${answer.next}`;
    page.firstCommit = answer.first_commit as number | undefined;
    page.gap = answer.gap as Gap | undefined;
    if (page.next === undefined || page.items.length === rows) break;
  }
  return page;
}

export const cursorOf = (list: string) => currentPlace().cursors.get(list) ?? undefined;

function describeEnd({ items, next, firstCommit, gap }: Page<unknown>, isFirst: boolean): string {
  if (next !== undefined) return items.length > 0 ? "" : "None in this part of the history.";
  if (gap) return `Commits ${count(gap.first_commit)} to ${count(gap.last_commit)} are missing.`;
  if (firstCommit) return `This node keeps no history before commit ${count(firstCommit)}.`;
  if (items.length > 0) return "";
  return isFirst ? "None." : "No more.";
}

/** `list` is its name in the URL. */
export function showPage<T>(list: string, page: Page<T>, row: (item: T) => Content[]): HTMLElement {
  const isFirst = cursorOf(list) === undefined;
  const element = make(
    "div.list",
    make("ol.rows", ...page.items.map((item) => make("li", ...row(item)))),
    make(
      "p.pager",
      make("span.quiet", describeEnd(page, isFirst)),
      isFirst ? "" : linkTo(withCursor(list), "First page"),
      page.next === undefined ? "" : linkTo(withCursor(list, page.next), "Next page"),
      page.gap ? linkTo(withCursor(list, page.gap.cursor), "Before the gap") : "",
    ),
  );
  return Object.assign(element, { id: `list-${list}`, tabIndex: -1 });
}

/** A failure, as at a node without an index, takes only the place of the list. */
export async function showList<T>(
  node: Client,
  list: string,
  source: Source,
  row: (item: T) => Content[],
): Promise<HTMLElement> {
  try {
    return showPage(list, await readPage<T>(node, source, cursorOf(list)), row);
  } catch (error) {
    const back = cursorOf(list) === undefined ? "" : linkTo(withCursor(list), "First page");
    return make("p.pager", make("span.quiet", (error as Error).message), back);
  }
}
