// The placer's decisions, round by round. Each one costs a write to the log, so none may be repeated.

import { describe, expect, it } from "vitest"
import { limits } from "../../../core/limits.ts"
import { earlyNamesLabel } from "../../../core/model/labels/project-labels.ts"
import type { Task, TaskStatus } from "../../../core/model/task.ts"
import type { TaskSpec } from "../../../core/model/task-spec.ts"
import { Random } from "../../../core/random.ts"
import { complete } from "../../../core/work.ts"
import { type Decisions, Placer } from "../../../scheduler/placement/placer.ts"
import { newTask } from "../../../scheduler/tasks.ts"
import { MovingWorld } from "../volumes/moving-world.ts"
import { globally, type Leader, replicas, World } from "../world.ts"

const withoutLoops = (): Leader => ({
  cycle: (_, tx, write) => write(tx),
  pending: () => false,
  nextWake: () => undefined,
})

/** Two nodes, and a placer that follows the store. No loop runs, so a story writes the tasks. */
class Rounds extends World {
  readonly placer = new Placer()
  readonly #random = new Random("tasks")
  /** By the name in the story: its service's letter, and a number. */
  readonly #ids = new Map<string, string>()

  constructor() {
    super({ leaderWith: withoutLoops, ingress: false })
    this.onCommit = ({ changes }) => {
      for (const change of changes) this.placer.note(this.store, this.now, change)
    }
    this.nodes(2)
  }

  /** A pending task in slot 1. The first task of a service gives it its spec. */
  add(name: string, spec: Partial<TaskSpec> = {}, fields: Partial<Task> = {}): this {
    const TaskTemplate = { ContainerSpec: { Image: "app:1" }, ...spec }
    const [known] = this.store.find("services", "name", name.charAt(0))
    const service = known ?? this.service(this.create(name.charAt(0), { TaskTemplate }))
    this.commit((tx) => {
      const task = newTask({ tx, now: this.now, random: this.#random }, service, { Slot: 1 }, undefined)
      this.#ids.set(name, task.ID)
      tx.update("tasks", { ...task, Status: status("pending"), ...fields })
    })
    return this
  }

  /** Without fields, it deletes the task. */
  set(name: string, fields?: Partial<Task>): this {
    const task = this.store.get("tasks", this.#ids.get(name) ?? "") ?? expect.unreachable()
    this.commit((tx) => (fields ? tx.update("tasks", { ...task, ...fields }) : tx.delete("tasks", task.ID)))
    return this
  }

  hold(...names: ReadonlyArray<string>): this {
    this.placer.holdUndecided(new Set(names.map((name) => this.#ids.get(name) ?? "")))
    return this
  }

  decide(): Decisions {
    return complete(this.placer.decide(this.store, this.now))
  }

  /** A round whose reasons are written to the tasks. */
  round(): this {
    for (const { taskId, reason } of this.decide().unplaced)
      this.set(this.nameOf(taskId), { Status: { ...status("pending"), Err: reason } })
    return this
  }

  nameOf(taskId: string): string {
    return [...this.#ids].find(([, id]) => id === taskId)?.[0] ?? taskId
  }
}

const status = (State: TaskStatus["State"]): TaskStatus => ({ Timestamp: "2030-01-01T00:00:00Z", State })

/** A node has capacity for one such task. */
const large = { Resources: { Reservations: { MemoryBytes: 10e9 } } }
const onNode1 = { NodeID: "node1" }
const running = (NodeID: string) => ({ NodeID, Status: status("running") })

type Story = (rounds: Rounds) => Rounds
type Row = readonly [behaviour: string, expected: string, story: Story]

function expectRound(_: string, expected: string, story: Story): void {
  const rounds = story(new Rounds())
  const { placed, unplaced } = rounds.decide()
  const decisions = [
    ...placed.map(
      ({ taskId, nodeId, preassigned }) => `${rounds.nameOf(taskId)} ${preassigned ? "stays on" : "goes to"} ${nodeId}`,
    ),
    ...unplaced.map(({ taskId, reason }) => `${rounds.nameOf(taskId)}: ${reason}`),
  ]
  expect(decisions.join(", ") || "nothing").toEqual(expected)
}

describe("a preassigned task", () => {
  const blocked: Story = (rounds) => rounds.add("a1", large, running("node1")).add("b1", large, onNode1)

  it.each<Row>([
    ["is confirmed", "a1 stays on node1", (rounds) => rounds.add("a1", {}, onNode1)],
    ["is told what its node lacks", "b1: insufficient resources on 1 node", blocked],
    [
      "is confirmed when a task there has ended",
      "b1 stays on node1",
      (rounds) => {
        blocked(rounds).decide()
        return rounds.set("a1", { Status: status("failed") })
      },
    ],
    ["is left alone if its node is unknown", "nothing", (rounds) => rounds.add("a1", {}, { NodeID: "node9" })],
  ])("%s: %s", expectRound)
})

describe("a preassigned database whose folder was emptied", () => {
  const Target = "/var/lib/postgresql/data"
  const ContainerSpec = { Image: "postgres:16", Mounts: [{ Type: "bind", Source: "/srv/db", Target }] } as const

  /** Makes it the service of a project, whose replica had files on node1. */
  function withLabels(rounds: Rounds, labels: Readonly<Record<string, string>>): Rounds {
    const home = { Node: "node1", Paths: ["/srv/db"], Filled: { "/srv/db": { Inode: "1" } }, Left: {} }
    const Labels = { [earlyNamesLabel]: "true", ...labels }
    rounds.commit((tx) => {
      for (const service of tx.find("services", "name", "a"))
        tx.update("services", { ...service, Spec: { ...service.Spec, Labels }, FolderHomes: { 1: home } })
    })
    return rounds
  }

  const Folders = { Answers: { "/srv/db": { node1: "empty" } } } as const
  const emptied: Story = (rounds) => withLabels(rounds.add("a1", { ContainerSpec }, { ...onNode1, Folders }), {})

  it.each<Row>([
    ["waits for its files", expect.stringMatching(/^a1: .*the folder had files, and is empty now/), emptied],
    [
      "starts once a label says that it needs none",
      "a1 stays on node1",
      (rounds) => withLabels(emptied(rounds).round().round(), { [`drydock.volume.${Target}`]: "per-node" }),
    ],
  ])("%s", expectRound)
})

describe("a task that fits nowhere", () => {
  const refused: Story = (rounds) =>
    rounds.add("a1", large, running("node1")).add("a2", large, running("node2")).add("b1", large).round()

  it.each<Row>([
    ["is not given the same reason again", "nothing", (rounds) => refused(rounds).label("node1", { a: "b" })],
    ["takes the capacity of a task that was deleted", "b1 goes to node2", (rounds) => refused(rounds).set("a2")],
  ])("%s: %s", expectRound)
})

describe("a task with a node of its own", () => {
  const pinned: Story = (rounds) =>
    rounds
      .label("node2", { "drydock.slot.a": "1/1" })
      .add("a1", { ContainerSpec: { Image: "app:1", Mounts: [{ Type: "volume", Source: "data", Target: "/data" }] } })
  const waiting: Story = (rounds) => pinned(rounds).availability("node2", "pause").round()

  it.each<Row>([
    ["goes there", "a1 goes to node2", pinned],
    ["is told only once that it waits for it", "nothing", waiting],
    [
      "is not placed once it is to stop",
      "nothing",
      (rounds) => waiting(rounds).set("a1", { DesiredState: "shutdown" }).availability("node2", "active"),
    ],
  ])("%s: %s", expectRound)
})

describe("a task of a group", () => {
  it.each<Row>([
    ["waits while its group chooses", "nothing", (rounds) => rounds.add("a1").hold("a1")],
    [
      "keeps its last reason meanwhile",
      "nothing",
      (rounds) => rounds.add("a1", {}, { Status: { ...status("pending"), Err: "no capacity" } }).hold("a1"),
    ],
    [
      "goes anywhere if its group does not care",
      "a1 goes to node1",
      (rounds) => rounds.add("a1").hold("a1").round().hold(),
    ],
  ])("%s: %s", expectRound)
})

describe("the emptier node", () => {
  const lacksImage = {
    ...status("rejected"),
    Failure: { Type: "pull-failed", Detail: "pull access denied for app, no" },
  } as const
  const refuses = (rounds: Rounds, Status: TaskStatus = lacksImage) =>
    rounds
      .add("b1", {}, running("node2"))
      .add("a1", {}, { ...onNode1, Status: status("preparing") })
      .set("a1", { Status })

  it.each<Row>([
    ["gets another try after one failure", "a2 goes to node1", (rounds) => refuses(rounds, status("failed")).add("a2")],
    [
      "is avoided at once if it lacks an image that no registry has",
      "a2 goes to node2",
      (rounds) => refuses(rounds).add("a2"),
    ],
  ])("%s: %s", expectRound)
})

it("a task that asks for no generic resources gets no list of them", () => {
  expect(new Rounds().add("a1").decide().placed).toMatchObject([{ generic: undefined }])
})

it("a global service's task takes the capacity of a service that was removed", () => {
  const world = new World({ ingress: false })
  world.nodes(1)
  const TaskTemplate = { ContainerSpec: { Image: "app:1" }, ...large }
  const first = world.create("first", { TaskTemplate })
  const second = world.after(1).create("second", { ...globally, TaskTemplate })
  world.remove(first)
  expect(world.after(1).running(second)).toHaveLength(1)
})

describe("tasks that are placed in one round", () => {
  const mounting = (...Constraints: ReadonlyArray<string>): Partial<TaskSpec> => ({
    ContainerSpec: { Image: "app:1", Mounts: [{ Type: "volume", Source: "data", Target: "/data" }] },
    Placement: { Constraints },
  })

  function withVolume(rounds: Rounds): Rounds {
    rounds.commit((tx) => tx.create("volumes", { ID: "data", Epoch: 0, Copies: [], Users: [] }))
    return rounds
  }

  it.each<Row>([
    [
      "follow the first that mounts their volume",
      "a1 goes to node1, b1 goes to node1",
      (rounds) => withVolume(rounds).add("a1", mounting()).add("b1", mounting()),
    ],
    [
      "let the one with most constraints choose, and others keep their turn",
      "a1 goes to node1, c1 goes to node2, b1 goes to node2",
      (rounds) => withVolume(rounds).add("a1").add("b1", mounting()).add("c1", mounting("node.hostname==node2")),
    ],
    [
      "choose in the order of their constraints",
      "c1 goes to node2, b1 goes to node2, a1 goes to node2",
      (rounds) =>
        withVolume(rounds)
          .add("a1", mounting())
          .add("b1", mounting("node.role==worker"))
          .add("c1", mounting("node.role==worker", "node.hostname==node2")),
    ],
  ])("%s: %s", expectRound)
})

it.each([
  ["are rewritten if they fit into one entry", limits.changesPerEntry, true],
  ["are kept if there are more", limits.changesPerEntry + 1, false],
])("while nodes register with a new leader, the reasons of pending tasks %s", (_, count, isRewritten) => {
  const world = new World({ ingress: false })
  world.nodes(2)
  const TaskTemplate = { ContainerSpec: { Image: "app:1" }, Placement: { Constraints: ["node.hostname==node9"] } }
  const id = world.create("web", { ...replicas(count), TaskTemplate })
  const reasons = () => [...new Set(world.tasks(id).map(({ Status }) => Status.Err))].join()
  const before = reasons()
  world.elect()
  expect(reasons() !== before).toBe(isRewritten)
})

it("a task returns to its drained home when the move of its volume has failed", () => {
  const world = new MovingWorld().drain().reach("finishing").down("node2").after(1)
  expect(world.runningOf("db")).toMatchObject([{ NodeID: "node1" }])
})
