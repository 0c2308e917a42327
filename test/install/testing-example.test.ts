import { cpSync, mkdirSync, readFileSync, symlinkSync } from "node:fs"
import { dirname, join } from "node:path"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { runProgram, succeeded } from "../support/processes.ts"
import { EmptyProject } from "./project.ts"
import { lacksTestbed, released, root, testbed } from "./testbed.ts"

describe.skipIf(lacksTestbed())("examples/testing, with the packed package", () => {
  const project = new EmptyProject()
  const example = join(root, "examples/testing")
  const env = { ...process.env, DRYDOCK_RECORDINGS: join(project.home, "recordings"), NO_COLOR: "1" }
  const run = (command: string, args: ReadonlyArray<string>, more = {}) =>
    runProgram(command, args, { cwd: project.folder, env: { ...env, ...more } })

  beforeAll(async () => {
    await project.run(`npm install ${released(".tgz")}`)
    cpSync(example, project.folder, { recursive: true })
    // The example's other packages are the checkout's and the testbed's, so that the test needs no network.
    for (const name of Object.keys(JSON.parse(readFileSync(join(example, "package.json"), "utf8")).devDependencies)) {
      mkdirSync(dirname(join(project.folder, "node_modules", name)), { recursive: true })
      const from = name.endsWith("dockerode") ? join(testbed, "dockerode") : root
      symlinkSync(join(from, "node_modules", name), join(project.folder, "node_modules", name))
    }
  })
  afterAll(() => project.remove())

  it("compiles with strict TypeScript", async () => {
    expect(succeeded(await run(join(root, "node_modules/.bin/tsc"), []))).toBe("")
  })

  it("passes, and finds each planted bug", async () => {
    // Users get a new seed in each run. Here the seed is that of all other properties, so that a failure repeats.
    cpSync(join(root, "test/support/property-seed.ts"), join(project.folder, "seed.mjs"))
    project.write(
      "seeded.config.mjs",
      'import base from "./vitest.config.ts"\nexport default { test: { ...base.test, setupFiles: ["seed.mjs"] } }',
    )

    const outcome = await run(join(root, "node_modules/.bin/vitest"), ["run", "--config", "seeded.config.mjs"])
    expect(succeeded(outcome)).toMatch(/Test Files +8 passed/)
  }, 900_000)

  const failing = `test("survives", () => {
    const cluster = new Cluster({ seed: 1, managers: 1, workers: 2 })
    cluster.deploy({ path: "stack.yml" }, "shop")
    cluster.converge()
    cluster.exec(cluster.running("shop_web")[0], "echo loads the userland")
    cluster.crash("worker1")
    cluster.converge()
  })`

  const runners: Array<[string, string, Array<string>]> = [
    ["node:test", 'import test from "node:test"', [process.execPath, "--test"]],
    ["vitest", 'import { test } from "vitest"', [join(root, "node_modules/.bin/vitest"), "run"]],
    ["jest", "", [join(testbed, "jest/bin/jest"), "--runTestsByPath"]],
  ]

  it("seeds the named imports of node:crypto in jest", async () => {
    project.write(
      "seeded.spec.js",
      `import { randomUUID } from "node:crypto"
      import crypto from "node:crypto"
      test("is the wrapped function", () => expect(randomUUID).toBe(crypto.randomUUID))`,
    )
    const args = ["--setupFiles", "drydock/sim/async", "--runTestsByPath", "seeded.spec.js"]
    succeeded(await run(join(testbed, "jest/bin/jest"), args, { NODE_OPTIONS: "--experimental-vm-modules" }))
  })

  const rejecting = `test("elects", async () => {
    const start = ({ id, disk }) => {
      setTimeout(async () => {
        if (disk.get("booted")) throw new Error("second boot")
        await disk.set("booted", true)
      }, 1_000)
      return () => ({ leads: id === "n1" })
    }
    await assertElection(fc, { timeout_ms: 60_000, checks: ["recovery"], start }, { seed: 1 })
  }, 100_000)`

  it.each(runners)("shrinks a node's unhandled rejection in %s", async (name, head, [command = "", ...args]) => {
    const file = `rejecting-${name.replace(":", "-")}.spec.js`
    const imports = 'import { assertElection } from "drydock/chaos"\nimport fc from "fast-check"'
    project.write(file, `${head}\n${imports}\n${rejecting}\n`)
    const { stdout, stderr } = await run(command, [...args, file], { NODE_OPTIONS: "--experimental-vm-modules" })
    expect(stdout + stderr).toMatch(/did not catch Error: second boot.*shrunk to 1 step/s)
  })

  it.each(runners)(
    "explains a failure in %s, with a recording that opens",
    async (name, head, [command = "", ...args]) => {
      const file = `failing-${name.replace(":", "-")}.spec.js`
      project.write(file, `${head}\nimport { Cluster } from "drydock/sim"\n${failing}\n`)
      const { status, stdout, stderr } = await run(command, [...args, file], {
        NODE_OPTIONS: "--experimental-vm-modules",
      })
      expect(status).toBe(1)
      expect(stdout + stderr).toMatch(/shop_web: 1 of 2 tasks running.*steps:.*worker1 crashed/s)
      const replay = /npx drydock (watch --replay \S+ --at \d+ms)/.exec(stdout + stderr)?.[1]?.split(" ") ?? []
      const shown = await run(join(project.folder, "node_modules/.bin/drydock"), [...replay, "--once"])
      expect(succeeded(shown)).toContain("down (crashed)")
    },
  )
})
