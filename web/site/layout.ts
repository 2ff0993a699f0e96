// SPDX-License-Identifier: Apache-2.0

import { dirname } from "node:path";
import type { Outline } from "./markdown.ts";
import { hrefFrom, index, pagePath } from "./sources.ts";

const escaped = (text: string) => text.replace(/[&<>"]/g, (character) => `&#${character.charCodeAt(0)};`);
const item = (href: string, text: string, current = false) => `<li><a href="${href}"${current ? ' aria-current="page"' : ""}>${escaped(text)}</a></li>`;

/** navigation repeats the sections and links of the index. */
function navigation(source: string, { headings, links }: Outline): string {
  // Kinds, decisions and examples have an index of their own.
  const candidates = [source, `${dirname(source)}.md`, `${dirname(source)}/README.md`, `${source.split("/")[0]}/README.md`];
  const current = candidates.find((name) => links.some(({ page }) => page === name));
  const groups = headings.slice(1).map(({ id, text }, i) => {
    const own = links.filter(({ section }) => section === id);
    const open = i === 0 || own.some(({ page }) => page === current);
    const items = own.map(({ page, text }) => item(hrefFrom(source, pagePath(page)), text, page === current)).join("");
    return items && `<details${open ? " open" : ""}><summary>${escaped(text)}</summary><ul>${items}</ul></details>`;
  });
  return groups.join("");
}

/** searchWeight ranks pages for users above generated lists and pages for developers. */
function searchWeight(source: string): number {
  if (/^docs\/(start|guides|concepts)\//.test(source)) return 2;
  return /^docs\/(?!adr|development)/.test(source) ? 0.8 : 0.3;
}

export function layout(source: string, content: string, outlines: Map<string, Outline>): string {
  const outline = (page: string) => outlines.get(page) ?? { headings: [], links: [] };
  const to = (path: string) => hrefFrom(source, path);
  const { headings } = outline(source);
  const title = headings[0]?.text ?? source;
  const listed = outline(index).links.findLast(({ page }) => page === source);
  // A match in a title outranks all others, so decisions get only their number.
  const resultTitle = listed?.text ?? title.replace(/^(\d+)\. .*/, "Design decision $1");
  const sections = headings.filter(({ tag }) => tag === "h2").map(({ id, text }) => item(`#${id}`, text));
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escaped(title)} · Slipway</title>
<meta data-pagefind-meta="title[content]" content="${escaped(resultTitle)}">
<link rel="icon" href="${to("icon.svg")}">
<link rel="stylesheet" href="${to("pagefind/pagefind-component-ui.css")}">
<link rel="stylesheet" href="${to("style.css")}">
<script defer src="${to("pagefind/pagefind-component-ui.js")}"></script>
${content.includes("language-mermaid") ? `<script defer src="${to("mermaid.tiny.js")}"></script>` : ""}
<script defer src="${to("browser.js")}"></script>
</head>
<body>
<header>
<button type="button" popovertarget="pages">Menu</button>
<a href="${to("index.html")}"><img src="${to("icon.svg")}" alt="" width="24" height="24">Slipway</a>
<pagefind-modal-trigger placeholder="Search" hide-shortcut></pagefind-modal-trigger><pagefind-modal></pagefind-modal>
</header>
<nav id="pages" popover aria-label="Pages">${navigation(source, outline(index))}</nav>
<main data-pagefind-body data-pagefind-weight="${searchWeight(source)}">${content}</main>
${sections.length > 1 ? `<nav id="sections" aria-label="On this page"><strong>On this page</strong><ul>${sections.join("")}</ul></nav>` : ""}
</body>
</html>`;
}
