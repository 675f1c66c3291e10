// SPDX-License-Identifier: Apache-2.0
// Lists that page through. Their cursors are part of the URL.
import type { Client } from "../src/client.js";
import type { Gap } from "../src/errors.js";
import { linkTo } from "./links.js";
import { parameterOf, withParameters } from "./place.js";
import { type Content, count, make } from "./view.js";

export const ROWS = 20;
export const LIMIT_MAX = 1000;
/** A node ends an answer early if it takes long. A node that only sends cursors must not hang us. */
const REQUESTS_MAX = 10;

export interface Page<T> {
  items: T[];
  next?: string;
  /** The node has pruned the commits before this one. */
  firstCommit?: number;
  gap?: Gap;
  /** The last one of the node, with its other members. */
  answer: Record<string, unknown>;
}

export interface Source<T> {
  path: string;
  /** The member of the answer that has the items. */
  member: string;
  /** Parameters of each request, and of a request without a cursor. */
  always?: string;
  first?: string;
  /** A filter that the node does not have. */
  keeps?(item: T): boolean;
  /** The list ends before the first such item. */
  endsAt?(item: T): boolean;
}

/** One request, without the filters of the page. */
export async function readAnswer<T>(
  node: Client,
  { path, member, always, first }: Source<T>,
  cursor: string | undefined,
  limit: number,
): Promise<Page<T>> {
  const start = cursor === undefined ? first : `cursor=${encodeURIComponent(cursor)}`;
  const parameters = [`limit=${limit}`, always, start].filter(Boolean).join("&");
  const answer = await node.read(`${path}?${parameters}`);
  return {
    items: answer[member] as T[],
    next: answer.next === undefined ? undefined : `${answer.next}`,
    firstCommit: answer.first_commit as number | undefined,
    gap: answer.gap as Gap | undefined,
    answer,
  };
}

/** Reads far ahead. If over `room` items pass, it asks again for the cursor after the last row. */
async function readKept<T>(node: Client, source: Source<T>, room: number, cursor?: string) {
  const { keeps } = source;
  let page = await readAnswer(node, source, cursor, keeps ? LIMIT_MAX : room);
  if (!keeps) return { ...page, items: page.items.slice(0, room) };
  const surplus = page.items.filter(keeps)[room];
  if (surplus) page = await readAnswer(node, source, cursor, page.items.indexOf(surplus));
  return { ...page, items: page.items.slice(0, LIMIT_MAX).filter(keeps) };
}

export async function readPage<T>(
  node: Client,
  source: Source<T>,
  cursor?: string,
  rows = ROWS,
): Promise<Page<T>> {
  const items: T[] = [];
  for (let requests = 1, next = cursor; ; requests++) {
    const page = await readKept(node, source, rows - items.length, next);
    items.push(...page.items);
    const end = source.endsAt ? items.findIndex(source.endsAt) : -1;
    if (end >= 0) return { items: items.slice(0, end), answer: page.answer };
    next = page.next;
    if (next === undefined || items.length >= rows || requests === REQUESTS_MAX)
      return { ...page, items };
  }
}

type Shown<T> = Omit<Page<T>, "answer">;
type Row<T> = (item: T, index: number) => Content[];

function describeEnd({ items, next, firstCommit, gap }: Shown<unknown>, isFirst: boolean): string {
  if (next !== undefined) return items.length > 0 ? "" : "None in this part of the history.";
  if (gap) return `Commits ${count(gap.first_commit)} to ${count(gap.last_commit)} are missing.`;
  if (firstCommit) return `This node keeps no history before commit ${count(firstCommit)}.`;
  if (items.length > 0) return "";
  return isFirst ? "None." : "No more.";
}

const pageLink = (list: string, cursor: string, text: string) =>
  linkTo(withParameters({ [list]: cursor }), text);

const firstPageLink = (list: string) => (parameterOf(list) ? pageLink(list, "", "First page") : "");

/** `list` is its name in the URL. */
export function withPager(list: string, page: Shown<unknown>, rows: HTMLElement): HTMLElement {
  const pager = make(
    "p.pager",
    make("span.quiet", describeEnd(page, !parameterOf(list))),
    firstPageLink(list),
    page.next === undefined ? "" : pageLink(list, page.next, "Next page"),
    page.gap ? pageLink(list, page.gap.cursor, "Before the gap") : "",
  );
  return Object.assign(make("div.list", rows, pager), { id: `list-${list}`, tabIndex: -1 });
}

export const rowsOf = <T>(items: T[], row: Row<T>) =>
  make("ol.rows", ...items.map((item, i) => make("li", ...row(item, i))));

export const showPage = <T>(list: string, page: Shown<T>, row: Row<T>) =>
  withPager(list, page, rowsOf(page.items, row));

/** A failure, as at a node without an index, takes only the place of the list. */
export const orFailure = (list: string, show: () => Promise<HTMLElement>) =>
  show().catch(({ message }) =>
    make("p.pager", make("span.quiet.failure", message), firstPageLink(list)),
  );

export const showList = <T>(
  node: Client,
  list: string,
  source: Source<T> | Promise<Source<T>>,
  row: Row<T>,
) =>
  orFailure(list, async () =>
    showPage(list, await readPage(node, await source, parameterOf(list)), row),
  );
