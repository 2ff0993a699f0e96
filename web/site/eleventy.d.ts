// SPDX-License-Identifier: Apache-2.0

// Eleventy 3 has no types. These cover the part that build.ts uses.
declare module "@11ty/eleventy" {
  export interface Config {
    addTemplate(path: string, content: unknown, data?: object): void;
    setLibrary(format: string, library: object): void;
  }
  export default class Eleventy {
    constructor(input: string, output: string, options: { quietMode: boolean; configPath: false; config(config: Config): void });
    write(): Promise<unknown>;
  }
}
