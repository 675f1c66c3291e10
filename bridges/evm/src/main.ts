#!/usr/bin/env node
// SPDX-License-Identifier: Apache-2.0
// The program creto-evm.
import { cretoEvm } from "./commands.js";

process.exitCode = await cretoEvm(process.argv.slice(2));
process.stdout.write("", () => process.exit()); // an attestor that halts still follows events
