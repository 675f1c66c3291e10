// SPDX-License-Identifier: Apache-2.0
// The fragment of the URL says what is shown: #QUERY or #/VIEW, and then ?FILTER=VALUE for each
// filter, and LIST=CURSOR for each list that is not on its first page. A query is percent-encoded,
// so it has no "/" or "?" of its own.

export interface Place {
  view?: string;
  query: string;
  parameters: URLSearchParams;
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text; // typed by hand, with a bare "%"
  }
}

export function currentPlace(): Place {
  const [path, rest] = location.hash.slice(1).split("?");
  const parameters = new URLSearchParams(rest);
  return path.startsWith("/")
    ? { view: path.slice(1), query: "", parameters }
    : { query: decode(path), parameters };
}

export const fragmentOf = (query: string) => `#${encodeURIComponent(query)}`;

/** The value of a filter, or the cursor of a list. */
export const parameterOf = (name: string) => currentPlace().parameters.get(name) || undefined;

/** The current place with other parameters. An empty value removes one. */
export function withParameters(changes: Record<string, string>): string {
  const { view, query, parameters } = currentPlace();
  for (const [name, value] of Object.entries(changes)) {
    if (value === "") parameters.delete(name);
    else parameters.set(name, value);
  }
  const rest = `${parameters}`;
  return (view === undefined ? fragmentOf(query) : `#/${view}`) + (rest && `?${rest}`);
}

/** Loads a place, also if it is the current one. */
export function goTo(fragment: string): void {
  if (fragment !== location.hash) history.pushState(null, "", fragment);
  dispatchEvent(new HashChangeEvent("hashchange"));
}
