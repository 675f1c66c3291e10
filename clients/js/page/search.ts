// SPDX-License-Identifier: Apache-2.0
// Finds all that a query can mean. A key may look like an id or a number.
import type { Text } from "../src/bytes.js";
import type { Client } from "../src/client.js";
import { isText } from "../src/steps.js";
import { accountView } from "./accounts.js";
import { receiptButtons } from "./check.js";
import { proposalView, validatorView } from "./governance.js";
import { fullIdLink } from "./links.js";
import { idOfName } from "./names.js";
import { isPruned } from "./node.js";
import { historyView, recordView } from "./records.js";
import { completeId } from "./short_ids.js";
import { prefixView } from "./table.js";
import { commitView, transactionView } from "./transactions.js";
import { type Article, make, quote } from "./view.js";

export interface Found {
  articles: Article[];
  /** The whole id, if the query is the beginning of one and means nothing else. */
  id?: string;
}

/** The query itself, and the key that it spells if it is written as `quote` shows keys. */
function keysOf(query: string): Text[] {
  try {
    const json = query.replace(/\\\\|\\u\{(\w+)\}/g, (all, code) =>
      code ? String.fromCodePoint(Number.parseInt(code, 16)) : all,
    );
    const key: unknown = JSON.parse(json);
    return isText(key) && key !== "" ? [query, key] : [query];
  } catch {
    return [query];
  }
}

const idViews = (node: Client, id: string) =>
  [validatorView, proposalView, transactionView, accountView].map((view) => view(node, id));

function choiceOf(ids: string[]): Article {
  const rows = ids.map((id) => make("li", fullIdLink(id)));
  return [make("h2", "Ids that begin so"), make("ol.rows", ...rows)];
}

/** At a pruned node any word may have had a history, so that is only said if nothing is found. */
async function gather(views: Promise<Article>[]): Promise<[Article[], failures: Article[]]> {
  const results = await Promise.allSettled(views);
  const articles = results
    .flatMap((result) => (result.status === "fulfilled" ? [result.value] : []))
    .filter((article) => article.length > 0);
  const messages = results
    .flatMap((result) => (result.status === "rejected" ? [result.reason as Error] : []))
    .filter((error) => articles.length === 0 || !isPruned(error))
    .map(({ message }) => message);
  return [articles, [...new Set(messages)].map((message) => [make("p.quiet", message)])];
}

export async function search(node: Client, query: string): Promise<Found> {
  const word = query.trim().replace(/^tx=/, "");
  const digits = /^([0-9a-f]{8,64})(\.\.\.|…)?$/i.exec(word)?.[1].toLowerCase();
  const commit = /^(commit )?([1-9]\d{0,14})$/i.exec(word.replaceAll(",", ""))?.[2];
  const isWholeId = digits?.length === 64;
  // The keys of a contract begin with its id, and its own view lists them.
  const keyViews = [recordView, historyView, ...(isWholeId ? [] : [prefixView])];
  const named = idOfName(query);
  const otherViews = [
    ...(named ? [accountView(node, named)] : []),
    ...(commit ? [commitView(node, Number(commit))] : []),
    ...(isWholeId ? [] : [validatorView(node, word)]),
    ...keysOf(query).flatMap((key) => keyViews.map((view) => view(node, key))),
  ];
  const others = gather(otherViews); // from now on their failures are caught
  let ids = digits ? [digits] : [];
  let views: Promise<Article>[];
  try {
    if (digits && !isWholeId) ids = await completeId(node, digits);
    views =
      ids.length > 1 ? [Promise.resolve(choiceOf(ids))] : ids.flatMap((id) => idViews(node, id));
  } catch (error) {
    [ids, views] = [[], [Promise.reject(error)]];
  }
  const [articles, failures] = await gather([...views, ...otherViews]);
  if (articles.length + failures.length === 0) {
    const absence = receiptButtons("absence", (client) => client.recordReceipt(query));
    return { articles: [[make("p", "This node knows nothing under ", quote(query)), absence]] };
  }
  const isOnlyId = ids.length === 1 && articles.length > 0 && (await others)[0].length === 0;
  return { articles: [...articles, ...failures], id: isOnlyId ? ids[0] : undefined };
}
