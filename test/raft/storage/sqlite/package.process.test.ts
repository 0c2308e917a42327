import { spawnSync } from "node:child_process"
import { mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { reservePorts } from "../../../support/ports.ts"

const root = fileURLToPath(new URL("../../../..", import.meta.url))
const project = mkdtempSync(join(tmpdir(), "raft-package-"))
const modules = join(project, "node_modules")

/** Runs a command in the project and returns what it prints, which must be all that it prints. */
function run(command: string, ...args: ReadonlyArray<string>): string {
  const { status, stdout, stderr } = spawnSync(command, args, { cwd: project, encoding: "utf8" })
  expect({ status, stderr, stdout }).toMatchObject({ status: 0 })
  return stdout
}

/** An empty project with the packed package, installed without a network and without anything from earlier installations. */
beforeAll(() => {
  run("npm", "pack", "--silent", "--prefix", root, "-w", "raft", "--pack-destination", project)
  const [archive = ""] = readdirSync(project)
  writeFileSync(join(project, "package.json"), JSON.stringify({ type: "module" }))
  run("npm", "install", "--offline", "--cache", join(project, "cache"), "--omit=optional", "--no-audit", `./${archive}`)
}, 120_000)

afterAll(() => rmSync(project, { recursive: true }))

describe("the package @drydock/raft, installed alone", () => {
  it("brings no other package along, and has what the main package exports under drydock/raft", () => {
    expect(readdirSync(modules).filter((name) => !name.startsWith("."))).toEqual(["@drydock"])
    expect(readdirSync(join(modules, "@drydock"))).toEqual(["raft"])
    const exportsOf = (folder: string): ReadonlyArray<readonly [string, { readonly types: string }]> =>
      Object.entries(JSON.parse(readFileSync(join(folder, "package.json"), "utf8")).exports)
    const own = exportsOf(join(modules, "@drydock/raft")).map(([name, { types }]) => [
      name === "./package.json" ? name : name.replace(".", "./raft"),
      types?.replace("./dist", "./dist/raft"),
    ])
    const main = exportsOf(root).map(([name, { types }]) => [name, types])
    expect(main).toEqual(expect.arrayContaining(own))
  })

  it("has types that are complete by themselves", () => {
    writeFileSync(
      join(project, "main.ts"),
      `import { MemoryLogStorage, Raft } from "@drydock/raft"
       import { decodeMessage } from "@drydock/raft/codec"
       import { SqliteLogStorage } from "@drydock/raft/sqlite"
       import { playScript } from "@drydock/raft/testing"
       const restored = new MemoryLogStorage().load()
       const raft: Raft = new Raft({ id: 1, voters: [1], random: () => 0, now: 0, restored })
       export const all = [raft, decodeMessage, SqliteLogStorage, playScript]`,
    )
    const compilerOptions = { target: "es2023", lib: ["es2023"], module: "nodenext", types: [], skipLibCheck: false }
    const strict = { strict: true, exactOptionalPropertyTypes: true, noUncheckedIndexedAccess: true }
    writeFileSync(
      join(project, "tsconfig.json"),
      JSON.stringify({ compilerOptions: { ...compilerOptions, ...strict }, files: ["main.ts"] }),
    )
    run(process.execPath, join(root, "node_modules/typescript/bin/tsc"), "-p", ".")
  })

  it("works without its optional packages, all but the storage in SQLite and serve", () => {
    writeFileSync(
      join(project, "alone.js"),
      `import { MemoryLogStorage, Raft } from "@drydock/raft"
       import "@drydock/raft/codec"
       import "@drydock/raft/testing"
       const storage = new MemoryLogStorage()
       const raft = new Raft({ id: 1, voters: [1], random: Math.random, now: 0, restored: storage.load() })
       for (let outputs = raft.step(0, { type: "wake" }); outputs.length > 0; ) {
         const save = outputs.find(({ type }) => type === "save")
         if (save) storage.save(save)
         outputs = save ? raft.step(0, { type: "saved", ticket: save.ticket }) : []
       }
       console.log(raft.status().role)`,
    )
    expect(run(process.execPath, "alone.js")).toBe("leader\n")
  })

  it("runs its example: three processes keep a map through the death of their leader", async () => {
    for (const name of ["better-sqlite3", "ws"]) symlinkSync(join(root, "node_modules", name), join(modules, name))
    const port = await reservePorts()
    const output = run(process.execPath, join(modules, "@drydock/raft/dist/examples/kv/main.js"), String(port))
    expect(output.match(/reads \w+/g)).toEqual([..."bbbbbggg"].map((c) => `reads ${c === "b" ? "blue" : "green"}`))
  })
})
