import { fileURLToPath } from "node:url"
import { defineConfig } from "vite"
import { pageLicences } from "../tools/package/licences.mjs"
import { compressed } from "./platform/compressed.ts"
import { replacements } from "./platform/replacements.ts"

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
  plugins: [replacements(), compressed(folder), licences.collect, licences.emit],
  worker: { format: "es", plugins: () => [replacements(), licences.collect], rolldownOptions: { treeshake } },
  oxc: { jsx: { runtime: "automatic", importSource: "preact" } },
  build: {
    outDir: folder,
    emptyOutDir: true,
    target: "es2023",
    chunkSizeWarningLimit: 2_000,
    rolldownOptions: { treeshake },
  },
  server: { host: "127.0.0.1" },
  preview: { host: "127.0.0.1" },
})
