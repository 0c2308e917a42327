import { type Fault, type Scene, startAgain } from "./fault.ts"

/** Two clocks that are wrong at once must differ by less than an hour: by that much, certificates are backdated. */
const step_s_max = 1_500

export const processFaults: ReadonlyArray<Fault> = [
  {
    name: "kill",
    deposes: true,
    async play({ node, length_ms, wait }) {
      await node.end("SIGKILL")
      await wait(length_ms)
      await startAgain(node)
    },
  },
  {
    name: "restart",
    deposes: true,
    async play({ node }) {
      await node.end("SIGTERM")
      await startAgain(node)
    },
  },
  {
    name: "pause",
    weight: 2,
    async play({ node, length_ms, wait }) {
      node.signal("SIGSTOP")
      await wait(length_ms)
      node.signal("SIGCONT")
    },
  },
]

export const clockFaults: ReadonlyArray<Fault> = [
  { name: "clock forward", play: (scene) => stepClock(scene, 1) },
  { name: "clock back", play: (scene) => stepClock(scene, -1) },
]

async function stepClock({ node, length_ms, random, wait }: Scene, direction: 1 | -1): Promise<void> {
  const step_s = direction * random.range(2, random.chance(0.5) ? 60 : step_s_max)
  node.clock?.step(step_s)
  // A daemon needs up to two seconds to see its fake clock change.
  await wait(2_000 + length_ms)
  node.clock?.step(-step_s)
}
