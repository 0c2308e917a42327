import { isOnNode, isTerminal } from "../../core/model/task-state.ts"
import * as api from "../api/index.ts"
import { CliError } from "../errors.ts"
import type { Task } from "../types.ts"
import { type Difference, lostChanges, lostRemovals, objectKey } from "./compare.ts"
import type { Migration, SwarmContext } from "./context.ts"
import { staleConstraints } from "./differences.ts"
import { type Inventory, readInventory } from "./inventory.ts"
import { isInSwarm } from "./membership.ts"
import { copyNetworksAndConfigs, lacking, secretReader } from "./objects.ts"
import { checkRunning } from "./outcome.ts"
import { runningMoves, type SwarmMigration, stoppedMoves } from "./plan.ts"
import { ranTwice } from "./run-steps.ts"
import { digestOf, helperPrefix, isStopped, originLabel, parking } from "./specs.ts"

/** Throws if the swarms have changed since the plan was made, so that going in this direction would do harm. */
export async function verifySwarms(
  context: SwarmContext,
  way: Parameters<Migration["verify"]>[0],
): Promise<ReadonlyArray<string>> {
  const { docker, drydock, plan } = context
  const { engine, daemon } = plan.hosts[0] ?? {}
  const old = await readInventory(docker.engine)
  if (old.swarm.ID !== plan.clusterId) throw new CliError(`${engine} is not in the swarm for which the plan was made`)
  const isFounded = await isInSwarm(drydock.engine)
  if (isFounded && (await api.inspectSwarm(drydock.engine)).Spec.Labels?.[originLabel] !== plan.clusterId)
    throw new CliError(`${daemon} is in a swarm that this migration did not create`)
  if (isFounded) await stopSecondWriters(context)
  if (way === "finish") return await verifyMoved(context, old)
  if (way === "forward") verifyUnchanged(plan, old)
  if (isFounded) await (way === "forward" ? verifyCopies(context, old) : verifyReturn(context, old))
  return []
}

/** Throws if services that have yet to move would start with outdated secrets, configs, networks or node labels. */
async function verifyCopies({ drydock, journal }: SwarmContext, old: Inventory): Promise<void> {
  const changes = lostChanges(journal.records, old, await readInventory(drydock.engine))
  refuseChanges(
    changes.filter(
      ({ kind, name }) => kind !== "service" && kind !== "swarm" && objectKey(kind, name) in journal.records.digests,
    ),
  )
}

function refuseChanges(changes: ReadonlyArray<Difference>): void {
  if (changes.length === 0) return
  const lines = changes.map(({ kind, name, fields }) => {
    const other = kind === "node" || kind === "swarm" ? "undo it in" : `remove the ${kind} from`
    return ` - ${objectKey(kind, name)} (${fields.join(", ")}): make the same change in the new swarm, or ${other} the old one`
  })
  throw new CliError(
    `These have changed in the old swarm since they were copied, and the change would be lost:\n${lines.join("\n")}`,
  )
}

/**
 * Stops the old copy of a stop-first service that has tasks in both swarms, and throws. No step leaves that state, so
 * somebody else has started the copy, and there is no time to ask the user.
 */
export async function stopSecondWriters(context: SwarmContext): Promise<void> {
  const { docker, plan } = context
  const twice: Array<{ readonly name: string }> = []
  for (const { name, order } of runningMoves(plan))
    if (order === "stop-first" && (await hasSecondWriter(context, name))) twice.push({ name })
  if (twice.length === 0) return

  await docker.retire(twice)
  throw ranTwice(
    twice.map(({ name }) => name),
    "in the old swarm",
  )
}

async function hasSecondWriter({ docker, drydock }: SwarmContext, name: string): Promise<boolean> {
  const isActive = ({ Status }: Task): boolean => isOnNode(Status.State)
  const moved = await drydock.service(name)
  if (moved === undefined || !(await drydock.tasks(moved)).some(isActive)) return false

  const original = await docker.service(name)
  const tasks = await docker.tasks(original)
  if (tasks.some(isActive)) return true

  // Ended tasks count too: the daemon kills second writers, and the old swarm may have given up since. Those of a
  // parked service have been reported already.
  if (original?.Spec.TaskTemplate.Placement?.Constraints?.includes(parking)) return false
  return tasks.some(
    ({ Status, CreatedAt }) => isTerminal(Status.State) && Date.parse(CreatedAt) > Date.parse(moved.CreatedAt),
  )
}

function verifyUnchanged({ groups }: SwarmMigration, { services }: Inventory): void {
  for (const { id, name, digest } of groups.flatMap((group) => group.services)) {
    const service = services.find(({ ID }) => ID === id)
    if (service === undefined || digestOf(service.Spec) !== digest)
      throw new CliError(
        `${name} has changed in the old swarm since the plan was made (mounts, networks, ports or constraints): undo that, or go back and start again`,
      )
  }
}

/** Throws if going back would lose a service or an image that only the new swarm has. */
async function verifyReturn({ drydock, plan }: SwarmContext, old: Inventory): Promise<void> {
  const planned = new Set(plan.groups.flatMap(({ services }) => services.map(({ id }) => id)))
  for (const { Spec } of await drydock.services()) {
    if (Spec.Name.startsWith(helperPrefix)) continue
    const original = old.services.find((service) => service.Spec.Name === Spec.Name && planned.has(service.ID))
    if (original === undefined)
      throw new CliError(`${Spec.Name} is only in the new swarm, and would be lost: remove it first`)
    const [before, now] = [original.Spec, Spec].map(({ TaskTemplate }) => TaskTemplate.ContainerSpec?.Image)
    if (before !== now)
      throw new CliError(
        `${Spec.Name} has the image ${now} in the new swarm and ${before} in the old one, which may not read its data: give both the same first`,
      )
  }
}

/**
 * Throws if finishing would lose something that only the old swarm has. A removal may be meant for the old swarm alone,
 * so it is only reported.
 */
async function verifyMoved({ drydock, plan, journal }: SwarmContext, old: Inventory): Promise<ReadonlyArray<string>> {
  const names = new Set((await drydock.services()).map(({ Spec }) => Spec.Name))
  const running = runningMoves(plan)
  for (const { ID, Spec } of old.services.filter(({ Spec }) => Spec.Name !== secretReader.name)) {
    const { Name } = Spec
    if (!names.has(Name)) throw new CliError(`${Name} is only in the old swarm: deploy it to the new one, or remove it`)
    const isWanted =
      stoppedMoves(plan).some(({ id }) => id === ID) && !isStopped(Spec) && Spec.Mode?.Replicated?.Replicas !== 0
    if (isWanted || old.tasks.some(({ ServiceID, Status }) => ServiceID === ID && isOnNode(Status.State)))
      throw new CliError(
        `${Name} has been deployed to the old swarm again: deploy it to the new one, and remove it from the old one`,
      )
  }
  const added = old.nodes.find(({ ID }) => !plan.hosts.some(({ nodeId }) => nodeId === ID))
  if (added)
    throw new CliError(
      `${added.Description.Hostname} has joined the old swarm since the plan was made: remove it first`,
    )
  const objects = await readInventory(drydock.engine)
  refuseChanges(lostChanges(journal.records, old, objects))
  // The migration does not turn autolock on, because only an operator who does so is sure to have the new key.
  if (old.swarm.Spec.EncryptionConfig.AutoLockManagers && !objects.swarm.Spec.EncryptionConfig.AutoLockManagers)
    throw new CliError(
      `only the old swarm has autolock: run 'docker swarm update --autolock=true' at ${plan.hosts[0]?.daemon} and keep its key, or turn it off in the old swarm`,
    )

  // Only unused secrets are checked. Used ones were copied with their services, so a missing one was removed since.
  const used = old.services.flatMap(({ Spec }) => Spec.TaskTemplate.ContainerSpec?.Secrets ?? [])
  const secret = lacking(old.secrets, objects.secrets).find(({ ID }) => !used.some(({ SecretID }) => SecretID === ID))
  if (secret)
    throw new CliError(
      `the secret ${secret.Spec.Name} is only in the old swarm: create it in the new one, or remove it`,
    )
  await copyNetworksAndConfigs(drydock.engine, old, objects)
  await drydock.awaitRunning(running.filter(({ name }) => names.has(name)))
  return lostRemovals(journal.records, old, objects).map(
    (key) => `${key} was removed from the old swarm after it was copied, and stays in the new one`,
  )
}

/** Checks the new swarm, and names what is left in the old one. */
export async function checkSwarmResult({ docker, drydock, plan, connect }: SwarmContext): Promise<string> {
  const services = await drydock.services()
  const names = new Set(services.map(({ Spec }) => Spec.Name))
  const moves = plan.groups.flatMap((group) => group.services)
  const running = runningMoves(plan).filter(({ name }) => names.has(name))
  const nodes = await drydock.nodes()
  const oldServices = (await isInSwarm(docker.engine)) ? await docker.services() : []
  const list = (title: string, items: ReadonlyArray<string>): ReadonlyArray<string> =>
    items.length > 0 ? [`${title}: ${items.join(", ")}`] : []
  const namesOf = (some: typeof moves): ReadonlyArray<string> => some.map(({ name }) => name)
  const notes = [
    ...list(
      "NOT in the new swarm",
      [...new Set([...namesOf(moves), ...oldServices.map(({ Spec }) => Spec.Name)])].filter((name) => !names.has(name)),
    ),
    ...list(
      "periodic, and started once",
      namesOf(moves.filter(({ name, isPeriodic }) => isPeriodic && names.has(name))),
    ),
    ...list(
      "copied, but not started",
      namesOf(moves.filter((move) => names.has(move.name) && !stoppedMoves(plan).includes(move))),
    ),
    ...services
      .filter(({ Spec }) => staleConstraints({ Spec }, { nodes }).length > 0)
      .map(({ Spec }) => `${Spec.Name} has a constraint on node.id, and node IDs have changed: update your stack file`),
  ]
  const engines = plan.hosts.flatMap(({ engine }) => (engine === undefined ? [] : [connect(engine)]))
  return notes.map((note) => ` - ${note}\n`).join("") + (await checkRunning(drydock, running, engines))
}
