// SPDX-License-Identifier: Apache-2.0

import { type ChildProcess, execFile, spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";

export const root = resolve(import.meta.dirname, "../..");
const program = join(root, "bin/slipway");
const binaries = process.env.SLIPWAY_TEST_BINARIES ?? "";

/** Management is a management cluster of slipway up in a temporary folder. */
export class Management {
  readonly home = mkdtempSync(join(tmpdir(), "slipway-page-"));
  private readonly env = { ...process.env, SLIPWAY_HOME: this.home, KUBECONFIG: join(this.home, "kubeconfig"), KUBECACHEDIR: join(this.home, "kubectl") };
  private readonly pages: ChildProcess[] = [];

  constructor() {
    if (!binaries) throw new Error("set SLIPWAY_TEST_BINARIES to the output of: slipway image binaries");
    for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => this.remove().finally(() => process.exit(1)));
  }

  private async run(file: string, words: string[], input = "") {
    const running = promisify(execFile)(file, words, { env: this.env, cwd: root, maxBuffer: 1 << 26 });
    running.child.stdin?.on("error", () => {}).end(input); // the exit code reports a program that has ended
    return (await running).stdout;
  }

  /** Commands are split at blanks; further words are not. */
  slipway = (command: string, ...words: string[]) => this.run(program, [...command.split(" "), ...words]);
  kubectl = (command: string, ...words: string[]) => this.run(join(binaries, "kubectl"), [...command.split(" "), ...words]);
  apply = (text: string) => this.run(join(binaries, "kubectl"), ["apply", "--server-side", "-f", "-"], text);
  patch = (object: string, change: object) => this.kubectl(`patch ${object} --type merge -p`, JSON.stringify(change));
  up = (...flags: string[]) => this.slipway("up --detach --disable docker --binaries", binaries, ...flags);

  /** ui starts slipway ui, and returns its first link. */
  async ui(...flags: string[]) {
    const child = spawn(program, ["ui", "--no-browser", ...flags], { env: this.env });
    this.pages.push(child);
    const link = await new Promise<string>((done, fail) => {
      createInterface(child.stdout).once("line", done);
      child.once("exit", () => fail(new Error(`slipway ui has ended: ${child.stderr.read()}`)));
    });
    return { link, child };
  }

  async remove() {
    for (const child of this.pages) child.kill("SIGKILL");
    await this.slipway("down");
    rmSync(this.home, { recursive: true, force: true });
  }
}
