// The fence against a second writer, when somebody starts the container of a task that has ended.

import { describe, expect, it } from "vitest"
import { inPlaceLabel } from "../../../core/model/in-place.ts"
import { volumeLabel } from "../../../core/model/labels/volume-labels.ts"
import { followReplica } from "../../../nodes/agent/succession.ts"
import { DrivenNode, type DrivenTask, folder, type Given, guard, project, volume } from "./driven-task.ts"

const mounting = (...Mounts: Array<object>) => ({ container: { Mounts } })
const onVolume = mounting(volume(), volume("cache"))
const onFolder = { ...mounting(folder(), folder("/srv/more", "/more")), serviceLabels: project }
const secondSlot = { task: { Slot: 2 } }
const otherService = { serviceName: "backup" }
const running = { status: { State: "running" }, found: {} }

/** "data" and "other" are protected for the service web. "cache" is only watched. */
function guarded() {
  const node = new DrivenNode()
  node.orders = [guard(), guard("other"), { type: "watch", name: "cache" }]
  return node
}

describe("before a task starts, an ended task", () => {
  it.each<[string, Given, Given, boolean]>([
    ["on its protected volume is fenced", onVolume, onVolume, true],
    ["of another slot on that volume is fenced", { ...onVolume, ...secondSlot }, onVolume, true],
    ["of another service is left", { ...onVolume, ...otherService }, onVolume, false],
    ["that only reads the volume is left", mounting(volume("data", { ReadOnly: true })), onVolume, false],
    ["on another protected volume is left", mounting(volume("other")), onVolume, false],
    ["that shares only an unprotected volume is left", mounting(volume("cache")), onVolume, false],
    [
      "is left if the volume is protected for other services only",
      { ...onVolume, ...otherService },
      { ...onVolume, ...otherService },
      false,
    ],
    ["of its slot on one of a project's folders is fenced", { ...onFolder, ...mounting(folder()) }, onFolder, true],
    ["of another slot on that folder is left", { ...onFolder, ...secondSlot }, onFolder, false],
    ["of another service on that folder is left", { ...onFolder, ...otherService }, onFolder, false],
    ["on another folder is left", { ...onFolder, ...mounting(folder("/srv/else")) }, onFolder, false],
    ["on a stack's folder is left, as in Swarm", mounting(folder()), mounting(folder()), false],
  ])("%s", (_, before, after, isFenced) => {
    const node = guarded()
    node.add(before).ended()
    const { controller, status } = node.add(after).runs()
    expect([controller.awaited, status.State]).toEqual(isFenced ? [["t1"], "starting"] : [[], "running"])
  })

  it.each<[string, (node: DrivenNode) => unknown, Given, Array<string>]>([
    [
      "of a removed service is fenced, because that may be its own under another name",
      (node) =>
        node
          .add({ ...onVolume, ...otherService })
          .runs()
          .removed(),
      onVolume,
      ["t1"],
    ],
    ["whose mounts are unknown is fenced", (node) => node.leftover(), onVolume, ["t0"]],
    ["whose mounts are unknown does not hold up a task without data", (node) => node.leftover(), {}, []],
    [
      "that never had a container needs no fence",
      (node) => node.add(onVolume).refused("create", "no space"),
      onVolume,
      [],
    ],
    [
      "whose fence is still being set is awaited",
      (node) => node.add(onVolume).ended().retired().runs("fence"),
      onVolume,
      ["t1"],
    ],
    ["is fenced only once", (node) => node.add(onVolume).ended().retired().runs().retired(), onVolume, []],
  ])("%s", (_, prepare, given, awaited) => {
    const node = guarded()
    prepare(node)
    expect(node.add(given).runs().controller.awaited).toEqual(awaited)
  })
})

describe("a revived container", () => {
  const fence = { op: "fence", containerId: "c1" }
  const kill = [{ op: "stop", containerId: "c1", signal: "SIGKILL", grace_ms: 0 }, fence]
  const stop = [{ op: "stop", containerId: "c1", grace_ms: 10_000 }, fence]
  const revived = (given: Given = onVolume) => guarded().add(given).ended().revived()

  it.each<[string, Given, Given, Array<object>]>([
    ["is killed if its slot runs on its volume already", onVolume, { ...onVolume, ...running }, kill],
    ["is killed if its slot runs on its folder already", onFolder, { ...onFolder, ...running }, kill],
    ["runs on until its successor is about to start", onVolume, onVolume, []],
    ["runs on beside another slot", onVolume, { ...onVolume, ...running, ...secondSlot }, []],
    ["runs on beside a successor on another volume", onVolume, { ...mounting(volume("other")), ...running }, []],
    ["runs on without data, as in Swarm", {}, running, []],
  ])("%s", (_, before, after, commands) => {
    const task = revived(before)
    task.node.leftover()
    task.node.add(after)
    expect([task.drive(), task.status.Revived?.IsRunning]).toEqual([commands, commands.length === 0])
  })

  it.each<[string, object, Given, Array<object>]>([
    ["is stopped for an import", { type: "import" }, {}, stop],
    ["is stopped for the last pass of a move", { type: "send", last: { tasks: [] } }, {}, stop],
    ["runs on during the earlier passes", { type: "send" }, {}, []],
    ["is stopped once its volume has another home", { type: "watch", home: "node2" }, {}, stop],
    [
      "runs on if each node has its own volume",
      { type: "watch", home: "node2" },
      { serviceLabels: { [volumeLabel]: "per-node" } },
      [],
    ],
  ])("%s", (_, order, given, commands) => {
    const task = revived({ ...onVolume, ...given })
    task.node.orders.push({ name: "data", ...order })
    expect(task.drive()).toEqual(commands)
  })

  it.each<[string, (task: DrivenTask) => unknown, string]>([
    ["is stopped and fenced for a successor that waits", (task) => task.retired(), "stop fence"],
    ["is only fenced if it has exited again", (task) => task.exits().retired(), "fence"],
    ["is fenced again if somebody has removed the fence", (task) => task.retired().runs().revived(), "stop fence"],
    ["is not confused with another container", (task) => task.retired().runs().revived("c9"), ""],
    [
      "is stopped again if the fence finds it running",
      (task) => task.retired().runs("fence").controller.done(0, { op: "fence", isRunning: true }),
      "stop fence",
    ],
    [
      "is stopped again if it starts while the fence is set",
      (task) => task.retired().runs("fence").revived().controller.done(0, { op: "fence", isRunning: false }),
      "stop fence",
    ],
    ["is stopped before its removal", (task) => task.removed(), "stop remove"],
    ["is fenced before its removal if a successor waits", (task) => task.removed().retired(), "stop fence remove"],
  ])("%s", (_, act, ops) => {
    const task = revived()
    act(task)
    expect(task.ops().join(" ")).toBe(ops)
  })

  it("runs on if its node keeps no volumes", () => {
    const task = revived()
    task.node.volumes = undefined as never
    expect(task.ops()).toEqual([])
  })

  it("is not assumed while the task that the agent started still runs", () => {
    expect(guarded().add(onVolume).runs().revived().shutDown().controller.ending).toBeDefined()
  })
})

describe("what `docker start` learns of a container's replica", () => {
  const policy = (RestartPolicy: object) => ({ ...onVolume, spec: { RestartPolicy } })
  const never = policy({ Condition: "none" })
  const onFailure = policy({ Condition: "on-failure" })
  const once = policy({ MaxAttempts: 1 })
  const due = { state: "due" }
  const over = { state: "ended", hasCompleted: false }
  const complete = { state: "ended", hasCompleted: true }
  const older = { task: { CreatedAt: new Date(0).toISOString() } }
  const follow = (node: DrivenNode, id = "c1", hasLeader = true) => followReplica(id, node, () => hasLeader)?.()
  const next = (task: DrivenTask, given: Given = onVolume) => task.retired().runs().node.add(given)

  it.each<[string, Given, (task: DrivenTask) => unknown, object]>([
    ["it runs", onVolume, () => {}, { state: "running", containerId: "c1" }],
    ["its successor runs", onVolume, (task) => next(task.ended()).runs(), { state: "running", containerId: "c2" }],
    [
      "its successor is starting",
      onVolume,
      (task) => next(task.ended()).runs("start"),
      { state: "starting", containerId: "c2" },
    ],
    ["a successor is assigned, whatever the policy", never, (task) => next(task.ended(), never), due],
    ["a revived container is not its replica", onVolume, (task) => task.ended().revived(), due],
    ["the leader has stopped it, as for an update", never, (task) => task.shutDown().runs(), due],
    ["its task has left the history before the next is assigned", never, (task) => task.ended().removed(), due],
    ["its policy allows no restart", never, (task) => task.ended(), over],
    ["it has finished", onFailure, (task) => task.ended(0), complete],
    ["it has an attempt left", once, (task) => task.ended(), due],
    ["it has used its attempts", once, (task) => next(task.ended(), once).ended(), over],
    [
      "the newest task decides, in whatever order they were assigned",
      onFailure,
      (task) => next(task.ended(0), { ...onFailure, ...older }).ended(),
      complete,
    ],
    [
      "its volume has moved",
      onVolume,
      (task) => task.ended().node.orders.push({ type: "watch", name: "data", home: "node2" }),
      { state: "moved", home: "node2" },
    ],
    ["its service is removed", onVolume, (task) => task.ended().retired().removed().node.orders.splice(0), over],
  ])("%s", (_, given, act, now) => {
    const task = guarded().add(given).runs()
    act(task)
    expect(follow(task.node)?.now).toEqual(now)
  })

  it("no restart is due without a leader", () => {
    expect(follow(guarded().add(onVolume).ended(0).node, "c1", false)?.now).toEqual(over)
  })

  it.each<[string, (task: DrivenTask) => unknown, boolean, string | undefined]>([
    ["its own container can be started until it is fenced", (task) => task.node.add(onVolume).runs(), false, "c1"],
    ["a fenced container cannot", (task) => task.retired(), true, undefined],
    ["that of a removed task cannot", (task) => task.removed(), true, undefined],
    ["a newer container takes its place", (task) => task.node.add({ ...onVolume, ...running }), false, "c2"],
    ["an older one does not", (task) => task.node.add({ ...onVolume, ...running, ...older }), false, "c1"],
  ])("%s", (_, act, isReplaced, lastContainerId) => {
    const task = guarded().add(onVolume).ended()
    act(task)
    expect(follow(task.node)).toMatchObject({ service: "web", slot: 1, isReplaced, lastContainerId, neededFolders: [] })
  })

  it("its next task may wait for its checkout or its database's folder", () => {
    const container = { Image: "postgres:16", Mounts: [folder("/srv/db", "/var/lib/postgresql/data")] }
    const { node } = guarded().add({
      ...running,
      container,
      serviceLabels: { ...project, [inPlaceLabel]: "node1:/srv/shop" },
    })
    expect(follow(node)?.neededFolders).toEqual(["/srv/shop", "/srv/db"])
  })

  it.each([
    ["without data", "c2"],
    ["without a task", "c0"],
    ["that is not the agent's", "c9"],
  ])("nothing is known for a container %s", (_, id) => {
    const { node } = guarded().add(onVolume).runs()
    node.add(otherService).runs()
    node.leftover().retire()
    expect(follow(node, id)).toBeUndefined()
  })
})
