import { afterEach, expect, it, vi } from "vitest"
import * as rules from "../../../../nodes/agent/writers/rules.ts"
import * as network from "../../../../scheduler/folders/network-storage.ts"
import * as standalone from "../../../../scheduler/folders/standalone-servers.ts"
import { writerSuite } from "../../../../testbed/suites/writers/run.ts"
import { findSeed } from "../../../support/likely-seeds.ts"
import { gateSeeds } from "./seeds.ts"

vi.mock("../../../../nodes/agent/writers/rules.ts", { spy: true })
vi.mock("../../../../scheduler/folders/network-storage.ts", { spy: true })
vi.mock("../../../../scheduler/folders/standalone-servers.ts", { spy: true })
afterEach(() => void vi.resetAllMocks())

const { findObstacle } = await vi.importActual<typeof rules>("../../../../nodes/agent/writers/rules.ts")
const { holderAgainst } = await vi.importActual<typeof network>("../../../../scheduler/folders/network-storage.ts")

function isFoundAs(what: RegExp): void {
  const finds = (seed: number): boolean => what.test(writerSuite.play(writerSuite.draw(seed)).failure?.what ?? "")
  expect(gateSeeds).toContain(findSeed(gateSeeds.length, finds))
}

it("a database that looks for an old server only at its first start on a folder is found", () => {
  vi.mocked(rules.findObstacle).mockImplementation((start, others) => {
    const looks = start.isNewOnFolder || start.protectedVolumes.size > 0
    return findObstacle(start, looks ? others : others.filter(({ service }) => service !== undefined))
  })
  isFoundAs(/^one server: .* while old\d+ /)
})

it("a database that overlooks the servers of its own project is found", () => {
  vi.mocked(rules.findObstacle).mockImplementation((start, others) =>
    findObstacle(
      start,
      others.filter(({ project }) => project !== start.own.project),
    ),
  )
  isFoundAs(/^one server: shop_(db|postgres)\.\d.* while shop_/)
})

it("a database on network storage that fails over from a silent node is found", () => {
  vi.mocked(network.holderAgainst).mockImplementation((reader, task, nodeId) => {
    const holder = holderAgainst(reader, task, nodeId)
    return holder && network.isLost(reader, holder) ? undefined : holder
  })
  isFoundAs(/^one server: .* serves nas:/)
})

it("a database that overlooks an old server on another host of its share is found", () => {
  vi.mocked(standalone.standaloneAgainst).mockReturnValue(undefined)
  isFoundAs(/^one server: .* while old\d+ .* serves nas:/)
})

it("a database that waits for any backup container is found", () => {
  vi.mocked(rules.findObstacle).mockImplementation((start, others) =>
    findObstacle(
      start,
      others.map(({ ran: _, ...other }) => ({ ...other, hasRestartPolicy: false })),
    ),
  )
  isFoundAs(/^nothing else waits: .* the container backup\d+ writes to/)
})

it("a job that does not wait with its database is found", () => {
  vi.mocked(rules.findObstacle).mockImplementation((start, others) => findObstacle({ ...start, databases: [] }, others))
  isFoundAs(/^work waits: /)
})

it("a database that waits for any container at its mount point is found", () => {
  vi.mocked(rules.findObstacle).mockImplementation((start, others) => findObstacle({ ...start, hasRun: false }, others))
  isFoundAs(/^nothing else waits: shop_(db|postgres) .* the container backup\d+ /)
})

it("a database that overlooks a server whose directory is unknown is found", () => {
  vi.mocked(rules.findObstacle).mockImplementation((start, others) =>
    findObstacle(
      start,
      others.filter(({ mounts }) => !mounts.some(({ target }) => target === "/var/lib/postgresql")),
    ),
  )
  isFoundAs(/^one server: .*17\/main$/)
})

it("two services of an app that wait for each other beside their database are found", () => {
  vi.mocked(rules.findObstacle).mockImplementation((start, others) =>
    start.own.service?.endsWith("app")
      ? findObstacle(
          { ...start, databases: [] },
          others.filter(({ service }) => service?.endsWith("app")),
        )
      : findObstacle(start, others),
  )
  isFoundAs(/^nothing else waits: \S+app does not start/)
})
