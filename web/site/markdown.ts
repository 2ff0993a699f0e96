// SPDX-License-Identifier: Apache-2.0

import { dirname, join } from "node:path";
import Slugger from "github-slugger";
import highlighter from "highlight.js/lib/common";
import MarkdownIt, { type Token } from "markdown-it";
import { downloadPath, hrefFrom, pagePath, repository, type Sources } from "./sources.ts";

/** Outline has the headings of a page, and its links to other pages with the heading above each. */
export interface Outline {
  headings: { tag: string; text: string; id: string }[];
  links: { text: string; page: string; anchor: string; section: string }[];
}

const textOf = (inline?: Token) => inline?.children?.map((child) => child.content).join("") ?? "";

/** Markdown renders pages with the anchors that they have on GitHub, and records their outlines. */
export class Markdown {
  readonly outlines = new Map<string, Outline>();
  readonly library = new MarkdownIt({
    html: true,
    highlight: (code, language) => (highlighter.getLanguage(language) ? highlighter.highlight(code, { language }).value : ""),
  });
  private readonly missing = new Set<string>();
  private readonly sources: Sources;

  constructor(sources: Sources) {
    this.sources = sources;
    this.library.core.ruler.push("outline", (state) => this.visit(String(state.env.source), state.tokens));
    // Wide tables scroll, also by keyboard.
    this.library.renderer.rules.table_open = () => '<table tabindex="0">';
    for (const [source, text] of sources.pages) this.library.parse(text, { source });
  }

  deadLinks(): string[] {
    const anchors = [...this.outlines].flatMap(([source, { links }]) =>
      links
        .filter(({ page, anchor }) => anchor && !this.outlines.get(page)?.headings.some(({ id }) => id === anchor))
        .map(({ page, anchor }) => `${source}: ${page} has no heading #${anchor}`),
    );
    return [...this.missing, ...anchors];
  }

  private visit(source: string, tokens: Token[]) {
    const slugger = new Slugger();
    const outline: Outline = { headings: [], links: [] };
    for (const [i, token] of tokens.entries()) {
      if (token.type === "heading_open") {
        const text = textOf(tokens[i + 1]);
        const id = slugger.slug(text);
        token.attrSet("id", id);
        outline.headings.push({ tag: token.tag, text, id });
      }
      if (token.type === "fence") token.attrSet("tabindex", "0");
      for (const child of token.children ?? []) {
        const attribute = child.type === "image" ? "src" : "href";
        const link = child.attrGet(attribute)?.toString();
        if (link && !/^[a-z]+:/.test(link)) child.attrSet(attribute, this.resolve(source, link, textOf(token), outline));
      }
    }
    this.outlines.set(source, outline);
  }

  /** resolve leads to the repository for files that the site lacks, such as code. */
  private resolve(source: string, link: string, text: string, outline: Outline): string {
    const [path, anchor = ""] = decodeURI(link).split("#");
    const target = path ? join(dirname(source), path) : source;
    const hash = anchor && `#${anchor}`;
    const page = [target, join(target, "README.md")].find((name) => this.sources.pages.has(name));
    if (page) {
      outline.links.push({ text, page, anchor, section: outline.headings.at(-1)?.id ?? "" });
      return hrefFrom(source, pagePath(page)) + hash;
    }
    if (this.sources.downloads.includes(target)) return hrefFrom(source, downloadPath(target));
    if (!this.sources.exists(target)) this.missing.add(`${source}: ${target} does not exist`);
    return repository + target + hash;
  }
}
