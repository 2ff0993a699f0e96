// SPDX-License-Identifier: Apache-2.0

import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";

export const index = "docs/README.md";
export const repository = "https://github.com/slipway-project/slipway/blob/main/";

/** Sources are the parts of the site, by their paths in the repository. */
export interface Sources {
  /** pages has Markdown, also for each manifest and for folders of them. */
  pages: Map<string, string>;
  /** downloads are copied as they are. */
  downloads: string[];
  exists(path: string): boolean;
}

const published = ["docs", "examples", "deploy/monitoring", "ARCHITECTURE.md", "CONTRIBUTING.md", "SECURITY.md", ":!*_test.yaml"];

export function readSources(root: string): Sources {
  const exists = (path: string) => existsSync(join(root, path));
  const read = (path: string) => readFileSync(join(root, path), "utf8");
  // Git omits ignored files, such as a kubeconfig beside an example.
  const listed = execFileSync("git", ["ls-files", "-z", "--cached", "--others", "--exclude-standard", ...published], { cwd: root, encoding: "utf8" });
  const files = listed.split("\0").filter((path) => /\.(md|yaml|json|png|svg)$/.test(path) && exists(path));
  const pages = new Map(files.filter((path) => path.endsWith(".md")).map((path) => [path, read(path)]));
  const downloads = files.filter((path) => !pages.has(path));
  for (const path of downloads.filter((path) => path.endsWith(".yaml"))) {
    pages.set(path, `# ${path}\n\n<a download href="${basename(path)}">Download</a>\n\n~~~~yaml\n${read(path)}\n~~~~`);
  }
  for (const folder of new Set(downloads.map(dirname))) {
    const below = downloads.filter((path) => path.startsWith(`${folder}/`)).map((path) => relative(folder, path));
    if (!folder.startsWith("docs") && !pages.has(`${folder}/README.md`)) {
      pages.set(`${folder}/README.md`, `# ${folder}\n\n${below.map((name) => `- [${name}](${name})\n`).join("")}`);
    }
  }
  return { pages, downloads, exists };
}

export const downloadPath = (source: string) => source.replace(/^docs\//, "");
export const pagePath = (source: string) =>
  `${downloadPath(source)
    .replace(/README\.md$/, "index")
    .replace(/\.md$/, "")}.html`;

/** hrefFrom is relative, so that the site works below any address. */
export const hrefFrom = (source: string, path: string) => relative(dirname(pagePath(source)), path);
