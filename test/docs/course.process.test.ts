import { type ChildProcess, spawn, spawnSync } from "node:child_process"
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { reservePorts } from "../support/ports.ts"
import { main, mustBeBuilt } from "../support/processes.ts"
import { hasRequirement } from "../support/requirement.ts"
import { parseTranscript, Shell, withoutChance } from "../support/transcript.ts"

const page = fileURLToPath(new URL("../../docs/getting-started/course.md", import.meta.url))
const records = process.env.DRYDOCK_RECORD === "1"
const installed = ["docker buildx version", "curl --version"].every((line) =>
  hasRequirement(`"${line}" to work`, spawnSync(line, { shell: true }).status === 0),
)

/** Ports of the page and those that are used here: the page's may be taken. */
const firstPort = await reservePorts()
const ports = ["8080", "8081", "5000"].map((there, at) => [there, String(firstPort + at)] as const)
const toHere = (text: string): string =>
  ports.reduce(
    (all, [there, here]) => all.replaceAll(new RegExp(`(?<=localhost:|manager1:|-p )${there}`, "g"), here),
    text,
  )
/** Only whole numbers: an ID may have the same digits. */
const withPort = (text: string, from: string, to: string | number): string =>
  text.replaceAll(new RegExp(`\\b${from}\\b`, "g"), String(to))
const toPage = (text: string): string => ports.reduce((all, [there, here]) => withPort(all, here, there), text)

/** How long a step of a build took, and whether it was told of more than once, is chance. */
const withoutTimes = (text: string): string =>
  withoutChance(text)
    .replace(/^(#\d+ .*?)(?: \d+\.\d+s)?(?: done)?$/gm, "$1")
    .replace(/^#\d+ transferring \w+:\n/gm, "")
    .replace(/^(#.*\n)\1+/gm, "$1")

/** The output with the lines left out that the page has as "...". Unchanged if it does not match the page. */
function abridged(seen: string, shown: string): string {
  if (!/^\.\.\.$/m.test(shown)) return seen
  const escaped = (text: string) => text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")
  // IDs are numbered as they appear, and some appear only in the lines that are left out.
  const comparable = (text: string) => `${withoutTimes(text).trimEnd()}\n`.replace(/\bid\d+/g, "id")
  const parts = comparable(shown).split(/^\.\.\.\n/m)
  return new RegExp(`^${parts.map(escaped).join("(?:.*\\n)+")}$`).test(comparable(seen)) ? shown : seen
}

/** The page in parts: text, and what somebody types with what he sees, which is indented. */
const block = /(?:^ {4}.*\n(?:\n+(?= {4}))?)+/gm

describe.runIf(installed)("the course", () => {
  const folder = mkdtempSync(join(tmpdir(), "drydock-course-"))
  let simulation: ChildProcess
  let shell: Shell
  let machines: ReadonlyArray<string> = []

  beforeAll(async () => {
    mustBeBuilt()
    writeFileSync(join(folder, "drydock"), `#!/bin/sh\nexec "${process.execPath}" "${main}" "$@"\n`)
    chmodSync(join(folder, "drydock"), 0o755)
    simulation = spawn(process.execPath, [main, "sim", "--port", "0", "--no-screen", "--seed", "course"], {
      stdio: ["ignore", "pipe", "inherit"],
    })
    const host = await new Promise<string>((resolve) => {
      let printed = ""
      simulation.stdout?.setEncoding("utf8").on("data", (text: string) => {
        printed += text
        const found = /DOCKER_HOST=(tcp:\S+)\s/.exec(printed)?.[1]
        if (found !== undefined) resolve(found)
      })
    })
    const env = { PATH: `${folder}:${process.env.PATH}`, LANG: "C", TZ: "UTC", HOME: folder, DOCKER_CONFIG: folder }
    shell = new Shell(folder, { ...env, DOCKER_HOST: host })
    machines = [...(await shell.type("drydock machine ls")).matchAll(/tcp:\/\/127\.0\.0\.1:(\d+)/g)].map(
      ([, port = ""]) => port,
    )
  })
  afterAll(() => {
    shell?.close()
    simulation?.kill()
    rmSync(folder, { recursive: true, force: true })
  })

  it("shows what its commands print", async () => {
    const text = readFileSync(page, "utf8")
    const port = (given: string): string => machines[Number(given) - 2375] ?? given
    let recorded = ""
    let end = 0
    for (const found of text.matchAll(block)) {
      const exchanges = parseTranscript(found[0].replace(/^ {4}/gm, "").trimEnd())
      recorded += text.slice(end, found.index)
      end = found.index + found[0].length
      if (exchanges.length === 0) recorded += found[0]
      for (const { command, output } of exchanges) {
        const typed = toHere(command).replaceAll(/(?<=127\.0\.0\.1:)(237\d)/g, port)
        let seen = toPage(await shell.type(typed))
        for (const [at, here] of machines.entries()) seen = withPort(seen, here, 2375 + at)
        seen = abridged(seen, output)
        if (!records) expect.soft(`$ ${command}\n${withoutTimes(seen)}`).toBe(`$ ${command}\n${withoutTimes(output)}`)
        const lines = `$ ${command.replaceAll("\n", "\n> ")}\n${seen}`.trimEnd().split("\n")
        recorded += lines.map((line) => (line === "" ? "\n" : `    ${line}\n`)).join("")
      }
    }
    if (records) writeFileSync(page, recorded + text.slice(end))
  })
})
