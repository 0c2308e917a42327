import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join, resolve } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { mustBeBuilt, runProgram, succeeded } from "../support/processes.ts"

const command = ["node", "-e", 'require("http").createServer((_, response) => response.end("hello")).listen(80)']
const stack = JSON.stringify({ services: { api: { image: "node:22", command, ports: ["8080:80"] } } })

const test = `import { Cluster } from "drydock/sim"
  import { expect, it } from "vitest"
  it("answers", () => {
    const cluster = new Cluster({ seed: 1, managers: 1 })
    cluster.deploy({ text: ${JSON.stringify(stack)} }, "shop")
    cluster.converge()
    expect(cluster.fetch("http://localhost:8080/").body).toBe("hello")
  }, 100_000)`

it("a simulated server answers in vitest if the package is linked, as by npm link", async () => {
  mustBeBuilt()
  const folder = mkdtempSync(join(tmpdir(), "drydock-linked-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  mkdirSync(join(folder, "node_modules"))
  symlinkSync(resolve("."), join(folder, "node_modules/drydock"))
  symlinkSync(resolve("node_modules/vitest"), join(folder, "node_modules/vitest"))
  writeFileSync(join(folder, "linked.test.mjs"), test)

  const outcome = await runProgram(process.execPath, [resolve("node_modules/vitest/vitest.mjs"), "run"], {
    cwd: folder,
    env: { ...process.env, NO_COLOR: "1" },
  })
  expect(succeeded(outcome)).toMatch(/Tests +1 passed/)
}, 120_000)
