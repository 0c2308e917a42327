import { existsSync, readdirSync, readFileSync } from "node:fs"
import { expect, it } from "vitest"
import { keptFile } from "./kept-file.ts"

const releases = readdirSync("test/releases")
  .filter((name) => /^\d/.test(name))
  .sort((a, b) => a.localeCompare(b, "en", { numeric: true }))

it("a file that a release lacks is taken from the newest release before it", () => {
  expect(keptFile("0.12.0", "baseline.json")).toBe(keptFile("0.11.0", "baseline.json"))
  expect(() => keptFile("0.12.0", "missing.json")).toThrow("no release up to 0.12.0 has kept missing.json")
})

it.each(releases.slice(releases.indexOf("0.12.0")))(
  "%s keeps no file that it could take from an earlier release",
  (release) => {
    const earlier = releases.slice(0, releases.indexOf(release))
    const isRepeated = (name: string) => {
      const other = earlier.map((one) => `test/releases/${one}/${name}`).findLast((path) => existsSync(path))
      return other !== undefined && readFileSync(other).equals(readFileSync(`test/releases/${release}/${name}`))
    }
    const files = readdirSync(`test/releases/${release}`, { withFileTypes: true }).filter((entry) => entry.isFile())
    expect(files.map(({ name }) => name).filter(isRepeated)).toEqual([])
  },
)
