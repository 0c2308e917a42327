import { describe, expect, it } from "vitest"
import { Random } from "../../../core/random.ts"
import { encodeChangeSet } from "../../../core/store/change.ts"
import { keepsReleases, recordsHistory, recordsVolumes } from "../../../core/store/cluster-format.ts"
import { ClusterStore } from "../../../core/store/store.ts"
import { complete } from "../../../core/work.ts"
import { formatError, promotionError, raiseFormat } from "../../../nodes/manager/cluster-format.ts"
import { handleRequest } from "../../../nodes/manager/controlapi/handle-request.ts"
import { HistoryRecorder } from "../../../nodes/manager/history/recorder.ts"
import type { Envelope } from "../../../nodes/protocol/envelope.ts"
import { dialectOf } from "../../../nodes/transport/older-nodes/dialect.ts"
import { withVolume } from "../../scheduler/volumes/volume-cluster.ts"
import { deployed } from "./history/helper.ts"

const present = deployed("web: { image: nginx }").world.bestStore() ?? new ClusterStore()

/** The cluster as an earlier release has left it. Nodes that are not named run 0.4.0. */
function upgrading(releases: Record<string, string | undefined>) {
  const store = ClusterStore.decode(present.encode())
  const tx = store.begin(0)
  for (const table of ["history", "releases"] as const) for (const { ID } of store.all(table)) tx.delete(table, ID)
  for (const { StoreFormat: _, ...cluster } of store.all("clusters")) tx.update("clusters", cluster)
  for (const { Deploy: _, ...service } of store.all("services")) tx.update("services", service)
  for (const node of store.all("nodes")) {
    const { Hostname, Engine } = node.Description
    const release = Hostname in releases ? releases[Hostname] : "0.4.0"
    const Labels = release === undefined ? {} : { "drydock.release": release }
    const Features = (node.Features ?? []).filter((name) => release === "0.5.0" || name !== "releases")
    tx.update("nodes", { ...node, Features, Description: { ...node.Description, Engine: { ...Engine, Labels } } })
  }
  store.apply(tx.changeSet(), store.index + 1)
  return store
}

/** A cycle of a new leader that scales the service. Returns the format of its entry. */
function scale(store: ClusterStore, Replicas: number) {
  const tx = store.begin(0)
  const [service] = store.all("services")
  if (!service) throw new Error("no service")
  const spec = { ...service.Spec, Mode: { Replicated: { Replicas } } }
  const context = { tx, now: 0, random: new Random("r"), managers: { leader: "", reachable: new Set<string>() } }
  handleRequest(context, {
    op: "service.update",
    name: service.ID,
    version: service.Version.Index,
    spec,
    rollback: false,
  })
  raiseFormat(tx)
  complete(new HistoryRecorder(store, "leader", Replicas).write(tx))
  const changes = tx.changeSet()
  store.apply(changes, store.index + 1)
  return JSON.parse(Buffer.from(encodeChangeSet(changes)).toString()).format
}

describe("format 2 of the store", () => {
  it.each(["0.3.0", undefined])(
    "is not written while a manager runs the release %s, and the history says so",
    (release) => {
      const store = upgrading({ manager2: release })
      expect(scale(store, 2)).toBe(1)
      expect(Buffer.from(store.encode()).toString("utf8", 8, 20)).toBe('{"format":1,')
      expect(formatError(store, { op: "why", name: "s_web" })?.message).toBe(
        "the history needs Drydock 0.4.0 on all managers; upgrade manager2",
      )
    },
  )

  it("begins when all managers are upgraded, with the spec from before as revision 1", () => {
    const store = upgrading({ worker1: "0.3.0" })
    scale(store, 2)
    expect(recordsHistory(store)).toBe(true)
    expect(scale(store, 3)).toBe(2)
    expect([...store.all("revisions")].map(({ Deploy, Spec }) => [Deploy.Revision, Spec.Mode])).toEqual([
      [1, { Replicated: { Replicas: 2 } }],
    ])
    const [worker] = store.find("nodes", "name", "worker1")
    expect(worker && promotionError(store, worker, { ...worker.Spec, Role: "manager" })?.message).toBe(
      "worker1 runs Drydock 0.3.0, and managers of this swarm need 0.4.0 or later: upgrade it first",
    )
  })

  it.each(["0.1.0", "0.2.0", "0.3.0"])("is never sent to a node of %s, which could not apply it", (release) => {
    const raft = (message: object) => ({ kind: "raft", member: 1, message }) as Envelope
    const append = (table: "history" | "tasks") =>
      raft({
        type: "append",
        entries: [{ kind: "command", data: encodeChangeSet([{ op: "delete", table, id: "1" }]) }],
      })
    const send = (envelope: Envelope) => dialectOf(release)?.send(envelope)
    const refusal = "managers of this swarm need a later release of Drydock"
    expect(send(append("history"))).toBe(refusal)
    expect(send(raft({ type: "snapshot", offset: 0, data: present.encode() }))).toBe(refusal)
    expect(send(append("tasks"))).toEqual([append("tasks")])
  })
})

describe("format 3 of the store", () => {
  /** Early builds of 0.4.0 announce no features. */
  function withEarly(hostname: string) {
    const store = upgrading({})
    const tx = store.begin(0)
    for (const { Features: _, ...node } of store.find("nodes", "name", hostname)) tx.update("nodes", node)
    store.apply(tx.changeSet(), store.index + 1)
    scale(store, 2)
    return store
  }
  const refusal = (name: string) =>
    `homes of volumes need this release of Drydock on all nodes; upgrade or remove ${name}`

  it("is not written while a manager does not announce homes, whatever its version", () => {
    const store = withEarly("manager2")
    expect([recordsVolumes(store), scale(store, 3)]).toEqual([false, 2])
    expect(formatError(store, { op: "volume.homes" })?.message).toBe(refusal("manager2"))
  })

  it("begins with an early worker, which can neither be promoted nor have homes asked of it", () => {
    const store = withEarly("worker1")
    expect(recordsVolumes(store)).toBe(true)
    const [worker] = store.find("nodes", "name", "worker1")
    expect(worker && promotionError(store, worker, { ...worker.Spec, Role: "manager" })?.message).toMatch(/early build/)
    const managers = { leader: "", reachable: new Set<string>() }
    const context = { tx: store.begin(0), now: 0, random: new Random("r"), managers }
    const spec = withVolume("db", "follow")
    expect(handleRequest(context, { op: "service.create", spec })).toMatchObject({
      failure: { message: expect.stringContaining(refusal("worker1")) },
    })
  })
})

describe("format 4 of the store", () => {
  const upgraded = { manager1: "0.5.0", manager2: "0.5.0", manager3: "0.5.0" }

  it("is not written while a manager runs 0.4.0, and clients are told to do without releases", () => {
    const store = upgrading({ ...upgraded, manager2: "0.4.0" })
    expect(scale(store, 2)).toBe(3)
    expect(formatError(store, { op: "stack.history", name: "s" })).toMatchObject({
      status: 501,
      message: "releases need Drydock 0.5.0 on all managers; upgrade manager2",
    })
    expect(formatError(store, { op: "image.find", repository: "", layers: [] })).toMatchObject({
      status: 501,
      message: "shipped images need Drydock 0.5.0 on all managers; upgrade manager2",
    })
  })

  it.each([
    ["begins beside a manager whose join ended before it reached Raft", {}, undefined],
    [
      "waits for a member that has never registered, and says how to remove it",
      { RaftID: 9 },
      expect.stringMatching(/never finished joining: drydock node demote ghost && drydock node rm --force ghost$/),
    ],
  ])("%s", (_, membership, message) => {
    const store = upgrading(upgraded)
    const tx = store.begin(0)
    const worker = store.find("nodes", "name", "worker1")[0] ?? expect.fail("no worker")
    const Description = { ...worker.Description, Hostname: "", Engine: { ...worker.Description.Engine, Labels: {} } }
    tx.create("nodes", {
      ...worker,
      ID: "ghost",
      Spec: { ...worker.Spec, Role: "manager" },
      Description,
      Features: [],
      ...membership,
    })
    store.apply(tx.changeSet(), store.index + 1)

    scale(store, 2)
    expect(formatError(store, { op: "stack.history", name: "s" })?.message).toEqual(message)
  })

  it("begins when all managers are upgraded, and a node of 0.4.0 cannot become one then", () => {
    const store = upgrading(upgraded)
    expect([scale(store, 2), keepsReleases(store)]).toEqual([4, true])
    const [worker] = store.find("nodes", "name", "worker1")
    expect(worker && promotionError(store, worker, { ...worker.Spec, Role: "manager" })?.message).toMatch(/need 0.5.0/)
    const snapshot = { kind: "raft", member: 1, message: { type: "snapshot", offset: 0, data: store.encode() } }
    expect(dialectOf("0.4.0", 3)?.send(snapshot as Envelope)).toMatch(/need a later release/)
  })
})
