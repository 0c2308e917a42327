import { readdirSync, readFileSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { brotliCompressSync, constants } from "node:zlib"
import type { Plugin } from "vite"
import { serveFile } from "../../cli/page/files.ts"

/** Writes a compressed copy beside each file of the built page, and serves those. */
export const compressed = (folder: string): Plugin => ({
  name: "drydock-compressed",
  writeBundle() {
    for (const name of readdirSync(folder, { recursive: true, encoding: "utf8" })) {
      if (!/\.(js|css|html|svg)$/.test(name)) continue
      const content = readFileSync(join(folder, name))
      const options = {
        params: { [constants.BROTLI_PARAM_LGWIN]: 22, [constants.BROTLI_PARAM_SIZE_HINT]: content.length },
      }
      writeFileSync(join(folder, `${name}.br`), brotliCompressSync(content, options))
    }
  },
  configurePreviewServer({ middlewares }) {
    middlewares.use((request, response, next) => {
      if (!serveFile(folder, request, response)) next()
    })
  },
})
