import fc from "fast-check"
import { expect, it } from "vitest"
import { quorumOf } from "../../../../nodes/protocol/quorum.ts"
import { wrongHeadline } from "../../../../sim/chaos/cluster/headline.ts"
import { membersOf } from "../../../../sim/cluster/members.ts"
import { Cluster } from "../../../../sim/index.ts"

const judged = (cluster: Cluster) =>
  wrongHeadline(cluster, (condition, within) => {
    for (const end = cluster.now + within; cluster.now < end && !condition(); ) cluster.run(500)
    return condition()
  })

const host = fc.constantFrom("manager1", "manager2", "manager3")
const fault = fc.oneof(
  fc.record({ type: fc.constantFrom("crash", "isolate", "freeze"), host }),
  fc.record({ type: fc.constant("cut"), a: fc.constant("manager1"), b: fc.constantFrom("manager2", "manager3") }),
  fc.record({ type: fc.constant("disk"), host, full: fc.constant(true) }),
  fc.record({ type: fc.constant("init"), host }),
)

it("the screen's headline agrees with whether a write succeeds, under any lasting faults", () => {
  const property = fc.property(
    fc.integer({ min: 3, max: 5 }),
    fc.array(fault, { maxLength: 4 }),
    (managers, faults) => {
      const cluster = new Cluster({ seed: 1, managers, workers: 0 })
      for (const input of faults) {
        if (input.type !== "init") cluster.apply(input)
        else if (membersOf(cluster.world).some(({ name, running, fault }) => name === input.host && running && !fault))
          cluster.init(input.host, { forceNewCluster: true })
        cluster.run("20s")
      }
      expect(judged(cluster)).toBeUndefined()
    },
  )
  fc.assert(property, { numRuns: 30 })
})

it("after a forced new cluster, the crashed former managers do not count", () => {
  const cluster = new Cluster({ seed: 1, managers: 3, workers: 0 })
  for (const name of ["manager2", "manager3"]) cluster.crash(name)
  cluster.run("10s")
  expect(quorumOf({ managers: membersOf(cluster.world) }).problem).toBe("quorum lost: 1 of 3 managers reachable")
  cluster.init("manager1", { forceNewCluster: true })
  cluster.run("10s")
  expect(quorumOf({ managers: membersOf(cluster.world) })).toMatchObject({ managers: 1, problem: undefined })
})

it("the check fails if the screen shows a leader that commits nothing", () => {
  const cluster = new Cluster({ seed: 1, managers: 3, workers: 0 })
  cluster.apply({ type: "conditions", loss: 1 })
  expect(judged(cluster)).toContain("no write succeeds")
})
