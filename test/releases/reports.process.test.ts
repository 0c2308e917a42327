import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs"
import { fileURLToPath } from "node:url"
import { beforeAll, expect, it } from "vitest"
import { drydockVersion } from "../../core/version.ts"
import { main, mustBeBuilt } from "../support/processes.ts"
import { missing, type Names } from "./offered.ts"
import { reportFields } from "./reports.ts"

const folder = fileURLToPath(new URL(".", import.meta.url))
const fileOf = (version: string): string => `${folder}${version}/reports.json`
const releases = readdirSync(folder).filter((name) => existsSync(fileOf(name)))

let today: Names = {}
beforeAll(async () => {
  mustBeBuilt()
  today = await reportFields(main)
  // A release is recorded when it is made: see README.md in this folder.
  if (!process.env.DRYDOCK_RECORD_RELEASE) return
  mkdirSync(`${folder}${drydockVersion}`, { recursive: true })
  writeFileSync(fileOf(drydockVersion), `${JSON.stringify(today, undefined, 2)}\n`)
})

it.each(releases)("every field of the JSON reports of %s is there today, with the same type", (version) => {
  expect(missing(JSON.parse(readFileSync(fileOf(version), "utf8")), today)).toEqual([])
})
