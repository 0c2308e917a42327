import { afterEach, beforeEach, describe, expect, it, vi } from "vitest"
import type { Applied } from "../../../../core/store/change.ts"
import { OpenDatabase } from "../../../../nodes/daemon/storage/open-database.ts"
import type { Operation, Requests, Results } from "../../../../nodes/daemon/storage/protocol.ts"
import type { Save } from "../../../../raft/index.ts"

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

/** A database whose thread only lists its calls, each with the indexes of the applied entries that it was given. */
function opened() {
  const calls: Array<{ readonly op: Operation; readonly applied: ReadonlyArray<number> }> = []
  const call = async <Op extends Operation>(op: Op, request: Requests[Op]): Promise<Results[Op]> => {
    calls.push({ op, applied: "notes" in request ? request.notes.map(({ index }) => index) : [] })
    return { took_ms: 1, hasRowsLeft: false } as Results[Op]
  }
  const database = new OpenDatabase({ call }, { flushing: () => {}, refused: () => {} })
  let index = 0
  const apply = (): void => database.note(++index, [{ table: "configs", id: `config${index}` } as Applied])
  const save = async (more: Partial<Save> = {}): Promise<void> => {
    database.saves.save({ entries: [], ...more }, vi.fn(), vi.fn())
    await vi.advanceTimersByTimeAsync(0)
  }
  return { calls, apply, save }
}

describe("the rows of applied entries", () => {
  it("do not delay the next save, and are written within a second", async () => {
    const { calls, apply, save } = opened()
    apply()
    await save()
    await vi.advanceTimersByTimeAsync(1_000)
    expect(calls).toEqual([
      { op: "save", applied: [] },
      { op: "rows", applied: [1] },
    ])
  })

  it.each([1, 20, 400])("need no flush of their own while a write comes every %i ms", async (pause_ms) => {
    const { calls, apply, save } = opened()
    const writes = 600
    for (let write = 0; write < writes; write++) {
      await save()
      apply()
      await vi.advanceTimersByTimeAsync(pause_ms)
    }
    expect(calls.filter(({ op }) => op !== "save")).toEqual([])

    await vi.advanceTimersByTimeAsync(1_000)
    expect(calls.flatMap(({ applied }) => applied)).toEqual(Array.from({ length: writes }, (_, at) => at + 1))
  })

  it("go with a snapshot, so that it is not taken for another manager's", async () => {
    const { calls, apply, save } = opened()
    apply()
    await save({ snapshot: { index: 1 } as NonNullable<Save["snapshot"]> })
    expect(calls).toEqual([{ op: "save", applied: [1] }])
  })
})
