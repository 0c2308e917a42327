import { shellWord, shellWords } from "../../core/shell-word.ts"
import { showHostPort } from "../../nodes/daemon/config.ts"
import * as api from "../api/index.ts"
import { daemonSocket } from "../connection/local-daemon.ts"
import { at, type Engine } from "../engine-client.ts"
import { CliError } from "../errors.ts"
import { copiedSettings, objectKey, recordCopies } from "./compare.ts"
import type { Connect, SwarmContext } from "./context.ts"
import { membershipOf, readInventory } from "./inventory.ts"
import { copyObjects } from "./objects.ts"
import { type PlannedHost, stoppedMoves } from "./plan.ts"
import { type MigrationStep, PermanentError, waitFor } from "./run-steps.ts"
import { originLabel, paused, unpaused } from "./specs.ts"
import type { SwarmClient } from "./swarm-client.ts"

/** Where a daemon with default options listens. */
export const localDaemon = `unix://${daemonSocket}`

export const isInSwarm = async (engine: Engine): Promise<boolean> =>
  (await membershipOf(engine)).LocalNodeState !== "inactive"

export async function leaveSwarm(engine: Engine): Promise<void> {
  if (await isInSwarm(engine)) await engine.post("/swarm/leave", { query: { force: true } })
}

/** The steps in which the daemons form a swarm with the same roles and labels as the old one. */
export function joinSteps(context: SwarmContext): ReadonlyArray<MigrationStep> {
  const { plan, drydock } = context
  return plan.hosts.map((host, index) => ({
    title: `${host.name} ${index === 0 ? "founds" : "joins"} the new swarm`,
    async run() {
      await (index === 0 ? found(context, host) : join(context, host))
      await waitFor(context, async () =>
        (await drydock.node(host.name))?.Status.State === "ready" ? undefined : `${host.name} has not joined`,
      )
      const old = await readInventory(context.docker.engine)
      recordCopies(context, old, [objectKey("node", host.name)])
      const { Labels = {}, Availability = "active" } = old.nodes.find(({ ID }) => ID === host.nodeId)?.Spec ?? {}
      await drydock.updateNode(host.name, (spec) => ({ ...spec, Labels, Availability, Role: host.role }))
    },
    undo: () =>
      index === 0
        ? leaveSwarm(drydock.engine)
        : leave(context, drydock, host, host.daemon, `docker -H ${shellWord(localDaemon)}`),
  }))
}

/**
 * The step that pauses the old swarm's nodes, so that a service deployed there later cannot become a second writer of a
 * volume.
 */
export function pauseStep(context: SwarmContext): MigrationStep {
  const { docker, plan } = context
  return {
    title: "the old swarm starts no more tasks",
    async run() {
      await copyObjects(context)
      for (const { name } of plan.hosts) await docker.updateNode(name, paused)
    },
    async undo() {
      await docker.retire(stoppedMoves(plan))
      for (const { name } of plan.hosts) await docker.updateNode(name, unpaused)
    },
  }
}

/**
 * The steps in which the engines leave their swarm: workers first, and last the manager through which the migration
 * runs.
 */
export function leaveSteps(context: SwarmContext): ReadonlyArray<MigrationStep> {
  const { plan, docker } = context
  return plan.hosts
    .map((host, index) => ({
      title: `the engine of ${host.name} leaves the old swarm`,
      run: () =>
        index === 0
          ? // A busy engine may answer with a timeout, and leave all the same.
            waitFor(context, () => leaveSwarm(docker.engine).then(() => undefined))
          : leave(context, docker, host, host.engine, "docker -H unix:///var/run/docker.sock"),
    }))
    .toReversed()
}

async function addressesOf(connect: Connect, { address, daemon }: PlannedHost, port: number) {
  const host = daemon ? (await api.inspectHost(connect(daemon))).listenHost : "0.0.0.0"
  return { ListenAddr: showHostPort({ host, port }), AdvertiseAddr: `${address}:${port}` }
}

async function found(context: SwarmContext, host: PlannedHost): Promise<void> {
  const { plan, docker, drydock, connect } = context
  if (await isInSwarm(drydock.engine)) return
  const old = await readInventory(docker.engine)
  recordCopies(context, old, [objectKey("swarm")])
  const settings = copiedSettings(old.swarm.Spec)
  const body = {
    ...(await addressesOf(connect, host, plan.port)),
    DataPathPort: plan.dataPathPort,
    DefaultAddrPool: [plan.pool],
    SubnetSize: plan.subnetSize,
    Spec: { ...settings, Labels: { ...settings.Labels, [originLabel]: plan.clusterId } },
  }
  await drydock.engine.post("/swarm/init", { body })
}

/**
 * Joins a host as a worker, to be promoted later: if the token has to be printed, a worker's token gives less access.
 */
async function join({ user, plan, drydock, connect }: SwarmContext, host: PlannedHost): Promise<void> {
  if ((await drydock.node(host.name))?.Status.State === "ready") return
  const JoinToken = (await api.inspectSwarm(drydock.engine)).JoinTokens.Worker
  const remote = `${plan.hosts[0]?.address}:${plan.port}`
  const own = await addressesOf(connect, host, plan.port)
  if (host.daemon === undefined) {
    const words = ["--token", JoinToken, "--listen-addr", own.ListenAddr, "--advertise-addr", own.AdvertiseAddr, remote]
    user.out(
      `   On ${host.name}, start 'drydock daemon', and type:\n      docker -H ${shellWord(localDaemon)} swarm join ${shellWords(words)}\n`,
    )
    return
  }
  const daemon = connect(host.daemon)
  if (await isInSwarm(daemon)) return
  await daemon.post("/swarm/join", { body: { ...own, JoinToken, RemoteAddrs: [remote] } }).catch((error: unknown) => {
    throw error instanceof CliError ? new CliError(`${error.message}\nIs TCP ${remote} open from ${host.name}?`) : error
  })
}

/** Makes a host leave a swarm that continues. `target` is its API. Without one, the user is asked to type `command`. */
async function leave(
  context: SwarmContext,
  swarm: SwarmClient,
  { name }: PlannedHost,
  target: string | undefined,
  command: string,
): Promise<void> {
  await swarm.updateNode(name, (spec) => ({ ...spec, Role: "worker" }))
  let isTold = false
  await waitFor(context, async () => {
    const node = await swarm.node(name)
    if (node?.ManagerStatus) return `${name} is still a manager`
    if (target !== undefined) {
      const engine = context.connect(target)
      const { NodeID, LocalNodeState, ControlAvailable } = await membershipOf(engine)
      if (LocalNodeState === "active" && NodeID !== node?.ID)
        throw new PermanentError(`${target} is in another swarm, and is left alone`)
      if (ControlAvailable) return `${name} is still a manager`
      await leaveSwarm(engine)
    } else if (node && node.Status.State !== "down") {
      if (!isTold) context.user.out(`   On ${name}, type:\n      ${command} swarm leave\n`)
      isTold = true
      return `${name} has not left`
    }
    if (node) await swarm.engine.delete(at("nodes", node.ID), { query: { force: true } })
    return undefined
  })
}
