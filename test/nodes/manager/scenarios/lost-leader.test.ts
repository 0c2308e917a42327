import { expect, test } from "vitest"
import { seconds } from "../../../../core/instant.ts"
import { Cluster } from "../../../../sim/index.ts"

test.each([1, 2, 3, 4, 5])(
  "the tasks of a lost leader's host run elsewhere within 16 seconds, and no others move: %d",
  (seed) => {
    const cluster = new Cluster({ seed: `lost leader ${seed}`, managers: 3, workers: 2 })
    cluster.createService({
      Name: "web",
      TaskTemplate: { ContainerSpec: { Image: "nginx" }, RestartPolicy: { Delay: 0 } },
      Mode: { Replicated: { Replicas: 10 } },
    })
    cluster.converge()
    const leader = cluster.leader() ?? expect.unreachable("nobody leads")
    const others = cluster.running("web").filter((task) => cluster.hostOf(task) !== leader)
    expect(others).toHaveLength(8)
    const lostAt = cluster.now
    cluster.crash(leader)
    const isWhole = () => {
      const running = cluster.leader() === undefined ? [] : cluster.running("web")
      return running.length === 10 && running.every((task) => cluster.hostOf(task) !== leader)
    }
    cluster.runUntil(isWhole)
    expect(cluster.now - lostAt).toBeLessThan(seconds(16))
    cluster.run(seconds(20))
    const left = new Set(cluster.running("web").map(({ ID }) => ID))
    expect(others.filter(({ ID }) => !left.has(ID))).toEqual([])
  },
)
