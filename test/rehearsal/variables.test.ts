import * as Result from "effect/Result"
import { describe, expect, it } from "vitest"
import { type OpenOptions, openRehearsal } from "../../rehearsal/open.ts"
import { runOptions } from "../../rehearsal/play.ts"
import { Rehearsal } from "../../rehearsal/rehearsal.ts"
import { app, opened, small } from "./opened.ts"

it("variables that are not set get values that fit where they stand", () => {
  const { assumed, madeUpImages } = opened(
    app(
      `image: "$HUB/a:\${TAG:?}", ports: ["$PORT:80"], volumes: ["$DIR/a:/a"], environment: [A=$FREE], deploy: { replicas: $COUNT, resources: { limits: { memory: $RAM } } }`,
    ),
  )
  expect(assumed).toEqual([
    "you have $HUB, $TAG, $PORT, $DIR, $COUNT and $RAM when you deploy",
    "$FREE is not set, and therefore empty",
  ])
  expect(madeUpImages.size).toBe(1)
})

describe("a variable that only .env sets", () => {
  const text = app(`image: a/b, environment: ["A=$KEY", "B=\${MODE:-x}", "C=$$OWN", "D=$OTHER"]`)
  const files = new Map([
    ["stack.yml", text],
    [".env", "KEY=1\nexport MODE=y\nOWN=2\nUNUSED=3\n"],
  ])
  const open = (options: OpenOptions) =>
    openRehearsal("stack.yml", {
      ...options,
      readFile(path) {
        const content = files.get(path.replace(/.*\//, ""))
        return content ? Result.succeed(Buffer.from(content)) : Result.fail(`open ${path}: no such file or directory`)
      },
    })

  it("is reported as not read for a stack, unless the environment has it too", () => {
    expect(open({ as: "swarm" }).assumed).toEqual([
      "$KEY and $OTHER are not set, and therefore empty",
      ".env has $KEY and $MODE, which drydock sim reads, but docker stack deploy does not",
    ])
    expect(open({ as: "swarm", env: { KEY: "1", MODE: "y", OTHER: "" } }).assumed).toEqual([])
  })

  it("is read for a project, whose loader warns about the others", () => {
    const { assumed, stack } = open({ as: "compose" })
    expect([assumed, stack.warnings]).toEqual([[], [expect.stringContaining('"OTHER" variable is not set')]])
  })
})

it.each([
  "volumes: [{ type: $A, source: $B, target: /a, bind: { propagation: $C } }]",
  "volumes: [{ type: volume, source: data, target: /a, volume: { nocopy: $A } }]",
  "secrets: [{ source: key, mode: $A }]",
  "stop_signal: $A, cap_add: [$B], privileged: $C, oom_score_adj: $D, ulimits: { nofile: $E }",
  "healthcheck: { test: probe, start_interval: $A }",
  'deploy: { placement: { constraints: ["$A == a"] } }',
])("a stack with { %s } starts although nobody has set its variables", (keys) => {
  const stack = opened(app(`image: nginx, ${keys}`, "secrets: { key: { external: true } }"), small)
  expect(new Rehearsal(runOptions(stack, 1)).settle()).toBe(true)
})
