// SPDX-License-Identifier: Apache-2.0
// An attestor halts when one of the two chains abandons what was final.
import type { Self } from "./attestor.js";
import { acrossEras, type Client, certifiedRecovery, chainOf, eraOf } from "./creto.js";
import { Failure, HALTED, log } from "./errors.js";
import type { Block, Evm } from "./evm.js";
import { isPruned, withBackOff } from "./logs.js";
import type { Entry, Progress } from "./progress.js";

/** Prints the keys of the entries that the present history no longer has. */
async function halt(
  progress: Progress,
  cause: string,
  isLost: (entry: Entry) => Promise<boolean>,
): Promise<never> {
  const lost = new Set<string>();
  for await (const entry of progress.entries()) if (await isLost(entry)) lost.add(entry.key);
  for (const key of lost) console.log(key);
  throw new Failure(
    HALTED,
    `${cause}. This attestor has signed for ${lost.size} records of what is gone, listed above. ` +
      "Tell the other members; after that, --resume goes on",
  );
}

/** A block that the node has pruned can never be compared again, so it must not block the votes. */
async function hasChanged(evm: Evm, { number, hash }: Block): Promise<boolean> {
  try {
    return (await withBackOff(() => evm.block(number))).hash !== hash;
  } catch (error) {
    if (!isPruned(error)) throw error;
    log("warn", "unchecked", `block=${number} text="the EVM node has pruned this final block"`);
    return false;
  }
}

/** Returns the final block. */
export async function checkEvm(self: Self): Promise<number> {
  const { evm, chain } = self.bridge;
  const { saved } = self.progress;
  const final = await withBackOff(() => evm.finalBlock(chain.depth));
  if (saved.final && (await hasChanged(evm, saved.final))) {
    const changed = new Map<string, boolean>();
    const isLost = async (entry: Entry) => {
      if (!("block" in entry)) return false;
      const { block: number, hash } = entry;
      if (!changed.has(hash)) changed.set(hash, await hasChanged(evm, { number, hash }));
      return changed.get(hash) === true;
    };
    await halt(
      self.progress,
      `the final block ${saved.final.number} of the EVM chain has changed`,
      isLost,
    );
  }
  if (final.number > (saved.final?.number ?? -1)) {
    saved.final = final;
    self.progress.save();
  }
  return final.number;
}

/** Throws unless the operator or the validators confirm the era, because a node can invent one. */
async function firstCommitOf(client: Client, era: number): Promise<number> {
  if (era <= (client.trust?.committees.at(-1)?.epoch ?? 0))
    return (await client.read<{ commit_index: number }>(`/v1/epochs/${era}`)).commit_index;
  const first = await certifiedRecovery(client, era);
  if (first !== undefined) return first;
  throw new Error(
    "the node of Creto does not prove the recovery that it claims; if the members confirm it, " +
      "update the trust file or the context and restart, and else use another node",
  );
}

/** Returns a recent commit. */
export async function checkCreto(ofOneEra: Client, progress: Progress): Promise<number> {
  const client = acrossEras(ofOneEra);
  const { saved } = progress;
  const { era, commit } = await chainOf(client);
  if (saved.era === undefined) {
    if (era !== eraOf(client.trust?.committees.at(-1)?.epoch ?? era))
      throw new Error("the trust file or the node of Creto has missed a recovery; update that one");
    saved.era = era;
  }
  if (era < saved.era) throw new Error("the node of Creto has missed a recovery");
  if (era > saved.era) {
    const first = await firstCommitOf(client, era);
    const isLost = async (entry: Entry) => "commit" in entry && entry.commit >= first;
    await halt(progress, `Creto has recovered, and abandoned its commits from ${first} on`, isLost);
  }
  return commit;
}
