// SPDX-License-Identifier: Apache-2.0

const dark = matchMedia("(prefers-color-scheme: dark)").matches;
if (dark) document.documentElement.dataset.pfTheme = "dark";

// Only pages with diagrams load Mermaid.
// The graph of all controllers has more edges than Mermaid's default of 500.
window.mermaid?.initialize({ startOnLoad: false, maxEdges: 2000, theme: dark ? "dark" : "neutral", fontFamily: "system-ui, sans-serif" });
window.mermaid?.run({ querySelector: ".language-mermaid" });

// A result on the same page loads no new one, so the search would keep covering it.
addEventListener("hashchange", () => document.querySelector("dialog[open]")?.close());
