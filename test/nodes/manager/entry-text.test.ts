import { expect, it } from "vitest"
import { storeFormat } from "../../../core/store/migrations.ts"
import { ClusterStore } from "../../../core/store/store.ts"
import { entryText } from "../../../nodes/manager/entry-text.ts"

it("an entry of a later release has words too, so that the status still answers", () => {
  const data = new TextEncoder().encode(JSON.stringify({ format: storeFormat + 1, changes: [] }))
  expect(entryText({ index: 2, term: 1, kind: "command", data }, new ClusterStore())).toBe("newer release")
})
