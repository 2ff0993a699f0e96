// SPDX-License-Identifier: Apache-2.0

// The tests share one management cluster and one tab, and build on each other.
import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { dirname, join } from "node:path";
import { after, afterEach, before, test } from "node:test";
import { gzipSync } from "node:zlib";
import axe from "axe-core";
import type { Browser, Page } from "playwright-core";
import { card, desktop, launch, line, phone, plan, press, visit } from "./browser.ts";
import { Management, root } from "./management.ts";

const [from, to] = ["v1.36.1", "v1.37.1"];
const html = "<img src=x onerror=alert(1)><i>text</i>";
const secret = "correct-horse-battery";
const memoryClass = readFileSync(join(root, "examples/class/memory.yaml"), "utf8").replace(
  "  variables:\n",
  `  variables:
  - name: registry
    required: false
    schema:
      openAPIV3Schema:
        type: object
        default: {mirrors: 2}
        properties:
          token: {type: string, default: ${secret}-default, description: "${html}"}
          mirrors: {type: integer}
          authority: {type: string}
          privateKey: {type: string, format: password}
          tier: {type: string, enum: [free, paid]}
`,
);

const m = new Management();
let browser: Browser;
let page: Page;
let server: Awaited<ReturnType<Management["ui"]>>;
const faults: string[] = [];

async function open(link: string) {
  const tab = await browser.newPage({ viewport: desktop, permissions: ["clipboard-read", "clipboard-write"] });
  tab.setDefaultTimeout(120_000);
  tab.on("pageerror", (error) => faults.push(error.message));
  tab.on("console", (message) => /Content Security Policy|Trusted/.test(message.text()) && faults.push(message.text()));
  tab.on("request", (request) => new URL(request.url()).origin !== new URL(link).origin && faults.push(request.url()));
  await tab.goto(link);
  return tab;
}

/** inspect runs axe on the present view: dark on a phone, and light on a desktop. */
async function inspect(tab = page) {
  if (await tab.evaluate("!window.axe")) await tab.evaluate(axe.source);
  for (const [size, colorScheme] of [
    [phone, "dark"],
    [desktop, "light"],
  ] as const) {
    await tab.setViewportSize(size);
    await tab.emulateMedia({ colorScheme });
    await tab.evaluate("new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))");
    const violations = await tab.evaluate<axe.Result[]>("axe.run().then((result) => result.violations)");
    assert.deepEqual(
      violations.map((one) => `${one.id}: ${one.nodes[0]?.html} ${one.nodes[0]?.failureSummary}`),
      [],
    );
    assert.ok(await tab.evaluate("document.documentElement.scrollWidth <= innerWidth"), "the page is wider than the screen");
  }
}

const state = (name: string) => page.getByRole("status").getByText(name, { exact: true }).waitFor();
const condition = (type: string, status: string, reason: string, message: string) => ({ type, status, reason, message, lastTransitionTime: new Date() });
// The former view stays for a moment after a click, and its links have labels such as "Logs of plain-workers".
const input = (label: string) => page.locator("form").getByLabel(label);
const field = (object: string, path: string) => m.kubectl(`get ${object} -o`, `jsonpath={${path}}`);

const send = (tab: Page, action: string, request: object) =>
  tab.evaluate(async ({ action, request }) => (await fetch(`/api/${action}`, { method: "POST", body: JSON.stringify(request) })).text(), { action, request });

async function edit(cluster: string, values: Record<string, string>) {
  await visit(page, `cluster/${cluster}`);
  await state("Ready");
  await page.getByRole("link", { name: "Plan a change" }).click();
  for (const [label, value] of Object.entries(values)) await input(label).fill(value);
}

/** apply plans again, as a user does, if controllers were still completing objects. */
async function apply() {
  for (let attempt = 1; ; attempt++) {
    const [response] = await Promise.all([page.waitForResponse("**/api/apply"), press(page, "Apply this plan")]);
    await card(page, "Changes").waitFor({ state: "detached" });
    if (response.status() !== 409 || attempt === 3) return assert.equal(response.status(), 200);
    await plan(page);
  }
}

before(async () => {
  browser = await launch();
  await m.up();
  server = await m.ui("--allow-writes");
  page = await open(server.link);
});
afterEach(() => assert.deepEqual(faults.splice(0), []));
after(() => Promise.all([browser?.close(), m.remove()]));

test("the first look shows how to start, and the link works once", async () => {
  await card(page, "No clusters yet").waitFor();
  await inspect();
  assert.equal(new URL(page.url()).search, "");
  assert.equal(await page.evaluate("localStorage.length + sessionStorage.length"), 0);
  assert.deepEqual(
    (await page.context().cookies()).map((cookie) => [cookie.httpOnly, cookie.sameSite]),
    [[true, "Strict"]],
  );
  const other = await open(server.link);
  await other.getByText("This browser has no access").waitFor();
  await other.close();
  assert.ok(gzipSync(readFileSync(join(root, "internal/webui/assets/page.js"))).length < 300_000);

  await m.slipway(`create cluster plain --provider memory --worker-machine-count 1 --kubernetes-version ${from}`);
  await line(page, "default/plain").getByText("Ready", { exact: true }).waitFor();
  await line(page, "default/plain").press("Enter");
  await card(page, "etcd members").getByText("Healthy", { exact: true }).waitFor();
  await card(page, "etcd members").getByText("Certificates valid until").waitFor();
  await inspect();
  const [download] = await Promise.all([page.waitForEvent("download"), press(page, "Download kubeconfig")]);
  assert.equal(readFileSync(await download.path(), "utf8"), await m.slipway("get kubeconfig plain"));
});

test("an upgrade is planned, applied and watched", async () => {
  // The hook stops the upgrade half-way.
  const hook = "annotate machines -l cluster.x-k8s.io/deployment-name pre-terminate.delete.hook.machine.cluster.x-k8s.io/test";
  await edit("default/plain", { "Kubernetes version": to });
  await plan(page);
  assert.match(
    await card(page, "Steps").innerText(),
    /creates 2 machines and deletes 2.*create Machine \S+control-plane.*delete Machine \S+control-plane.*create Machine \S+workers/s,
  );
  assert.equal(await card(page, "Warnings").count(), 0);
  await inspect();
  assert.equal(await field("kcp plain-control-plane", ".spec.version"), from);
  await m.kubectl(`${hook}=test`);
  await apply();
  await card(page, "Versions").getByText(`1 × ${to}`).nth(1).waitFor();
  await card(page, "Versions").getByText(`1 × ${from}`).waitFor();
  await page
    .locator(".life", { hasText: `worker · ${from}` })
    .locator(".reached", { hasText: "drained" })
    .waitFor();
  await m.kubectl(`${hook}-`);
  await page.locator(".reached", { hasText: "gone" }).nth(1).waitFor();
  await state("Ready");
});

test("a strategy for updates in place shows the way of each machine", async () => {
  await edit("default/plain", { "Kubernetes version": "v1.37.2" });
  await page.getByLabel("Update in place").selectOption("if-possible");
  await plan(page);
  // Machines in memory have no updater.
  assert.match(await card(page, "Ways of the machines").innerText(), /control-plane\S*: needs a new Machine.*workers\S*: needs a new Machine/s);
  assert.equal(await page.evaluate('getComputedStyle(document.querySelector(".way")).fontWeight'), "600");
  await card(page, "Notes").getByText("InPlaceIfPossible stays for later changes").waitFor();
  await inspect();
  await page.getByLabel("Update in place").selectOption("only");
  await card(page, "Changes").waitFor({ state: "detached" });
  await plan(page);
  assert.match(await card(page, "Result").innerText(), /allow new Machines with updateStrategy/);
});

test("the plan of an upgrade warns if the workload cluster cannot be asked", async () => {
  const value = await field("secret plain-kubeconfig", ".data.value");
  // The pause keeps the controllers from repairing the Secret.
  await m.patch("cluster plain", { spec: { paused: true } });
  await m.kubectl("wait kcp plain-control-plane --for condition=Paused");
  await m.patch("secret plain-kubeconfig", { data: { value: "" } });
  await visit(page, "manifest");
  const controlPlane = JSON.parse(await m.kubectl("get kcp plain-control-plane -o json"));
  const { apiVersion, kind, metadata, spec } = controlPlane;
  await page.getByLabel("Or paste").fill(JSON.stringify({ apiVersion, kind, metadata: { name: metadata.name }, spec: { ...spec, version: "v1.37.2" } }));
  await page.getByRole("checkbox").check();
  await plan(page);
  assert.match(await card(page, "Warnings").innerText(), /default\/plain: removed APIs, disruption budgets and webhooks were not checked/);
  await m.patch("secret plain-kubeconfig", { data: { value } });
  await m.patch("cluster plain", { spec: { paused: false } });
  await m.kubectl("wait cluster/plain kcp/plain-control-plane machinedeployment/plain-workers --for condition=Paused=false");
});

test("a plan is refused after a change of its objects", async () => {
  await edit("default/plain", { Workers: "3" });
  await plan(page);
  await m.kubectl("scale machinedeployment plain-workers --replicas 2");
  await press(page, "Apply this plan");
  await page.getByText("has changed meanwhile; plan again").waitFor();
  assert.equal(await field("machinedeployment plain-workers", ".spec.replicas"), "2");
  await edit("default/plain", { Workers: "1" });
  await plan(page);
  await apply();
  assert.equal(await field("machinedeployment plain-workers", ".spec.replicas"), "1");
});

test("a dropped class generates the form of a cluster", async () => {
  await visit(page, "manifest");
  const dataTransfer = await page.evaluateHandle(
    (bytes) => {
      const dropped = new DataTransfer();
      dropped.items.add(new File([new Uint8Array(bytes)], "class.yaml"));
      return dropped;
    },
    [...Buffer.from(`\ufeff${memoryClass.replaceAll("\n", "\r\n")}`, "utf16le")],
  );
  await page.getByLabel("Or paste").waitFor();
  await inspect();
  await page.dispatchEvent("main", "drop", { dataTransfer });
  await apply();
  await visit(page, "create?class=default/memory");
  await page.getByLabel("registry.token").waitFor();
  await page.getByLabel("Name", { exact: true }).fill("formed");
  await page.getByLabel("registry.token").fill(secret);
  await page.getByLabel("startup").fill("soon");
  await assert.rejects(plan(page), /startup/);
  await page.getByText(html).waitFor();
  await inspect();
  await page.getByLabel("startup").fill("");
  await plan(page);
  assert.doesNotMatch(await card(page, "Result").innerText(), /plain/);
  await apply();
  await state("Ready");
});

test("variables change as pasted, and the secret beside them stays in the server", async () => {
  await edit("default/formed", {});
  await page.getByLabel("registry.tier").selectOption("paid");
  const pem = "-----BEGIN CERTIFICATE-----\nTUlJQg==\n  indented\n-----END CERTIFICATE-----\n";
  await page.evaluate(`navigator.clipboard.writeText(${JSON.stringify(pem)})`);
  for (const name of ["authority", "privateKey"]) await page.getByLabel(`registry.${name}`).press("ControlOrMeta+V");
  assert.equal(await page.evaluate("getComputedStyle(document.activeElement).webkitTextSecurity"), "disc");
  await plan(page);
  await card(page, "Changes").getByText("paid").waitFor();
  await apply();
  assert.deepEqual(JSON.parse(await field("cluster formed", '.spec.topology.variables[?(@.name=="registry")].value')), {
    authority: pem,
    privateKey: pem,
    mirrors: 2,
    token: secret,
    tier: "paid",
  });

  const [cookie] = await page.context().cookies();
  const headers = { cookie: `${cookie?.name}=${cookie?.value}`, origin: new URL(page.url()).origin };
  const change = JSON.stringify({ edit: { namespace: "default", name: "formed", values: ["registry.token=another"] } });
  for (const [path, body] of [["watch/classes"], ["watch/cluster?namespace=default&name=formed"], ["plan", change]]) {
    const response = await fetch(`${headers.origin}/api/${path}`, { headers, body, method: body ? "POST" : "GET" });
    let text = "";
    for await (const part of response.body?.pipeThrough(new TextDecoderStream()) ?? []) {
      text += part;
      if (text.includes("\n")) break;
    }
    assert.ok(text.includes("(not shown)") && !text.includes(secret), text);
  }
});

test("labels filter the fleet, and YAML hides secrets", async () => {
  await m.kubectl("label cluster formed tier=gold");
  await visit(page, "cluster/default/formed");
  await page.getByRole("link", { name: "tier=gold" }).click();
  await line(page, "default/formed").waitFor();
  assert.equal(await page.locator("a.line").count(), 1);
  await line(page, "default/formed").click();
  await page.getByRole("link", { name: "YAML", exact: true }).click();
  const text = await page.locator("pre").innerText();
  assert.ok(text.includes("token: (not shown)") && !text.includes(secret), text);
  await inspect();
  assert.ok((await m.kubectl((await page.locator("code").innerText()).replace("kubectl ", ""))).includes(secret));
  await page.getByRole("combobox").selectOption(`KubeadmControlPlane/${await field("cluster formed", ".spec.controlPlaneRef.name")}`);
  await page.locator("pre", { hasText: "kubeadmConfigSpec" }).waitFor();
});

test("a cluster is paused, resumed and deleted", async () => {
  await m.slipway("create cluster brief --provider memory --wait");
  await visit(page, "cluster/default/brief");
  await page.getByRole("link", { name: "Logs of" }).first().click();
  await page.getByRole("alert").getByText("machines in memory").waitFor();
  await page.getByRole("link", { name: "Back to the cluster" }).click();
  await press(page, "Pause");
  await state("Paused");
  assert.equal(await field("cluster brief", ".spec.paused"), "true");
  await press(page, "Resume");
  await state("Ready");

  await m.kubectl("patch cluster brief --field-manager helm --type merge -p", JSON.stringify({ spec: { paused: true } }));
  await state("Paused");
  const content = btoa("{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {name: brief}, spec: {paused: false}}");
  assert.match(await send(page, "plan", { manifest: { name: "file", content, forceConflicts: true } }), /"warnings":\["Helm manages spec.paused/);
  const asked = page.waitForEvent("dialog").then(async (dialog) => {
    const paused = await field("cluster brief", ".spec.paused");
    await dialog.accept();
    return `${paused} ${dialog.message()}`;
  });
  await press(page, "Resume");
  assert.match(await asked, /^true Helm manages spec.paused of Cluster default.brief/);
  await state("Ready");

  await m.kubectl("annotate cluster brief slipway.dev/deletion-protection=true");
  await m.kubectl("label cluster brief chart=brief --field-manager helm");
  await page.getByRole("link", { name: "Delete…" }).click();
  await page.getByRole("alert").getByText("protected").waitFor();
  assert.equal(await page.getByLabel("To confirm").count(), 0);
  await m.kubectl("annotate cluster brief slipway.dev/deletion-protection-");
  await page.reload();
  await card(page, "Will be deleted").waitFor();
  await page.getByText("Helm manages Cluster default/brief").waitFor();
  await page.getByLabel("To confirm").fill("plain");
  assert.ok(await page.getByRole("button", { name: "Delete this cluster" }).isDisabled());
  assert.match(await send(page, "delete", { namespace: "default", name: "brief", uid: "earlier" }), /another cluster has this name/);
  await page.getByLabel("To confirm").fill("brief");
  await inspect();
  await press(page, "Delete this cluster");
  await line(page, "default/plain").waitFor();
  await line(page, "default/brief").waitFor({ state: "detached" });
});

test("a change of a class moves in waves", async () => {
  await m.kubectl("create namespace team");
  await m.slipway("create cluster second -n team --class default/memory --wait");
  await m.kubectl("annotate clusterclass memory slipway.dev/max-changing-clusters=1");
  await visit(page, "classes");
  await page.getByText("Up to date: 2").waitFor();
  await visit(page, "manifest");
  await page.getByLabel("Or paste").fill(`{apiVersion: infrastructure.cluster.x-k8s.io/v1beta2, kind: DevMachineTemplate, metadata: {name: slow},
    spec: {template: {spec: {backend: {inMemory: {vm: {provisioning: {startupDuration: 1h}}}}}}}}
---
${memoryClass.replaceAll("DevMachineTemplate, name: memory", "DevMachineTemplate, name: slow")}`);
  await plan(page);
  assert.equal(await card(page, "Waves of").getByRole("listitem").count(), 2);
  await apply();
  await visit(page, "classes");
  await page.getByText("Changing: 1").waitFor();
  await page.getByText("Waiting: 1").waitFor();
  await inspect();

  // The plan of a waiting cluster does not anticipate its wave.
  await page.getByRole("list", { name: "Waiting" }).getByRole("link").click();
  await page.getByRole("link", { name: "Plan a change" }).click();
  await input("Control plane").fill("3");
  await plan(page);
  assert.match(await card(page, "Steps").innerText(), /creates 2 machines and deletes 0/);
  await card(page, "Notes").getByText("waits for a change of its class").waitFor();
});

test("a broken cluster comes first, with its cause and the next command", async () => {
  await m.patch("machinedeployment plain-workers", { spec: { template: { spec: { infrastructureRef: { name: "missing" } } } } });
  await visit(page, "");
  await page
    .locator("a.line")
    .first()
    .filter({ hasText: /plain.*Blocked.*DevMachineTemplate \S*missing/ })
    .waitFor();
  await page.getByLabel("Group by").selectOption("state");
  await inspect();
  await page.getByLabel("Search").pressSequentially("plain missing");
  await page.reload();
  await page.getByRole("heading", { name: "Blocked · 1 cluster" }).waitFor();
  assert.equal(await page.locator("a.line").count(), 1);
  await line(page, "default/plain").click();
  await page.getByRole("button", { name: "MachineDeployment plain-workers" }).click();
  const why = card(page, "Why MachineDeployment/plain-workers");
  await why.getByRole("button", { name: "Copy" }).first().click();
  const copied = await page.evaluate(() => navigator.clipboard.readText());
  assert.ok(JSON.parse(await m.slipway("why machinedeployment/plain-workers -o json")).next.includes(copied), copied);
  await inspect();
});

test("a user who may read one namespace sees only that", async () => {
  const kubeconfig = join(m.home, "viewer");
  await m.slipway("access grant viewer --view team --output-file", kubeconfig);
  const tab = await open((await m.ui("--kubeconfig", kubeconfig)).link);
  await line(tab, "team/second").click();
  await press(tab, "Download kubeconfig");
  await tab.getByRole("alert").getByText("forbidden").waitFor();
  assert.equal(await tab.getByRole("button", { name: "Pause" }).count(), 0);
  for (const action of ["pause", "delete"]) assert.match(await send(tab, action, { namespace: "team", name: "second" }), /read-only/);
  await visit(tab, "cluster/default/plain");
  await tab.getByText("no such cluster").waitFor();
  await visit(tab, "");
  await line(tab, "team/second").waitFor();
  assert.equal(await tab.locator("a.line").count(), 1);
  await tab.getByText("team · read-only").waitFor();
  await tab.close();
});

test("a lost connection shows, and the page recovers", async () => {
  await visit(page, "");
  server.child.kill("SIGSTOP");
  await page
    .getByText("connection to slipway ui is lost")
    .waitFor()
    .finally(() => server.child.kill("SIGCONT"));
  await line(page, "default/plain").waitFor();
  await m.slipway("down");
  await page.getByText("management cluster cannot be read").waitFor();
  await inspect();
  // The following tests write statuses themselves.
  await m.up("--no-controllers");
  // From the moment at which the page notices that, only a pause gives a cluster another state than Blocked.
  await line(page, "team/second").getByText("no controllers run").waitFor();
  await m.patch("cluster second -n team", { spec: { paused: true } });
  await line(page, "team/second").getByText("Paused", { exact: true }).waitFor();
  await page.getByRole("alert").waitFor({ state: "detached" });
});

test("a machine shows the step of its update in place, and a failure", async () => {
  await visit(page, "cluster/default/plain");
  for (const [step, want] of [
    ["Draining", /updating version in place: Draining/],
    ["RolledBack", /needs attention.*as before: the disk is full.*retry-update=a/],
  ] as const) {
    const record = { id: "a", change: "b", step, since: new Date(), fields: "version", problem: "the disk is full" };
    const annotate = "annotate machines -l cluster.x-k8s.io/control-plane --overwrite --field-manager=slipway-repair";
    await m.kubectl(annotate, `slipway.dev/in-place-update=${JSON.stringify(record)}`);
    await page.locator(".life", { hasText: want }).waitFor();
    await inspect();
  }
});

test("a machine shows its address, and its logs as text", async () => {
  const infrastructureRef = { apiGroup: "infrastructure.slipway.dev", kind: "HostMachine", name: "stuck" };
  const spec = { clusterName: "formed", bootstrap: { dataSecretName: "none" }, infrastructureRef };
  await m.apply(JSON.stringify({ apiVersion: "cluster.x-k8s.io/v1beta2", kind: "Machine", metadata: { name: "stuck" }, spec }));
  await m.patch("machine stuck --subresource status", { status: { addresses: [{ type: "InternalIP", address: "192.0.2.7" }] } });
  await visit(page, "cluster/default/formed");
  await page.locator(".life", { hasText: "192.0.2.7" }).getByRole("link", { name: "Logs" }).click();
  // The test answers in place of the controllers.
  let request = "";
  while (!request) {
    assert.deepEqual(await page.getByRole("alert").allInnerTexts(), []);
    request = (await m.kubectl("get secrets -l slipway.dev/log-request -o name")).trim();
  }
  const parts = [{ source: "bootstrap", text: btoa(`${"a long line ".repeat(2000)}\n${html}\n`) }, { source: "kubelet" }];
  await m.patch(request, { stringData: { "answer-0": JSON.stringify({ parts }) } });
  await card(page, "bootstrap").getByText(html).waitFor();
  await card(page, "kubelet").getByText("No lines yet").waitFor();
  assert.ok(await page.evaluate('document.querySelector("pre").scrollTop > 0'));
  await inspect();
});

test("volumes, backups and snapshots have ages, and a silent store delays only its list", async (t) => {
  const [folder, id, namespace] = [join(m.home, "store"), "5e0c7a31".repeat(8), "kept"];
  const ago = (hours: number) => new Date(Date.now() - hours * 3_600_000);
  const create = (apiVersion: string, kind: string, metadata: object, rest: object) =>
    m.apply(JSON.stringify({ apiVersion, kind, metadata: { namespace, name: "shop", ...metadata }, ...rest }));
  for (const [name, content] of Object.entries({
    "../../.slipway-snapshots": "",
    [`volume-backups/db/data/${id}.json`]: { id, claim: "db/data", time: ago(3), consistency: "Freeze", bytes: 3 << 20, annotations: { secret } },
    [`volumes/db/data/snapshots/${id}`]: "",
    "20270101-031500-k3xq.json": { name: "20270101-031500-k3xq", time: ago(72), size: 5 << 20, reason: html, kubernetesVersion: to },
    "20270101-031500-k3xq.db.age": "",
  })) {
    const path = join(folder, namespace, "shop", name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, JSON.stringify(content));
  }
  await m.kubectl("create namespace", namespace);
  const infrastructureRef = { apiGroup: "infrastructure.slipway.dev", kind: "HostMachine", name: "shop-a" };
  await create("cluster.x-k8s.io/v1beta2", "Cluster", {}, { spec: { paused: true, infrastructureRef: { ...infrastructureRef, kind: "HostCluster" } } });
  const annotations = {
    "slipway.dev/local-volumes": JSON.stringify({ host: "a", volumes: ["data", "log"].map((name) => ({ name, claim: `db/${name}` })) }),
    "storage.slipway.dev/volumes": JSON.stringify({ claims: { "db/data": { saved: ago(3) }, "db/log": { missing: true } } }),
  };
  const spec = { clusterName: "shop", bootstrap: { dataSecretName: "none" }, infrastructureRef };
  await create("cluster.x-k8s.io/v1beta2", "Machine", { name: "shop-a", labels: { "cluster.x-k8s.io/cluster-name": "shop" }, annotations }, { spec });
  const setStore = (store: object) => create("storage.slipway.dev/v1alpha1", "VolumePolicy", {}, { spec: { backups: { store } } });
  await setStore({ folder });
  const recipients = [(await m.slipway("backup key", join(m.home, "snapshots.key"))).trim()];
  await create("etcd.slipway.dev/v1alpha1", "EtcdSnapshotPolicy", {}, { spec: { store: { folder }, recipients } });

  await visit(page, `cluster/${namespace}/shop`);
  await page.getByRole("link", { name: "Data", exact: true }).click();
  const shows = async (title: string, want: RegExp, tab = page) => {
    await card(tab, title).locator("li, .notice").first().waitFor();
    assert.match(await card(tab, title).innerText(), want);
  };
  await shows("Volume backups", /db\/data.*3 h ago.*3\.0 MiB · 5e0c7a31 · consistency Freeze/s);
  await shows("Local volumes", /db\/log.*Folder missing.*db\/data.*saved 3 h ago.*Machine shop-a · 3\.0 MiB in its last backup/s);
  await shows("etcd snapshots", /k3xq.*3 d ago.*5\.0 MiB.*<img src=x/s);
  assert.equal(await page.locator("main img, main i").count(), 0);
  assert.doesNotMatch(await send(page, "volume-backups", { namespace, name: "shop" }), new RegExp(secret));
  await inspect();

  const silent = createServer().listen(0, "127.0.0.1").unref();
  silent.on("connection", (socket) => socket.on("error", () => {}).unref());
  t.after(() => silent.close());
  await create("v1", "Secret", {}, { stringData: { AWS_ACCESS_KEY_ID: "a", AWS_SECRET_ACCESS_KEY: secret } });
  const endpoint = `http://127.0.0.1:${(silent.address() as AddressInfo).port}`;
  await setStore({ s3: { endpoint, bucket: "backups", credentialsSecret: { name: "shop" } } });
  await Promise.all([page.waitForResponse("**/api/snapshots"), once(silent, "connection"), press(page, "Reload")]);
  await shows("etcd snapshots", /k3xq/);
  await card(page, "Volume backups").getByText("Loading").waitFor();

  const kubeconfig = join(m.home, "reader");
  await m.slipway(`access grant reader --view ${namespace} --output-file`, kubeconfig);
  const tab = await open((await m.ui("--kubeconfig", kubeconfig)).link);
  await visit(tab, `cluster/${namespace}/shop/data`);
  await shows("Local volumes", /db\/data/, tab);
  await shows("Volume backups", /Secret shop.*forbidden/, tab);
  assert.match(await send(tab, "snapshots", { namespace: "default", name: "plain" }), /forbidden/);
  await tab.close();
});

test("Hosts are free, claimed or quarantined", async () => {
  for (const [port, state, phase] of [
    [1, "Available"],
    [2, "Claimed", "Active"],
    [3, "Quarantined", "Quarantined"],
  ]) {
    const spec = {
      address: "127.0.0.1",
      port,
      user: "root",
      keySecret: "none",
      hostKey: "ssh-ed25519 AAAA",
      failureDomain: html,
      claim: phase && { id: "a", phase, cluster: "plain" },
    };
    await m.apply(JSON.stringify({ apiVersion: "infrastructure.slipway.dev/v1alpha1", kind: "Host", metadata: { name: `h${port}` }, spec }));
    await m.patch(`host h${port} --subresource status`, {
      status: { state, conditions: [condition("Ready", state === "Quarantined" ? "False" : "True", `${state}`, "")] },
    });
  }
  await visit(page, "hosts");
  await card(page, "3 Hosts")
    .filter({ hasText: /h3.*Quarantined.*slipway host.*h2.*Cluster plain.*Claimed.*h1.*Available/ })
    .waitFor();
  await inspect();
});

test("names and messages with HTML are text", async () => {
  assert.equal(await page.getByText(`failure domain ${html}`).count(), 3);
  const conditions = [condition("SetAside", "True", "Crashed", html)];
  await m.patch("cluster plain --subresource status", { status: { conditions } });
  for (const path of ["", "cluster/default/plain", `?state=${encodeURIComponent(html)}`, "manifest"]) {
    await visit(page, path);
    await page.reload();
    if (path === "manifest") {
      await page.getByLabel("Or paste").fill('{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: "<img src=x onerror=alert(1)>"}}');
      await plan(page);
    }
    await page
      .locator(path === "manifest" ? "section" : "main")
      .getByText("<img src=x onerror")
      .first()
      .waitFor();
    assert.equal(await page.locator("main img, main i").count(), 0);
  }
});

test("a chart shows its releases, the failed one first", async () => {
  const [apiVersion, source] = ["addons.cluster.x-k8s.io/v1alpha1", { repoURL: "https://charts.invalid", chartName: "shop", version: "2.0.0" }];
  const create = async (kind: string, name: string, spec: object, status: string, reason: string) => {
    const labels = { "helmreleaseproxy.addons.cluster.x-k8s.io/helmchartproxy-name": "shop" };
    await m.apply(JSON.stringify({ apiVersion, kind, metadata: { name, labels }, spec: { ...source, ...spec } }));
    await m.patch(`${kind} ${name} --subresource status`, { status: { conditions: [{ ...condition("Ready", status, reason, html), observedGeneration: 1 }] } });
  };
  await visit(page, "charts");
  await card(page, "No charts yet").waitFor();
  await create("HelmChartProxy", "shop", { clusterSelector: { matchLabels: { shop: "yes" } } }, "False", "WaveStopped");
  await create("HelmReleaseProxy", "a", { clusterRef: { name: "formed" } }, "True", "HelmReleaseDeployed");
  await create("HelmReleaseProxy", "b", { clusterRef: { name: "plain" } }, "False", "HelmInstallOrUpgradeFailed");
  await page.getByText("HelmInstallOrUpgradeFailed").waitFor();
  assert.match(await card(page, "default/shop").innerText(), /WaveStopped.*<img.*plain.*2\.0\.0.*Failed.*formed.*Deployed/s);
  await inspect();
});

test("a built-in class creates a cluster, whose settings show their sources and held waves", async () => {
  await m.slipway("down");
  await m.up(); // with the controllers again
  await m.kubectl("create namespace fleet");
  await visit(page, "create?class=/slipway-memory-v2");
  await page.getByRole("option", { name: "slipway-memory-v2 (built in)", selected: true }).waitFor({ state: "attached" });
  assert.equal(await page.getByRole("option", { name: "(built in)" }).count(), 3);
  await page.getByLabel("Name", { exact: true }).fill("canary");
  await page.getByLabel("Namespace").fill("fleet");
  await plan(page);
  assert.match(await card(page, "Steps").innerText(), /creates 2 machines/);
  await inspect();
  await apply();
  await state("Ready");
  await m.slipway("create cluster later -n fleet --class slipway-memory-v2 --wait");

  const apiVersion = "config.slipway.dev/v1alpha1";
  const settings = (name: string, spec: object) =>
    m.apply(JSON.stringify({ apiVersion, kind: "ClusterSettings", metadata: { namespace: "fleet", name }, spec }));
  const row = (text: RegExp) => card(page, "Settings").getByRole("listitem").filter({ hasText: text }).waitFor();
  await m.kubectl("label cluster canary -n fleet canary=yes");
  const rollout = { changeFirst: "canary=yes", minHealthySeconds: 3600 };
  await settings("all", { clusterSelector: {}, updateStrategy: "InPlaceIfPossible", volumes: { allowOutage: true }, rollout });
  await row(/updateStrategy: InPlaceIfPossible.*ClusterSettings\/all/);
  await settings("own", { clusterName: "canary", priority: 1, safeDefaults: true, volumes: { allowOutage: false } });
  await row(/allowOutage: false overridden.*ClusterSettings\/own/);
  await row(/safeDefaults: false too late/);
  await m.kubectl("delete clustersettings own -n fleet");
  await row(/allowOutage: true.*ClusterSettings\/all/);
  await inspect();
  await visit(page, "cluster/fleet/later");
  await row(/updateStrategy: \w+ pending/);
  await card(page, "Settings").getByText("has not reached all its clusters").getByRole("link", { name: "ClusterSettings/all" }).click();
  await card(page, "fleet/all").getByRole("link", { name: "canary" }).waitFor();
  await inspect();
});
