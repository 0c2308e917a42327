import { expect } from "vitest"
import { complete } from "../../../core/work.ts"
import { diagnose } from "../../../nodes/diagnosis/diagnose.ts"
import type { ClusterFacts } from "../../../nodes/diagnosis/facts.ts"
import { type Problem, remediesOf } from "../../../nodes/protocol/problem.ts"
import { flawOf } from "../../../testbed/suites/advice/wording.ts"
import type { StackWorld } from "../manager/stacks/stack-world.ts"

export type Story = (world: StackWorld) => unknown

/** The diagnosis of a world. It also checks the form of all advice, so that each test of a problem does. */
export function problemsOf({ store, now }: StackWorld, more: Partial<ClusterFacts> = {}): ReadonlyArray<Problem> {
  const problems = complete(diagnose({ reader: store, now, ...more }))
  for (const line of problems.flatMap(remediesOf)) expect(flawOf(`  ${line}`), line).toBeUndefined()
  return problems
}

export const commandsOf = (problems: ReadonlyArray<Problem>): ReadonlyArray<string> =>
  problems.flatMap(({ Repair }) => Repair?.Command ?? [])

export const app = (deploy: object = {}, image = "app:1", more: object = {}) => ({ image, deploy, ...more })

/** Without a policy, its volume is not protected. */
export const database = (policy?: string, deploy: object = {}, image = "db:1") =>
  app({ labels: policy ? { "drydock.volume": policy } : {}, ...deploy }, image, { volumes: ["data:/data"] })
