// The expected values are those of docker compose 5.5.1.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as Result from "effect/Result"
import { expect, it, onTestFinished } from "vitest"
import { hashesOf, networkHashesOf, networkHashOf } from "../../client/compose/open.ts"
import { createsHostPath, mountsOf } from "../../compose/engine/mounts.ts"
import { loadProject } from "../../compose/index.ts"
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

function loaded(file: object) {
  const files = [{ path: "compose.yaml", text: JSON.stringify(file) }]
  const readFile = () => Result.fail("no such file or directory")
  const input = {
    files,
    paths: ["/shop/compose.yaml"],
    directory: "/shop",
    env: {},
    readFile,
    name: "shop",
    profiles: [],
  }
  return Result.getOrThrow(loadProject(input)).project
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
  const binds = [
    undefined,
    {},
    { propagation: "rshared" },
    { create_host_path: false },
    { create_host_path: false, selinux: "z" },
  ]
  const volumes = binds.map((bind, i) => ({ type: "bind", source: "/srv", target: `/${i}`, bind }))
  const project = loaded({ services: { web: { image: "a", volumes } } })
  const web = project.services.get("web") ?? {}
  expect(web.volumes?.map(createsHostPath)).toEqual([false, true, true, false, false])
  expect(mountsOf(project, web)).toMatchObject({
    Mounts: [3, 4].map((i) => ({ Target: `/${i}`, BindOptions: { CreateMountpoint: false } })),
  })
})

it("a container or network that docker compose 2.40 has created is up to date, as one of version 5 is", () => {
  const web = { image: "a", volumes: ["C:\\a:/a"] }
  const { services, networks } = loaded({ services: { web }, networks: { default: { ipam: { options: { a: "b" } } } } })
  expect(hashesOf(services.get("web") ?? {})).toEqual([
    "f7445b55a654f3aedb2fedd4fa721220d0f143043cc0cbd02234d4dd0409063f",
    "c85348d248b3e7255ca87725a07458f0b09b40ed25cfeaf224c79bd321bba4f5",
  ])
  const [current, former] = networkHashesOf(networks.get("default") ?? {})
  expect([current === former, former]).toEqual([false, networkHashOf({ name: "shop_default" })])
})

it("an unquoted date becomes text in a label, with a warning, and is refused elsewhere, with a hint", async () => {
  const label = await config({ "compose.yaml": "services: {a: {image: a, labels: {since: 2024-03-05}}}" })
  expect(JSON.parse(label.stdout).services.a.labels).toEqual({ since: "2024-03-05 00:00:00 +0000 UTC" })
  expect(label.stderr).toContain("put it in quotes")
  const { exitCode, stdout, stderr } = await config({
    "compose.yaml": "services: {a: {image: a, hostname: 2024-03-05}}",
  })
  expect([exitCode, stdout + stderr]).toEqual([1, expect.stringContaining("put it in quotes")])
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
  ["variables that double", { ...chainOf(0, 1), ".env": `V0=x\n${doubling}` }, "expand to more than 16 MiB"],
  [
    "a long variable that a file repeats",
    {
      ".env": `V=${"x".repeat(500_000)}`,
      "compose.yaml": `services: {a: {image: a, labels: {a: "${"$V ".repeat(5000)}"}}}`,
    },
    "expand to more than 16 MiB",
  ],
])("refuses %s", async (_, files, message) => {
  const { exitCode, stdout, stderr } = await config(files)
  expect([exitCode, stdout + stderr]).toEqual([1, expect.stringContaining(message)])
})
