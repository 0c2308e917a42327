import { overlap, parseCidr } from "../../core/ip.ts"
import { isOnNode } from "../../core/model/task-state.ts"
import { freeAddressing } from "../../nodes/network/free-addressing.ts"
import type { Engine } from "../client/engine-client.ts"
import type { Swarm } from "../client/types.ts"
import { CliError } from "../errors.ts"
import { credentialsFor } from "../service/registry-auth.ts"
import { type CheckInput, checkMigration } from "./checks.ts"
import type { Migration, MigrationContext, SwarmContext } from "./context.ts"
import { describePlan } from "./describe.ts"
import { planGroups, type ServiceChoices } from "./groups.ts"
import { type HostAccess, locateHosts, reasonOf, surveyHost } from "./hosts.ts"
import { type Inventory, membershipOf, readInventory } from "./inventory.ts"
import { isInSwarm, joinSteps, leaveSteps, originLabel } from "./membership.ts"
import { copyObjects, readSecretFile, secretReader } from "./objects.ts"
import type { Proposal, SwarmMigration } from "./plan.ts"
import { simulate } from "./simulate.ts"
import { digestOf, helperPrefix, portsOf } from "./specs.ts"
import { stackSteps } from "./stack-steps.ts"
import { SwarmClient } from "./swarm-client.ts"

export interface SwarmOptions
  extends HostAccess,
    ServiceChoices,
    Pick<CheckInput, "newSubnets" | "discardAnonymousVolumes">,
    Pick<SwarmMigration, "secretFiles" | "withRegistryAuth"> {
  readonly pool?: string | undefined
}

/** Looks at a swarm and its hosts, and changes nothing. */
export async function planSwarm(
  { cli, connect }: MigrationContext,
  options: SwarmOptions,
): Promise<Proposal<SwarmMigration>> {
  const engine = connect(options.engine)
  const ownId = await managerId(engine, options.engine)
  const inventory = await readInventory(engine)
  checkNames(inventory, options)
  const hosts = locateHosts(cli.env, inventory.nodes, ownId, options)
  const surveys = await Promise.all(hosts.map((host) => surveyHost(connect, host)))
  const published = inventory.services.flatMap(portsOf).flatMap(({ PublishedPort }) => PublishedPort ?? [])
  const usage = [
    ...surveys.flatMap(({ report }) => report ?? []),
    { tcpPorts: published, udpPorts: published, subnets: hosts.map(({ address }) => `${address}/32`) },
  ]
  if (options.pool) checkPool(options.pool, inventory)
  const { port, dataPathPort, pool = "" } = freeAddressing(usage)
  const { secretFiles, withRegistryAuth } = options
  const plan: SwarmMigration = {
    kind: "swarm",
    clusterId: inventory.swarm.ID,
    ...{ hosts, port, dataPathPort, secretFiles, withRegistryAuth },
    pool: options.pool || pool,
    subnetSize: inventory.swarm.SubnetSize || 24,
    groups: planGroups(
      inventory,
      options,
      usage.flatMap(({ tcpPorts }) => tcpPorts),
    ),
  }
  const hasLogin = (image: string): boolean => credentialsFor(cli, image) !== undefined
  const { refusals, warnings } = checkMigration({ ...options, plan, inventory, surveys, hasLogin })
  const simulated = refusals.length === 0 ? simulate(inventory, plan.groups) : undefined
  return { plan, text: describePlan(plan, inventory, simulated), refusals: simulated?.refusals ?? refusals, warnings }
}

async function managerId(engine: Engine, target: string): Promise<string> {
  const { Components = [] } = await engine
    .get<{ readonly Components?: ReadonlyArray<{ readonly Name: string }> }>("/version")
    .catch((error: unknown) => {
      throw new CliError(
        `no engine answers at ${target}${reasonOf(error)}: name a manager of the swarm with -H or --context`,
      )
    })
  if (Components.some(({ Name }) => Name === "Drydock"))
    throw new CliError(`${target} is Drydock already: name the engine itself with -H or --context`)
  const { NodeID = "", ControlAvailable } = await membershipOf(engine)
  if (!ControlAvailable)
    throw new CliError(
      `${target} is no manager of a swarm. For a project of docker compose: drydock migrate compose.yaml`,
    )
  return NodeID
}

/** A misspelt --stop-first must not pass in silence. */
function checkNames(
  { services, secrets }: Inventory,
  { startFirst, stopFirst, anyHost, secretFiles }: SwarmOptions,
): void {
  for (const name of [...startFirst, ...stopFirst, ...anyHost])
    if (!services.some(({ Spec }) => Spec.Name === name)) throw new CliError(`the swarm has no service ${name}`)
  for (const [name, path] of Object.entries(secretFiles)) {
    if (!secrets.some(({ Spec }) => Spec.Name === name)) throw new CliError(`the swarm has no secret ${name}`)
    readSecretFile(path)
  }
}

function checkPool(text: string, { networks }: Inventory): void {
  const pool = parseCidr(text)
  if (pool === undefined) throw new CliError(`--default-addr-pool ${text} is not in CIDR form`)
  for (const { Name, IPAM } of networks)
    if (IPAM?.Config?.flatMap(({ Subnet = "" }) => parseCidr(Subnet) ?? []).some((subnet) => overlap(subnet, pool)))
      throw new CliError(`--default-addr-pool ${text} overlaps the old swarm's network ${Name}`)
}

export function swarmMigration(outer: MigrationContext, plan: SwarmMigration): Migration {
  const { engine = "", daemon = "" } = plan.hosts[0] ?? {}
  const [docker, drydock] = [
    new SwarmClient(outer.connect(engine), outer),
    new SwarmClient(outer.connect(daemon), outer),
  ]
  const context: SwarmContext = { ...outer, plan, docker, drydock }
  return {
    steps: [
      ...joinSteps(context),
      {
        title: "copy networks, configs and secrets",
        run: () => copyObjects(context),
        undo: () => docker.remove([secretReader]),
      },
      ...plan.groups.flatMap((group) => stackSteps(context, group)),
    ],
    finalSteps: leaveSteps(context),
    async verify(way) {
      const old = await readInventory(docker.engine)
      if (old.swarm.ID !== plan.clusterId)
        throw new CliError(`${engine} is not in the swarm for which the plan was made`)
      const isFounded = await isInSwarm(drydock.engine)
      if (isFounded && (await drydock.engine.get<Swarm>("/swarm")).Spec.Labels?.[originLabel] !== plan.clusterId)
        throw new CliError(`${daemon} is in a swarm that this migration has not made`)
      if (way === "forward") verifyUnchanged(plan, old)
      else if (way === "finish") await verifyMoved(context, old)
      else if (isFounded) await verifyReturn(context, old)
    },
    daemon,
    advice: "Deploy the same stack files as before, to that address.",
  }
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
async function verifyMoved(context: SwarmContext, old: Inventory): Promise<void> {
  const { drydock, plan } = context
  await copyObjects(context)
  const names = new Set((await drydock.services()).map(({ Spec }) => Spec.Name))
  for (const {
    ID,
    Spec: { Name },
  } of old.services.filter(({ Spec }) => Spec.Name !== secretReader.name)) {
    if (!names.has(Name)) throw new CliError(`${Name} is only in the old swarm: deploy it to the new one, or remove it`)
    if (old.tasks.some(({ ServiceID, Status }) => ServiceID === ID && isOnNode(Status.State)))
      throw new CliError(`${Name} runs in the old swarm again: has something been deployed there? Stop it first`)
  }
  const added = old.nodes.find(({ ID }) => !plan.hosts.some(({ nodeId }) => nodeId === ID))
  if (added)
    throw new CliError(
      `${added.Description.Hostname} has joined the old swarm since the plan was made: remove it first`,
    )
  await drydock.awaitRunning(
    plan.groups.flatMap(({ services }) => services).filter(({ name, hosts }) => names.has(name) && hosts.length > 0),
  )
}
