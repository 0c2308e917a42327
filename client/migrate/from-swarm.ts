import { overlap, parseCidr } from "../../core/ip.ts"
import { freeAddressing } from "../../nodes/network/free-addressing.ts"
import * as api from "../api/index.ts"
import type { Engine } from "../engine-client.ts"
import { CliError } from "../errors.ts"
import { type CheckInput, checkMigration } from "./checks.ts"
import type { Migration, MigrationContext, Recorder, SwarmContext } from "./context.ts"
import { returnIfDissolved } from "./dissolved.ts"
import { planGroups, type ServiceChoices } from "./groups.ts"
import { type Inventory, membershipOf, readInventory } from "./inventory.ts"
import { joinSteps, leaveSteps, pauseStep } from "./membership.ts"
import { copyObjects, readSecretFile, secretReader } from "./objects.ts"
import type { Objections, SwarmMigration } from "./plan.ts"
import { portsOf } from "./specs.ts"
import { stackSteps } from "./stack-steps.ts"
import { reasonOf, surveyHost } from "./survey.ts"
import { SwarmClient } from "./swarm-client.ts"
import { checkSwarmResult, stopSecondWriters, verifySwarms } from "./verify.ts"

export interface SwarmOptions
  extends ServiceChoices,
    Pick<CheckInput, "newSubnets" | "discardAnonymousVolumes" | "hasLogin">,
    Pick<SwarmMigration, "secretFiles" | "withRegistryAuth"> {
  /** Address or context of the manager that is asked. */
  readonly engine: string
  /** Returns the addresses of the nodes' engines and daemons, with the manager that is asked first. */
  readonly locateHosts: (nodes: Inventory["nodes"], ownId: string) => SwarmMigration["hosts"]
  readonly pool?: string | undefined
}

export interface SwarmProposal extends Objections {
  readonly plan: SwarmMigration
  readonly inventory: Inventory
}

/** Plans the migration of a swarm and its hosts. It changes nothing. */
export async function planSwarm({ connect }: MigrationContext, options: SwarmOptions): Promise<SwarmProposal> {
  const engine = connect(options.engine)
  const ownId = await managerId(engine, options.engine)
  const inventory = await readInventory(engine)
  checkNames(inventory, options)
  const hosts = options.locateHosts(inventory.nodes, ownId)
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
    hosts,
    port,
    dataPathPort,
    secretFiles,
    withRegistryAuth,
    pool: options.pool || pool,
    subnetSize: inventory.swarm.SubnetSize || 24,
    groups: planGroups(
      inventory,
      options,
      usage.flatMap(({ tcpPorts }) => tcpPorts),
    ),
  }
  return { plan, inventory, ...checkMigration({ ...options, plan, inventory, surveys }) }
}

async function managerId(engine: Engine, target: string): Promise<string> {
  const { Components } = await api.getVersion(engine).catch((error: unknown) => {
    throw new CliError(
      `no engine answers at ${target}${reasonOf(error)}: name a manager of the swarm with -H or --context`,
    )
  })
  if (Components?.some(({ Name }) => Name === "Drydock"))
    throw new CliError(`${target} is a Drydock daemon: specify the Docker engine with -H or --context`)
  const { NodeID = "", ControlAvailable } = await membershipOf(engine)
  if (!ControlAvailable)
    throw new CliError(`${target} is not a swarm manager. For a docker compose project: drydock migrate compose.yaml`)
  return NodeID
}

/** Throws if an option names an unknown service or secret: a misspelt --stop-first must not go unnoticed. */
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

export function swarmMigration(outer: MigrationContext, plan: SwarmMigration, journal: Recorder): Migration {
  const { engine = "", daemon = "" } = plan.hosts[0] ?? {}
  const [docker, drydock] = [
    new SwarmClient(outer.connect(engine), outer),
    new SwarmClient(outer.connect(daemon), outer),
  ]
  const context: SwarmContext = { ...outer, plan, journal, docker, drydock }
  return {
    steps: [
      ...joinSteps(context),
      {
        title: "copy networks, configs and secrets",
        run: () => copyObjects(context),
        undo: () => docker.removeAfterReaping(secretReader),
      },
      ...plan.groups.flatMap((group) => stackSteps(context, group)),
      pauseStep(context),
    ],
    finalSteps: leaveSteps(context),
    verify: (way) => verifySwarms(context, way),
    stopSecondWriters: () => stopSecondWriters(context),
    returnIfDissolved: () => returnIfDissolved(context),
    checkResult: () => checkSwarmResult(context),
    daemon,
    advice: "Deploy your stack files to that address.",
  }
}
