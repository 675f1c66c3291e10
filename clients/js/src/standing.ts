// SPDX-License-Identifier: Apache-2.0
// How early a client asks a node, and whether it waits for the node
// (docs/spec/client-pool.md). Pure; tests/vectors/standing.json binds it.

const AVOID_MS = 30_000;
const OVERRULED_MS = 3_600_000;

export type StandingEvent = "answer" | "stale" | "failure" | "late" | "outvoted" | "overruled";

export class Standing {
  /** It has not answered since its last failure. */
  hasFailed = false;
  #isStale = false;
  #lateUntil = 0;
  #demotedUntil = 0;
  #overruledUntil = 0;

  /** Returns whether to tell the user, which is true for one overruled answer in an hour. */
  note(event: StandingEvent, now: number): boolean {
    switch (event) {
      case "answer":
      case "stale":
        this.#isStale = event === "stale";
        this.#lateUntil = 0;
        this.hasFailed = false;
        return false;
      case "failure":
        this.hasFailed = true;
        return false;
      case "late":
        this.#lateUntil = now + AVOID_MS;
        this.hasFailed = true;
        return false;
      case "outvoted":
        this.#demotedUntil = now + AVOID_MS;
        return false;
      case "overruled":
        if (now < this.#overruledUntil) return false;
        this.#overruledUntil = now + OVERRULED_MS;
        return true;
    }
  }

  /** Without a context, no call waits for such a node only to confirm an answer. */
  isAvoidedAt(now: number): boolean {
    return now < this.#lateUntil;
  }

  isDemotedAt(now: number): boolean {
    return now < Math.max(this.#lateUntil, this.#overruledUntil, this.#demotedUntil);
  }

  /** A client asks the nodes of a lower rank first. Each flaw outweighs all that follow it. */
  rankAt(now: number): number {
    const timed = [this.#lateUntil, this.#overruledUntil, this.#demotedUntil];
    const flaws = [...timed.map((until) => now < until), this.hasFailed, this.#isStale];
    return flaws.reduce((rank, isPresent) => 2 * rank + Number(isPresent), 0);
  }
}
