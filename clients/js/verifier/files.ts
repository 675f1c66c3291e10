// SPDX-License-Identifier: Apache-2.0
// The files that the user has chosen, and which of them belong to one receipt.
import { equal } from "../src/bytes.js";

/** It is read once, so a verdict is about the file as it was when it was chosen. */
export interface Given {
  name: string;
  bytes: Uint8Array;
  /** Why it has no bytes. */
  fault?: string;
}

/** A receipt, with the files that the command has saved beside it. */
export interface Bundle extends Given {
  companions: Bundle[];
}

const COMPANION = /^(.*)\.(tx|date|put|secret)$/s;

export const endingOf = ({ name }: Given) => COMPANION.exec(name)?.[2];

export async function readFile(file: File, mibMax: number): Promise<Given> {
  const refuse = (fault: string) => ({ name: file.name, bytes: new Uint8Array(), fault });
  if (file.size > mibMax << 20) return refuse(`it is too large: the limit is ${mibMax} MiB`);
  try {
    return { name: file.name, bytes: new Uint8Array(await file.arrayBuffer()) };
  } catch {
    return refuse("it cannot be read; if it is a folder, choose the files in it");
  }
}

function findOwner(file: Given, candidates: Bundle[]): Bundle | undefined {
  const [, stem, ending] = COMPANION.exec(file.name) ?? [];
  if (!ending) return undefined;
  const names = ending === "secret" ? [stem, `${stem}.tlog-proof`] : [stem];
  // A second receipt takes only its transaction, and other companions take nothing.
  const endings = ending === "tx" ? [undefined, "put", "date"] : [undefined];
  return candidates.find((each) => names.includes(each.name) && endings.includes(endingOf(each)));
}

/** Two folders can have the same names, so files that were chosen together belong together. */
export function bundleFiles(choices: Given[][]): Bundle[] {
  const groups = choices.map((files) => files.map((file): Bundle => ({ ...file, companions: [] })));
  const [newestFirst, bundles] = [groups.flat().reverse(), [] as Bundle[]];
  for (const group of groups) {
    for (const file of group) {
      const owner = findOwner(file, group) ?? findOwner(file, newestFirst);
      (owner?.companions ?? bundles).push(file);
    }
  }
  return bundles;
}

/** A file that is chosen again moves to the new choice. */
export function addChoice(choices: Given[][], files: Given[]): Given[][] {
  const isRepeated = (old: Given) =>
    files.some(({ name, bytes }) => name === old.name && equal(bytes, old.bytes));
  return [...choices.map((group) => group.filter((old) => !isRepeated(old))), files];
}

export const companionsOf = (bundle: Bundle): Bundle[] =>
  bundle.companions.flatMap((each) => [each, ...companionsOf(each)]);
