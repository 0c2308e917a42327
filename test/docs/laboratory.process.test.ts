import { execFile, spawnSync } from "node:child_process"
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { hang_ms } from "../support/eventually.ts"
import { reservePorts } from "../support/ports.ts"
import { main } from "../support/processes.ts"
import { hasRequirement } from "../support/requirement.ts"

const guide = readFileSync("docs/guides/laboratory.md", "utf8")
const blocks = (language: string): ReadonlyArray<string> =>
  [...guide.matchAll(/^```(\w+)\n(.*?)^```/gms)].flatMap(([, name, text = ""]) => (name === language ? text : []))

const hasTools = ["sqlite3", "curl"].every((tool) => hasRequirement(tool, spawnSync(tool, ["--version"]).status === 0))

/** The guide's output as a pattern. A line of three dots stands for any lines. */
function patternOf(shown: string): RegExp {
  const literal = (line: string): string => line.replace(/[.*+?^${}()|[\]\\]/g, "\\$&").replace(/ +/g, " +")
  const lines = shown.split("\n").slice(0, -1)
  return new RegExp(`^${lines.map((line) => (line === "..." ? "(?:.*\\n)*" : `${literal(line)}\\n`)).join("")}$`)
}

/** Either of the other managers may win an election. */
const withAnyWinner = (text: string): string => text.replace(/^(manager[23]) (Leader|Reachable)$/gm, "$1 is up")

it.skipIf(!hasTools)(
  "docs/guides/laboratory.md shows what its commands print",
  async () => {
    const home = mkdtempSync(join(tmpdir(), "drydock-lab-"))
    const folder = join(home, "lab")
    mkdirSync(folder)
    writeFileSync(join(home, "drydock"), `#!/bin/sh\nexec "${process.execPath}" "${main}" "$@"\n`, { mode: 0o755 })
    // On a busy host, a shorter timeout could replace the leader before the guide does.
    const env = { HOME: home, PATH: `${home}:${process.env.PATH}`, DRYDOCK_ELECTION_TIMEOUT: "5s" }
    let variables = ""
    const run = (command: string): Promise<string> =>
      new Promise((resolve) => {
        execFile("sh", ["-c", `exec 2>&1\n${variables}${command}`], { cwd: folder, env }, (_, output) =>
          resolve(output),
        )
      })
    onTestFinished(async () => {
      await run("drydock down")
      rmSync(home, { recursive: true })
    })

    /** What the guide shows, and what this run has in its place. */
    const actual = new Map([
      ["/home/ada", home],
      ["8080", String(await reservePorts())],
    ])
    const here = (text: string): string =>
      text.replace(/\/home\/ada|\b(8080|410\d|127\.31\.249\.\d)\b/g, (shown) => actual.get(shown) ?? shown)
    writeFileSync(join(folder, "compose.yaml"), here(blocks("yaml")[0] ?? ""))

    const terms: Array<number> = []
    for (const step of blocks("console").flatMap((block) => block.split(/^(?=\$ )/m))) {
      const [, command = "", shown = ""] = /^\$ (.*?)\n(.*)/s.exec(step) ?? []
      if (/^(export )?\w+=/.test(command)) variables += `${command}\n`
      else if (command.startsWith("sqlite3")) {
        const term = async (): Promise<number> => Number(await run(command))
        // A split vote takes another term, so only the order is certain.
        if (shown !== "1\n") await expect.poll(term, { timeout: hang_ms }).toBeGreaterThan(terms[0] ?? Number.NaN)
        terms.push(await term())
      } else if (/^(drydock node (ls|ps)|curl)/.test(command)) {
        const output = async (): Promise<string> => withAnyWinner(await run(here(command)))
        await expect.poll(output, { timeout: hang_ms }).toMatch(patternOf(withAnyWinner(here(shown))))
      } else {
        const printed = await run(here(command))
        for (const [, name, pid = "", address = ""] of shown.matchAll(/^(\w+) +\w+ +(\d+) +(\S+)/gm)) {
          const row = new RegExp(`^${name} +\\w+ +(\\d+) +(\\S+)`, "m").exec(printed) ?? expect.fail(printed)
          actual.set(pid, row[1] ?? "").set(address, row[2] ?? "")
        }
        expect(printed, command).toMatch(patternOf(here(shown)))
      }
    }
    expect(terms).toHaveLength(3)
  },
  300_000,
)
