import * as Result from "effect/Result"
import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { type ComposeError, configYaml, convertStack, renderErrors } from "../../compose/index.ts"
import { loadProject } from "../../compose/spec/load.ts"
import { damaged, depths } from "../support/damage.ts"
import { randomRuns } from "../support/runs.ts"
import { tryLoad } from "./helper.ts"

const whole = `x-base: &base
  image: "nginx:\${TAG:-1.27}"
  labels: { a: 'it''s', b: !!str 1 }
services:
  web:
    <<: *base
    command: >-
      sh -c "echo \\"$$HOME\\""
    environment: [A=1, "B=\\u00e9"]
    ports: ["127.0.0.1:80-81:80-81/udp", { target: 1, published: 2 }]
    volumes: ["data:/data:ro"]
    healthcheck: { test: [CMD, "true"], interval: 1m30s }
    deploy: { replicas: 0x2, resources: { limits: { memory: 1.5g, cpus: "0.5" } } }
volumes: { data: }
`
const fragments = [..."[]{}:,-?&*!|>'\"#%@`\\\t\n\r $", "${", "---\n", "<<: ", "*base", "!!binary ", "!reset ", "1e999"]

const readFile = (path: string) => Result.fail(`open ${path}: no such file or directory`)

const loaders: Record<string, (text: string) => Result.Result<unknown, ReadonlyArray<ComposeError>>> = {
  "a stack file": (text) =>
    Result.flatMap(tryLoad(text), (loaded) => {
      configYaml(loaded.config)
      return convertStack(loaded, { namespace: "s", readFile })
    }),
  "a compose project": (text) => {
    const path = "/work/compose.yml"
    return loadProject({ files: [{ path, text }], paths: [path], directory: "/work", env: {}, readFile, profiles: [] })
  },
}

const dollar = "$"

const nestings: Record<string, (depth: number) => string> = {
  "flow lists": (depth) => `x-a: ${"[".repeat(depth)}${"]".repeat(depth)}\n`,
  "flow mappings": (depth) => `x-a: ${"{a: ".repeat(depth)}1${"}".repeat(depth)}\n`,
  "block lists": (depth) => `x-a:\n  ${"- ".repeat(depth)}1\n`,
  "complex keys": (depth) => `x-a:\n  ${"? ".repeat(depth)}1\n`,
  aliases: (depth) => `x-0: &a0 1\n${lines(depth, (n) => `x-${n + 1}: &a${n + 1} [*a${n}]`)}`,
  "merge keys": (depth) => `x-0: &a0 {a: 1}\n${lines(depth, (n) => `x-${n + 1}: &a${n + 1} {<<: *a${n}}`)}`,
  "default values": (depth) => `x-a: "${`${dollar}{A:-`.repeat(depth)}1${"}".repeat(depth)}"\n`,
  "chains of extends": (depth) => lines(depth, (n) => `  s${n}: { extends: ${n + 1 === depth ? "web" : `s${n + 1}`} }`),
}

const lines = (count: number, line: (n: number) => string) =>
  `${Array.from({ length: count }, (_, n) => line(n)).join("\n")}\n`

describe.each(Object.entries(loaders))("%s", (_, load) => {
  function loadsOrIsRefused(text: string): void {
    const loaded = load(text)
    if (Result.isSuccess(loaded)) return
    expect(loaded.failure.length).toBeGreaterThan(0)
    expect(renderErrors(loaded.failure, "deploy")).toMatch(/\w/)
    for (const { message } of loaded.failure) expect(message).not.toMatch(/call stack|\[object |TypeError/)
  }

  it("the file loads when it is undamaged", () => {
    expect(Result.isSuccess(load(whole))).toBe(true)
  })

  it("a damaged file loads or is refused with a message, whatever the damage", () => {
    fc.assert(fc.property(damaged(whole, fragments), loadsOrIsRefused), { numRuns: randomRuns(2_000) })
  })

  it.each(Object.entries(nestings))("loads or is refused with a message, however deep its %s are", (_, nest) => {
    for (const depth of depths) loadsOrIsRefused(`services:\n  web: { image: nginx }\n${nest(depth)}`)
  })
})
