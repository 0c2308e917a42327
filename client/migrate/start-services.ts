import { isDeepStrictEqual } from "node:util"
import { slotLabelPrefix } from "../../core/model/labels/migration-labels.ts"
import type { ServiceSpec } from "../../core/model/service.ts"
import { CliError } from "../errors.ts"
import type { Service } from "../types.ts"
import { objectKey, recordCopies } from "./compare.ts"
import type { SwarmContext } from "./context.ts"
import { withHomes } from "./homes.ts"
import { type Inventory, readInventory, readObjects } from "./inventory.ts"
import { hasStandIn, type ServiceMove } from "./plan.ts"
import { describePlugin, missingPlugins } from "./plugins.ts"
import { localSources, slotHosts } from "./slots.ts"
import { isStopped, markedAsMoved, parked, standIn, translate, withoutHostPorts, writesData } from "./specs.ts"

/**
 * The initial specs of services in the new swarm, from their current specs in the old one. Records what it has read.
 */
export async function prepareSpecs(
  context: SwarmContext,
  moves: ReadonlyArray<ServiceMove>,
): Promise<ReadonlyArray<ServiceSpec>> {
  if (moves.length === 0) return []
  const from = await readInventory(context.docker.engine)
  const to = await readObjects(context.drydock.engine)
  // A service that an interrupted step has created keeps the spec of that time.
  const created = new Set((await context.drydock.services()).map(({ Spec }) => Spec.Name))
  const fresh = moves.filter(({ name }) => !created.has(name))
  for (const move of fresh) recordSlots(context, move, from)
  recordCopies(
    context,
    from,
    fresh.map(({ name }) => objectKey("service", name)),
  )
  return moves.flatMap((move) => {
    const spec = translate(originalOf(move, from), from, to)
    if (hasStandIn(move)) return [withoutHostPorts(spec), standIn(spec, move)]
    if (move.order === "stop-first" && writesData(spec)) return [markedAsMoved(spec)]
    // A service that has run once must not run again. An external scheduler can still scale it up.
    if (move.order === "idle" && !move.isPeriodic && spec.Mode?.Replicated)
      return [{ ...spec, Mode: { Replicated: { Replicas: 0 } } }]
    return [move.order === "parked" ? parked(spec) : spec]
  })
}

function originalOf({ id, name }: ServiceMove, { services }: Inventory): Service {
  const service = services.find(({ ID }) => ID === id)
  if (service === undefined) throw new CliError(`${name} was removed from the old swarm`)
  return service
}

/** Records the current host of each slot. The plan may be outdated: the old swarm may have rescheduled tasks since. */
function recordSlots({ journal }: SwarmContext, move: ServiceMove, from: Inventory): void {
  const service = originalOf(move, from)
  if (isStopped(service.Spec) || hasStandIn(move) || (!move.keepsSlots && localSources(service).length === 0)) return
  const hosts = slotHosts(service, from, move.getsHomes ? 1 : 2)
  if (hosts === undefined && (move.keepsSlots || move.getsHomes || move.pinsSlots))
    throw new CliError(`${move.name} no longer has one task on each of its hosts, so its slots cannot keep their hosts`)
  const { [move.name]: _, ...others } = journal.records.slots
  journal.amend({ ...journal.records, slots: hosts ? { ...others, [move.name]: hosts } : others })
}

const recordedSlots = ({ journal }: SwarmContext, name: string): ReadonlyArray<string> | undefined =>
  Object.hasOwn(journal.records.slots, name) ? journal.records.slots[name] : undefined

export async function startInNewSwarm(context: SwarmContext, specs: ReadonlyArray<ServiceSpec>): Promise<void> {
  const { plan, drydock, registryAuth } = context
  const moves = plan.groups.flatMap(({ services }) => services)
  for (const spec of specs) {
    const headers = plan.withRegistryAuth ? registryAuth(spec.TaskTemplate.ContainerSpec?.Image ?? "") : {}
    const slots = recordedSlots(context, spec.Name)
    if (slots && moves.some(({ name, pinsSlots }) => pinsSlots && name === spec.Name))
      await pinSlots(context, spec.Name, slots)
    await drydock.start(spec, headers, slots)
  }
}

/** Pins each slot to its host with node labels. Labels of the service would be replaced by the next deploy. */
async function pinSlots({ plan, drydock }: SwarmContext, service: string, slots: ReadonlyArray<string>): Promise<void> {
  const label = slotLabelPrefix + service
  for (const { name } of plan.hosts) {
    const slot = slots.indexOf(name) + 1
    await drydock.updateNode(name, (spec) => {
      const { [label]: _, ...others } = spec.Labels ?? {}
      return { ...spec, Labels: slot > 0 ? { ...others, [label]: `${slot}/${slots.length}` } : others }
    })
  }
}

/** Gives the services' volumes their homes. Call it once the tasks run on the same hosts as in the old swarm. */
export async function giveHomes({ drydock }: SwarmContext, moves: ReadonlyArray<ServiceMove>): Promise<void> {
  for (const { name, getsHomes } of moves) if (getsHomes) await drydock.update(name, withHomes)
}

export async function resumeInOldSwarm(context: SwarmContext, moves: ReadonlyArray<ServiceMove>): Promise<void> {
  for (const { name } of moves) await context.docker.resume(name, recordedSlots(context, name))
}

/** Throws if a slot has changed its host. In either swarm, replicas that fail at the same moment may swap hosts. */
export async function verifySlots(context: SwarmContext, moves: ReadonlyArray<ServiceMove>): Promise<void> {
  for (const { name } of moves.filter(({ keepsSlots, getsHomes }) => keepsSlots ?? getsHomes)) {
    const before = recordedSlots(context, name)
    const now = await context.drydock.slotHosts(name)
    if (before && !isDeepStrictEqual(before, now))
      throw new CliError(
        `the slots of ${name} were on ${before.join(", ")} and are now on ${now.join(", ")}: check the data on these hosts`,
      )
  }
}

/**
 * Throws if a node of the new swarm lacks a plugin, without which a task would stay pending. Call it before anything
 * stops.
 */
export async function verifyPlugins(
  { docker, drydock }: SwarmContext,
  moves: ReadonlyArray<ServiceMove>,
): Promise<void> {
  const services = await docker.services()
  const nodes = await drydock.nodes()
  for (const { id, name, hosts } of moves) {
    const spec = services.find(({ ID }) => ID === id)?.Spec
    for (const node of nodes.filter(({ Description }) => hosts.includes(Description.Hostname))) {
      const [plugin] = spec ? missingPlugins(spec, node) : []
      if (plugin)
        throw new CliError(
          `${name} needs ${describePlugin(plugin)}, which the daemon on ${node.Description.Hostname} does not report: enable the plugin, or upgrade the daemon`,
        )
    }
  }
}
