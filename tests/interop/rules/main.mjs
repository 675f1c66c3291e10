// SPDX-License-Identifier: Apache-2.0
// Goal: runs the cells of rules.sh whose names fit the argument, a regular expression.
// Method: it works in the folder of the test. The environment names the nodes.
import { crossBadNodes } from "./bad_nodes.mjs";
import { crossProxies, startTunnels } from "./proxies.mjs";

await startTunnels();
await Promise.all([crossProxies(), crossBadNodes()]);
process.stdout.write("", () => process.exit());
