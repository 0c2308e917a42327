import { expect, it } from "vitest"
import { runOptions } from "../../rehearsal/play.ts"
import { Rehearsal } from "../../rehearsal/rehearsal.ts"
import { app, opened, small } from "./opened.ts"

it("variables that are not set get values that fit where they stand", () => {
  const { assumed, madeUpImages } = opened(
    app(
      `image: "$HUB/a:\${TAG:?}", ports: ["$PORT:80"], volumes: ["$DIR/a:/a"], environment: [A=$FREE], deploy: { replicas: $COUNT, resources: { limits: { memory: $RAM } } }`,
    ),
  )
  expect(assumed).toEqual(["you have $HUB, $TAG, $PORT, $DIR, $COUNT and $RAM when you deploy"])
  expect(madeUpImages.size).toBe(1)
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
