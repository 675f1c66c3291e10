// SPDX-License-Identifier: Apache-2.0
// node verify.js HTML TRUST[,FILE] RECEIPT...: prints what the page says, and exits like creto-verify.
import { openVerifier } from "./driver.js";

const [html, trust, ...receipts] = process.argv.slice(2);
const { check, close } = await openVerifier(html);
const { basis, verdicts } = await check({ trust: trust.split(","), receipts }).finally(close);
console.log([basis, ...verdicts.map(({ text }) => text)].join("\n\n"));
process.exitCode = verdicts.length > 0 ? Math.max(...verdicts.map(({ exit }) => exit)) : 2;
