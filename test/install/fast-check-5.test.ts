import { cpSync, mkdirSync, readFileSync, symlinkSync } from "node:fs"
import { dirname, join } from "node:path"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { runProgram, succeeded } from "../support/processes.ts"
import { EmptyProject } from "./project.ts"
import { lacksTestbed, released, root, testbed } from "./testbed.ts"

describe.skipIf(lacksTestbed())("the packed package with fast-check 5, on Node 24", () => {
  const bin = "/opt/node24/bin"
  const project = new EmptyProject(bin)
  const env = {
    ...process.env,
    PATH: `${bin}:${process.env.PATH}`,
    DRYDOCK_RECORDINGS: "off",
    NO_COLOR: "1",
    NODE_OPTIONS: "--experimental-vm-modules",
  }
  const run = (command: string, ...args: Array<string>) => runProgram(command, args, { cwd: project.folder, env })
  const node = join(bin, "node")

  beforeAll(async () => {
    const example = join(root, "examples/testing")
    const { devDependencies } = JSON.parse(readFileSync(join(example, "package.json"), "utf8"))
    // With fast-check there first, npm checks Drydock's peer range.
    cpSync(join(testbed, "fast-check5/node_modules"), join(project.folder, "node_modules"), { recursive: true })
    project.write("package.json", JSON.stringify({ dependencies: { "fast-check": "5.0.1" } }))
    await project.run(`npm install --offline --strict-peer-deps ${released(".tgz")}`)
    cpSync(example, project.folder, { recursive: true })
    for (const name of Object.keys(devDependencies).filter((name) => name !== "fast-check")) {
      mkdirSync(dirname(join(project.folder, "node_modules", name)), { recursive: true })
      const from = name.endsWith("dockerode") ? join(testbed, "dockerode") : root
      symlinkSync(join(from, "node_modules", name), join(project.folder, "node_modules", name))
    }
  })
  afterAll(() => project.remove())

  it("compiles the examples, and its types say that a search may return a promise", async () => {
    project.write(
      "promise.ts",
      `import { assertProperty, oneLeaderPerTerm, raftSchedules } from "drydock/chaos"
      import * as fc from "fast-check"
      // @ts-expect-error
      assertProperty(fc, raftSchedules(fc), [oneLeaderPerTerm()]).summary`,
    )
    expect(succeeded(await run(join(root, "node_modules/.bin/tsc")))).toBe("")
  })

  it("finds and shrinks the planted bugs of the examples, in a cluster, a Raft group, a machine and an election", async () => {
    project.write("seed.mjs", 'import * as fc from "fast-check"\nfc.configureGlobal({ seed: 1 })')
    project.write(
      "seeded.config.mjs",
      'import base from "./vitest.config.ts"\nexport default { test: { ...base.test, setupFiles: ["seed.mjs"] } }',
    )
    const files = ["stack", "election-bug", "lock", "own-election", "autoscaler"].map((name) => `./${name}.test.ts`)
    const outcome = await run(join(root, "node_modules/.bin/vitest"), "run", "--config", "seeded.config.mjs", ...files)
    expect(succeeded(outcome)).toMatch(/Test Files +5 passed/)
  }, 900_000)

  const imports = 'import * as chaos from "drydock/chaos"\nimport * as fc from "fast-check"'
  const failing = 'chaos.assertProperty(fc, chaos.raftSchedules(fc), [chaos.always("never", () => false)])'

  it.each([
    ["node:test", 'import test from "node:test"', [node, "--test"]],
    ["vitest", 'import { test } from "vitest"', [join(root, "node_modules/.bin/vitest"), "run"]],
    ["jest", "", [join(testbed, "jest/bin/jest"), "--runTestsByPath"]],
  ])("fails a test of %s that does not await its property", async (name, head, [command = "", ...args]) => {
    const file = `unawaited-${name.replace(":", "-")}.spec.js`
    project.write(file, `${head}\n${imports}\ntest("holds", () => { ${failing} })\n`)
    const { status, stdout, stderr } = await run(command, ...args, file)
    expect([status, stdout + stderr]).toEqual([1, expect.stringMatching(/never: it does not hold.*shrunk to 0 steps/s)])
  })

  it.each([
    ["is asynchronous", "fc.beforeEach(async () => {})"],
    ["reports failures itself", "fc.defaultReporter()"],
  ])("explains a failure if a global plugin %s", async (_, plugin) => {
    project.write("plugin.mjs", `${imports}\nfc.installGlobalPlugin(${plugin})\n${failing}\n`)
    const { status, stderr } = await run(node, "plugin.mjs")
    expect([status, stderr]).toEqual([1, expect.stringContaining("ChaosError: never: it does not hold")])
  })
})
