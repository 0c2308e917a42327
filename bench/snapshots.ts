import { randomBytes } from "node:crypto"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { setImmediate } from "node:timers/promises"
import type { Change } from "../core/store/change.ts"
import { ClusterStore } from "../core/store/store.ts"
import { ManagerStorage } from "../nodes/manager/storage/manager-storage.ts"
import { sealingWith } from "../nodes/transport/autolock/sealing.ts"
import { checksum, type Snapshot } from "../raft/index.ts"
import { ratio, summary } from "./samples.ts"

/*
 * How long a manager can do nothing else while it makes and stores a snapshot: in portions, as it does, and in one piece. Both are of the same store in
 * the same process, in turns. Before each, the log has as much as the store; `drop` is the longest save while that is deleted.
 */

const mebibyte = 1024 * 1024
const sizes_MiB = process.argv.slice(2).map(Number)
const rounds = 3
const config_bytes = 128 * 1024

function filled(bytes: number): ClusterStore {
  const store = new ClusterStore()
  for (let i = 0; i * config_bytes < bytes; i++) {
    const Data = randomBytes((config_bytes * 3) / 4).toString("base64")
    const object = { ID: `c${i}`, Spec: { Name: `n${i}`, Labels: {}, Data } }
    store.apply([{ op: "put", table: "configs", object } as unknown as Change], i + 1)
  }
  return store
}

/** Appends entries with so many bytes to the log, after `last`. Returns the index of the last one. */
function fillLog(storage: ManagerStorage, last: number, bytes: number): number {
  let index = last
  for (let written = 0; written < bytes; written += 64 * config_bytes) {
    const first = index + 1
    const entries = Array.from({ length: 64 }, (_, i) => {
      return { index: first + i, term: 1, kind: "command" as const, data: randomBytes(config_bytes) }
    })
    index += entries.length
    storage.save([{ hardState: { term: 1, vote: 1, commit: index }, entries }])
    storage.note(index, [])
  }
  return index
}

function snapshotAt(index: number, data: Uint8Array): Snapshot {
  const configuration = { voters: [1], outgoing: [], learners: [], joining: [], demoted: [], removed: [] }
  return { index, term: 1, configuration, checksum: checksum(data), data }
}

/** Milliseconds of the longest step. */
async function longest(steps: Iterable<void>): Promise<number> {
  let most = 0
  let started = performance.now()
  for (const _ of steps) {
    most = Math.max(most, performance.now() - started)
    await setImmediate()
    started = performance.now()
  }
  return Math.max(most, performance.now() - started)
}

function* inPortions(store: ClusterStore, storage: ManagerStorage, index: number): Iterable<void> {
  const writer = store.snapshot()
  let data = writer.write(mebibyte)
  for (; data === undefined; data = writer.write(mebibyte)) yield
  yield
  while (storage.prepare(data)) yield
  yield
  storage.save([{ snapshot: snapshotAt(index, data), entries: [] }])
}

// biome-ignore lint/correctness/useYield: one step.
function* inOnePiece(store: ClusterStore, storage: ManagerStorage, index: number): Iterable<void> {
  storage.save([{ snapshot: snapshotAt(index, store.encode()), entries: [] }])
}

/** The save that ends the log before `index`, and some of those that follow. */
function* dropLog(storage: ManagerStorage, index: number): Iterable<void> {
  storage.save([{ compactTo: index, entries: [] }])
  for (let saves = 0; saves < 100; saves++) {
    yield
    storage.save([])
  }
}

const folder = mkdtempSync(join(tmpdir(), "drydock-bench-"))
try {
  for (const size of sizes_MiB.length > 0 ? sizes_MiB : [16, 128]) {
    const store = filled(size * mebibyte)
    const storage = new ManagerStorage(join(folder, `${size}.db`), { sealing: sealingWith(randomBytes(32)) })
    const [portions, pieces, drops]: [number[], number[], number[]] = [[], [], []]
    let last = 0
    for (let round = 0; round < rounds; round++) {
      for (const [way, times] of [[inPortions, portions] as const, [inOnePiece, pieces] as const]) {
        last = fillLog(storage, last, size * mebibyte)
        times.push(await longest(way(store, storage, last)))
        drops.push(await longest(dropLog(storage, last)))
      }
    }
    const steps = `${summary(portions)} ms in portions, ${summary(pieces)} ms in one piece`
    console.log(`${size} MiB: longest step ${steps}: ${ratio(pieces, portions)} times; drop ${summary(drops)} ms`)
    storage.close()
  }
} finally {
  rmSync(folder, { recursive: true, force: true })
}
