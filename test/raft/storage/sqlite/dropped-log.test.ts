import { describe, expect, it } from "vitest"
import { checksum, type Entry, type Save } from "../../../../raft/index.ts"
import type { SqliteLogStorage } from "../../../../raft/storage/sqlite.ts"
import { entryOf, opened, temporaryPath } from "./temporary.ts"

const megabyte = 1_000_000

/** Entries of one megabyte, each of which is a row: four are deleted at a time. */
const largeEntries = (from: number, to: number, term = 1): ReadonlyArray<Entry> =>
  Array.from({ length: to - from + 1 }, (_, i) => entryOf(from + i, term, megabyte))

function snapshotTo(index: number): Save {
  const data = new Uint8Array([index])
  const configuration = { voters: [1], outgoing: [], learners: [], joining: [], demoted: [], removed: [] }
  return { snapshot: { index, term: 1, configuration, checksum: checksum(data), data }, compactTo: index, entries: [] }
}

function withLog(path: string, last: number): SqliteLogStorage {
  const storage = opened(path)
  storage.save({ hardState: { term: 1, vote: 1, commit: last }, entries: largeEntries(1, last) })
  return storage
}

const rowsIn = ({ database }: SqliteLogStorage): ReadonlyArray<unknown> =>
  database.prepare("SELECT first_index FROM raft_log ORDER BY first_index").pluck().all()

const indexesIn = (storage: SqliteLogStorage): ReadonlyArray<number> => storage.load().entries.map(({ index }) => index)

describe("a log that a snapshot replaces", () => {
  it("is deleted by the saves that follow, each a few megabytes, also after a restart", () => {
    const path = temporaryPath()
    const storage = withLog(path, 20)
    storage.save(snapshotTo(18))
    expect(rowsIn(storage)).toHaveLength(16)
    storage.save({ entries: [] })
    expect(rowsIn(storage)).toHaveLength(12)
    storage.close()
    const after = opened(path)
    for (const left of [8, 4, 2, 2]) {
      after.save({ entries: [] })
      expect(rowsIn(after)).toHaveLength(left)
    }
    expect(rowsIn(after)).toEqual([19, 20])
  })

  it("is invisible to readers, even where its rows remain and are damaged", () => {
    const path = temporaryPath()
    const storage = withLog(path, 20)
    storage.save(snapshotTo(18))
    storage.database.exec("UPDATE raft_log SET entries = x'01' WHERE first_index <= 18")
    expect(indexesIn(storage)).toEqual([19, 20])
    storage.close()
    expect(indexesIn(opened(path))).toEqual([19, 20])
  })

  it("is deleted as fast as a new one is written", () => {
    const storage = withLog(temporaryPath(), 20)
    storage.save(snapshotTo(20))
    storage.save({ entries: largeEntries(21, 36) })
    expect(rowsIn(storage)).toEqual(Array.from({ length: 16 }, (_, i) => 21 + i))
  })

  it("does not interfere with the entries after another member's snapshot, or with a truncation", () => {
    const path = temporaryPath()
    const storage = withLog(path, 20)
    storage.save(snapshotTo(30))
    storage.save({ entries: largeEntries(31, 33) })
    storage.save({ truncateFrom: 31, entries: largeEntries(31, 32, 2) })
    expect(rowsIn(storage)).toContain(20)
    storage.close()
    expect(
      opened(path)
        .load()
        .entries.map(({ index, term }) => [index, term]),
    ).toEqual([
      [31, 2],
      [32, 2],
    ])
  })
})
