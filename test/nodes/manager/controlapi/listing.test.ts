import * as Result from "effect/Result"
import fc from "fast-check"
import { describe, expect, it } from "vitest"
import { ClusterStore } from "../../../../core/store/store.ts"
import { complete } from "../../../../core/work.ts"
import { JsonPortions, listPieces, objectPieces } from "../../../../nodes/daemon/api/list-stream.ts"
import { collectItems, type Listing, listing } from "../../../../nodes/manager/controlapi/listing.ts"
import { type ListRequest, openList } from "../../../../nodes/manager/controlapi/lists.ts"
import { service, World } from "./world.ts"

function open({ store, now, random, leader, reachable }: World, request: ListRequest): Listing<object> {
  return Result.getOrThrow(openList({ tx: store.begin(now), now, random, managers: { leader, reachable } }, request))
}

function portionsOf(list: Listing<unknown>): ReadonlyArray<string> {
  const text = new JsonPortions(listPieces(list))
  const portions: Array<string> = []
  while (!text.isDone) portions.push(text.next())
  return portions
}

describe("a list", () => {
  it("has the objects that match in the order of their IDs, as text too, however long it is", () => {
    const ids = fc.uniqueArray(fc.stringMatching(/^[a-c0-9Z]{1,5}$/), { maxLength: 1_200, size: "max" })
    const property = fc.property(ids, fc.constantFrom("", "a", "none"), (all, part) => {
      const list = () =>
        listing({
          reader: new ClusterStore(),
          objects: all.map((ID) => ({ ID })),
          matches: ({ ID }) => ID.includes(part),
          render: ({ ID }) => ID,
        })
      const expected = all.filter((id) => id.includes(part)).sort()
      expect(complete(collectItems(list()))).toEqual(expected)
      expect(portionsOf(list()).join("")).toBe(`${JSON.stringify(expected)}\n`)
    })
    fc.assert(property, { numRuns: 20 })
  })

  it.each([3, 700])(
    "of %i tasks shows them as they were when it was opened, whatever is removed meanwhile",
    (count) => {
      const world = new World()
      const id = world.createService(service("web", { Labels: { tier: "front" } }))
      for (let i = 0; i < count; i++) world.addTask(id)
      const request = { op: "task.list", filters: { label: ["tier=front"] } } as const
      const before = world.get(request)
      const list = open(world, request)
      world.change((tx) => {
        for (const table of ["tasks", "specs", "services"] as const)
          for (const { ID } of [...tx.all(table)]) tx.delete(table, ID)
      })
      expect(before).toHaveLength(count)
      expect(JSON.parse(portionsOf(list).join(""))).toEqual(before)
    },
  )

  it("is rendered no further than it is read", () => {
    let rendered = 0
    const objects = Array.from({ length: 1_000 }, (_, i) => ({ ID: String(i) }))
    const render = () => `${rendered++}`.padEnd(100_000)
    const text = new JsonPortions(
      listPieces(listing({ reader: new ClusterStore(), objects, matches: () => true, render })),
    )
    while (rendered === 0) text.next()
    expect(rendered).toBeLessThanOrEqual(3)
  })
})

it("an object that is sent in portions is the same JSON as one that is sent whole", () => {
  const property = fc.property(fc.dictionary(fc.string(), fc.option(fc.jsonValue(), { nil: undefined })), (object) => {
    expect([...objectPieces(object)].join("")).toBe(JSON.stringify(object))
  })
  fc.assert(property)
})
