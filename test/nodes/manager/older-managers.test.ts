import { expect, it } from "vitest"
import { defaultClusterSpec } from "../../../core/model/cluster.ts"
import { releaseLabel } from "../../../core/model/features.ts"
import { offerLabels } from "../../../core/model/labels/values/offer.ts"
import { triggersLabel } from "../../../core/model/labels/values/triggers.ts"
import { type Node, unknownDescription } from "../../../core/model/node.ts"
import { ClusterStore } from "../../../core/store/store.ts"
import { registerNode } from "../../../nodes/manager/dispatcher/node-records.ts"
import { RoleManager } from "../../../nodes/manager/role-manager.ts"
import { admitted } from "../admitted.ts"

const now = 1_700_000_000_000
const group = { own: 1, voters: [1], learners: [], removed: [], settled: true, reachable: new Set([1]) }

/** A cluster with one manager, and a second that is about to join Raft. */
function clusterWith(hasJob: boolean, Hostname = ""): ClusterStore {
  const store = new ClusterStore()
  const tx = store.begin(now)
  const more = { DefaultAddrPool: [], SubnetSize: 24, DataPathPort: 4789, RootRotationInProgress: false }
  tx.create("clusters", { ID: "c", Spec: defaultClusterSpec, StoreFormat: 4, ...more })
  tx.create("nodes", { ...admitted("first", "manager"), RaftID: 1 })
  const { ManagerStatus: _, ...second } = admitted("second", "manager")
  tx.create("nodes", { ...second, RaftID: 2, Description: { ...unknownDescription, Hostname } })
  const Labels = hasJob ? triggersLabel.written({}, { Cron: "0 3 * * *" }) : {}
  tx.create("services", {
    ID: "s",
    Spec: { Name: "dump", Labels, TaskTemplate: {} },
    SpecVersion: { Index: 1 },
    Endpoint: {},
  })
  store.apply(tx.changeSet(), 1)
  return store
}

function register(store: ClusterStore, release: string): Node | undefined {
  const Labels = { [releaseLabel]: release, [offerLabels.features]: release === "0.8.0" ? "checks" : "checks,jobs" }
  const description = { ...unknownDescription, Hostname: "second", Engine: { ...unknownDescription.Engine, Labels } }
  const features = ["volumes", "releases", "compressed-layers"]
  const tx = store.begin(now)
  registerNode(tx, { peer: { id: "second", role: "manager" }, attempt: "a", description, addr: "10.0.0.2", features })
  store.apply(tx.changeSet(), store.index + 1)
  return store.get("nodes", "second")
}

function getsVote(store: ClusterStore): boolean {
  const roles = new RoleManager()
  roles.addCandidate(now, "second", 2, "10.0.0.2:2377")
  return roles.next(now, store, group) !== undefined
}

it.each([
  ["0.8.0 joins beside jobs as a worker", true, "", "0.8.0", "worker"],
  ["0.8.0 joins a cluster without jobs as a manager", false, "", "0.8.0", "manager"],
  ["0.9.0 joins beside jobs as a manager", true, "", "0.9.0", "manager"],
  ["a manager that is downgraded to 0.8.0, and has lost its database, stays one", true, "second", "0.8.0", "manager"],
])("%s", (_, hasJob, formerName, release, role) => {
  const store = clusterWith(hasJob, formerName)
  expect(register(store, release)?.Spec.Role).toBe(role)
  expect(getsVote(store)).toBe(role === "manager")
})

it("a node that could not join as a manager has the reason in its status, for the leader's log", () => {
  expect(register(clusterWith(true), "0.8.0")?.Status.Message).toBe(
    "joined as a worker: second runs Drydock 0.8.0, and managers of this swarm need 0.9.0 or later: upgrade it first",
  )
})

it("only beside jobs does a new manager have to register before it gets a vote", () => {
  expect([getsVote(clusterWith(true)), getsVote(clusterWith(false))]).toEqual([false, true])
})
