import { describe, expect, it } from "vitest"
import { checksum, type Index, Raft, type Snapshot } from "../../../raft/index.ts"
import { among, Group, type GroupOptions, logOf, termsOf } from "../group.ts"

const text = (data: Uint8Array) => new TextDecoder().decode(data)
const bytes = (of: string) => new TextEncoder().encode(of)

/** A group of three, led by member 1, that has committed this many entries, the first of which has no data. */
function committed(entries: number, options: Partial<GroupOptions> = {}): Group {
  const g = new Group({ size: 3, limits: { tail_entries: 2, snapshotChunk_bytes: 4 }, ...options })
  g.elect(1)
  for (let i = 2; i <= entries; i++) g.propose(1, String(i))
  g.stabilize()
  return g
}

const take = (g: Group, id: number, index: Index, state: string) =>
  g.step(id, { type: "snapshot", index, data: bytes(state) })

const restoredBy = (g: Group, id: number) =>
  g.heard(id, "restore").map(({ snapshot }) => [snapshot.index, text(snapshot.data)])

describe("taking a snapshot", () => {
  it("is due after so many applied entries, and again after as many more", () => {
    const g = committed(1, { limits: { snapshotInterval_entries: 5 } })
    const due: number[] = []
    for (let i = 0; i < 14; i++) {
      g.propose(1, "x")
      g.stabilize()
      due.push(...g.heard(1, "snapshot-due").map(({ index }) => index))
    }
    expect(due).toEqual([5, 10, 15])
  })

  it("is next due a whole interval after one that was taken", () => {
    const g = committed(8, { limits: { snapshotInterval_entries: 5, tail_entries: 0 } })
    take(g, 1, 8, "state")
    g.heard(1, "snapshot-due")
    for (let i = 0; i < 4; i++) g.propose(1, "x")
    g.stabilize()
    expect(g.heard(1, "snapshot-due")).toEqual([])
    g.propose(1, "x")
    g.stabilize()
    expect(g.heard(1, "snapshot-due")).toMatchObject([{ index: 13 }])
  })

  it("keeps a tail of the entries that it stands for, in memory and on the disk", () => {
    const g = committed(10)
    take(g, 1, 9, "state")
    expect(g.status(1)).toMatchObject({ snapshotIndex: 9, offset: 7, lastIndex: 10 })
    const { storage } = g.seat(1)
    expect(storage.firstIndex).toBe(8)
    expect(storage.snapshot).toMatchObject({ index: 9, term: 1, checksum: checksum(bytes("state")) })
    expect(storage.snapshot?.configuration.voters).toEqual([1, 2, 3])
  })

  it("during a membership change records the members at its own index, to which the change may be reverted", () => {
    const g = committed(10)
    g.change(1, { type: "remove", id: 3 })
    take(g, 1, 9, "state")
    expect(g.status(1).configuration.voters).toEqual([1, 2])
    expect(g.seat(1).storage.snapshot?.configuration.voters).toEqual([1, 2, 3])
  })

  it("for an index that a later one covers changes nothing; of what was never applied is a broken invariant", () => {
    const g = committed(10)
    take(g, 1, 9, "state")
    take(g, 1, 8, "older")
    expect(g.seat(1).storage.snapshot?.index).toBe(9)
    expect(() => take(g, 1, 11, "future")).toThrow("never handed out")
  })

  it("a member that starts again goes on after its snapshot", () => {
    const g = committed(10)
    take(g, 2, 9, "state")
    g.wake(1)
    g.stabilize()
    g.restart(2)
    expect(g.status(2)).toMatchObject({ snapshotIndex: 9, offset: 7, delivered: 9, lastIndex: 10 })
    g.wake(1)
    g.stabilize()
    expect(g.seat(2).committed.map(({ index }) => index)).toEqual([10])
  })

  it("a member that starts again gives the state machine its snapshot first, unless that has applied as much", () => {
    const g = committed(10)
    take(g, 2, 9, "state")
    const { storage } = g.seat(2)
    storage.save({ hardState: { term: 1, vote: 1, commit: 10 }, entries: [] })
    const start = (applied?: number) => {
      const restored = { ...storage.load(), ...(applied !== undefined && { applied }) }
      const raft = new Raft({ id: 2, voters: [1, 2, 3], random: () => 0, now: 0, restored })
      expect(raft.nextWake()).toBe(applied === 10 ? 600 : 0)
      return raft.step(0, { type: "wake" }).map((output) => {
        if (output.type === "committed") return output.entries.map(({ index }) => index)
        return output.type === "restore" ? output.snapshot.index : output.type
      })
    }
    for (const applied of [undefined, 0, 1, 8]) expect(start(applied)).toEqual([9, [10]])
    expect(start(9)).toEqual([[10]])
    expect(start(10)).toEqual([])
    expect(() => start(11)).toThrow("ends before")
  })

  it("is also due after enough bytes, but not before the log is as large as the last snapshot, which also limits the tail", () => {
    const limits = { snapshotInterval_bytes: 1000, tail_entries: 100 }
    const g = new Group({ size: 1, limits })
    g.elect(1)
    const write = (bytes: number) => {
      for (let written = 0; written < bytes; written += 100) g.propose(1, "x".repeat(100))
      return g.heard(1, "snapshot-due").map(({ index }) => index)
    }
    expect(write(900)).toEqual([])
    expect(write(200)).toEqual([11])
    take(g, 1, 11, "s".repeat(2000))
    expect(g.status(1)).toMatchObject({ snapshotIndex: 11, offset: 0 })
    expect(write(1800)).toEqual([])
    expect(write(200)).toEqual([31])
    take(g, 1, 31, "small")
    expect(g.status(1).offset).toBe(21)
    expect(write(1000)).toEqual([41])
    // Nobody answered: it is asked for again after as much more.
    expect(write(1000)).toEqual([51])
    g.restart(1)
    g.wake(1)
    expect(g.heard(1, "snapshot-due")).toMatchObject([{ index: 51 }])
  })

  it("a snapshot that was damaged on the disk stops the member before it starts", () => {
    const g = committed(10)
    take(g, 2, 9, "state")
    const { snapshot, ...rest } = g.seat(2).storage.load()
    if (snapshot === undefined) throw new Error("no snapshot")
    const damaged: Snapshot = { ...snapshot, data: bytes("stale") }
    const start = () =>
      new Raft({ id: 2, voters: [1, 2, 3], random: () => 0, now: 0, restored: { ...rest, snapshot: damaged } })
    expect(start).toThrow("damaged")
  })
})

describe("§7 InstallSnapshot", () => {
  /** Member 3 has only the first entry; the others are at 10, and the leader's log begins after 9. */
  function leftBehind(limits: Partial<GroupOptions["limits"]> = {}): Group {
    const g = new Group({ size: 3, limits: { tail_entries: 0, snapshotChunk_bytes: 4, ...limits } })
    g.elect(1)
    for (let i = 2; i <= 10; i++) g.propose(1, String(i))
    g.stabilize(among(1, 2))
    take(g, 1, 9, "the whole state")
    return g
  }

  it("a follower that lacks what the log no longer has gets the snapshot in pieces, then the rest as entries", () => {
    const g = leftBehind()
    let pieces = 0
    g.wake(1)
    g.stabilize(({ message }) => {
      if (message.type === "snapshot") pieces++
      return true
    })
    expect(pieces).toBe(4)
    expect(restoredBy(g, 3)).toEqual([[9, "the whole state"]])
    expect(g.seat(3).committed.map(({ index }) => index)).toEqual([1, 10])
    expect(g.status(3)).toMatchObject({ snapshotIndex: 9, delivered: 10, lastIndex: 10 })
    expect(g.seat(3).storage.snapshot?.index).toBe(9)
    expect(g.status(1).progress).toMatchObject([{}, { id: 3, state: "replicate", match: 10 }])
  })

  it("a slow follower within the tail gets entries and no snapshot", () => {
    const g = leftBehind({ tail_entries: 8 })
    g.wake(1)
    g.stabilize(({ message }) => {
      expect(message.type).not.toBe("snapshot")
      return true
    })
    expect(g.status(3).delivered).toBe(10)
  })

  it("one that exceeds the follower's limit is refused, reported, and offered again only now and then", () => {
    const g = leftBehind({ snapshot_bytes_max: 10 })
    let pieces = 0
    const run = (wakes: number) => {
      for (let i = 0; i < wakes; i++) {
        g.wake(1)
        g.stabilize(({ message }) => {
          if (message.type === "snapshot") pieces++
          return true
        })
      }
    }
    run(40)
    expect(pieces).toBe(1)
    expect(g.status(1).progress[1]).toMatchObject({ id: 3, state: "snapshot", refusesSnapshot: true })
    for (const id of [1, 3]) expect(g.seat(id).raft.metrics().snapshotsRefused).toBe(1)
    // The state has become smaller.
    take(g, 1, 10, "little")
    run(60)
    expect(restoredBy(g, 3)).toEqual([[10, "little"]])
    expect(g.status(1).progress[1]).not.toHaveProperty("refusesSnapshot")
  })

  it("a piece that is lost is sent again after a heartbeat, and nothing before it", () => {
    const g = leftBehind()
    const offsets: number[] = []
    let lose = true
    const deliver = () =>
      g.stabilize(({ message }) => {
        if (message.type !== "snapshot") return true
        offsets.push(message.offset)
        const lost = lose && message.offset === 8
        if (lost) lose = false
        return !lost
      })
    g.wake(1)
    deliver()
    expect(g.status(1).progress[1]).toMatchObject({ state: "snapshot", snapshot_bytes: 8 })
    g.wake(1)
    deliver()
    // The piece after it was on its way already: the follower takes them in order only.
    expect(offsets).toEqual([0, 4, 8, 12, 8, 12])
    expect(restoredBy(g, 3)).toEqual([[9, "the whole state"]])
  })

  it("a damaged piece is not taken, and sent again", () => {
    const g = leftBehind()
    g.wake(1)
    g.stabilize(({ message, to }) => {
      if (message.type !== "snapshot" || message.offset !== 4) return true
      g.receive(1, to, { ...message, data: bytes("XXXX") })
      return false
    })
    expect(g.seat(3).raft.metrics().chunksDamaged).toBe(1)
    g.wake(1)
    g.stabilize()
    expect(restoredBy(g, 3)).toEqual([[9, "the whole state"]])
  })

  it("if each chunk is valid but the whole is not, all chunks are requested again", () => {
    const g = leftBehind()
    let first = true
    const wrong = bytes("THE ")
    g.wake(1)
    g.stabilize(({ message, to }) => {
      if (message.type !== "snapshot" || message.offset !== 0 || !first) return true
      first = false
      g.receive(1, to, { ...message, data: wrong, checksum: checksum(wrong) })
      return false
    })
    g.wake(1)
    g.stabilize()
    expect(restoredBy(g, 3)).toEqual([[9, "the whole state"]])
  })

  it("another leader with the same snapshot goes on where the first one stopped", () => {
    const g = leftBehind()
    g.stabilize()
    take(g, 2, 9, "the whole state")
    g.wake(1)
    let pieces = 0
    g.stabilize(({ to, message }) => to !== 3 || message.type !== "snapshot" || ++pieces <= 2)
    const offsets: number[] = []
    g.elect(2, ({ from, to, message }) => {
      if (from === 2 && message.type === "snapshot") offsets.push(message.offset)
      return from !== 1 && to !== 1
    })
    g.wake(2)
    g.stabilize(({ from, message }) => {
      if (from === 2 && message.type === "snapshot") offsets.push(message.offset)
      return true
    })
    expect(offsets).toEqual([0, 8, 12])
    expect(restoredBy(g, 3)).toEqual([[9, "the whole state"]])
  })

  it("that was partly received when the follower crashed starts again: chunks are kept in memory until all are there", () => {
    const g = leftBehind()
    const offsets: number[] = []
    g.wake(1)
    g.stabilize(({ message }) => {
      if (message.type === "snapshot") offsets.push(message.offset)
      return message.type !== "snapshot" || message.offset < 8
    })
    g.restart(3)
    for (let i = 0; i < 3; i++) {
      g.wake(1)
      g.stabilize(({ message }) => {
        if (message.type === "snapshot") offsets.push(message.offset)
        return true
      })
    }
    expect(offsets.slice(0, 3)).toEqual([0, 4, 8])
    expect(offsets.slice(-4)).toEqual([0, 4, 8, 12])
    expect(restoredBy(g, 3)).toEqual([[9, "the whole state"]])
  })

  it("is acknowledged, and the state replaced, only when it is on the disk", () => {
    const g = leftBehind()
    g.wake(1)
    g.fastDisks = false
    g.stabilize()
    expect(g.seat(3).saves.at(-1)).toMatchObject({ snapshot: { index: 9 }, compactTo: 9, entries: [] })
    expect(restoredBy(g, 3)).toEqual([])
    expect(g.status(1).progress[1]).toMatchObject({ state: "snapshot", match: 1 })
    g.save(3)
    expect(restoredBy(g, 3)).toEqual([[9, "the whole state"]])
    g.stabilize()
    expect(g.status(1).progress[1]).toMatchObject({ state: "replicate" })
  })

  it("replaces a longer log that diverges from it", () => {
    const g = new Group({
      size: 3,
      limits: { tail_entries: 0 },
      restored: { 3: { hardState: { term: 1, vote: 0, commit: 1 }, entries: logOf(1, ...Array<number>(20).fill(1)) } },
    })
    const snapshot = { index: 9, term: 5, configuration: g.status(1).configuration, checksum: checksum(bytes("s")) }
    g.receive(1, 3, {
      type: "snapshot",
      term: 5,
      snapshot,
      size: 1,
      offset: 0,
      data: bytes("s"),
      checksum: checksum(bytes("s")),
    })
    expect(g.status(3)).toMatchObject({ commit: 9, lastIndex: 9, delivered: 9 })
    expect(g.seat(3).storage.load().entries).toEqual([])
    expect(g.take()[0]?.message).toMatchObject({ type: "append-reply", accepted: true, index: 9 })
  })

  it("that the follower's log holds already only commits, and keeps the log", () => {
    const g = new Group({
      size: 3,
      restored: { 3: { hardState: { term: 1, vote: 0, commit: 1 }, entries: logOf(1, 1, 1, 1) } },
    })
    const snapshot = { index: 3, term: 1, configuration: g.status(1).configuration, checksum: 0 }
    g.receive(1, 3, { type: "snapshot", term: 5, snapshot, size: 9, offset: 0, data: bytes("s"), checksum: 1 })
    expect(g.status(3)).toMatchObject({ commit: 3, lastIndex: 4, delivered: 3, snapshotIndex: 0 })
    expect(termsOf(g.seat(3).storage.load().entries)).toEqual([1, 1, 1, 1])
  })

  it("larger than a member's limit is refused", () => {
    const g = leftBehind({ snapshot_bytes_max: 10 })
    g.wake(1)
    g.stabilize()
    expect(g.status(3)).toMatchObject({ snapshotIndex: 0, lastIndex: 1 })
  })

  it("a follower left behind a second time, while it was sent the first snapshot, gets the next one", () => {
    // No room for what is written meanwhile.
    const g = leftBehind({ snapshotInterval_bytes: 100 })
    g.wake(1)
    g.fastDisks = false
    g.stabilize()
    g.fastDisks = true
    g.save(1)
    g.save(2)
    for (let i = 11; i <= 20; i++) g.propose(1, String(i))
    g.stabilize(among(1, 2))
    take(g, 1, 20, "later")
    g.save(3)
    for (let i = 0; i < 3; i++) {
      g.wake(1)
      g.stabilize()
    }
    expect(restoredBy(g, 3).at(-1)).toEqual([20, "later"])
    expect(g.status(1).progress[1]).toMatchObject({ state: "replicate", match: 20 })
  })

  it("what is written while a snapshot travels is kept for the follower that gets it, and no longer", () => {
    const g = leftBehind()
    g.wake(1)
    g.stabilize(({ message }) => message.type !== "snapshot" || message.offset < 8)
    for (let i = 11; i <= 20; i++) g.propose(1, String(i))
    g.stabilize(({ message }) => message.type !== "snapshot")
    take(g, 1, 20, "later")
    expect(g.status(1)).toMatchObject({ snapshotIndex: 20, offset: 9 })
    g.wake(1)
    g.stabilize()
    expect(restoredBy(g, 3)).toEqual([[9, "the whole state"]])
    expect(g.status(1).progress[1]).toMatchObject({ state: "replicate", match: 20 })
    for (let i = 21; i <= 30; i++) g.propose(1, String(i))
    g.stabilize()
    take(g, 1, 30, "latest")
    expect(g.status(1)).toMatchObject({ snapshotIndex: 30, offset: 30 })
  })

  it("nothing is kept for a follower that was silent for an election timeout", () => {
    const g = leftBehind()
    g.wake(1)
    g.stabilize(({ message }) => message.type !== "snapshot" || message.offset < 8)
    for (let i = 11; i <= 20; i++) g.propose(1, String(i))
    for (let i = 0; i < 10; i++) {
      g.wake(1)
      g.stabilize(among(1, 2))
    }
    take(g, 1, 20, "later")
    expect(g.status(1)).toMatchObject({ snapshotIndex: 20, offset: 20 })
  })
})
