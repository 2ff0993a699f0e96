// SPDX-License-Identifier: Apache-2.0

// Takes the pictures for the manual. With a folder as its argument, it writes every view there, at both widths.
import { join } from "node:path";
import { card, desktop, launch, line, phone, plan, visit } from "./browser.ts";
import { Management, root } from "./management.ts";

const folder = process.argv[2];
const inManual = ["fleet", "fleet-phone", "cluster", "why", "plan"];
const m = new Management();
const browser = await launch();
const page = await browser.newPage();
page.setDefaultTimeout(180_000);

async function take(view: string) {
  for (const [name, size, colorScheme] of [
    [`${view}-phone`, phone, "dark"],
    [view, desktop, "light"],
  ] as const) {
    if (!folder && !inManual.includes(name)) continue;
    await page.setViewportSize(size);
    await page.emulateMedia({ colorScheme });
    await page.evaluate("scrollTo(0, 0)");
    await page.waitForTimeout(500);
    await page.screenshot({ path: join(folder ?? join(root, "docs/images"), `${name}.png`), fullPage: view !== "fleet" && view !== "why" });
  }
}

try {
  await m.up();
  await page.goto((await m.ui("--allow-writes")).link);
  await card(page, "No clusters yet").waitFor();
  await take("empty");
  await m.kubectl("apply --server-side -f examples/class/memory.yaml");
  for (const namespace of ["shop", "data"]) await m.kubectl(`create namespace ${namespace}`);
  const old = "--kubernetes-version v1.36.8";
  await Promise.all(
    [
      ...[
        `checkout -n shop ${old} --control-plane-machine-count 3`,
        `search -n shop ${old}`,
        "staging -n shop",
        "catalog -n shop",
        "batch -n data",
        "training -n data",
      ].map((one) => `${one} --class default/memory`),
      "reports -n data --provider memory",
      "sandbox --provider memory",
    ].map((one, at) => m.slipway(`create cluster ${one} --worker-machine-count ${2 - (at % 2)} --wait`)),
  );
  await m.patch("machinedeployment reports-workers -n data", { spec: { template: { spec: { infrastructureRef: { name: "reports-large" } } } } });
  await visit(page, "cluster/shop/search/plan");
  await page.getByLabel("Kubernetes version").fill("v1.37.3");
  await plan(page);
  await take("plan");
  await m.patch("cluster checkout -n shop", { spec: { topology: { version: "v1.37.3", variables: [{ name: "startup", value: "20s" }] } } });
  await visit(page, "cluster/shop/checkout");
  await page.locator(".reached", { hasText: "gone" }).first().waitFor();
  await page.waitForTimeout(9000);
  await take("cluster");
  await visit(page, "");
  await line(page, "data/reports").getByText("Blocked", { exact: true }).waitFor();
  await take("fleet");
  for (const [name, path] of Object.entries({ why: "cluster/data/reports", classes: "classes", create: "create", manifest: "manifest", hosts: "hosts" })) {
    await visit(page, path);
    await take(name);
  }
} finally {
  await Promise.all([browser.close(), m.remove()]);
}
