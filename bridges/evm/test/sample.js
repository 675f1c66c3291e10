// SPDX-License-Identifier: Apache-2.0
import { test } from "node:test";

export const IS_EXHAUSTIVE = process.env.CR_EXHAUSTIVE === "1";

/** A test for `make test-all`. Each rule that guards money needs a plain test, too. */
export const variant = IS_EXHAUSTIVE ? test : test.skip;
