import { slotLabelPrefix } from "../../core/model/labels/migration-labels.ts"
import { volumeLabel } from "../../core/model/labels/volume-labels.ts"
import { configuredTiming } from "../../nodes/manager/election-timing.ts"
import type { Service } from "../types.ts"
import { describeHomes } from "./homes.ts"
import { hostnameOf, type Inventory, subnetsOf } from "./inventory.ts"
import type { SwarmMigration } from "./plan.ts"
import { describePlugin, requiredPlugins } from "./plugins.ts"
import { nodeIdInConstraint } from "./specs.ts"

/** Everything that will differ in the new swarm, although the same services run there. */
export function listDifferences(plan: SwarmMigration, inventory: Inventory): ReadonlyArray<string> {
  return [
    "nodes, services, tasks, networks, secrets and configs get new IDs, and join tokens and certificates are new",
    ...inventory.services.flatMap((service) => idDependencies(service, inventory)),
    ...pinnedSlots(plan),
    ...newLabels(plan, inventory),
    ...subnetChanges(plan, inventory),
    ...pluginNeeds(inventory),
    ...settingChanges(inventory),
    "task history, the logs of old tasks and the specs that 'service rollback' would return to are not copied",
  ]
}

/** Where a service relies on IDs of the old swarm. */
function idDependencies(service: Service, inventory: Inventory): ReadonlyArray<string> {
  const { Name, TaskTemplate } = service.Spec
  const templates = JSON.stringify(TaskTemplate.ContainerSpec ?? {}).match(/\.(Node|Service)\.ID/g) ?? []
  return [
    ...staleConstraints(service, inventory),
    ...[...new Set(templates)].map((template) => `${Name}: {{${template}}} gets another value`),
  ]
}

/** The constraints that the move adapts in the service, but cannot adapt in the file that it was deployed from. */
export function staleConstraints(
  { Spec }: Pick<Service, "Spec">,
  { nodes }: Pick<Inventory, "nodes">,
): ReadonlyArray<string> {
  return (Spec.TaskTemplate.Placement?.Constraints ?? []).flatMap((constraint) => {
    const host = hostnameOf(nodes, nodeIdInConstraint.exec(constraint)?.[0])
    if (host === "") return []
    const byName = `node.hostname ${constraint.includes("!=") ? "!=" : "=="} ${host}`
    return `${Spec.Name}: the move updates '${constraint}', but your stack file keeps the old ID. Before you deploy it again, write '${byName}'`
  })
}

const newLabels = ({ groups }: SwarmMigration, { services }: Inventory): ReadonlyArray<string> =>
  groups
    .flatMap((group) => group.services)
    .filter(({ id, getsHomes }) => getsHomes && !services.find(({ ID }) => ID === id)?.Spec.Labels?.[volumeLabel])
    .map(({ name }) => describeHomes(name))

const pinnedSlots = ({ groups }: SwarmMigration): ReadonlyArray<string> =>
  groups
    .flatMap((group) => group.services)
    .filter(({ pinsSlots }) => pinsSlots)
    .map(
      ({ name }) =>
        `each replica of ${name} stays with its data, and waits if its host is down: the nodes get the label ${slotLabelPrefix}${name}`,
    )

function subnetChanges({ pool }: SwarmMigration, { networks }: Inventory): ReadonlyArray<string> {
  const old = networks.map((network) => `${network.Name} (now ${subnetsOf(network).join(", ") || "without one"})`)
  return [`networks get new subnets in ${pool}, so check what relies on addresses: ${old.toSorted().join(", ")}`]
}

function pluginNeeds({ services }: Inventory): ReadonlyArray<string> {
  return services.flatMap(({ Spec }) =>
    [...new Set(requiredPlugins(Spec).map(describePlugin))].map(
      (plugin) =>
        `${Spec.Name} needs ${plugin}. It stays with the engines; the new swarm must report it before the service moves`,
    ),
  )
}

function* settingChanges({ swarm: { Spec }, networks }: Inventory): Generator<string, void> {
  if (configuredTiming(Spec.Raft) === undefined)
    yield "Raft's settings are copied, but a failed leader is replaced in about a second, not after 10 s or more"
  if (Spec.Raft.KeepOldSnapshots) yield "Drydock stores these Raft settings, but does not use them: KeepOldSnapshots"
  if (Spec.EncryptionConfig.AutoLockManagers)
    yield "autolock is not carried over: before --finish, docker swarm update --autolock=true"
  if (Spec.CAConfig.ExternalCAs?.length)
    yield "the external CA is not carried over: the new swarm has a root of its own"
  const ingress = networks.find(({ Ingress }) => Ingress)
  const options = Object.keys(ingress?.Options ?? {}).filter((key) => !key.endsWith("vxlanid_list"))
  if (ingress === undefined) yield "the new swarm has an ingress network, which the old one lacks"
  else if (ingress.Name !== "ingress") yield `the ingress network is called ingress, not ${ingress.Name}`
  if (options.length > 0) yield `options of the ingress network are not carried over: ${options.join(", ")}`
  for (const { Name, IPAM } of networks)
    if (Object.keys(IPAM?.Options ?? {}).length > 0) yield `the IPAM options of network ${Name} are not carried over`
}
