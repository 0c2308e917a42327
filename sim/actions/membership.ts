import { emptyClusterSpec } from "../../core/model/cluster.ts"
import type { Availability, Role } from "../../core/model/node.ts"
import type { ClusterStore } from "../../core/store/store.ts"
import type { InitRequest } from "../../nodes/node/requests.ts"
import type { Host } from "../world/host.ts"
import type { World } from "../world/world.ts"
import { type Choice, type ClusterRows, type Draw, draw, nth, type OnHost } from "./cluster-row.ts"
import { flag, host, oneOf, optional, text } from "./fields.ts"
import { at, managerToAsk, noManager, type Requested, send, updateNode } from "./requests.ts"
import type { Tagged } from "./row.ts"

/** What an operator does to the swarm's membership. */
export interface MembershipActions {
  join: OnHost & Requested & { readonly role: Role; readonly availability?: Availability }
  leave: OnHost & { readonly force?: boolean }
  promote: OnHost & Requested
  demote: OnHost & Requested
  "remove-node": OnHost & Requested & { readonly force?: boolean }
  "rotate-root": Requested
  "force-new-cluster": OnHost
  /** Restores the swarm from `backup`, an unencrypted backup in base64. The host must be in no swarm. */
  restore: OnHost & { readonly backup: string }
}

type Action = Tagged<"do", MembershipActions>

/** The store that the operator reads: that of the manager that gets the request, which may be behind. */
const storeAt = (world: World, { at = "" }: Requested): ClusterStore | undefined =>
  world.host(at)?.manager?.store ?? world.bestStore()

/**
 * A draw of a membership change. `pick` gets a member of the Raft group as `at`, and the ID of a node that it knows.
 */
const drawChange = (
  weight: number,
  pick: (choice: Choice, at: string, node: string | undefined) => Action | undefined,
): Draw<Action> =>
  draw("membership", weight, (choice) => {
    const asked = nth(
      choice.world.managers.filter(({ manager }) => manager?.isMember),
      choice.m,
    )
    return asked?.manager && pick(choice, asked.name, nth([...asked.manager.store.all("nodes")], choice.n)?.ID)
  })

const drawJoin = (role: Role): Draw<Action> =>
  drawChange(2, ({ world, n }, at) => {
    const free = nth(
      world.hosts.filter(({ node }) => node?.state === "inactive"),
      n,
    )
    return free && { do: "join", host: free.name, role, at }
  })

const drawLeave = (force: boolean): Draw<Action> =>
  drawChange(1, ({ world, n }) => {
    const member = nth(
      world.hosts.filter(({ node, nodeId }) => node !== undefined && nodeId !== ""),
      n,
    )
    return member && !(force && isNeeded(world, member)) ? { do: "leave", host: member.name, force } : undefined
  })

const drawRemoval = (force: boolean): Draw<Action> =>
  drawChange(1, (_, at, host) => (host === undefined ? undefined : { do: "remove-node", host, force, at }))

/** Whether the quorum would be lost for good without this manager: one that leaves by force deletes its log. */
export function isNeeded(world: World, host: Host): boolean {
  if (host.role !== "manager") return false
  const voters = world.mostUpToDateManager()?.manager?.status().configuration.voters ?? []
  const staying = world.managers.filter((other) => {
    const raftId = other.manager?.raftId
    return other !== host && raftId !== undefined && voters.includes(raftId) && other.node?.isLeaving === false
  })
  return staying.length <= voters.length / 2
}

const addresses = { listenAddr: "", advertiseAddr: "" }

const forceNewCluster: InitRequest = {
  ...addresses,
  forceNewCluster: true,
  dataPathPort: 0,
  spec: emptyClusterSpec,
  availability: "active",
  subnetSize: 24,
}

export const membershipRows: ClusterRows<MembershipActions> = {
  join: {
    fields: {
      host,
      role: oneOf(["manager", "worker"]),
      availability: optional(oneOf(["active", "pause", "drain"])),
      at,
    },
    apply({ host, role, availability = "active", at }, world) {
      if (!world.host(host)?.running) return { skipped: `${host} is down` }
      const manager = at === undefined ? managerToAsk(world) : world.host(at)
      if (manager === undefined) return noManager
      const [swarm] = storeAt(world, { at })?.all("clusters") ?? []
      const token = (role === "worker" ? swarm?.JoinTokens?.Worker : swarm?.JoinTokens?.Manager) ?? ""
      const request = { ...addresses, remoteAddrs: [manager.addr], token, availability }
      return [{ type: "join", host, request }]
    },
    describe: ({ host, role }) => `${host} joins as a ${role}`,
    draws: { "join as worker": drawJoin("worker"), "join as manager": drawJoin("manager") },
  },
  leave: {
    fields: { host, force: optional(flag) },
    apply: ({ host, force = false }, world) =>
      world.host(host)?.running ? [{ type: "leave", host, force }] : { skipped: `${host} is down` },
    draws: { leave: drawLeave(false), "leave by force": drawLeave(true) },
  },
  promote: {
    fields: { host, at },
    apply: (action, world) => updateNode(world, action, () => ({ Role: "manager" }), storeAt(world, action)),
    describe: ({ host }) => `node promote ${host}`,
    draws: { promote: drawChange(2, (_, at, host = "") => ({ do: "promote", host, at })) },
  },
  demote: {
    fields: { host, at },
    apply: (action, world) => updateNode(world, action, () => ({ Role: "worker" }), storeAt(world, action)),
    describe: ({ host }) => `node demote ${host}`,
    draws: { demote: drawChange(1, (_, at, host = "") => ({ do: "demote", host, at })) },
    ending: ({ host }) => ({ do: "promote", host }),
  },
  "remove-node": {
    fields: { host, force: optional(flag), at },
    apply: ({ host, force = false, at }, world) =>
      send(world, { at }, { op: "node.remove", name: world.host(host)?.nodeId || host, force }),
    draws: { "remove node": drawRemoval(false), "remove node by force": drawRemoval(true) },
  },
  "force-new-cluster": {
    fields: { host },
    apply: ({ host }, world) =>
      world.host(host)?.running ? [{ type: "init", host, request: forceNewCluster }] : { skipped: `${host} is down` },
    describe: ({ host }) => `${host} forces a new cluster`,
  },
  restore: {
    fields: { host, backup: text },
    apply: ({ host, backup }, world) =>
      world.host(host)?.running
        ? [{ type: "restore", host, request: addresses, backup }]
        : { skipped: `${host} is down` },
  },
  "rotate-root": {
    fields: { at },
    apply({ at }, world) {
      const manager = at === undefined ? managerToAsk(world) : world.host(at)
      const [swarm] = manager?.manager?.store.all("clusters") ?? []
      if (manager === undefined || swarm === undefined) return noManager
      const ForceRotate = (swarm.Spec.CAConfig.ForceRotate ?? 0) + 1
      const spec = { ...swarm.Spec, CAConfig: { ...swarm.Spec.CAConfig, ForceRotate } }
      const rotate = { rotateWorkerToken: true, rotateManagerToken: false, rotateUnlockKey: false }
      return [{ type: "update", host: manager.name, update: { version: swarm.Version.Index, spec, ...rotate } }]
    },
    describe: () => "the root certificate is rotated",
    draws: { "rotate root": drawChange(1, (_, at) => ({ do: "rotate-root", at })) },
  },
}
