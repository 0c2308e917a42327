import * as Result from "effect/Result"
import { describe, expect, it } from "vitest"
import { complete } from "../../../core/files/work.ts"
import { seconds } from "../../../core/instant.ts"
import { createBackup } from "../../../nodes/node/backup/create.ts"
import { encodeHeader } from "../../../nodes/node/backup/format.ts"
import type { Cluster } from "../../../sim/index.ts"
import { database } from "./helper.ts"

/** Returns a function that restores the backup on the manager's host, while the workers keep running. */
function backUp(cluster: Cluster) {
  const { header, snapshot } = Result.getOrThrow(complete(createBackup(cluster.world.bestStore(), 0)))
  const backup = Buffer.concat([encodeHeader(header), snapshot]).toString("base64")
  return () => {
    cluster.isolate("manager1")
    cluster.leave("manager1", { force: true })
    cluster.apply({ type: "restore", host: "manager1", request: { listenAddr: "", advertiseAddr: "" }, backup })
    cluster.heal()
    cluster.run(seconds(60))
  }
}

describe("after a restore", () => {
  it("a task that still runs confirms the home of its volume", () => {
    const { cluster, runsOn, shell, volume } = database("follow")
    const before = cluster.running("db")[0]?.ID
    backUp(cluster)()
    expect([cluster.running("db")[0]?.ID, volume()?.Status]).toEqual([before, ""])
    cluster.drain("worker1")
    runsOn("worker2")
    expect(shell("cat /data/log")).toBe("first\n")
  })

  it("a service whose volume has moved since the backup waits for the user, and does not start on the old copy", () => {
    const { cluster, runsOn, shell, waiting, move } = database("stay")
    const restore = backUp(cluster)
    move("worker2")
    runsOn("worker2")
    shell("echo second >> /data/log")
    restore()
    expect(waiting()).toBe(
      "waiting for a home of volume data: it was on worker1 at the time of the backup, and may have moved since; choose a copy with 'drydock volume use data NODE'",
    )
    expect(() => move("worker2")).toThrow("is from a backup")
    cluster.request({ op: "volume.use", name: "data", node: "worker2", empty: false })
    runsOn("worker2")
    expect(shell("cat /data/log")).toBe("first\nsecond\n")
  })

  it("the user can confirm the old home, and a move then does not overwrite a copy that may be newer", () => {
    const { cluster, runsOn, shell, waiting, move, volume, reaches } = database("stay")
    move("worker2")
    runsOn("worker2")
    const restore = backUp(cluster)
    move("worker1")
    runsOn("worker1")
    shell("echo second >> /data/log")
    restore()
    waiting()
    cluster.request({ op: "volume.use", name: "data", node: "worker2", empty: false })
    runsOn("worker2")
    move("worker1")
    reaches(undefined)
    expect(volume()?.LastMove).toMatchObject({ Result: "moved", SetAside: expect.stringMatching(/^data\.aside-/) })
  })
})
