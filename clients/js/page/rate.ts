// SPDX-License-Identifier: Apache-2.0
// The rate of transactions, as a figure and as a chart of the last minute.
import { readPage } from "./lists.js";
import { node } from "./node.js";
import { type Executed, LATEST } from "./transactions.js";
import { count, drawPath, say } from "./view.js";

const [AVERAGE_MS, CHART_S] = [5000, 60];
const HISTORY_ROWS = 200;

let samples: { ms: number; total: number }[] = [];
let bars: { second: number; rate: number }[] = [];

const format = (rate: number) =>
  rate > 0 && rate < 10 ? rate.toFixed(1) : count(Math.round(rate));

function showChart(second: number, rate: number): void {
  bars = bars.filter((bar) => bar.second > second - CHART_S && bar.second < second);
  bars.push({ second, rate });
  const peak = Math.max(...bars.map((bar) => bar.rate));
  const path = bars.map((bar) => {
    const height = bar.rate / (peak || 1);
    return `M${bar.second - second + CHART_S - 1} 1v${-height}h0.8V1z`;
  });
  say("peak", `Last minute, at most ${format(peak)}/s`);
  drawPath("chart", `0 0 ${CHART_S} 1`, path.join(""));
}

/** Fills the chart for the time before this visit, as far as the latest transactions reach. */
export async function loadChart(): Promise<void> {
  const ageOf = ({ timestamp_ms = 0 }: Executed) => Date.now() - timestamp_ms;
  const endsAt = (tx: Executed) => ageOf(tx) > 1000 * CHART_S + AVERAGE_MS;
  const { items, next } = await readPage(node, { ...LATEST, endsAt }, undefined, HISTORY_ROWS);
  const ages = items.map(ageOf);
  const knownMs = next === undefined ? Infinity : Math.max(...ages);
  const now = Math.floor(performance.now() / 1000);
  for (let ago = 1; ago < CHART_S && 1000 * ago + AVERAGE_MS <= knownMs; ago++) {
    const inWindow = ages.filter((ms) => ms >= 1000 * ago && ms < 1000 * ago + AVERAGE_MS);
    if (!bars.some(({ second }) => second === now - ago))
      bars.push({ second: now - ago, rate: (1000 * inWindow.length) / AVERAGE_MS });
  }
}

/** `total` counts from the start of the node. */
export function showRate(total: number): void {
  const now = performance.now();
  // The previous sample always stays, so that nothing is lost when answers are slow.
  samples = samples.filter(
    (sample, i) =>
      (sample.ms > now - AVERAGE_MS || i === samples.length - 1) && sample.total <= total,
  );
  samples.push({ ms: now, total });
  const rate = ((total - samples[0].total) * 1000) / Math.max(now - samples[0].ms, 1000);
  say("rate", format(rate));
  showChart(Math.floor(now / 1000), rate);
}
