// Makes code of the schemas of compose files, so that a command need not load a compiler to check one. Runs after the build, on dist/.
import { mkdirSync, writeFileSync } from "node:fs"
import standalone from "ajv/dist/standalone/index.js"

const folder = new URL("../dist/compose/schema/", import.meta.url)
const { compiledName, formats, schemaOf } = await import(new URL("validators.js", folder))
const { compileWithAjv } = await import(new URL("compile.js", folder))

mkdirSync(new URL("compiled/", folder), { recursive: true })
for (const format of formats) {
  const { ajv, validate } = compileWithAjv(schemaOf(format), { code: { source: true } })
  writeFileSync(new URL(compiledName(format), folder), standalone.default(ajv, validate))
}
