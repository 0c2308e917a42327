import fc from "fast-check"
import { assertElection, type ElectionNode, type ElectionSpec, type ElectionStep } from "../../../../sim/chaos/index.ts"

/** n1 always leads, and every node also runs `main`. */
export const fixedLeader = (main: (node: ElectionNode) => unknown = () => {}): ElectionSpec => ({
  timeout_ms: 100,
  checks: ["recovery"],
  start(node) {
    main(node)
    return () => ({ leads: node.id === "n1" })
  },
})

export const play = (spec: ElectionSpec, ...steps: Array<ElectionStep>) =>
  assertElection(fc, spec, { schedule: { seed: 1, size: 2, latency_ms: 5, drift: 0, steps } })
