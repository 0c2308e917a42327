import * as api from "../api/index.ts"
import { CliError } from "../errors.ts"
import type { SwarmContext } from "./context.ts"
import { handOver, type PortPhase } from "./handovers.ts"
import { networksOf, readObjects } from "./inventory.ts"
import { copyObjects } from "./objects.ts"
import { hasStandIn, type ServiceMove, type StackGroup } from "./plan.ts"
import { type MigrationStep, waitFor } from "./run-steps.ts"
import { portsOf, resumed, standInName, withoutHostPorts, withPorts } from "./specs.ts"
import {
  giveHomes,
  prepareSpecs,
  resumeInOldSwarm,
  startInNewSwarm,
  verifyPlugins,
  verifySlots,
} from "./start-services.ts"
import type { SwarmClient } from "./swarm-client.ts"

/** Traefik's polling interval. A proxy is healthy before it has discovered the new tasks. */
const discovery_ms = 15_000

/**
 * The steps that move a group of stacks. Undoing them in reverse order moves the stacks back.
 *
 * Each step sets the port handovers again, because daemons forget them when they restart.
 */
export function stackSteps(context: SwarmContext, { stacks, services }: StackGroup): ReadonlyArray<MigrationStep> {
  const { user, clock, docker, drydock } = context
  const settle_ms = context.settle_ms + (services.some(({ usesApi }) => usesApi) ? discovery_ms : 0)
  const beside = services.filter(({ order }) => order === "start-first")
  const alone = services.filter(({ order }) => order === "stop-first")
  const resting = services.filter(({ order }) => order === "idle" || order === "parked")
  const periodic = resting.filter(({ isPeriodic }) => isPeriodic)
  const late = beside.filter(({ givesUp }) => givesUp && alone.length > 0)
  const early = beside.filter((move) => !late.includes(move))
  const onHostPorts = beside.filter(hasStandIn)
  const running = [...beside, ...alone]
  const ports = (phase: PortPhase) => handOver(context, services, phase)
  const release = () => handOver(context, [], "new")
  const oldPortsIfServed = async () => await ports((await docker.areRunning(beside)) ? "old" : "lent")
  // Start-first services may not become healthy until the stop-first ones have moved, so they then get only a head
  // start.
  const awaitStart = (swarm: SwarmClient, moves: ReadonlyArray<ServiceMove>) =>
    alone.length > 0 ? swarm.awaitHeadStart(moves) : swarm.awaitRunning(moves, settle_ms)
  // Continue the rollback anyway: failing new tasks may be the very reason for it.
  const despite = (error: unknown): void => {
    if (!(error instanceof CliError)) throw error
    user.err(`${error.message}. Going back anyway; the host ports will be down briefly.\n`)
  }
  const steps: ReadonlyArray<MigrationStep | false> = [
    {
      title: early.length > 0 ? `start ${namesOf(early)} beside the old tasks` : "prepare",
      async run() {
        await verifyPlugins(context, services)
        await copyObjects(context)
        await ports("old")
        await startInNewSwarm(context, await prepareSpecs(context, early))
        await drydock.awaitCreated(withStandIns(early))
        await examineNetworks(context, early)
        await awaitStart(drydock, withStandIns(early))
        if (alone.length > 0 && early.length > 0) await clock.sleep(settle_ms)
      },
      async undo() {
        await drydock.remove(withStandIns(beside))
        await release()
      },
    },
    alone.length > 0 && {
      title: `stop ${namesOf(alone)} in the old swarm, and start in the new one`,
      async run() {
        await oldPortsIfServed()
        const specs = await prepareSpecs(context, alone)
        await docker.retire(alone)
        await awaitNoContainer(context, alone, "docker")
        await startInNewSwarm(context, specs)
        await drydock.awaitRunning(alone)
        await giveHomes(context, alone)
        await startInNewSwarm(context, await prepareSpecs(context, late))
        await drydock.awaitRunning(withStandIns(beside))
      },
      async undo() {
        await oldPortsIfServed()
        await drydock.remove(alone)
        await awaitNoContainer(context, alone, "drydock")
        await resumeInOldSwarm(context, alone)
        await docker.awaitRunning(alone)
        await resumeInOldSwarm(context, late)
        await docker.awaitRunning(beside)
        await ports("old")
        await clock.sleep(settle_ms)
      },
    },
    running.length > 0 && {
      title: "send new connections to the new tasks, and watch them",
      async run() {
        await drydock.awaitRunning(withStandIns(running))
        await verifySlots(context, running)
        await ports("taken")
        await drydock.awaitRunning(withStandIns(running), settle_ms)
        if (alone.length > 0) await examineNetworks(context, running)
      },
      async undo() {
        if (alone.length > 0) return await oldPortsIfServed()
        await ports("old")
        await clock.sleep(settle_ms)
      },
    },
    beside.length > 0 && {
      title: `stop ${namesOf(beside)} in the old swarm`,
      async run() {
        await drydock.awaitRunning(withStandIns(beside))
        await ports("taken")
        await docker.retire(beside)
      },
      async undo() {
        await ports("lent")
        await resumeInOldSwarm(context, early)
        await awaitStart(docker, early)
      },
    },
    onHostPorts.length > 0 && {
      title: `give ${namesOf(onHostPorts)} the host ports`,
      async run() {
        await ports("taken")
        for (const move of onHostPorts) {
          const old = await docker.service(move.name)
          await drydock.update(move.name, (spec) => (old ? withPorts(resumed(spec), portsOf(old)) : spec))
          await drydock.awaitHostPorts(move, true)
        }
        await drydock.awaitRunning(onHostPorts, settle_ms)
      },
      async undo() {
        await ports("taken")
        await clock.sleep(settle_ms)
        for (const move of onHostPorts) {
          await drydock.update(move.name, withoutHostPorts)
          await drydock.awaitHostPorts(move, false).catch((error: unknown) => {
            despite(error)
            return drydock.stop([move])
          })
        }
      },
    },
    {
      title: resting.length > 0 ? `copy ${namesOf(resting)}, and tidy up` : "tidy up",
      async run() {
        await ports("new")
        if (onHostPorts.length > 0) await clock.sleep(settle_ms)
        await drydock.remove(standInsOf(onHostPorts))
        const specs = await prepareSpecs(context, resting)
        await docker.retire(periodic)
        await startInNewSwarm(context, specs)
        await drydock.awaitCreated(periodic)
        await release()
      },
      async undo() {
        await ports("new")
        await drydock.remove(resting)
        await resumeInOldSwarm(context, periodic)
        await startInNewSwarm(context, await prepareSpecs(context, onHostPorts))
        await drydock.awaitRunning(standInsOf(onHostPorts), settle_ms).catch(despite)
      },
    },
  ]
  return steps.flatMap((step) => (step ? [{ ...step, stacks }] : []))
}

const namesOf = (moves: ReadonlyArray<ServiceMove>): string => moves.map(({ name }) => name).join(", ")

const standInsOf = (moves: ReadonlyArray<ServiceMove>): ReadonlyArray<ServiceMove> =>
  moves.filter(hasStandIn).map((move) => ({ ...move, name: standInName(move) }))

const withStandIns = (moves: ReadonlyArray<ServiceMove>): ReadonlyArray<ServiceMove> => [...moves, ...standInsOf(moves)]

/**
 * Waits until the engines have no container of these services, because two writers would corrupt a volume. Only the
 * service ID distinguishes the containers of the two swarms.
 */
export const awaitNoContainer = (
  context: SwarmContext,
  moves: ReadonlyArray<ServiceMove>,
  of: "docker" | "drydock",
): Promise<void> =>
  waitFor(context, async () => {
    for (const { name, engine } of context.plan.hosts) {
      const containers = engine ? await api.listContainers(context.connect(engine)) : []
      for (const { Labels } of containers) {
        const move = moves.find((one) => one.name === Labels?.["com.docker.swarm.service.name"])
        const owner = move?.id === Labels?.["com.docker.swarm.service.id"] ? "docker" : "drydock"
        if (move && owner === of) return `a container of ${move.name} still runs on ${name}`
      }
    }
    return undefined
  })

/** How long the nodes of a new network may take to learn of each other. */
const examination_ms = 30_000

/** Checks connectivity between hosts. Health checks rarely cover that, and the new swarm's UDP port may be blocked. */
async function examineNetworks(context: SwarmContext, moves: ReadonlyArray<ServiceMove>): Promise<void> {
  const { drydock, plan } = context
  if (plan.hosts.length === 1) return
  const services = (await drydock.services()).filter(({ Spec }) => moves.some(({ name }) => name === Spec.Name))
  const used = new Set(services.flatMap(networksOf))
  const isPublished = moves.some(({ ports }) => ports.length > 0)
  for (const { Id, Name, Ingress } of (await readObjects(drydock.engine)).networks) {
    if (!(Ingress ? isPublished : used.has(Id))) continue
    await waitFor({ ...context, timeout_ms: examination_ms }, async () => {
      const { findings } = await api.examineNetwork(drydock.engine, Id)
      return findings.length === 0 ? undefined : `network ${Name}: ${findings.join("; ")}`
    })
  }
}
