import * as Result from "effect/Result"
import { describe, expect, it } from "vitest"
import { findingsOnTarget } from "../../rehearsal/baseline.ts"
import { type OpenOptions, openRehearsal, openSnapshot } from "../../rehearsal/open.ts"
import { diagnose, rehearse } from "../../rehearsal/rehearse.ts"
import { hasFailed } from "../../rehearsal/report/document.ts"
import { targetSentence } from "../../rehearsal/report/target.ts"
import { editStack } from "../../rehearsal/stack/edit.ts"
import { healthcheckFor } from "../../rehearsal/stack/healthcheck.ts"
import { profilesOf } from "../../rehearsal/stack/profile.ts"
import { engineLabels } from "../nodes/manager/stacks/wanted.ts"
import { app, opened, optionsOf } from "./opened.ts"

const saved = (name: string, text: string, options: OpenOptions = {}) =>
  openRehearsal(name, {
    ...options,
    readFile: (path) =>
      path === name ? Result.succeed(Buffer.from(text)) : Result.fail(`open ${path}: no such file or directory`),
  })

describe("how a file is run", () => {
  const waiting = "depends_on: { db: { condition: service_started } } }, db: { image: a/c"

  it.each<[string, string, OpenOptions, string]>([
    ["compose.yaml", "deploy: { update_config: { order: start-first } }", {}, "stack"],
    ["prod.yml", "restart: always", {}, "compose"],
    ["stack.yml", "restart: always", {}, "stack"],
    ["stack.yml", "restart: always, deploy: { replicas: 2 }", {}, "stack"],
    ["prod.yml", waiting, {}, "compose"],
    ["compose.yaml", "ports: [80]", {}, "compose"],
    ["stack.yml", "ports: [80]", {}, "stack"],
    ["compose.yaml", "restart: always", { as: "swarm" }, "stack"],
    ["compose.yaml", "restart: always", { managers: 1 }, "stack"],
    ["stack.yml", "deploy: { mode: replicated }", { as: "compose" }, "compose"],
    ["stack.yml", waiting, { as: "drydock" }, "spec"],
  ])("%s with { %s } and %j is read for %s", (name, keys, options, runner) => {
    expect(saved(name, app(`image: a/b, ${keys}`), options).runner).toBe(runner)
  })

  it.each([
    ["services:\n  web:\n    image: {{ image }}\n", "Line 3 of stack.yml has template syntax"],
    ["services:\n{% for name in names %}\n  web: {}\n", "Line 2 of stack.yml has template syntax"],
    ["services:\n\u00a0\u00a0web:\n    image: a\n", "Line 2 of stack.yml has a no-break space"],
    [
      "name: shop\nservices: { web: { image: a, deploy: { mode: global } } }\nnetworks: { default: { name: shop_default } }",
      "docker compose config",
    ],
    [app("deploy: { mode: global }"), "-f BASE -f stack.yml"],
    [app("restart: always"), "-f BASE -f stack.yml"],
    [app(`image: a/b, deploy: { mode: global }, ${waiting}`), "--as compose"],
  ])("the refusal of %j names its cause", (text, cause) => {
    expect(() => opened(text)).toThrow(cause)
  })
})

describe("the orchestrator of a stack", () => {
  const swarmOf = (labels: Record<string, string>) => ({
    nodes: [{ name: "a", role: "manager", labels } as const],
    networks: [],
    secrets: [],
    configs: [],
    services: [],
  })
  const [docker, drydock] = [swarmOf({}), swarmOf(engineLabels)]
  const labelled = "deploy: { labels: [drydock.volume=stay] }"

  it.each<[string, OpenOptions, string, string]>([
    ["deploy: { labels: [tier=drydock.web] }", {}, "swarm", "as a Docker Swarm stack"],
    [labelled, {}, "drydock", "as a Drydock stack, because it has the label drydock.volume"],
    ["labels: { drydock.overlap: 'true' }", { workers: 1 }, "drydock", "it has the label drydock.overlap"],
    [
      "post_start: [{ command: warm }], deploy: { mode: global }",
      {},
      "drydock",
      "with the keys of the Compose Specification",
    ],
    [labelled, { as: "swarm" }, "swarm", "because you chose that"],
    [labelled, { like: docker }, "swarm", "as a Docker Swarm stack"],
    ["ports: [80]", { like: drydock }, "drydock", "as a Drydock stack"],
    ["ports: [80]", { newer: { runner: "stack", as: "drydock" } }, "drydock", "as a Drydock stack"],
  ])("with { %s } is chosen and named (%#)", (keys, options, as, words) => {
    const stack = opened(app(`image: a/b, ${keys}`), options)
    expect([stack.as, targetSentence(stack)]).toEqual([as, expect.stringContaining(words)])
  })

  it("without a file is that of the copied swarm", () => {
    expect([openSnapshot(docker).as, openSnapshot(drydock).as]).toEqual(["swarm", "drydock"])
  })

  it("runs the stack of a saved baseline again, if that was made for another one", async () => {
    const options = optionsOf(app('image: "mongo:7", volumes: ["data:/data/db"]'))
    const known = async (target: string) =>
      (await findingsOnTarget({ target, findings: [] }, options, options)).map(({ id }) => id)
    expect(await known("drydock")).toContain("loses-volume")
    expect(await known("swarm")).toEqual([])
  })
})

it("a drain takes the only start-first replica down on Docker Swarm, and not on Drydock", async () => {
  const text = app(
    "image: a/b, ports: [80], healthcheck: { test: probe, interval: 2s }, deploy: { update_config: { order: start-first } }",
  )
  const isDown = async (as: OpenOptions["as"]) => {
    const { outcomes } = await diagnose(optionsOf(text, { managers: 1, workers: 1, as }))
    return outcomes.find(({ scenario }) => scenario.kind === "node drained")?.services[0]?.outage_ms !== 0
  }
  expect([await isDown("swarm"), await isDown("drydock"), await isDown(undefined)]).toEqual([true, false, true])
})

it("with --compat spec, a job is awaited, a hook is assumed to work, and a dropped key has its reason", async () => {
  const text = `services:
  schema: { image: a/b, command: prepare }
  app: { image: a/b, privileged: true, post_start: [{ command: warm-up }], depends_on: { schema: { condition: service_completed_successfully } } }`
  const { findings } = await diagnose(optionsOf(text, { as: "drydock", managers: 1, workers: 0 }))
  expect(findings.filter(({ severity }) => severity === "cannot-work")).toMatchObject([
    { id: "ignored-key", level: "note", facts: { detail: expect.stringContaining("--allow") } },
  ])
})

describe("the label drydock.volume", () => {
  const file = (deploy = ""): string => app(`image: "mongo:7", volumes: ["data:/data/db"], deploy: { ${deploy} }`)
  const small = { managers: 1, workers: 1 }

  it.each([
    ["drydock", undefined],
    ["swarm", [["node.labels.app-data == true"], 0]],
  ] as const)("for the target %s, the tested proposal for a service without it is %j", async (as, expected) => {
    const { findings } = await rehearse(optionsOf(file(), { ...small, as }))
    const found = findings.find(({ id }) => id === "loses-volume")
    expect(found && [found.proposal?.edits[0]?.value, found.mended_ms]).toEqual(expected)
  })

  it.each([
    ["drydock", []],
    ["swarm", ["loses-volume"]],
    [undefined, []],
  ] as const)("for the target %s, a service that has it risks its data by %j", async (as, ids) => {
    const { findings } = await diagnose(optionsOf(file("labels: [drydock.volume=follow]"), { ...small, as }))
    expect(findings.flatMap(({ id, severity }) => (severity === "loses-data" ? id : []))).toEqual(ids)
  })
})

it.each<[string, OpenOptions]>([
  [app("image: a, deploy: { replicas: 100000 }"), {}],
  [app("image: a, restart: always, scale: 2000"), {}],
  [app("image: a"), { workers: 1e9 }],
  [app("image: a", "x-rehearsal: { cluster: { managers: 9 } }"), {}],
  [app("image: a", "x-rehearsal: { tests: { long: [{ wait: 100h }, { wait: 100h }] } }"), {}],
  [app("image: a", "x-rehearsal: { tests: { many: [{ scale: { app: 100000 } }] } }"), {}],
  [`services:\n${Array.from({ length: 501 }, (_, i) => `  s${i}: { image: a }\n`).join("")}`, {}],
])("what exceeds a limit is refused with its own exit code (%#)", (text, options) => {
  expect(() => opened(text, options)).toThrow(
    expect.objectContaining({ exitCode: 3, message: expect.stringContaining("the limit is") }),
  )
})

it("--fail-on counts problems of its severity and worse ones, and no notes", () => {
  const item = { subject: "", text: "", details: [] }
  const items = [
    { ...item, verdict: "note", severity: "cannot-work" },
    { ...item, verdict: "problem", severity: "stays-down" },
  ] as const
  const document = { name: "", headline: "", items, sections: [], cases: [] }
  expect((["loses-data", "stays-down", undefined] as const).map((least) => hasFailed(document, least))).toEqual([
    false,
    true,
    true,
  ])
})

it.each([
  ["postgres:16", "pg_isready -h db -U postgres"],
  ["bitnami/kafka", "sh -c 'kafka-topics.sh --create --topic a'"],
  ["redis:7", "redis-cli --cluster create a:6379"],
])("%s with the command %s is a job, not a server", (image, command) => {
  const [profile] = profilesOf(opened(app(`image: "${image}", command: "${command}"`)).stack)
  expect([profile?.mode, profile?.known.state]).toEqual(["job", undefined])
})

it("a proposed health check does not guess the database's user", () => {
  const test = (Env: ReadonlyArray<string>, isLiteral: boolean) =>
    healthcheckFor({ Image: "postgres:16", Env }, [], () => isLiteral)?.test
  expect(test(["POSTGRES_USER_FILE=/run/secrets/user"], true)).toContain('-U "$$(cat $$POSTGRES_USER_FILE)"')
  expect(test([], false)).toContain(`-U "$\${POSTGRES_USER:-postgres}"`)
})

it.each(['command: [\n    "a", # first\n    "b"\n    ]', 'command: "a\n    b"'])(
  "a file that only Docker's parser accepts is edited: %j",
  (keys) => {
    const text = `services:\n  web:\n    ${keys}\n    image: a\n`
    expect(editStack(text, [{ path: ["services", "web", "restart"], value: "always" }])).toEqual({
      text: `${text}    restart: always\n`,
      refused: [],
    })
  },
)
