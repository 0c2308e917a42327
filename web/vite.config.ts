import { fileURLToPath } from "node:url"
import { defineConfig } from "vite"
import { pageLicences } from "../tools/package/licences.mjs"
import { compiledAjv } from "./platform/compiled-ajv.ts"
import { compressed } from "./platform/compressed.ts"
import { firstChunks } from "./platform/first-chunks.ts"
import { replacements } from "./platform/replacements.ts"
import { serviceWorker } from "./platform/service-worker.ts"

const folder = fileURLToPath(new URL("../dist/web", import.meta.url))

/** What is imported for what it does, and not for what it gives. All else is left out where nobody uses it. */
const treeshake = {
  moduleSideEffects: (id: string) =>
    /\.css|\/web\/(page\/main|platform\/(globals|buffer)|simulation\/worker)\./.test(id),
}

const licences = pageLicences()

export default defineConfig({
  root: fileURLToPath(new URL(".", import.meta.url)),
  base: "./",
  plugins: [replacements(), serviceWorker(folder), compressed(folder), licences.collect, licences.emit],
  worker: {
    format: "es",
    plugins: () => [replacements(), compiledAjv(), licences.collect],
    rolldownOptions: { treeshake, output: { codeSplitting: { groups: firstChunks } } },
  },
  resolve: { alias: { path: "pathe", "@exodus/bytes/encoding-lite.js": "@exodus/bytes/encoding-browser.js" } },
  // What `docker version` says of its client.
  define: { "process.version": '"none"', "process.platform": '"browser"', "process.arch": '"js"' },
  oxc: { jsx: { runtime: "automatic", importSource: "preact" } },
  build: {
    outDir: folder,
    emptyOutDir: true,
    reportCompressedSize: false,
    target: "es2023",
    // The first that have light-dark(). Its substitute would not follow a theme that is switched.
    cssTarget: ["chrome123", "firefox120", "safari17.5"],
    // A strict content policy allows no data: addresses.
    assetsInlineLimit: 0,
    chunkSizeWarningLimit: 2_000,
    rolldownOptions: { treeshake },
  },
  server: { host: "127.0.0.1" },
  preview: { host: "127.0.0.1" },
})
