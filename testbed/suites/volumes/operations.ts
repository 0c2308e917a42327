import type { ServiceSpec } from "../../../core/model/service.ts"
import type { VolumePolicy, VolumeRecord } from "../../../core/model/volume.ts"
import { type Choice, nth } from "../../../sim/actions/cluster-row.ts"
import type { Action } from "../../../sim/actions/table.ts"
import type { Host } from "../../../sim/world/host.ts"
import type { World } from "../../../sim/world/world.ts"
import { findHolders } from "./copies.ts"
import type { Operator } from "./operator.ts"
import {
  agentSpec,
  backupJobSpec,
  findWriter,
  pickVolume,
  roleName,
  toolImage,
  withPolicy,
  writerSpec,
} from "./services.ts"

type Aim = (choice: Choice, operator: Operator) => Action | ReadonlyArray<Action> | undefined

const at = "leader"

const findCopies = ({ world, n }: Choice): ReadonlyArray<Host> => findHolders(world, pickVolume(n))

/** The host that is the volume's home, as `volume ls --cluster` shows it. */
const findHome = ({ world, n }: Choice): Host | undefined =>
  world.host(world.bestStore()?.get("volumes", pickVolume(n))?.Home ?? "")

/** A worker that is the home node of a volume: of the chosen one, or else of another. */
function findWorkerHome(choice: Choice): Host | undefined {
  const { world } = choice
  const homes = [...(world.bestStore()?.all("volumes") ?? [])].map(({ Home = "" }) => world.host(Home))
  return [findHome(choice), ...homes].find((host) => host?.role === "worker")
}

const findOtherCopy = (choice: Choice): Host | undefined => findCopies(choice).find((host) => host !== findHome(choice))

const findMoving = (world: World): VolumeRecord | undefined => world.bestStore()?.find("volumes", "state", "moving")[0]

function findPartyToMove({ world, m }: Choice): Host | undefined {
  const move = findMoving(world)?.Move
  return move && world.host(nth([move.From, move.To, world.leader()?.nodeId], m) ?? "")
}

const findAnyHost = ({ world, m }: Choice): Host | undefined => nth(world.hosts, m)

const findFollower = ({ world }: Choice): Host | undefined => world.managers.find((host) => host !== world.leader())

const findStalestManager = ({ world }: Choice): Host | undefined =>
  world.managers
    .filter(({ manager }) => manager?.isMember)
    .sort((a, b) => (a.manager?.store.index ?? 0) - (b.manager?.store.index ?? 0))[0]

type OnHost = (host: Host, choice: Choice, operator: Operator) => ReturnType<Aim>

/** Acts on the host that `find` returns, if any. */
const on =
  (find: (choice: Choice) => Host | undefined, act: OnHost): Aim =>
  (choice, operator) => {
    const host = find(choice)
    return host && act(host, choice, operator)
  }

const protectingPolicy = ({ m }: Choice): VolumePolicy => (m % 8 === 0 ? "stay" : "follow")

function deploy({ world, n, m }: Choice, policy: VolumePolicy | undefined): Action {
  const spec = withPolicy(writerSpec(n, m), policy)
  const Name = findWriter(world, n)?.Spec.Name
  if (Name === undefined) return { do: "create-service", spec, at }
  return { do: "update-service", service: Name, spec: { ...spec, Name }, at }
}

const onWriter =
  (act: (spec: ServiceSpec, choice: Choice) => ReturnType<Aim>): Aim =>
  (choice) => {
    const service = findWriter(choice.world, choice.n)
    return service && act(service.Spec, choice)
  }

const relabel = (spec: ServiceSpec, policy: VolumePolicy | undefined): Action => ({
  do: "update-service",
  service: spec.Name,
  spec: withPolicy(spec, policy),
  at,
})

const replaceService = (service: string, spec: ServiceSpec): ReadonlyArray<Action> => [
  { do: "remove-service", service, at },
  { do: "create-service", spec, at },
]

const move = (target: Host | undefined, { n, m }: Choice): Action => ({
  do: "request",
  request: { op: "volume.move", name: pickVolume(n), ...(target && { node: target.nodeId }), verify: m % 5 === 0 },
  at,
})

const runContainer =
  (readOnly: boolean, duration_s = 1): OnHost =>
  ({ name }, { n }) => ({
    do: "run",
    host: name,
    image: toolImage,
    command: ["sleep", String(duration_s)],
    volume: pickVolume(n),
    readOnly,
  })

const removeVolume: OnHost = ({ name }, { n }, operator) =>
  operator.delete({ do: "remove-volume", host: name, volume: pickVolume(n) })

const prune: OnHost = ({ name }, _, operator) => operator.delete({ do: "prune", host: name })

const stopContainer =
  (restarts: boolean): OnHost =>
  (host, { n }, { hosts }) =>
    hosts.stopContainer(host, pickVolume(n), { restarts })

const startContainers: OnHost = (host, { n }, { hosts }) => hosts.startContainers(host, pickVolume(n))

const useCopy: OnHost = (host, { n }, operator) => operator.useCopy(pickVolume(n), host)

/** The steps of this suite. `n` selects a writer and one of its volumes, and `m` a host or a variant. */
export const volumeOperations = {
  "deploy with label": (choice) => deploy(choice, protectingPolicy(choice)),
  "deploy without label": (choice) => deploy(choice, undefined),
  "add label": onWriter((spec, choice) => relabel(spec, protectingPolicy(choice))),
  "remove label": onWriter((spec) => relabel(spec, undefined)),
  "label per-node": onWriter((spec) => relabel(spec, "per-node")),
  "restart writer": onWriter(({ Name }) => ({ do: "force-update", service: Name, at })),
  "roll back writer": onWriter(({ Name }) => ({ do: "rollback", service: Name, at })),
  "scale to 0": onWriter(({ Name }) => ({ do: "scale", service: Name, replicas: 0, at })),
  "scale to 1": onWriter(({ Name }) => ({ do: "scale", service: Name, replicas: 1, at })),
  "remove writer": onWriter(({ Name }) => ({ do: "remove-service", service: Name, at })),
  "recreate writer": onWriter((spec) => replaceService(spec.Name, spec)),
  "rename writer": onWriter((spec, { n, m }) => replaceService(spec.Name, { ...spec, Name: `${roleName(n)}-${m}` })),

  "run backup job": ({ n }) => replaceService("backup", backupJobSpec(pickVolume(n), undefined)),
  "run backup job at other copy": on(findOtherCopy, ({ name }, { n }) =>
    replaceService("backup", backupJobSpec(pickVolume(n), name)),
  ),
  "deploy agent": ({ n }) => replaceService("agent", agentSpec(pickVolume(n))),

  "move volume": (choice) => move(choice.m % 3 === 0 ? nth(choice.world.hosts, choice.m / 3) : undefined, choice),
  "move back": on(findOtherCopy, move),
  "cancel move": ({ world }) => {
    const moving = findMoving(world)
    return moving && { do: "request", request: { op: "volume.cancel", name: moving.ID }, at }
  },
  "use any copy": on((choice) => nth(findCopies(choice), choice.m), useCopy),
  "use any host": on(findAnyHost, useCopy),
  "use newest copy": on((choice) => findCopies(choice)[0] ?? findAnyHost(choice), useCopy),
  "drain home": on(findHome, ({ name }) => ({ do: "drain", host: name, at })),
  "activate any": ({ world, m }) => {
    const nodes = [...(world.bestStore()?.all("nodes") ?? [])]
    const node = nth(
      nodes.filter(({ Spec }) => Spec.Availability !== "active"),
      m,
    )
    return node && { do: "activate", host: node.ID, at }
  },

  "prune home": on(findHome, prune),
  "prune any host": on(findAnyHost, prune),
  "remove volume at home": on(findHome, removeVolume),
  "remove other copy": on(findOtherCopy, removeVolume),
  "look at home": on(findHome, runContainer(true)),
  "look at any host": on(findAnyHost, runContainer(true)),
  "write at home": on(findHome, runContainer(false)),
  "write to other copy": on(findOtherCopy, runContainer(false)),
  "write at any host": on(findAnyHost, runContainer(false)),
  "keep writing at home": on(findHome, runContainer(false, 25)),

  "restart container": on(findHome, stopContainer(true)),
  "stop container": on(findHome, stopContainer(false)),
  "start old containers": on(findHome, startContainers),
  "start old containers at other copy": on(findOtherCopy, startContainers),

  "snapshot home": on(findHome, (host, _, { hosts }) => hosts.snapshot(host)),
  "restore snapshot": (_, { hosts }) => hosts.restoreSnapshot(),
  "clone home": on(findWorkerHome, (host, _, { hosts }) => hosts.clone(host)),
  "rejoin home": on(findWorkerHome, (host, { m }, { hosts }) => hosts.rejoin(host, m % 2 === 0)),
  "rejoin other copy": on(findOtherCopy, (host, { m }, { hosts }) => hosts.rejoin(host, m % 2 === 0)),

  "export volume": ({ n }, { archives }) => archives.export(pickVolume(n)),
  "import volume": ({ n }, { archives }) => archives.import(pickVolume(n)),
  "import at any host": on(findAnyHost, (host, { n }, { archives }) => archives.import(pickVolume(n), host)),

  "isolate follower": on(findFollower, ({ name }) => ({ do: "isolate", host: name })),
  "force new cluster": on(findStalestManager, (host, _, operator) => operator.forceNewCluster(host)),
  "back up swarm": (_, operator) => operator.backUp(),
  "restore swarm": on(findStalestManager, (host, _, operator) => operator.restore(host)),

  "crash home": on(findHome, ({ name }) => ({ do: "crash", host: name })),
  "crash in move": on(findPartyToMove, ({ name }) => ({ do: "crash", host: name })),
  "isolate in move": on(findPartyToMove, ({ name }) => ({ do: "isolate", host: name })),
  "fill target": ({ world }) => {
    const target = world.host(findMoving(world)?.Move?.To ?? "")
    // A manager with a full disk stops, which the cluster's own steps cover.
    return target?.role === "worker" ? { do: "disk", host: target.name, fault: "full" } : undefined
  },
  "repair host": ({ world, m }) => {
    const down = nth(
      world.hosts.filter(({ running }) => !running),
      m,
    )
    const full = world.hosts.filter(({ conditions }) => conditions.disk.full)
    return [
      down ? { do: "start", host: down.name } : { do: "heal" },
      ...full.map(({ name }): Action => ({ do: "disk", host: name, fault: "good" })),
    ]
  },
} satisfies Record<string, Aim>

export type VolumeOperation = keyof typeof volumeOperations
