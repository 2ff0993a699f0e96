// SPDX-License-Identifier: Apache-2.0

// Builds the manual as a site in bin/site. It runs in web/, and fails for a dead link.

import { execFileSync } from "node:child_process";
import { cpSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import Eleventy, { type Config } from "@11ty/eleventy";
import { layout } from "./layout.ts";
import { Markdown } from "./markdown.ts";
import { downloadPath, pagePath, readSources } from "./sources.ts";

const output = "../bin/site";
const assets = ["site/style.css", "site/browser.js", "public/icon.svg", "node_modules/@mermaid-js/tiny/dist/mermaid.tiny.js"];
const sources = readSources("..");
const markdown = new Markdown(sources);

function config(eleventy: Config) {
  eleventy.setLibrary("md", markdown.library);
  eleventy.addTemplate("_includes/page.11ty.js", (page: { source: string; content: string }) => layout(page.source, page.content, markdown.outlines));
  for (const [source, text] of sources.pages) {
    // Without the override, Eleventy would evaluate the {{ templates }} of classes.
    eleventy.addTemplate(`${source}.md`, text, { source, permalink: pagePath(source), layout: "page.11ty.js", templateEngineOverride: "md" });
  }
}

rmSync(output, { recursive: true, force: true });
await new Eleventy("site", output, { quietMode: true, configPath: false, config }).write();
for (const path of assets) cpSync(path, join(output, basename(path)));
for (const path of sources.downloads) cpSync(join("..", path), join(output, downloadPath(path)));
execFileSync("node_modules/.bin/pagefind", ["--silent", "--site", output, "--exclude-selectors", ".language-mermaid"], { stdio: "inherit" });
for (const link of markdown.deadLinks()) {
  console.error(link);
  process.exitCode = 1;
}
