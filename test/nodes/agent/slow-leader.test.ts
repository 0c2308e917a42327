import { expect, test } from "vitest"
import { Random } from "../../../core/random.ts"
import { Session } from "../../../nodes/agent/session.ts"
import { defaultAgentTiming } from "../../../nodes/agent/timing.ts"
import { describeHost } from "../../../sim/docker/engine/description.ts"

const managers = ["leader", "m2", "m3"].map((nodeId) => ({ nodeId, addr: `${nodeId}:2377` }))

test.each([1, 2, 3])("an agent gets a session from a leader that needs longer than its timeout (seed %i)", (seed) => {
  const options = { nodeId: "w1", addr: "10.0.0.9", description: describeHost("w1"), managers }
  const agent = new Session({ ...options, random: new Random(seed), timing: defaultAgentTiming }, 0)
  const firstHeard = new Map<string, number>()
  for (let now = 0; now < 120_000 && agent.session === undefined; now += 100) {
    agent.wake(now)
    for (const { to, message } of agent.take()) {
      if (message.type !== "register") continue
      const { attempt } = message
      const since = firstHeard.get(attempt) ?? now
      firstHeard.set(attempt, since)
      if (to !== "leader") agent.receive(now, to, { type: "redirect", leader: "leader", managers })
      else if (now - since > 3 * defaultAgentTiming.registerTimeoutMax) {
        const session = { attempt, session: "s", heartbeatPeriod: 5_000, managers }
        agent.receive(now, to, { type: "session", ...session, wanted: { role: "worker" } })
      }
    }
  }
  expect(agent.session).toEqual({ id: "s", manager: "leader" })
})
