import { expect, it } from "vitest"
import { stackSuite } from "../../../../testbed/suites/stacks/run.ts"
import { storages } from "../../../../testbed/suites/stacks/stack.ts"

// The long form: npm run chaos -- stacks --seeds 300
it("a stack without labels keeps its rows, has one server on its files, and runs whole after the faults", () => {
  const seeds = Array.from({ length: 2 * storages.length }, (_, index) => index + 1)
  const runs = seeds.map((seed) => stackSuite.play(stackSuite.draw(seed)))
  expect(runs.flatMap(({ failure }) => failure?.what ?? [])).toEqual([])
  expect(runs.some(({ figures }) => figures["starts on rows"] > 0)).toBe(true)
})

it("a scaled-up database on a share starts no other replica when its container is restarted and then killed", () => {
  const steps = [
    { act: { kind: "scale to 3", n: 841, m: 201 }, run_ms: 62_643 },
    { act: { kind: "restart container", n: 432, m: 696 }, run_ms: 5_492 },
    { act: { kind: "kill container", n: 344, m: 655 }, run_ms: 67_657 },
  ]
  expect(stackSuite.play({ seed: 620_962_843, steps }).failure?.what).toBeUndefined()
})
