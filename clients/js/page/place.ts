// SPDX-License-Identifier: Apache-2.0
// The fragment of the URL says what is shown: #QUERY or #/VIEW, and then ?LIST=CURSOR for each list
// that is not on its first page. A query is percent-encoded, so it has no "/" or "?" of its own.

export interface Place {
  view?: string;
  query: string;
  cursors: URLSearchParams;
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text; // typed by hand, with a bare "%"
  }
}

export function currentPlace(): Place {
  const [path, parameters] = location.hash.slice(1).split("?");
  const cursors = new URLSearchParams(parameters);
  return path.startsWith("/")
    ? { view: path.slice(1), query: "", cursors }
    : { query: decode(path), cursors };
}

export const fragmentOf = (query: string) => `#${encodeURIComponent(query)}`;

/** The current place with one list on another page. Without `cursor` that is its first page. */
export function withCursor(list: string, cursor?: string): string {
  const { view, query, cursors } = currentPlace();
  if (cursor === undefined) cursors.delete(list);
  else cursors.set(list, cursor);
  const parameters = `${cursors}`;
  return (view === undefined ? fragmentOf(query) : `#/${view}`) + (parameters && `?${parameters}`);
}
