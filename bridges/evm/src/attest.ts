// SPDX-License-Identifier: Apache-2.0
// creto-evm attest: votes for events and signs messages, until it is ended or a history changes.

import { setTimeout as pause } from "node:timers/promises";
import type { Self } from "./attestor.js";
import { Bridge } from "./bridge.js";
import { explain, Failure, log } from "./errors.js";
import { checkCreto, checkEvm } from "./history.js";
import { Lister } from "./listing.js";
import {
  type Metric,
  metricOfFailures,
  metricsOfBridge,
  metricsOfInbox,
  metricsOfWork,
  serveMetrics,
} from "./metrics.js";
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
import { survey } from "./survey.js";
import { TakenReporter } from "./taken.js";
import { TrustCache } from "./trust.js";
import { Voter } from "./votes.js";
import { Walk } from "./walk.js";

const ROUND_MS = 500;
const ROUNDS_OF_A_REVIEW = 10;
const OPEN_IN_A_REVIEW = 16;
const OTHERS_IN_A_REVIEW = 4;
const SURVEY_MS = 60_000;
const MESSAGES_IN_A_SURVEY = 100;

export class RunningAttestor {
  /** The parts that have failed in the last round, each with its cause. */
  readonly failures = new Map<string, string>();
  readonly #voter: Voter;
  readonly #signer: Signer;
  readonly #reporter: TakenReporter;
  readonly #lister: Lister;
  readonly #open: Walk;
  readonly #all: Walk;
  #rounds = 0;
  /** The set for which it has seen the proof of its key, since the last review. */
  #provenFor?: number;
  #ofInbox: Metric[] = [];
  #ofBridge: Metric[] = [];

  private constructor(
    readonly self: Self,
    readonly trustCache: TrustCache,
  ) {
    [this.#voter, this.#signer] = [new Voter(self), new Signer(self)];
    [this.#reporter, this.#lister] = [new TakenReporter(self), new Lister(self)];
    [this.#open, this.#all] = [new Walk(self.bridge, "open"), new Walk(self.bridge, "out")];
  }

  /** Takes the word and the options of the command. It throws if a node does not answer. */
  static async open(word: string, options: Options): Promise<RunningAttestor> {
    const [sender, evmKey] = [await senderOf(options), evmKeyOf(needed(options, "evm-key"))];
    const [id, folder] = [idOf(word), needed(options, "state")];
    const hasTrust = contextOf(options) && !options.trust;
    const given = hasTrust ? undefined : readFile(needed(options, "trust"));
    const progress = new Progress(folder, id);
    if (options.resume) progress.saved = { bridge: id, scanned: {} };
    const cache = new TrustCache(folder, clientOf(options, given));
    const trust = cache.read() ?? given;
    // After a recovery no receipt passes, but the attestor must say what is lost.
    await checkCreto(clientOf(options, trust), progress);
    const bridge = await Bridge.open(word, options, trust);
    progress.save(); // only now, so that a mistyped bridge does not claim the folder
    cache.save(bridge.client);
    return new RunningAttestor({ ...sender, bridge, evmKey, progress }, cache);
  }

  /** Does a part of the work, and returns whether there is more. It throws only a Failure. */
  async round(): Promise<boolean> {
    const { self, failures } = this;
    const hasVotes = await tolerate(failures, "votes", async () => {
      await this.#checkCreto();
      return this.#voter.work(await checkEvm(self));
    });
    await tolerate(failures, "keys", () => this.#proveKey());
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

  async #proveKey(): Promise<void> {
    const set = await this.self.bridge.json<number>("set");
    if (set !== this.#provenFor) await proveKey(this.self);
    this.#provenFor = set;
  }

  /** Looks again at a few messages, so that no false answer drops one for good. */
  async #review(): Promise<void> {
    this.#provenFor = undefined;
    const commit = await this.#checkCreto();
    const open = await this.#open.step(OPEN_IN_A_REVIEW, commit);
    await this.#signer.review([...open, ...(await this.#all.step(OTHERS_IN_A_REVIEW, commit))]);
    await this.#reporter.work(open);
    await this.#lister.work(commit);
    this.trustCache.save(this.self.bridge.client);
  }

  /** Renews the metrics of the whole bridge. It may run beside a round. */
  async survey(): Promise<void> {
    const { bridge, account } = this.self;
    // The inbox must be watched also while Creto does not answer.
    await tolerate(this.failures, "inbox", async () => {
      this.#ofInbox = metricsOfInbox(await bridge.inbox.sets());
    });
    await tolerate(this.failures, "survey", async () => {
      const balance = (await bridge.client.account(account))?.balance ?? 0n;
      this.#ofBridge = metricsOfBridge(await survey(bridge, MESSAGES_IN_A_SURVEY), balance);
    });
  }

  metrics(): Metric[] {
    const own = [metricOfFailures(this.failures.size), ...metricsOfWork(this.#voter, this.#signer)];
    return [...own, ...this.#ofInbox, ...this.#ofBridge];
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

async function runRounds(attestor: RunningAttestor): Promise<never> {
  for (;;) if (!(await attestor.round())) await pause(ROUND_MS);
}

async function runSurveys(attestor: RunningAttestor): Promise<never> {
  for (; ; await pause(SURVEY_MS)) await attestor.survey();
}

export async function attest([word]: string[], options: Options): Promise<never> {
  let attestor: RunningAttestor | undefined;
  const read = () => attestor?.metrics() ?? [metricOfFailures(1)];
  if (options.metrics !== undefined) await serveMetrics(options.metrics, idOf(word), read);
  attestor = await awaitNodes(word, options);
  const { bridge, account, evmKey } = attestor.self;
  log("info", "started", `bridge=${bridge.id} account=${account} address=${evmKey.address}`);
  return Promise.race([runRounds(attestor), ...(options.metrics ? [runSurveys(attestor)] : [])]);
}
