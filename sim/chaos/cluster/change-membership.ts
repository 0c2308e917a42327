import type { Node, Role } from "../../../core/model/node.ts"
import type { ClusterStore } from "../../../core/store/store.ts"
import type { Host } from "../../cluster/host.ts"
import type { Input } from "../../cluster/input.ts"
import type { World } from "../../cluster/world.ts"
import type { MembershipOperation, Operation } from "./operation.ts"

/** A request to join, leave, promote, demote or remove. Nobody waits for its outcome. */
export function membershipInput(world: World, kind: MembershipOperation, { n, m }: Operation): Input | undefined {
  const managers = world.managers.filter((host) => host.manager?.isMember === true)
  const manager = managers[m % Math.max(1, managers.length)]
  const store = manager?.manager?.store
  if (manager === undefined || store === undefined) return undefined
  switch (kind) {
    case "join as worker":
    case "join as manager":
      return join(world, manager, store, kind === "join as worker" ? "worker" : "manager", n)
    case "leave":
    case "leave by force":
      return leave(world, kind === "leave by force", n)
    default: {
      const nodes = [...store.all("nodes")]
      const node = nodes[n % Math.max(1, nodes.length)]
      return node && ask(manager, store, kind, node)
    }
  }
}

/** A host that is in no swarm: one that never was, or one that left. */
function join(world: World, manager: Host, store: ClusterStore, role: Role, n: number): Input | undefined {
  const free = world.hosts.filter(({ node }) => node?.state === "inactive")
  const [swarm] = store.all("clusters")
  const token = role === "worker" ? swarm?.JoinTokens?.Worker : swarm?.JoinTokens?.Manager
  const request = { listenAddr: "", advertiseAddr: "", remoteAddrs: [manager.addr], availability: "active" as const }
  const host = free[n % free.length]
  return host && { type: "join", host: host.name, request: { ...request, token: token ?? "" } }
}

function leave(world: World, force: boolean, n: number): Input | undefined {
  const members = world.hosts.filter((host) => host.node !== undefined && host.nodeId !== "")
  const host = members[n % Math.max(1, members.length)]
  return host && !(force && isNeeded(world, host)) ? { type: "leave", host: host.name, force } : undefined
}

/**
 * Whether the others would be no majority without this manager, for good: who leaves by force takes its memory along.
 */
export function isNeeded(world: World, host: Host): boolean {
  if (host.role !== "manager") return false
  const voters = world.mostUpToDateManager()?.manager?.status().configuration.voters ?? []
  const staying = world.managers.filter((other) => {
    const raftId = other.manager?.raftId
    return other !== host && raftId !== undefined && voters.includes(raftId) && other.node?.isLeaving === false
  })
  return staying.length <= voters.length / 2
}

function ask(
  manager: Host,
  store: ClusterStore,
  kind: Exclude<MembershipOperation, `${"join" | "leave"}${string}`>,
  node: Node,
): Input | undefined {
  const { ID: name, Version, Spec } = node
  const [swarm] = store.all("clusters")
  switch (kind) {
    case "remove node":
    case "remove node by force":
      return {
        type: "request",
        host: manager.name,
        request: { op: "node.remove", name, force: kind === "remove node by force" },
      }
    case "promote":
    case "demote": {
      const Role = kind === "promote" ? "manager" : "worker"
      return {
        type: "request",
        host: manager.name,
        request: { op: "node.update", name, version: Version.Index, spec: { ...Spec, Role } },
      }
    }
    case "rotate root": {
      if (swarm === undefined) return undefined
      const ForceRotate = (swarm.Spec.CAConfig.ForceRotate ?? 0) + 1
      const spec = { ...swarm.Spec, CAConfig: { ...swarm.Spec.CAConfig, ForceRotate } }
      const rotate = { rotateWorkerToken: true, rotateManagerToken: false, rotateUnlockKey: false }
      return { type: "update", host: manager.name, update: { version: swarm.Version.Index, spec, ...rotate } }
    }
  }
}
