#!/usr/bin/env node
// SPDX-License-Identifier: Apache-2.0
// The program creto-evm-escrow.
import { cretoEvmEscrow } from "./steps.js";

process.exitCode = await cretoEvmEscrow(process.argv.slice(2));
