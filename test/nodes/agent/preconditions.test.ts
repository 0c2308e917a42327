// What holds a task's container back before it is created or started.

import { describe, expect, it } from "vitest"
import { inPlaceLabel } from "../../../core/model/in-place.ts"
import { namespaceLabel } from "../../../core/model/stack.ts"
import { folder, guard, hook, hooked, project, taskWith, volume } from "./driven-task.ts"

const filled = { found: "plain", isEmpty: false }
const absent = { found: "absent" }
const CopyFirst = [
  { Name: "copy1", Of: "dumps" },
  { Name: "copy2", Of: "assets" },
]
const fileTimes = [{ target: "/app" }]
const inPlace = { ...project, [inPlaceLabel]: "node1:/srv/shop" }
const dataPath = "/var/lib/postgresql/data"
const database = {
  container: { Image: "postgres:16", Mounts: [folder("/srv/db", dataPath), volume()] },
  serviceLabels: { ...project, [namespaceLabel]: "shop" },
}
const listed = (name: string, labels = {}) => ({
  id: name,
  name,
  labels,
  image: "postgres:16",
  imageId: "16",
  command: [],
  env: [],
  isRunning: true,
  mounts: [{ target: dataPath, place: "/srv/db", isWritable: true }],
})
const own = listed("own", { "com.docker.swarm.node.id": "node1", "com.docker.swarm.service.name": "web" })
const nobody = { own, others: [] }
const conflict = { own, others: [listed("old-db")] }

it("a task meets its preconditions one after the other, and checks for other writers before each copy, step and start", () => {
  const old = taskWith({ container: { Mounts: [volume()] } }).ended()
  const node = Object.assign(old.node, { orders: [guard()], isMarked: false })
  const container = { ...database.container, ...hooked({ PreStart: [hook] }) }
  const task = node.add({ ...database, container, fileTimes, neededFolders: ["/srv/needed"], task: { CopyFirst } })

  expect([task.ops(), node.answer(filled), task.ops()]).toEqual([["pull"], "/srv/needed", ["create", "retime"]])
  expect([task.ops(1_000), task.controller.awaited]).toEqual([[], ["t1"]])
  old.retired().runs()
  expect([task.ops(2_000), task.ops(3_000), task.controller.awaited, node.asked]).toEqual([[], [], [], []])
  node.isMarked = true
  const answers = [filled, nobody, undefined, nobody, undefined, nobody]
  expect(answers.flatMap((answer) => [...task.ops(4_000), node.answer(answer)])).toEqual([
    ...["/srv/needed", "writers", "copy1", "writers", "copy2", "create", "writers"],
  ])
  expect([task.ops(4_000), task.controller.nextWake()]).toEqual([["start"], undefined])
  task.exits(0, { containerId: "step" })
  expect([task.ops(4_000), node.answer(nobody), task.ops(4_000)]).toEqual([["remove"], "writers", ["start"]])
})

it("the times of files are set before the start, and again whenever the leader asks", () => {
  const task = taskWith({ fileTimes })
  expect(task.ops()).toEqual(["pull", "create", "retime", "start"])
  expect(task.change({ Retimed: 2 }).drive()).toEqual([{ op: "retime", containerId: "c1", mounts: fileTimes }])
})

it("a task waits until the task of its slot that writes to its volume has stopped", () => {
  const given = { container: { Mounts: [volume()] } }
  const old = taskWith(given).runs().shutDown()
  const { ops, controller } = old.node.add(given)
  expect([ops(), controller.nextWake(), old.ops(), ops(1_000)]).toEqual([
    ["pull", "create"],
    1_000,
    ["stop"],
    ["start"],
  ])
})

it("a step of pre_start that fails keeps the container from starting", () => {
  const task = taskWith({ container: hooked({ PreStart: [hook] }) })
    .runs()
    .exits(2, { containerId: "step" })
  expect([task.ops(), task.status.State, task.status.Err]).toEqual([
    [],
    "failed",
    "pre_start step 1 exited with code 2",
  ])
})

describe("a database beside another server", () => {
  function waiting(more = {}) {
    const task = taskWith({ ...database, ...more }).runs()
    task.node.answer(conflict)
    task.ops()
    task.ops(1_000)
    return task
  }

  it("names the container that runs there, and goes on when that has stopped", () => {
    const task = waiting()
    expect(task.status.Err).toContain("'docker stop old-db'")
    task.node.answer(nobody)
    expect([task.ops(1_000), task.status.Err]).toEqual([["start"], undefined])
  })

  it("goes on waiting if the engine does not answer", () => {
    const task = waiting()
    task.node.answer(undefined)
    expect(task.ops(2_000)).toEqual([])
  })

  it("does not use a listing after something else has held it", () => {
    const task = waiting()
    task.node.answer(nobody)
    task.node.isMarked = false
    task.ops(1_000)
    task.node.isMarked = true
    expect([task.ops(2_000), task.node.answer(conflict), task.ops(2_000)]).toEqual([[], "writers", []])
  })

  it("waits for a task that has started since its listing", () => {
    const first = taskWith(database).runs()
    const second = first.node.add({ ...database, task: { Slot: 2 } }).runs()
    first.node.answer({ own: { ...own, id: "first", name: "first" }, others: [] })
    first.node.answer(nobody)
    expect([first.ops(), second.ops()]).toEqual([["start"], []])
    expect(second.status.Err).toContain("the container first runs; run one replica")
  })

  it("reports nothing new while the times of its files are set again", () => {
    const task = waiting({ fileTimes })
    const before = task.status
    expect([task.change({ Retimed: 2 }).ops(2_000), task.status]).toEqual([["retime"], before])
  })

  it("reports nothing new while its volumes are checked again", () => {
    const task = waiting()
    const before = task.status
    task.node.isMarked = false
    expect([task.ops(2_000), task.status]).toEqual([[], before])
  })
})

describe("a service whose checkout goes away just before its start", () => {
  function waiting() {
    const task = taskWith({ serviceLabels: inPlace, container: { Mounts: [volume()] } }).runs()
    for (const answer of [filled, absent]) {
      task.node.answer(answer)
      task.runs()
    }
    return task
  }

  it.each([
    ["goes on naming the checkout while it is missing", absent, expect.stringContaining("its checkout /srv/shop")],
    ["no longer names the checkout once it is back", filled, undefined],
  ])("%s, when its volumes are checked again", (_, answer, reason) => {
    const task = waiting()
    task.node.isMarked = false
    task.node.answer(answer)
    expect([task.ops(1_000), task.status.Err]).toEqual([[], reason])
  })

  it("no longer names the checkout once it is not deployed in place any more", () => {
    const { controller, ops } = waiting()
    controller.assign({ ...controller.assignment, serviceLabels: project } as never)
    expect([ops(1_000, "start"), controller.status.Err]).toEqual([["start"], undefined])
  })
})

describe("what has changed while something else held a database", () => {
  /** Each call lets five seconds pass on a node where the checkout and the folder's writers are as given. */
  function databaseInPlace() {
    const task = taskWith({ ...database, serviceLabels: { ...database.serviceLabels, ...inPlace } }).runs()
    task.node.answer(filled)
    let now = 0
    function opsWith(checkout: object, writers: object) {
      return Array.from({ length: 5 }).flatMap(() => {
        task.node.answer(task.node.asked[0]?.name === "/srv/shop" ? checkout : writers)
        const ops = task.ops(now)
        now += 1_000
        return [...ops, ...task.ops(now)]
      })
    }
    return { task, opsWith }
  }

  it("is noticed: another database has started on its folder", () => {
    const { task, opsWith } = databaseInPlace()
    expect([opsWith(absent, nobody), opsWith(filled, conflict)]).toEqual([["create"], []])
    expect(task.status.Err).toContain("docker stop old-db")
    expect(opsWith(filled, nobody)).toEqual(["start"])
  })

  it("is noticed: its checkout has gone away", () => {
    const { task, opsWith } = databaseInPlace()
    expect([opsWith(filled, conflict), opsWith(absent, nobody)]).toEqual([["create"], []])
    expect(task.status.Err).toContain("its checkout /srv/shop")
  })
})

describe("a folder that must have files", () => {
  it.each([
    [
      "a database without its data is rejected",
      { neededFolders: ["/srv/db"] },
      [absent],
      "rejected",
      "its data folder /srv/db is missing or empty",
    ],
    [
      "it fails if the disk goes away before its start",
      { neededFolders: ["/srv/db"] },
      [filled, absent],
      "failed",
      "its data folder /srv/db is missing or empty",
    ],
    [
      "a job without its checkout is rejected",
      { serviceLabels: inPlace, task: { JobIteration: {} } },
      [absent],
      "rejected",
      "its checkout /srv/shop is missing or empty",
    ],
    [
      "a service waits for its checkout",
      { serviceLabels: inPlace },
      [absent, absent],
      "preparing",
      expect.stringContaining("waiting for its checkout /srv/shop"),
    ],
    ["it starts when that is back", { serviceLabels: inPlace }, [absent, filled, filled], "running", undefined],
  ])("%s", (_, given, answers, state, error) => {
    const task = taskWith(given).runs()
    for (const answer of answers) {
      task.node.answer(answer)
      task.runs()
    }
    expect([task.status.State, task.status.Err]).toEqual([state, error])
  })

  it("is looked at again a second after the engine has failed to answer", () => {
    const { node, controller, ops } = taskWith({ neededFolders: ["/srv/db"] }).runs()
    node.answer(undefined)
    expect([controller.nextWake(), ops(1_000), node.answer(filled)]).toEqual([1_000, [], "/srv/db"])
  })
})

describe("a rollback's job", () => {
  it("asks once for a copy, and does not run if that fails", () => {
    const task = taskWith({ task: { CopyFirst } }).runs().runs()
    expect([task.controller.nextWake(), task.node.answer("no space"), task.ops(), task.node.asked]).toEqual([
      undefined,
      "copy1",
      [],
      [],
    ])
    expect(task.status.Err).toBe("the job did not run, because dumps could not be copied first: no space")
  })

  it("does not run on a node that cannot copy", () => {
    const task = taskWith({ task: { CopyFirst } })
    task.node.volumes = undefined as never
    expect(task.runs().status.Err).toContain("this node cannot copy volumes")
  })
})
