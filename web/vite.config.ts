// SPDX-License-Identifier: Apache-2.0

import { defineConfig } from "vite";

export default defineConfig({
  build: {
    outDir: "../internal/webui/assets",
    emptyOutDir: true,
    modulePreload: false,
    // hack/dist reads this file.
    license: { fileName: "licenses.json" },
    // The files are committed, and the server forbids caching, so their names need no hash.
    rolldownOptions: { output: { entryFileNames: "page.js", assetFileNames: "page[extname]" } },
  },
});
