// SPDX-License-Identifier: Apache-2.0

import { execFileSync } from "node:child_process";
import { chromium, type Page } from "playwright-core";

export const desktop = { width: 1280, height: 800 };
export const phone = { width: 390, height: 844 };

export function launch() {
  return chromium.launch({
    executablePath: execFileSync("sh", ["-c", 'command -v "$0"', process.env.CHROMIUM ?? "chromium"], { encoding: "utf8" }).trim(),
    args: ["--disable-gpu", "--disable-quic", "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"],
    // Management cleans up and exits.
    handleSIGINT: false,
  });
}

export const visit = (page: Page, path: string) => page.goto(new URL(`/#/${path}`, page.url()).href);
export const press = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).click();
export const card = (page: Page, name: string) => page.getByRole("region", { name });
export const line = (page: Page, cluster: string) => page.locator(`a.line[href="#/cluster/${cluster}"]`);

/** plan submits the form, and fails with the page's message if that has no plan. */
export async function plan(page: Page) {
  await press(page, "Plan");
  const failure = page.getByRole("main").getByRole("alert");
  await card(page, "Changes").or(failure).waitFor();
  if (await failure.isVisible()) throw new Error(await failure.innerText());
}
