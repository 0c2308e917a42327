import { execFileSync } from "node:child_process"
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { describe, expect, it, onTestFinished } from "vitest"
import { main } from "../../testbed/node-process.ts"
import { hasRequirement } from "../support/requirement.ts"

/** Prints the URL of each script that the process has loaded, as its last line. */
const listScripts = `data:text/javascript,
  import { Session } from "node:inspector";
  process.on("exit", () => {
    const [session, urls] = [new Session(), []];
    session.connect();
    session.on("Debugger.scriptParsed", ({ params }) => urls.push(params.url));
    session.post("Debugger.enable");
    console.log(JSON.stringify(urls));
  })`

function scriptsOf(node: string, command: string): ReadonlyArray<string> {
  const args = ["--import", listScripts, main, ...command.split(" "), "--help"]
  return JSON.parse(execFileSync(node, args, { encoding: "utf8", env: {} }).trim().split("\n").at(-1) ?? "")
}

it.each([
  ["service ls", 30],
  ["stack deploy", 50],
  ["deploy", 70],
])("drydock %s loads fewer than %d files", (command, files_max) => {
  const files = scriptsOf(process.execPath, command).filter((url) => url.includes("/dist/bundle/"))
  expect(files.length).toBeGreaterThan(0)
  expect(files.length).toBeLessThan(files_max)
})

const newerNode = process.version.startsWith("v20.") ? "/opt/node24/bin/node" : process.execPath

describe.skipIf(!hasRequirement("Node 22 or later", existsSync(newerNode)))("on a newer Node, the command", () => {
  it("does not load fetch along with node:http", () => {
    const scripts = scriptsOf(newerNode, "service ls")
    expect(scripts).toContain("node:http")
    expect(scripts.filter((url) => url.includes("undici"))).toEqual([])
  })

  it.skipIf(process.platform === "win32")("caches its code, and still works if the cache is damaged", () => {
    const HOME = mkdtempSync(join(tmpdir(), "drydock-home-"))
    onTestFinished(() => rmSync(HOME, { recursive: true }))
    const help = () => execFileSync(newerNode, [main, "deploy", "--help"], { encoding: "utf8", env: { HOME } })
    const first = help()

    const cached = readdirSync(HOME, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
    expect(cached.length).toBeGreaterThan(0)
    for (const { parentPath, name } of cached) writeFileSync(join(parentPath, name), "damaged".repeat(100))
    expect(help()).toBe(first)
  })
})
