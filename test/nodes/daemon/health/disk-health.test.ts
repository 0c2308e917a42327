import { describe, expect, it } from "vitest"
import { DiskHealth, type Writer } from "../../../../nodes/daemon/health/disk-health.ts"
import { StorageError } from "../../../../raft/storage/sqlite.ts"

function watched() {
  const clock = { now: 0 }
  const cpu = { stalled_ms: 0, read: () => {} }
  const health = new DiskHealth(() => clock.now, cpu)
  const write = async (outcome: number | Error, writer: Writer = "database"): Promise<void> => {
    const flush = typeof outcome === "number" ? Promise.resolve(outcome) : Promise.reject(outcome)
    health.watch(writer, flush)
    await Promise.allSettled([flush])
  }
  return { clock, cpu, health, write }
}

describe("a disk", () => {
  it("is slow from the second slow flush until the next fast one, and small changes are not reported", async () => {
    const { health, write } = watched()
    await write(1_010)
    expect(health.report()).toBeUndefined()
    for (const flush_ms of [1_020, 900, 1_200, 1_200]) {
      await write(flush_ms)
      expect(health.report()).toEqual({ State: "slow", FlushMillis: 1_000 })
    }
    await write(4)
    expect(health.report()).toBeUndefined()
  })

  it("stays slow when a very long flush has ended, and during a write that takes several", async () => {
    const { clock, health, write } = watched()
    await write(3_000)
    health.watch("identity", new Promise(() => {}))
    clock.now = 6_000
    expect(health.report()).toEqual({ State: "slow", FlushMillis: 3_000 })
  })

  it("is slow while a flush does not end", () => {
    const { clock, health } = watched()
    health.watch("database", new Promise(() => {}))
    clock.now = 7_000
    expect(health.report()).toEqual({ State: "slow", FlushMillis: 7_000 })
  })

  it("is not blamed for a flush during which the process stood still", async () => {
    const { clock, cpu, health } = watched()
    const flush = Promise.resolve(3_000)
    health.watch("database", flush)
    clock.now = cpu.stalled_ms = 3_000
    expect(health.report()).toBeUndefined()
    await flush
    expect(health.report()).toBeUndefined()
  })

  it("is slow if a flush does not end, also on a host that keeps the process waiting most of the time", () => {
    const { clock, cpu, health } = watched()
    health.watch("database", new Promise(() => {}))
    cpu.stalled_ms = 8_000
    clock.now = 10_000
    expect(health.report()).toMatchObject({ State: "slow" })
  })

  it("is failing for as long as the database is, although other writes succeed", async () => {
    const { health, write } = watched()
    await write(new StorageError("failed", "manager.db", "disk I/O error"))
    await write(2, "probe")
    expect(health.report()).toEqual({ State: "failing" })
  })

  it("is probed again while it is full, although the database has room in its files", async () => {
    const { clock, health, write } = watched()
    await write(Object.assign(new Error("no space"), { code: "ENOSPC" }), "probe")
    clock.now = 5_000
    await write(2)
    expect([health.report(), health.isProbeDue]).toEqual([{ State: "full" }, true])
    await write(2, "probe")
    expect([health.report(), health.isProbeDue]).toEqual([undefined, false])
  })
})
