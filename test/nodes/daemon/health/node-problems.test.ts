import { expect, it } from "vitest"
import { nodeProblems } from "../../../../nodes/daemon/health/node-problems.ts"
import { FailureDetector } from "../../../../nodes/network/driver/failure-detector.ts"

it("a peer is reported as silent until it first answers, and as excluded when it stops", () => {
  const detector = new FailureDetector()
  const peers = new Map([["b", ["10.0.1.2"]]])
  const after = (rounds: number, isThere: boolean): ReadonlyArray<string> => {
    for (let i = 0; i < rounds; i++) for (const probe of detector.next(peers)) detector.heard(probe, isThere)
    return nodeProblems([], { excluded: detector.unreachable(peers), silent: detector.silent(peers) }).map(
      ({ Type }) => Type,
    )
  }
  expect(after(3, false)).toEqual([])
  expect(after(10, false)).toEqual(["overlay-silent"])
  expect(after(1, true)).toEqual([])
  expect(after(20, false)).toEqual(["peer-excluded"])
})

it("a range of closed ports does not hide a lost peer", () => {
  const closed = { protocol: "udp", listening: false, isTaken: true, connections: 0 } as const
  const ports = Array.from({ length: 100 }, (_, at) => ({ ...closed, publishedPort: 10_000 + at }))
  const problems = nodeProblems(ports, { excluded: ["b"], silent: [] })
  expect(problems).toHaveLength(20)
  expect(problems).toContainEqual({ Type: "peer-excluded", Subject: "b" })
})
