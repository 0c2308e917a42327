// Before a container starts at a volume's home, the node checks that its copy is the data.

import { expect, it } from "vitest"
import { VolumeController } from "../../../../nodes/agent/volumes/controller.ts"

const key = { name: "data", id: "guard" }
const mark = { id: "a", generation: 2, revision: 3 }
const sharing = { rivals: [], open: [], containers: [] }

function guarding(expected: object = { mark }) {
  const commands: Array<Record<string, unknown>> = []
  const resumed: Array<string> = []
  const controller = new VolumeController({
    nodeId: "node1",
    command: (command) => commands.push({ ...command }),
    engine: () => 0,
    isActive: () => true,
    serviceOf: () => undefined,
    resume: (taskId) => resumed.push(taskId),
  })
  /** Answers the inspection that is due, and returns its command. */
  function finds(now: number, found: object = {}) {
    commands.length = 0
    controller.wake(now)
    const inspection = commands.find(({ op }) => op === "inspect")
    const event = { ...key, type: "inspected", found: "plain", mark, containers: [], ...found }
    if (inspection) controller.handle(now, event as never)
    return inspection
  }
  controller.assign(0, [{ ...key, type: "guard", services: ["db"], expected, sharing }] as never)
  const start = { taskId: "t1", service: "db", written: ["data"] }
  return { controller, resumed, finds, start, mayStart: (now: number) => controller.permits(now, start, ["data"]) }
}

it.each<[string, boolean, object, object?]>([
  ["the expected copy", true, {}],
  ["a later revision of it", true, { mark: { ...mark, revision: 9 } }],
  ["an older disk", false, { mark: { ...mark, revision: 2 } }],
  ["an earlier generation", false, { mark: { ...mark, generation: 1 } }],
  ["a copy that a move has left", false, { mark: { ...mark, left: { at: "", digest: "" } } }],
  ["another volume of that name", false, { mark: "none" }],
  ["no volume", false, { found: "absent", mark: undefined }],
  ["no volume, where a new one is expected", true, { found: "absent", mark: undefined }, { mark, adopts: "new" }],
  ["its volume, without marks", true, { mark: undefined, createdAt: 1 }, { mark, createdAt: 1 }],
  ["a volume that was created again, without marks", false, { mark: undefined, createdAt: 2 }, { mark, createdAt: 1 }],
  ["a volume whose engine names no creation time, without marks", true, { mark: undefined }, { mark, createdAt: 1 }],
  ["a copy whose mark cannot be written yet", true, { mark: "none" }, { mark, adopts: "any" }],
])("a task may start on %s: %s", (_, isPermitted, found, expected) => {
  const { resumed, finds, mayStart } = guarding(expected)
  expect(mayStart(0)).toBe(false)
  finds(0, found)
  expect([resumed, mayStart(1)]).toEqual([isPermitted ? ["t1"] : [], isPermitted])
})

it.each([
  ["gets no right to share a newly protected volume", "own", []],
  ["goes on sharing a volume that an earlier release has protected", undefined, ["manual"]],
])("a standalone writer %s", (_, adopts, sharers) => {
  const { controller, finds, mayStart } = guarding()
  const order = { ...key, type: "guard", services: ["db"], expected: { mark, adopts } }
  controller.assign(0, [{ ...order, sharing: { rivals: [], open: [] } }] as never)
  mayStart(0)
  finds(0, { containers: [{ name: "manual" }] })
  expect(controller.guardOf("data")?.sharing.containers).toEqual(sharers)
})

it("a service that the order does not name starts without a check", () => {
  const { controller, start } = guarding()
  expect(controller.permits(0, { ...start, service: "backup" }, ["data"])).toBe(true)
})

it("a writer's start gives the copy a new revision, and a reader's does not", () => {
  const { controller, finds, start, mayStart } = guarding()
  controller.permits(0, { ...start, written: [] }, ["data"])
  expect(finds(0)?.advances).toBe(false)
  mayStart(1)
  expect(finds(1)?.advances).toBe(true)
})

it("a good copy is checked again when the node may have another disk, and not otherwise", () => {
  const { controller, finds } = guarding()
  finds(0)
  expect(finds(60_000)).toBeUndefined()
  controller.checkDisk(60_000)
  expect(finds(60_000)).toMatchObject({ expected: { mark } })
})

it("a wrong copy is checked again every five seconds", () => {
  const { finds } = guarding()
  finds(0, { mark: "none" })
  expect([finds(4_999), finds(5_000)]).toMatchObject([undefined, { op: "inspect" }])
})
