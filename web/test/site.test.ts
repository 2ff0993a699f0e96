// SPDX-License-Identifier: Apache-2.0

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, test } from "node:test";
import { preview } from "vite";
import { Markdown } from "../site/markdown.ts";
import { pagePath, readSources, repository } from "../site/sources.ts";
import { desktop, launch, phone, press } from "./browser.ts";

// The site is below a path, as on GitHub Pages. The browser reaches no other host.
const server = await preview({
  configFile: false,
  appType: "mpa",
  base: "/manual/",
  build: { outDir: "../bin/site" },
  preview: { host: "127.0.0.1", port: 0 },
});
const browser = await launch();
const page = await browser.newPage({ baseURL: server.resolvedUrls?.local[0], viewport: desktop });
page.setDefaultTimeout(120_000);
after(() => Promise.all([browser.close(), server.close()]));
const follow = (name: string) => page.getByRole("link", { name, exact: true }).first().click();

test("links work as on GitHub, and dead ones are reported", () => {
  const text = "[a](../README.md#1-the-slipway-up-command-1) [b](../../go.mod) [c](gone.md) [d](#gone) ![e](gone.png) `[f](code.md)`";
  const pages = new Map(Object.entries({ "docs/README.md": "# 1. The `slipway up` command\n".repeat(2), "docs/guides/a.md": text }));
  const markdown = new Markdown({ pages, downloads: [], exists: (path) => path === "go.mod" });
  assert.deepEqual(markdown.deadLinks(), [
    "docs/guides/a.md: docs/guides/gone.md does not exist",
    "docs/guides/a.md: docs/guides/gone.png does not exist",
    "docs/guides/a.md: docs/guides/a.md has no heading #gone",
  ]);
  const html = markdown.library.render(text, { source: "docs/guides/a.md" });
  assert.ok(html.includes(`"../index.html#1-the-slipway-up-command-1">a</a> <a href="${repository}go.mod"`), html);
});

test("a search finds words in any order", async () => {
  await page.goto("start/install.html");
  await page.getByRole("button", { name: "Search" }).click();
  await page.getByRole("dialog").locator("input").fill("bucket snapshot");
  await page.getByRole("dialog").locator('a[href*="guides/snapshots.html"]').first().click();
  await page.waitForURL(/\/manual\/guides\/snapshots\.html/);
});

test("all diagrams are drawn", async () => {
  const withDiagrams = [...readSources("..").pages].filter(([, text]) => text.includes("```mermaid"));
  assert.ok(withDiagrams.length > 0);
  for (const [source] of withDiagrams) {
    await page.goto(pagePath(source));
    await page.locator(".language-mermaid").last().locator("svg[aria-roledescription]").waitFor();
    assert.equal(await page.locator("svg .error-text").count(), 0, source);
  }
});

test("the menu of a phone leads to an example and its file", async () => {
  await page.setViewportSize(phone);
  await page.goto("start/tutorial.html");
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), phone.width);
  await press(page, "Menu");
  await page.locator("summary", { hasText: "Reference" }).click();
  await follow("Examples");
  await follow("class/docker.yaml");
  const [download] = await Promise.all([page.waitForEvent("download"), follow("Download")]);
  const file = readFileSync("../examples/class/docker.yaml", "utf8");
  assert.equal(readFileSync(await download.path(), "utf8"), file);
  assert.equal((await page.locator("pre").textContent())?.trim(), file.trim());
});
