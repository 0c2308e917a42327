import { expect, it } from "vitest"
import { storageReason } from "../../../../nodes/daemon/storage/storage-reason.ts"
import { StorageError } from "../../../../raft/storage/sqlite.ts"

const path = "/var/lib/drydock/manager.db"
const reasonOf = (...[fault, detail]: [StorageError["fault"], string]): string =>
  storageReason(new StorageError(fault, path, detail))

it("a manager with a damaged database is told to start without it, as the same node, or from a backup if it is alone", () => {
  const reason = reasonOf("damaged", "only half of it is here")
  expect(reason).toContain(`${path}: only half of it is here. If the swarm has other managers, move ${path}* elsewhere`)
  expect(reason).toContain("start the daemon again: this node keeps its identity")
  expect(reason).toContain("If it was the only manager, restore a backup")
  // Whoever removed the node, as a user of the library has to, would lose its identity.
  expect(reason).not.toContain("remove")
})

it("a database that another node has sealed comes from another copy than node.json", () => {
  expect(reasonOf("sealed", "it is encrypted with another key")).toContain("both must come from the same copy")
})

it("the daemon reports other storage faults with the library's message", () => {
  expect(reasonOf("full", "no space left")).toBe(new StorageError("full", path, "no space left").message)
})
