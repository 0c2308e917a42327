import type { Plugin } from "vitest/config"

/** An export that is still undefined comes from an import cycle, and keeps its getter. */
const epilogue = `
for (const [name, value] of Object.entries(__vite_ssr_exports__))
  if (value !== undefined) Object.defineProperty(__vite_ssr_exports__, name, { value, writable: true })
`

/**
 * Vitest reads each imported name through a getter, at every use, which slows simulations down. This turns a module's
 * exports into plain properties once it has run.
 */
export const plainExports = (): Plugin => ({
  name: "plain-exports",
  enforce: "post",
  transform(code, id) {
    const mayChange = /^export (let|var) /m.test(code)
    return id.endsWith(".ts") && !mayChange ? { code: code + epilogue, map: null } : undefined
  },
})
