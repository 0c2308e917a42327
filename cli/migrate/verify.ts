import { CliError } from "../../client/errors.ts"
import type { Swarm } from "../../client/types.ts"
import { isOnNode } from "../../core/model/task-state.ts"
import type { Migration, SwarmContext } from "./context.ts"
import { type Inventory, readInventory, readObjects } from "./inventory.ts"
import { isInSwarm, originLabel } from "./membership.ts"
import { copyNetworksAndConfigs, lacking, secretReader } from "./objects.ts"
import { runningMoves, type SwarmMigration } from "./plan.ts"
import { ranTwice } from "./run-steps.ts"
import { digestOf, helperPrefix, isStopped, retired } from "./specs.ts"
import type { SwarmClient } from "./swarm-client.ts"

/** Throws if the swarms have changed since the plan was made, so that it would do harm to go this way. */
export async function verifySwarms(context: SwarmContext, way: Parameters<Migration["verify"]>[0]): Promise<void> {
  const { docker, drydock, plan } = context
  const { engine, daemon } = plan.hosts[0] ?? {}
  const old = await readInventory(docker.engine)
  if (old.swarm.ID !== plan.clusterId) throw new CliError(`${engine} is not in the swarm for which the plan was made`)
  const isFounded = await isInSwarm(drydock.engine)
  if (isFounded && (await drydock.engine.get<Swarm>("/swarm")).Spec.Labels?.[originLabel] !== plan.clusterId)
    throw new CliError(`${daemon} is in a swarm that this migration has not made`)
  if (isFounded) await stopSecondWriters(context)
  if (way === "forward") verifyUnchanged(plan, old)
  else if (way === "finish") await verifyMoved(context, old)
  else if (isFounded) await verifyReturn(context, old)
}

/** No step leaves a service that stops first with tasks in both swarms: somebody else has started it, and that cannot wait for an answer. */
async function stopSecondWriters({ docker, drydock, plan }: SwarmContext): Promise<void> {
  const runs = async (swarm: SwarmClient, name: string): Promise<boolean> =>
    (await swarm.tasks(await swarm.service(name))).some(({ Status }) => isOnNode(Status.State))
  const twice: Array<{ readonly name: string }> = []
  for (const { name, order } of runningMoves(plan))
    if (order === "stop-first" && (await runs(docker, name)) && (await runs(drydock, name))) twice.push({ name })
  if (twice.length === 0) return
  await docker.stop(twice, retired)
  throw ranTwice(
    twice.map(({ name }) => name),
    "in the old swarm",
  )
}

function verifyUnchanged({ groups }: SwarmMigration, { services }: Inventory): void {
  for (const { id, name, digest } of groups.flatMap((group) => group.services)) {
    const service = services.find(({ ID }) => ID === id)
    if (service === undefined || digestOf(service.Spec) !== digest)
      throw new CliError(
        `${name} has changed in the old swarm since the plan was made (mounts, networks, ports or constraints): undo that, or go back and begin again`,
      )
  }
}

/** Whatever only the new swarm has would end with it. */
async function verifyReturn({ drydock, plan }: SwarmContext, old: Inventory): Promise<void> {
  const planned = new Set(plan.groups.flatMap(({ services }) => services.map(({ id }) => id)))
  for (const { Spec } of await drydock.services()) {
    if (Spec.Name.startsWith(helperPrefix)) continue
    const twin = old.services.find((service) => service.Spec.Name === Spec.Name && planned.has(service.ID))
    if (twin === undefined)
      throw new CliError(`${Spec.Name} is only in the new swarm, and would be lost: remove it first`)
    const [before, now] = [twin.Spec, Spec].map(({ TaskTemplate }) => TaskTemplate.ContainerSpec?.Image)
    if (before !== now)
      throw new CliError(
        `${Spec.Name} has the image ${now} in the new swarm and ${before} in the old one, which may not read its data: give both the same first`,
      )
  }
}

/** Whatever only the old swarm has would end with it. */
async function verifyMoved({ drydock, plan }: SwarmContext, old: Inventory): Promise<void> {
  const names = new Set((await drydock.services()).map(({ Spec }) => Spec.Name))
  const running = runningMoves(plan)
  for (const { ID, Spec } of old.services.filter(({ Spec }) => Spec.Name !== secretReader.name)) {
    const { Name } = Spec
    if (!names.has(Name)) throw new CliError(`${Name} is only in the old swarm: deploy it to the new one, or remove it`)
    const isWanted = running.some(({ id }) => id === ID) && !isStopped(Spec) && Spec.Mode?.Replicated?.Replicas !== 0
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
  const objects = await readObjects(drydock.engine)
  // Those that services have were copied with them, and somebody has removed them since.
  const used = old.services.flatMap(({ Spec }) => Spec.TaskTemplate.ContainerSpec?.Secrets ?? [])
  const secret = lacking(old.secrets, objects.secrets).find(({ ID }) => !used.some(({ SecretID }) => SecretID === ID))
  if (secret)
    throw new CliError(
      `the secret ${secret.Spec.Name} is only in the old swarm: create it in the new one, or remove it`,
    )
  await copyNetworksAndConfigs(drydock.engine, old, objects)
  await drydock.awaitRunning(running.filter(({ name }) => names.has(name)))
}
