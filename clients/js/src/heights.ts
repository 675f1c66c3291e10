// SPDX-License-Identifier: Apache-2.0
// The heights that nodes have recently shown, so that a signer need not ask for the status
// (docs/spec/answers.md, Recent heights). Pure.
import { weightOf } from "./rule.js";
import type { Request } from "./transport.js";

/**
 * A chain makes at most 2,000 commits a second. So a transaction keeps at least 8,000 of its 20,000
 * commits, even if a Byzantine node has chosen the height.
 */
export const RECENT_MS = 5000;
const SPREAD_COMMITS = 2000;

/** What a signer must know. `life` is that of a new transaction, in commits. */
export type Chain = { genesisId: string; commit: number; life: number };
export type Sighting = { epoch: number; commit: number; until: number };
/** `usualEpoch` is that of its last status, if that allows the usual life of a transaction. */
type Witness = { weight: bigint; sighting?: Sighting; usualEpoch?: number };

/** Other answers may name an earlier commit. */
export const showsPresent = ({ path, body }: Request) =>
  body
    ? path.startsWith("/v1/transactions")
    : path.startsWith("/v1/state/") && !path.includes("at=");

/** The highest commit that enough nodes confirm, in an epoch that allows the usual life. */
export function recallHeight(witnesses: Witness[], needed: bigint, now: number) {
  const recent = witnesses.flatMap(({ weight, sighting }) =>
    sighting && now < sighting.until ? [{ ...sighting, weight }] : [],
  );
  const isConfirmed = (low: Sighting) => {
    const usual = witnesses.filter(({ usualEpoch }) => usualEpoch === low.epoch);
    const near = recent.filter(
      ({ epoch, commit }) =>
        epoch === low.epoch && commit >= low.commit && commit - low.commit <= SPREAD_COMMITS,
    );
    return weightOf(usual) >= needed && weightOf(near) >= needed;
  };
  return recent.sort((a, b) => b.commit - a.commit).find(isConfirmed)?.commit;
}
