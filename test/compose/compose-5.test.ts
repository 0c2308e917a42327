// The expected values are those of docker compose 5.5.1.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { createsHostPath } from "../../compose/engine/mounts.ts"
import { drydock } from "../cli/helper.ts"

async function config(files: Record<string, string>) {
  const cwd = mkdtempSync(join(tmpdir(), "compose-5-"))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text)
  return drydock(
    ["compose", "-p", "shop", "config", "--format", "json"],
    {},
    { cwd, env: { DOCKER_CONFIG: "/nonexistent" } },
  )
}

it.each([
  ["x-p: &p {ports: !reset []}\nservices: {db: {<<: *p}}", []],
  ["x-p: &p {ports: !reset []}\nservices: {db: *p}", []],
  ["x-p: &p !reset []\nservices: {db: {ports: *p}}", []],
  ["x-p: &p {ports: !reset []}\nservices: {db: {<<: *p, ports: ['3:3']}}", [3]],
  ["x-p: &p {ports: ['3:3']}\nservices: {db: {<<: *p, ports: !reset []}}", [3]],
  ["x-p: &p {ports: !override ['3:3']}\nservices: {db: {<<: *p}}", [3]],
])("the override file %j leaves the ports %j", async (override, targets) => {
  const { stdout } = await config({
    "compose.yaml": "services: {db: {image: a, ports: ['1:1']}}",
    "compose.override.yaml": override,
  })
  const { ports = [] } = JSON.parse(stdout).services.db
  expect(ports.map(({ target }: { target: number }) => target)).toEqual(targets)
})

it("a service inherits from an included service that the file overrides", async () => {
  const { stdout } = await config({
    "base.yaml": "services: {app: {image: 'a:1', environment: {MODE: production}}}",
    "compose.yaml": "include: [base.yaml]\nservices: {app: {image: 'a:2'}, worker: {extends: app}}",
  })
  expect(JSON.parse(stdout).services.worker).toMatchObject({ image: "a:2", environment: { MODE: "production" } })
})

it("a mount with a bind key creates its source, unless it says otherwise", () => {
  const mounts = [{}, { bind: {} }, { bind: { propagation: "rshared" } }, { bind: { create_host_path: false } }]
  expect(mounts.map(createsHostPath)).toEqual([false, true, true, false])
})

const chainOf = (length: number, times: number) => ({
  "compose.yaml": "include: [f0.yaml]",
  ...Object.fromEntries(
    Array.from({ length }, (_, i) => [`f${i}.yaml`, `include: [${Array(times).fill(`f${i + 1}.yaml`)}]`]),
  ),
  [`f${length}.yaml`]: "services: {web: {image: a}}",
})

const doubling = Array.from({ length: 40 }, (_, i) => `V${i + 1}=$V${i}$V${i}`).join("\n")

it.each([
  ["includes that double", chainOf(30, 2), "the includes read files more than 5000 times"],
  ["a long chain of includes", chainOf(60, 1), "more than 50 files include one another"],
  ["variables that double", { ...chainOf(0, 1), ".env": `V0=x\n${doubling}` }, "the value of V21 is longer than 1 MiB"],
])("refuses %s", async (_, files, message) => {
  const { exitCode, stdout, stderr } = await config(files)
  expect([exitCode, stdout + stderr]).toEqual([1, expect.stringContaining(message)])
})
