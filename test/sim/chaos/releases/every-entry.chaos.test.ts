import { describe, expect, it } from "vitest"
import { hasAllSeeds } from "../../../support/runs.ts"
import { type CrashPoint, crashPoints, hosts, runWithCrash } from "./crash-points.ts"

/** With all seeds, every point runs. Otherwise each nth does, which is odd so that it meets all hosts. */
const stride = hasAllSeeds ? 1 : 25

describe.each(["release", "rollback", "release that fails its check"] as const)(
  "a %s with a migration, a database and two replicas",
  (change) => {
    let all: ReadonlyArray<CrashPoint> | undefined

    it.each(hosts)("ends wholly on one release, with its rows, at whichever entry %s crashes", (host) => {
      all ??= crashPoints(change)
      const points = all.filter((point, i) => point.host === host && i % stride === 0)
      expect(points.length).toBeGreaterThan(0)

      const before = process.cpuUsage()
      for (const point of points) expect.soft(() => runWithCrash(change, point), JSON.stringify(point)).not.toThrow()

      const { user, system } = process.cpuUsage(before)
      if (hasAllSeeds)
        console.log(`${change}, ${host}: ${points.length} runs, ${((user + system) / 1e6).toFixed(1)} s of CPU`)
    })
  },
)
