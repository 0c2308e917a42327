import fc from "fast-check"
import { describe, expect, it } from "vitest"
import type { Change } from "../../../core/store/change.ts"
import { ClusterStore, encodeChangeSet } from "../../../core/store/index.ts"

const config = (ID: string, Data: string, Labels: Readonly<Record<string, string>> = {}): Change =>
  ({
    op: "put",
    table: "configs",
    object: { ID, CreatedAt: "", UpdatedAt: "", Spec: { Name: ID, Labels, Data } },
  }) as Change

const storeOf = (...changes: ReadonlyArray<Change>): ClusterStore => {
  const store = new ClusterStore()
  for (const [i, change] of changes.entries()) store.apply([change], i + 1)
  return store
}

const objectsOf = (store: ClusterStore) => [...store.all("configs")]

/** Texts that look like the places at which a snapshot is taken apart, among others. */
const text = fc.oneof(
  fc.string({ unit: "binary" }),
  fc.constantFrom('},{"op":"put","table":"configs"', ',{"op":"', '"]}', "\\", '\\"', "é€😀"),
)

/** Large objects among small ones: of about half a portion, and of several. */
const size = fc.constantFrom(0, 0, 0, 0, 100_000, 700_000)

const changes = fc
  .array(fc.tuple(text, text, size), { maxLength: 12 })
  .map((all) => all.map(([name, label, bytes], i) => config(`c${i}`, "x".repeat(bytes), { [name]: label })))

describe("a snapshot of the store", () => {
  it("holds every object, whatever their texts and sizes are", () => {
    fc.assert(
      fc.property(changes, (all) => {
        const store = storeOf(...all)
        const copy = ClusterStore.decode(store.encode())
        expect(objectsOf(copy)).toEqual(objectsOf(store))
        expect([copy.index, copy.bytes]).toEqual([store.index, store.bytes])
      }),
      { numRuns: 50 },
    )
  })

  it("made in portions has the state from when it was begun, whatever is written meanwhile", () => {
    fc.assert(
      fc.property(changes, changes, fc.integer({ min: 1, max: 300_000 }), (before, meanwhile, portion) => {
        const store = storeOf(...before)
        const whole = store.encode()
        const writer = store.snapshot()
        let made = writer.write(portion)
        for (const change of meanwhile) {
          store.apply([change], store.index + 1)
          made ??= writer.write(portion)
        }
        while (made === undefined) made = writer.write(portion)
        expect(Buffer.compare(made, whole)).toBe(0)
      }),
      { numRuns: 50 },
    )
  })

  it("is what earlier releases write and read: the index, and a change set that puts every object", () => {
    const store = storeOf(config("a", "x"), config("b", "y"))
    const puts = objectsOf(store).map((object) => ({ op: "put", table: "configs", object }) as const)
    expect(store.encode().subarray(8)).toEqual(encodeChangeSet(puts))
    expect(new ClusterStore().encode().subarray(8)).toEqual(encodeChangeSet([]))
  })
})

describe("the size of the store", () => {
  it("is about that of its snapshot, and back where it was once everything is deleted", () => {
    const store = new ClusterStore()
    const empty = store.bytes
    const ids = Array.from({ length: 200 }, (_, i) => `c${i}`)
    store.apply(
      ids.map((id) => config(id, "x".repeat(id.length * 100))),
      1,
    )
    store.apply(
      ids.map((id) => config(id, "y".repeat(500))),
      2,
    )
    const encoded = store.encode().length
    expect(store.bytes).toBeGreaterThan(0.95 * encoded)
    expect(store.bytes).toBeLessThan(1.1 * encoded)
    store.apply(
      ids.map((id) => ({ op: "delete", table: "configs", id })),
      3,
    )
    expect(store.bytes).toBe(empty)
  })
})
