import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join, resolve } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { readPage } from "../support/manual.ts"
import { mustBeBuilt, runProgram, succeeded } from "../support/processes.ts"

const blocks = (page: string, language = "ts"): ReadonlyArray<string> =>
  [...readPage(page).matchAll(/^```(\w+)\n(.*?)^```/gms)].flatMap(([, name, text = ""]) =>
    name === language ? text : [],
  )

/** The guide's first election, with the two types that the guide adds for TypeScript. */
const lease = (blocks("elections", "js")[0] ?? "")
  .replace("{ assertElection }", "{ assertElection, type ElectionNode, type ElectionSpec }")
  .replace("start({ id })", "start({ id }: ElectionNode)")
  .replace("const election =", "const election: ElectionSpec =")

it("the manual's TypeScript compiles with the settings of tsc --init", async () => {
  mustBeBuilt()
  const folder = mkdtempSync(join(tmpdir(), "drydock-manual-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  mkdirSync(join(folder, "node_modules"))
  symlinkSync(resolve("."), join(folder, "node_modules/drydock"))
  for (const name of ["vitest", "fast-check", "ioredis"])
    symlinkSync(resolve("node_modules", name), join(folder, "node_modules", name))

  const files = {
    "package.json": '{ "type": "module" }',
    // The later tests of this page use the imports of its first.
    "testing.ts": blocks("testing").join("\n"),
    "election.ts": blocks("chaos")[0],
    "stack.ts": blocks("chaos").slice(1).join("\n"),
    "workload.ts": blocks("elections")[0],
    "raft.ts": `export interface Raft { isLeader: boolean; term: number; propose(value: number): Promise<void>; read(): Promise<number[]> }
      export declare function startRaft(node: object): Raft`,
    "lease.ts": lease,
    "lock.ts": blocks("state-machines")[0],
    "lock.test.ts": blocks("state-machines")[1],
    "serve.ts": blocks("state-machines")[2],
    "autoscaler.test.ts": blocks("testing-tools")[0],
    // The real one needs dockerode.
    "autoscaler.ts": "export declare function autoscale(options: object): Promise<void>",
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text ?? expect.unreachable(name))
  const tsc = (...args: Array<string>) => runProgram(resolve("node_modules/.bin/tsc"), args, { cwd: folder })

  succeeded(await tsc("--init"))
  expect((await tsc("--noEmit")).stdout).toBe("")
})
