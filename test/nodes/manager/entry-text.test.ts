import { expect, it } from "vitest"
import { storeFormat } from "../../../core/store/migrations.ts"
import { ClusterStore } from "../../../core/store/store.ts"
import { describeEntry } from "../../../nodes/manager/entry-text.ts"

it("an entry of a later release has words too, so that the status still answers", () => {
  const data = new TextEncoder().encode(JSON.stringify({ format: storeFormat + 1, changes: [] }))
  expect(describeEntry({ index: 2, term: 1, kind: "command", data }, new ClusterStore()).text).toBe("newer release")
})
