import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs"
import { fileURLToPath } from "node:url"
import { describe, expect, it } from "vitest"
import { drydockVersion } from "../../core/version.ts"
import { missing, type Offered, offered } from "./offered.ts"

const folder = fileURLToPath(new URL(".", import.meta.url))
const fileOf = (version: string): string => `${folder}${version}/offered.json`
const releases = readdirSync(folder).filter((name) => existsSync(fileOf(name)))
const today = await offered()

// A release is recorded when it is made: see README.md in this folder.
if (process.env.DRYDOCK_RECORD_RELEASE) {
  mkdirSync(`${folder}${drydockVersion}`, { recursive: true })
  writeFileSync(fileOf(drydockVersion), `${JSON.stringify(today, undefined, 1)}\n`)
}

describe.each(releases)("what %s offered is there today:", (version) => {
  const then: Offered = JSON.parse(readFileSync(fileOf(version), "utf8"))

  it("every export of the libraries, with its members", () => {
    expect(missing(then.library, today.library)).toEqual([])
  })

  it("every command, with its options", () => {
    expect(missing(then.commands, today.commands)).toEqual([])
  })

  it("every route of the API", () => {
    expect(then.routes.filter((route) => !today.routes.includes(route))).toEqual([])
  })
})
