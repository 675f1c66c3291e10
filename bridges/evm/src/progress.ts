// SPDX-License-Identifier: Apache-2.0
// The folder of an attestor: how far it has come, and what it has signed.
import assert from "node:assert";
import {
  createReadStream,
  existsSync,
  mkdirSync,
  readFileSync,
  renameSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { type Hex, isHash } from "viem";
import { eraOf } from "./creto.js";
import { CONFLICT, Failure, log, USAGE } from "./errors.js";
import type { Block } from "./evm.js";
import { isSpan, type Span } from "./spans.js";

const JOURNAL_BYTES_MAX = 64 << 20;

interface Saved {
  bridge: string;
  /** Of Creto. */
  era?: number;
  /** The newest final block that it has seen. */
  final?: Block;
  /** For this set of the inbox, it has looked at all messages up to this commit. */
  messages?: { set: number; commit: number };
  /** For each filter, as JSON: the last block that is done or open. */
  scanned: Record<string, number>;
  /** For each filter: the blocks that must be read again. */
  open?: Record<string, Span[]>;
}

/** A vote has the block of its event, and a signature the commit of its message. */
export type Entry = { key: string } & ({ block: number; hash: Hex } | { commit: number });

function checkSaved({ bridge, era = 0, final, messages, scanned, open = {} }: Saved): void {
  const ofMessages = messages === undefined ? [] : [messages.set, messages.commit];
  assert(typeof bridge === "string" && typeof scanned === "object");
  assert([era, ...ofMessages, ...Object.values(scanned)].every(Number.isSafeInteger));
  assert(era === eraOf(era));
  assert(Object.values(open).every((spans) => spans.every(isSpan)));
  if (final === undefined) return;
  assert(Number.isSafeInteger(final.number) && isHash(final.hash));
  for (const [filter, block] of Object.entries(scanned))
    assert(block <= Math.max(final.number, JSON.parse(filter).from - 1));
}

/** Undefined: the line is damaged, or a crash has cut it. */
function parseEntry(line: string): Entry | undefined {
  try {
    const { key, block, hash, commit } = JSON.parse(line);
    if (typeof key !== "string") return undefined;
    if (Number.isSafeInteger(block) && block >= 0 && isHash(hash)) return { key, block, hash };
    return Number.isSafeInteger(commit) ? { key, commit } : undefined;
  } catch {
    return undefined;
  }
}

export class Progress {
  saved: Saved;
  readonly #path: string;
  readonly #journal: string;
  readonly #oldJournal: string;

  constructor(folder: string, bridge: string) {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    [this.#path, this.#journal] = [join(folder, "progress.json"), join(folder, "signed.jsonl")];
    this.#oldJournal = join(folder, "signed.old.jsonl");
    this.saved = { bridge, scanned: {} };
    try {
      if (existsSync(this.#path))
        this.saved = { scanned: {}, ...JSON.parse(readFileSync(this.#path, "utf8")) };
      checkSaved(this.saved);
    } catch {
      throw new Failure(USAGE, `${this.#path} is damaged; remove it, and start again`);
    }
    // The clock of an earlier process means nothing here.
    for (const span of Object.values(this.saved.open ?? {}).flat()) [span.tries, span.due] = [0, 0];
    if (this.saved.bridge !== bridge)
      throw new Failure(CONFLICT, `--state: ${folder} is that of another bridge`);
  }

  save(): void {
    writeFileSync(`${this.#path}.new`, `${JSON.stringify(this.saved)}\n`, { flush: true });
    renameSync(`${this.#path}.new`, this.#path);
  }

  /** Before they are sent. The first line end closes a line that a crash has cut. */
  note(entries: Entry[]): void {
    const bytes = statSync(this.#journal, { throwIfNoEntry: false })?.size ?? 0;
    if (bytes >= JOURNAL_BYTES_MAX) renameSync(this.#journal, this.#oldJournal);
    const lines = entries.map((entry) => `\n${JSON.stringify(entry)}`).join("");
    writeFileSync(this.#journal, lines, { flag: "a", flush: true });
  }

  async *entries(): AsyncGenerator<Entry> {
    for (const path of [this.#oldJournal, this.#journal].filter(existsSync)) {
      let damaged = 0;
      for await (const line of createInterface(createReadStream(path))) {
        const entry = parseEntry(line);
        if (entry) yield entry;
        else if (line !== "") damaged++;
      }
      if (damaged > 0) log("warn", "unreadable", `file=${JSON.stringify(path)} lines=${damaged}`);
    }
  }
}
