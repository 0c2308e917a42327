import { _, Ajv2020 } from "ajv/dist/2020.js"
import standalone from "ajv/dist/standalone/index.js"
import type { Plugin } from "vite"
import { settingsSchema } from "../../rehearsal/file/schema.ts"

/**
 * Ajv compiles with `new Function`, which a strict content policy forbids. The page needs it for one schema, that of rehearsal files. So the build
 * compiles this, and puts a class in Ajv's place that hands it out.
 */
export const compiledAjv = (): Plugin => ({
  name: "drydock-compiled-ajv",
  enforce: "pre",
  load: { filter: { id: /\/ajv\/dist\/2020\.js$/ }, handler: standIn },
})

function standIn(): string {
  const names = JSON.stringify(settingsSchema).matchAll(/"format":"([^"]+)"/g)
  const formats = Object.fromEntries(Array.from(names, ([, name]) => [name, () => true]))
  const ajv = new Ajv2020({
    allErrors: true,
    verbose: true,
    strict: false,
    formats,
    code: { source: true, formats: _`formats` },
  })
  return `exports.Ajv2020 = class {
    formats = {}
    constructor({ formats = {} }) {
      for (const name in formats) this.addFormat(name, formats[name])
    }
    addFormat(name, format) {
      this.formats[name] = format instanceof RegExp ? (text) => format.test(text) : format
    }
    compile() {
      const formats = this.formats, module = {};
      ${standalone(ajv, ajv.compile(settingsSchema))};
      return module.exports
    }
  }`
}
