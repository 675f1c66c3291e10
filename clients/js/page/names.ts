// SPDX-License-Identifier: Apache-2.0
// The user's own names for accounts, which the browser stores. No name comes from the ledger or
// from a URL, because anybody can write those.
import { blake3 } from "@noble/hashes/blake3.js";
import { decodeFile, toBytes, toHex } from "../src/bytes.js";
import { isObject } from "../src/shape.js";
import { visible } from "./view.js";

const STORAGE_KEY = "creto-names";
const NAMES_MAX = 10_000;
export const NAME_CHARACTERS = 64;

/** The built-in group of the validators' owners. */
export const VALIDATORS = {
  id: toHex(blake3(toBytes("creto/validators/1"))),
  name: "the validators",
};

/** From ids to names. */
type Names = Map<string, string>;

export const isId = (value: unknown): value is string =>
  typeof value === "string" && /^[0-9a-f]{64}$/.test(value);

const tidy = (name: string) => name.trim().replace(/\s+/g, " ");
const fold = (name: string) => tidy(name).normalize("NFKC").toLowerCase();

function checkNames(names: Names): Names {
  if (names.size > NAMES_MAX) throw new Error("The page keeps at most 10,000 names.");
  const taken = new Set<string>();
  for (const name of names.values()) {
    if (!name || name.length > NAME_CHARACTERS || visible(name) !== name)
      throw new Error(`"${name.slice(0, 100)}": a name has 1 to 64 visible characters.`);
    if (/^[0-9a-f]{12,}$/i.test(name)) throw new Error(`"${name}" looks like an id.`);
    if (taken.has(fold(name)))
      throw new Error(`Another account has the name "${name}". Rename one of them.`);
    taken.add(fold(name));
  }
  return names;
}

function parseNames(text: string): Names {
  let given: unknown;
  try {
    given = JSON.parse(text)?.names;
  } catch (error) {
    throw new Error(`This file is not JSON: ${(error as Error).message}`);
  }
  if (!isObject(given))
    throw new Error('Expected {"names": {"NAME": "ID"}}, as from: creto context show --json');
  const names: Names = new Map();
  for (const [name, id] of Object.entries(given)) {
    if (!isId(id)) throw new Error(`The id of "${name.slice(0, 100)}" is not 64 digits 0-9, a-f.`);
    if (!names.has(id)) names.set(id, tidy(name));
  }
  return checkNames(names);
}

const formatNames = (names: Names) =>
  JSON.stringify(
    { names: Object.fromEntries([...names].map(([id, name]) => [name, id])) },
    null,
    2,
  );

/** A browser may deny the storage. Then the page shows ids, and `store` throws. */
function readStored(): Names {
  try {
    return parseNames(localStorage.getItem(STORAGE_KEY) ?? "");
  } catch {
    return new Map();
  }
}

let known = readStored();
addEventListener("storage", () => {
  known = readStored(); // another tab has changed them
});

function store(names: Names): void {
  localStorage.setItem(STORAGE_KEY, formatNames(checkNames(names)));
  known = names;
}

export const nameOf = (id: string) => known.get(id);
export const idOfName = (name: string) =>
  [...known, [VALIDATORS.id, VALIDATORS.name]].find(([, n]) => fold(n) === fold(name))?.[0];
export const listNames = () => [...known].map(([id, name]) => ({ id, name }));
export const exportNames = () => `${formatNames(known)}\n`;

/** An empty name removes it. */
export function setName(id: string, name: string): void {
  const names = readStored();
  if (tidy(name)) names.set(id, tidy(name));
  else names.delete(id);
  store(names);
}

/** Adds all names of a file, or none. An account that has a name keeps it. */
export function importNames(file: Uint8Array): void {
  store(new Map([...parseNames(decodeFile(file)), ...readStored()]));
}
