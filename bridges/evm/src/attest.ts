// SPDX-License-Identifier: Apache-2.0
// creto-evm attest: votes for events and signs messages, until it is ended or a history changes.

import { setTimeout as pause } from "node:timers/promises";
import type { Self } from "./attestor.js";
import { Bridge } from "./bridge.js";
import { explain, Failure, log } from "./errors.js";
import { checkCreto, checkEvm } from "./history.js";
import { contextOf, evmKeyOf, needed, type Options, readFile, senderOf } from "./options.js";
import { Progress } from "./progress.js";
import { Signer } from "./signatures.js";
import { Voter } from "./votes.js";

const ROUND_MS = 500;

export class RunningAttestor {
  /** The parts that have failed in the last round, each with its cause. */
  readonly failures = new Map<string, string>();
  readonly #voter: Voter;
  readonly #signer: Signer;

  private constructor(readonly self: Self) {
    [this.#voter, this.#signer] = [new Voter(self), new Signer(self)];
  }

  /** Takes the word and the options of the command. It throws if a node does not answer. */
  static async open(word: string, options: Options): Promise<RunningAttestor> {
    const [sender, evmKey] = [await senderOf(options), evmKeyOf(needed(options, "evm-key"))];
    const folder = needed(options, "state");
    const hasTrust = contextOf(options) && !options.trust;
    const trust = hasTrust ? undefined : readFile(needed(options, "trust"));
    const bridge = await Bridge.open(word, options, trust);
    const progress = new Progress(folder, bridge.id);
    if (options.resume) progress.saved = { bridge: bridge.id, scanned: {} };
    return new RunningAttestor({ ...sender, bridge, evmKey, progress });
  }

  /** Does a part of the work, and returns whether there is more. It throws only a Failure. */
  async round(): Promise<boolean> {
    const { self, failures } = this;
    const hasVotes = await tolerate(failures, "votes", async () => {
      await checkCreto(self);
      return this.#voter.work(await checkEvm(self));
    });
    const hasMessages = await tolerate(failures, "signatures", async () =>
      this.#signer.work(await checkCreto(self)),
    );
    return Boolean(hasVotes || hasMessages);
  }

  close(): void {
    this.#signer.close();
  }
}

/** Logs a failure once while it lasts. */
async function tolerate<T>(failures: Map<string, string>, part: string, work: () => Promise<T>) {
  try {
    const result = await work();
    failures.delete(part);
    return result;
  } catch (error) {
    if (error instanceof Failure) throw error;
    const text = explain(error);
    if (text !== failures.get(part))
      log("warn", "failed", `in=${part} text=${JSON.stringify(text)}`);
    failures.set(part, text);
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
