// SPDX-License-Identifier: Apache-2.0
// Searches SECTIONS, and shows the best section of each page. What the user has typed stays text.
const WORD = /[\p{L}\p{N}]+(?:[-_][\p{L}\p{N}]+)*/gu;
const PAGES_MAX = 40;

const BEYOND_THE_MANUAL = /^docs\/(spec|internals|models|embedding)/;
const everywhere = document.querySelector("#everywhere");

/** Most readers look for a guide, and not for the rules or the history behind it. */
function weight(id) {
  const { url } = SECTIONS[id];
  if (/^docs\/(guides\/|start|concepts|security)/.test(url)) return 1;
  if (/^(docs\/(benchmarks|measurements|releases)|CHANGELOG)/.test(url)) return 0.15;
  return BEYOND_THE_MANUAL.test(url) || url.startsWith("api/") ? 0.25 : 0.4;
}

/** "upgrade", "upgrades" and "upgrading" have the same stem. */
const stem = (word) => word.toLowerCase().replace(/(?<=..[^s])s$/, "").replace(/(?<=...)(ing|ed|e)$/, "");
/** "signer-away" is found as a whole, and by each of its parts. */
const withParts = (word) => [...new Set([word, ...word.split(/[-_]/)])].map(stem);

const index = new MiniSearch({
  fields: ["page", "heading", "text"],
  tokenize: (text) => text.match(WORD) ?? [],
  processTerm: withParts,
  searchOptions: {
    processTerm: stem,
    combineWith: "AND",
    prefix: (word) => word.length > 2,
    boost: { page: 2, heading: 3 },
    boostDocument: weight,
  },
});
index.addAll(SECTIONS.map((section, id) => ({ ...section, id })));

/** The section that a pasted message names by its path. */
function findNamed(query) {
  const [, path, anchor] = query.match(/(\w+\/[\w/.-]+)\.md(#[\w-]+)?/) ?? [];
  if (!path) return [];
  const place = presentPlace(`${path.replace(/README$/, "index")}.html`, anchor ?? "");
  const id = SECTIONS.findIndex(({ url }) => url === place || url.startsWith(`${place}#`));
  return id < 0 ? [] : [{ id, terms: [] }];
}

function element(tag, ...children) {
  const result = document.createElement(tag);
  result.append(...children);
  return result;
}

function excerpt(text, terms) {
  const words = text.split(" ");
  const isHit = (word) => (word.match(WORD) ?? []).flatMap(withParts).some((part) => terms.includes(part));
  const first = Math.max(0, words.findIndex(isHit) - 10);
  const end = first + 36;
  const shown = words.slice(first, end).flatMap((word) => [isHit(word) ? element("mark", word) : word, " "]);
  return element("p", first > 0 ? "… " : "", ...shown, end < words.length ? "…" : "");
}

/** The specification and the internals count only on request, or if the manual has nothing. */
function search(query, options) {
  const hits = index.search(query, options);
  const inManual = hits.filter(({ id }) => !BEYOND_THE_MANUAL.test(SECTIONS[id].url));
  return everywhere.checked || inManual.length === 0 ? hits : inManual;
}

function show(query) {
  const exact = [...findNamed(query), ...search(query)];
  const hits = exact.length > 0 ? exact : search(query.replace(/[-_]/g, " "), { fuzzy: 0.25 });
  const items = new Map();
  for (const { id, terms } of hits) {
    const { url, page, heading, text } = SECTIONS[id];
    const path = url.split(".html")[0];
    if (items.has(path) || items.size === PAGES_MAX) continue;
    const link = element("a", page === heading ? page : `${page} › ${heading}`);
    link.href = url;
    items.set(path, element("li", link, element("small", path), excerpt(text, terms)));
  }
  let status = `No page has “${query}”. ${hits.length > 0 ? "These have similar words:" : "Try fewer words."}`;
  if (exact.length > 0) status = `The best pages for “${query}”:`;
  document.querySelector("[role=status]").textContent = query ? status : "Type a word, or the path of a page.";
  document.querySelector(".results").replaceChildren(...items.values());
}

const input = document.querySelector("input");
input.value = new URLSearchParams(location.search).get("q") ?? "";
input.addEventListener("input", () => {
  show(input.value.trim());
  history.replaceState(null, "", `?${new URLSearchParams({ q: input.value })}`);
});
everywhere.addEventListener("change", () => show(input.value.trim()));
input.focus();
show(input.value.trim());
