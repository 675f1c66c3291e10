// SPDX-License-Identifier: Apache-2.0
// creto-evm attest: votes for events and signs messages, until it is ended or a history changes.

import { setTimeout as pause } from "node:timers/promises";
import type { Self } from "./attestor.js";
import { Bridge } from "./bridge.js";
import { explain, Failure, log } from "./errors.js";
import { checkCreto, checkEvm } from "./history.js";
import {
  clientOf,
  contextOf,
  evmKeyOf,
  idOf,
  needed,
  type Options,
  readFile,
  senderOf,
} from "./options.js";
import { Progress } from "./progress.js";
import { proveKey } from "./sets.js";
import { Signer } from "./signatures.js";
import { TakenReporter } from "./taken.js";
import { Voter } from "./votes.js";
import { Walk } from "./walk.js";

const ROUND_MS = 500;
const ROUNDS_OF_A_REVIEW = 10;
const OPEN_IN_A_REVIEW = 16;
const OTHERS_IN_A_REVIEW = 4;

export class RunningAttestor {
  /** The parts that have failed in the last round, each with its cause. */
  readonly failures = new Map<string, string>();
  readonly #voter: Voter;
  readonly #signer: Signer;
  readonly #reporter: TakenReporter;
  readonly #open: Walk;
  readonly #all: Walk;
  #rounds = 0;

  private constructor(readonly self: Self) {
    [this.#voter, this.#signer] = [new Voter(self), new Signer(self)];
    this.#reporter = new TakenReporter(self);
    [this.#open, this.#all] = [new Walk(self.bridge, "open"), new Walk(self.bridge, "out")];
  }

  /** Takes the word and the options of the command. It throws if a node does not answer. */
  static async open(word: string, options: Options): Promise<RunningAttestor> {
    const [sender, evmKey] = [await senderOf(options), evmKeyOf(needed(options, "evm-key"))];
    const [id, folder] = [idOf(word), needed(options, "state")];
    const hasTrust = contextOf(options) && !options.trust;
    const trust = hasTrust ? undefined : readFile(needed(options, "trust"));
    const progress = new Progress(folder, id);
    if (options.resume) progress.saved = { bridge: id, scanned: {} };
    // After a recovery no receipt passes, but the attestor must say what is lost.
    if (progress.saved.era !== undefined) await checkCreto(clientOf(options, trust), progress);
    const bridge = await Bridge.open(word, options, trust);
    return new RunningAttestor({ ...sender, bridge, evmKey, progress });
  }

  /** Does a part of the work, and returns whether there is more. It throws only a Failure. */
  async round(): Promise<boolean> {
    const { self, failures } = this;
    const hasVotes = await tolerate(failures, "votes", async () => {
      await this.#checkCreto();
      return this.#voter.work(await checkEvm(self));
    });
    await tolerate(failures, "keys", () => proveKey(self));
    const hasMessages = await tolerate(failures, "signatures", async () =>
      this.#signer.work(await this.#checkCreto()),
    );
    if (++this.#rounds % ROUNDS_OF_A_REVIEW === 0)
      await tolerate(failures, "review", () => this.#review());
    const [failed] = [...this.#signer.failed].sort();
    noteFailure(failures, "message", failed?.join(": "));
    return Boolean(hasVotes || hasMessages);
  }

  #checkCreto(): Promise<number> {
    return checkCreto(this.self.bridge.client, this.self.progress);
  }

  /** Looks again at a few messages, so that no false answer drops one for good. */
  async #review(): Promise<void> {
    const commit = await this.#checkCreto();
    const open = await this.#open.step(OPEN_IN_A_REVIEW, commit);
    await this.#signer.review([...open, ...(await this.#all.step(OTHERS_IN_A_REVIEW, commit))]);
    await this.#reporter.work(open);
  }

  close(): void {
    this.#signer.close();
  }
}

/** Logs a failure once while it lasts. Without `text` it is over. */
function noteFailure(failures: Map<string, string>, part: string, text?: string): void {
  if (text === undefined) {
    failures.delete(part);
  } else if (text !== failures.get(part)) {
    log("warn", "failed", `in=${part} text=${JSON.stringify(text)}`);
    failures.set(part, text);
  }
}

async function tolerate<T>(failures: Map<string, string>, part: string, work: () => Promise<T>) {
  try {
    const result = await work();
    failures.delete(part);
    return result;
  } catch (error) {
    if (error instanceof Failure) throw error;
    noteFailure(failures, part, explain(error));
    return undefined;
  }
}

/** A service may start before its nodes. */
async function awaitNodes(word: string, options: Options): Promise<RunningAttestor> {
  for (const failures = new Map(); ; await pause(ROUND_MS)) {
    const attestor = await tolerate(failures, "start", () => RunningAttestor.open(word, options));
    if (attestor) return attestor;
  }
}

export async function attest([word]: string[], options: Options): Promise<never> {
  const attestor = await awaitNodes(word, options);
  const { bridge, account, evmKey } = attestor.self;
  log("info", "started", `bridge=${bridge.id} account=${account} address=${evmKey.address}`);
  for (;;) if (!(await attestor.round())) await pause(ROUND_MS);
}
