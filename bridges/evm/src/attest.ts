// SPDX-License-Identifier: Apache-2.0
// creto-evm attest: votes for events and signs messages, until it is ended or a history changes.

import { setTimeout as pause } from "node:timers/promises";
import type { Self } from "./attestor.js";
import { Bridge } from "./bridge.js";
import { acrossEras, chainOf } from "./creto.js";
import { explain, Failure, HALTED, log } from "./errors.js";
import { contextOf, evmKeyOf, needed, type Options, readFile, senderOf } from "./options.js";
import { type Entry, Progress } from "./progress.js";
import { Signer } from "./signatures.js";
import { Voter } from "./votes.js";

const ROUND_MS = 500;

/** Prints the keys of the entries that the present history no longer has. */
async function halt(
  self: Self,
  cause: string,
  isLost: (entry: Entry) => Promise<boolean>,
): Promise<never> {
  const lost = new Set<string>();
  for await (const entry of self.progress.entries()) if (await isLost(entry)) lost.add(entry.key);
  for (const key of lost) console.log(key);
  throw new Failure(
    HALTED,
    `${cause}. This attestor has signed for ${lost.size} records of what is gone, listed above. ` +
      "Tell the other members; after that, --resume goes on",
  );
}

/** Returns the final block. */
async function checkEvm(self: Self): Promise<number> {
  const { evm, chain } = self.bridge;
  const { saved } = self.progress;
  const final = await evm.finalBlock(chain.depth);
  if (saved.final && (await evm.block(saved.final.number)).hash !== saved.final.hash) {
    const hashes = new Map<number, string>();
    const isLost = async (entry: Entry) => {
      if (!("block" in entry)) return false;
      if (!hashes.has(entry.block)) hashes.set(entry.block, (await evm.block(entry.block)).hash);
      return hashes.get(entry.block) !== entry.hash;
    };
    await halt(self, `the final block ${saved.final.number} of the EVM chain has changed`, isLost);
  }
  if (final.number > (saved.final?.number ?? -1)) {
    saved.final = final;
    self.progress.save();
  }
  return final.number;
}

/** Returns a recent commit. */
async function checkCreto(self: Self): Promise<number> {
  const client = acrossEras(self.bridge.client);
  const { saved } = self.progress;
  const { era, commit } = await chainOf(client);
  if (saved.era === undefined) {
    saved.era = era;
    self.progress.save();
  }
  if (era < saved.era) throw new Error("the node of Creto has missed a recovery");
  if (era > saved.era) {
    const { commit_index: first } = await client.read<{ commit_index: number }>(
      `/v1/epochs/${era}`,
    );
    const isLost = async (entry: Entry) => "commit" in entry && entry.commit >= first;
    await halt(self, `Creto has recovered, and abandoned its commits from ${first} on`, isLost);
  }
  return commit;
}

/** Logs a failure once while it lasts. `work` returns whether there is more to do. */
function tolerant(part: string, work: () => Promise<boolean>): () => Promise<boolean> {
  let last = "";
  return async () => {
    try {
      const hasMore = await work();
      last = "";
      return hasMore;
    } catch (error) {
      if (error instanceof Failure) throw error;
      const text = explain(error);
      if (text !== last) log("warn", "failed", `in=${part} text=${JSON.stringify(text)}`);
      last = text;
      return false;
    }
  };
}

/** A service may start before its nodes. */
async function awaitBridge(word: string, options: Options): Promise<Bridge> {
  const hasTrust = contextOf(options) && !options.trust;
  const trust = hasTrust ? undefined : readFile(needed(options, "trust"));
  let bridge: Bridge | undefined;
  const open = tolerant("start", async () => {
    bridge = await Bridge.open(word, options, trust);
    return false;
  });
  for (await open(); !bridge; await open()) await pause(ROUND_MS);
  return bridge;
}

export async function attest([word]: string[], options: Options): Promise<never> {
  const [sender, evmKey] = [await senderOf(options), evmKeyOf(needed(options, "evm-key"))];
  const folder = needed(options, "state");
  const bridge = await awaitBridge(word, options);
  const progress = new Progress(folder, bridge.id);
  if (options.resume) progress.saved = { bridge: bridge.id, scanned: {} };
  const self: Self = { ...sender, bridge, evmKey, progress };
  const [voter, signer] = [new Voter(self), new Signer(self)];
  const vote = tolerant("votes", async () => {
    await checkCreto(self);
    return voter.work(await checkEvm(self));
  });
  const sign = tolerant("signatures", async () => signer.work(await checkCreto(self)));
  log("info", "started", `bridge=${bridge.id} account=${self.account} address=${evmKey.address}`);
  for (;;) {
    const hasMore = [await vote(), await sign()];
    if (!hasMore.includes(true)) await pause(ROUND_MS);
  }
}
