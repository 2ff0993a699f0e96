// SPDX-License-Identifier: Apache-2.0

// Measures the page with a fleet in memory, and prints a table.
import { readFileSync } from "node:fs";
import { cpus } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import type { Page } from "playwright-core";
import { card, desktop, launch, plan, visit } from "./browser.ts";
import { Management, root } from "./management.ts";

const clusters = Number(process.argv[2]);
const runs = 3;
const figures = new Map<string, { unit: string; aim?: number; values: number[] }>();

function record(name: string, value: number, unit: string, aim?: number) {
  console.log(`${name}: ${value.toFixed(2)} ${unit}`);
  figures.set(name, { unit, aim, values: [...(figures.get(name)?.values ?? []), value] });
}

const since = (start: number) => (performance.now() - start) / 1000;

/** shown checks in each frame. Locators check at growing intervals. */
const shown = (page: Page, text: string) => page.waitForFunction((wanted) => document.body?.textContent.includes(wanted), text);

async function measure(page: Page) {
  let start = performance.now();
  const { link, child } = await m.ui();
  await page.goto(link, { waitUntil: "commit" });
  await shown(page, "fleet/fleet-");
  record("first clusters, since the start of the command", since(start), "s", 1);
  await shown(page, `${clusters} All`);
  record("all clusters, since the start of the command", since(start), "s");
  await page.getByText("loading").waitFor({ state: "detached" });
  record("causes and details, since the start of the command", since(start), "s");
  await page.waitForTimeout(5000);

  start = performance.now();
  await page.reload({ waitUntil: "commit" });
  await shown(page, `${clusters} All`);
  record("all clusters after a reload", since(start), "s", 1);
  for (const paused of [true, false]) {
    start = performance.now();
    await m.patch("cluster fleet-00002 -n fleet", { spec: { paused } });
    await shown(page, paused ? "1 Paused" : `${clusters} Ready`);
    if (paused) record("a paused cluster, since the start of `kubectl patch`", since(start), "s", 1);
  }
  await page.evaluate(
    "(async () => { for (let y = 0; y < document.body.scrollHeight; y += 600) { scrollTo(0, y); await new Promise(requestAnimationFrame); } })()",
  );
  const heap = await (await page.context().newCDPSession(page)).send("Runtime.getHeapUsage");
  record("JavaScript heap in use after scrolling to the end", heap.usedSize / 1e6, "MB", 100);
  record("highest resident memory of `slipway ui`", Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${child.pid}/status`, "utf8"))?.[1]) / 1024, "MiB");

  await visit(page, "cluster/fleet/fleet-00001/plan");
  await page.locator("form").getByLabel("Workers").fill("5");
  start = performance.now();
  await plan(page);
  await card(page, "Steps").getByText("creates 4 machines").waitFor();
  record("plan of four more workers", since(start), "s");
  child.kill();
}

function table() {
  const rows = [...figures].map(([name, { unit, aim, values }]) => {
    const median = values.sort((a, b) => a - b)[values.length >> 1] ?? 0;
    return `| ${name} | ${median.toFixed(unit === "s" ? 2 : 0)} ${unit} | ${aim ? `${aim} ${unit}${median < aim ? "" : ", **missed**"}` : ""} |\n`;
  });
  const machine = `${cpus().length} cores (${cpus()[0]?.model}), Chromium ${browser.version()}`;
  return `Measured with \`make bench-page N=${clusters}\` on ${machine}; medians of ${runs} runs.

| ${clusters} clusters of two machines in one namespace | | Aim |\n|---|---:|---:|\n${rows.join("")}`;
}

const m = new Management();
const browser = await launch();
try {
  await m.up();
  console.log(`Creating ${clusters} clusters in ${m.home} ...`);
  await m.slipway(`simulate fleet --clusters ${clusters} --machines-per-cluster 2 --wait`);
  // The controllers delay statuses for up to this time.
  await new Promise((done) => setTimeout(done, Math.min(30_000, 100 * clusters)));
  for (let run = 0; run < runs; run++) {
    const page = await browser.newPage({ viewport: desktop });
    page.setDefaultTimeout(300_000);
    await measure(page);
    await page.close();
  }
  record("script, compressed with gzip", gzipSync(readFileSync(join(root, "internal/webui/assets/page.js"))).length / 1000, "KB", 300);
  console.log(table());
} finally {
  await Promise.all([browser.close(), m.remove()]);
}
