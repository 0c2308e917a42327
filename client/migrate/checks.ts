import { isIPv4 } from "node:net"
import * as Result from "effect/Result"
import { readAs } from "../../core/go/json/types.ts"
import { contains, parseCidr } from "../../core/ip.ts"
import { defaultPool, defaultSubnetSize } from "../../core/model/cluster.ts"
import { isClusterVolume, mountsOf, usesOf } from "../../core/model/mounts.ts"
import { ServiceSpec } from "../../core/model/service.ts"
import { isOnNode, isToRun } from "../../core/model/task-state.ts"
import { shellWord } from "../../core/shell-word.ts"
import { highestApiVersion } from "../../nodes/api/http/protocol-version.ts"
import { isNamedData } from "../../scheduler/data/holdings.ts"
import type { ContainerSummary, Service } from "../types.ts"
import { hostnameOf, type Inventory, isRunning, type ListedNetwork } from "./inventory.ts"
import { noReaderHost, readerHost } from "./objects.ts"
import { hasStandIn, type Objections, type ServiceMove, type SwarmMigration } from "./plan.ts"
import { describePlugin, missingPlugins } from "./plugins.ts"
import { currentTasks, localSources, slotHosts, usesSlot } from "./slots.ts"
import { eligibleNodes, helperPrefix, isEngineSocket, isHostPort, isStopped, portsOf } from "./specs.ts"
import { type HostSurvey, serviceIdLabel } from "./survey.ts"

export interface CheckInput {
  readonly plan: SwarmMigration
  readonly inventory: Inventory
  readonly surveys: ReadonlyArray<HostSurvey>
  readonly anyHost: ReadonlyArray<string>
  readonly newSubnets: boolean
  readonly discardAnonymousVolumes: boolean
  /** Whether `docker login` has a password for the registry of an image. */
  readonly hasLogin: (image: string) => boolean
}

type Sentences = Generator<string, void>

/** Finds every problem that can be known before anything is changed. */
export function checkMigration(input: CheckInput): Objections {
  const moves = input.plan.groups.flatMap(({ services }) => services)
  const ofServices = (check: (service: Service, move: ServiceMove, input: CheckInput) => Sentences) =>
    moves.flatMap((move) => {
      const service = input.inventory.services.find(({ ID }) => ID === move.id)
      return service ? [...check(service, move, input)].map((text) => `${move.name}: ${text}`) : []
    })
  return {
    refusals: [
      ...hostRefusals(input),
      ...objectRefusals(input),
      ...ofServices(serviceRefusals),
      ...ofServices(placementRefusals),
    ],
    warnings: [...swarmWarnings(input), ...memoryWarnings(input), ...ofServices(serviceWarnings)],
  }
}

function* hostRefusals({ inventory: { nodes }, surveys, plan }: CheckInput): Sentences {
  for (const {
    ID,
    Description: { Hostname: name, Platform },
    Status,
    ManagerStatus,
  } of nodes) {
    if (Status.State !== "ready")
      yield `${name} is ${Status.State}: bring it back, or remove it with 'docker node rm ${shellWord(ID)}'`
    else if (ManagerStatus && ManagerStatus.Reachability !== "reachable") yield `the manager ${name} is not reachable`
    if (Platform.OS !== "linux") yield `${name} does not run Linux`
    if (nodes.find((node) => node.Description.Hostname === name)?.ID !== ID) yield `two nodes are called ${name}`
  }
  for (const { host, problems } of surveys) {
    for (const problem of problems) yield `${host.name}: ${problem}`
    if (!isIPv4(host.address))
      yield `${host.name} has the address ${host.address}: hosts must reach each other over IPv4`
  }
  if (plan.hosts[0]?.daemon === undefined) yield `use --daemon to specify the daemon of ${plan.hosts[0]?.name}`
  if (plan.pool === "") yield "found no address pool that is free on all hosts: name one with --default-addr-pool"
}

function* objectRefusals({ inventory, plan, surveys, newSubnets }: CheckInput): Sentences {
  const { networks, attachments, secrets, plugins, nodes } = inventory
  for (const network of networks.filter(({ Ingress }) => !Ingress)) {
    const { Name, Driver, IPAM } = network
    if (Driver !== "overlay" || (IPAM?.Driver || "default") !== "default")
      yield `network ${Name}: only overlay networks with Docker's own address management can move`
    const subnet = fixedSubnet(network, inventory)
    if (subnet && !newSubnets)
      yield `network ${Name}: an engine cannot have its fixed subnet ${subnet} twice. If nothing relies on it: --new-subnets`
  }
  for (const { NodeID, Spec, Status, NetworksAttachments: [first] = [] } of attachments) {
    if (!isOnNode(Status.State)) continue
    const id = Spec.NetworkAttachmentSpec?.ContainerID ?? ""
    const container = surveys.flatMap(({ others = [] }) => others).find(({ Id }) => Id === id)
    const name = container ? containerName(container) : id.slice(0, 12)
    yield `network ${first?.Network?.Spec?.Name}: the container ${name} on ${hostnameOf(nodes, NodeID)} is not a task, and would lose it. Stop it, and recreate it through Drydock afterwards`
  }
  for (const {
    Spec: { Name, Driver, Templating },
  } of secrets) {
    if (Driver?.Name) yield `secret ${Name} comes from the plugin ${Driver.Name}, and cannot move`
    else if (Templating && plan.secretFiles[Name] === undefined)
      yield `secret ${Name} is a template, which the swarm only shows expanded: --secret ${Name}=FILE`
  }
  if (secrets.some(({ Spec }) => !plan.secretFiles[Spec.Name]) && !readerHost(plan.hosts, nodes)) yield noReaderHost
  for (const { Spec } of plugins) yield `${Spec.Name}: Drydock does not support plugin services`
}

const containerName = ({ Names: [name = ""] }: ContainerSummary): string => name.slice(1)

/**
 * The subnet that a network was created with, if any. Only the network attachments of tasks show that. Without a task,
 * a subnet is known to be fixed if the swarm would not have chosen it.
 */
function fixedSubnet({ Name, IPAM }: ListedNetwork, { tasks, attachments, swarm }: Inventory): string | undefined {
  const asked = [...tasks, ...attachments]
    .flatMap(({ NetworksAttachments = [] }) => NetworksAttachments)
    .find(({ Network }) => Network?.Spec?.Name === Name)
  if (asked) return asked.Network?.Spec?.IPAMOptions?.Configs?.[0]?.Subnet
  const pools = (swarm.DefaultAddrPool?.length ? swarm.DefaultAddrPool : defaultPool).flatMap(
    (one) => parseCidr(one) ?? [],
  )
  return IPAM?.Config?.find(({ Subnet = "", IPRange }) => {
    const subnet = parseCidr(Subnet)
    if (subnet === undefined || subnet.address.kind() !== "ipv4") return false
    const isFromPool = pools.some((pool) => contains(pool, subnet.address))
    return Boolean(IPRange) || !isFromPool || subnet.prefix !== (swarm.SubnetSize || defaultSubnetSize)
  })?.Subnet
}

function* serviceRefusals(service: Service, move: ServiceMove, input: CheckInput): Sentences {
  const { ID, Spec, UpdateStatus } = service
  if (isStopped(Spec) || Spec.Name.startsWith(helperPrefix))
    yield "it is part of a migration in progress: name its file with --state"
  const read = readAs(ServiceSpec, Spec, highestApiVersion)
  if (Result.isFailure(read)) yield read.failure.message
  else for (const path of read.success.unknown) yield `Drydock does not support ${path}`
  if (UpdateStatus?.State === "updating" || UpdateStatus?.State === "rollback_started")
    yield "wait until its update has finished"
  if (UpdateStatus?.State.endsWith("paused") && move.hosts.length > 0)
    yield "its update is paused, so its tasks do not match its spec: finish it or roll it back"
  const wanted = Spec.Mode?.Replicated?.Replicas ?? Math.max(1, move.hosts.length)
  if (move.order.endsWith("-first") && move.hosts.length !== wanted)
    yield `${move.hosts.length} of ${wanted} tasks run: repair, scale or remove it first`
  if (
    (move.order === "parked" || Spec.Labels?.["swarm.cronjob.enable"] === "true") &&
    input.inventory.tasks.some((task) => task.ServiceID === ID && isOnNode(task.Status.State))
  )
    yield "wait until the job has finished"
  if (move.isPeriodic && input.inventory.tasks.some((task) => task.ServiceID === ID && isRunning(task)))
    yield `it is a periodic job in the middle of a run: wait until that has finished. If it never does: --stop-first ${move.name}`
  for (const node of input.inventory.nodes.filter(({ Description }) => move.hosts.includes(Description.Hostname)))
    for (const plugin of missingPlugins(Spec, node))
      yield `it needs ${describePlugin(plugin)}, which is not enabled on ${node.Description.Hostname}`
  const ending = input.inventory.tasks.find(
    (task) => task.ServiceID === ID && isOnNode(task.Status.State) && !isToRun(task.DesiredState),
  )
  if (ending) yield `its former task ${ending.ID} has not ended`
  for (const mount of mountsOf(Spec)) {
    const { Source = "" } = mount
    if (isClusterVolume(mount)) yield `Drydock has no cluster volumes (${Source})`
    if (/\.(Node|Service|Task)\.ID|\.Task\.Name/.test(Source))
      yield `${Source} would be a different volume, because IDs change`
  }
  const slots = currentTasks(input.inventory.tasks, ID).flatMap(({ Slot }) => Slot ?? [])
  const highest = Math.max(...slots)
  const [data] = [
    ...localSources(service),
    ...mountsOf(Spec)
      .filter(isNamedData)
      .map(({ Source }) => Source),
  ]
  if (data !== undefined && highest > slots.length && usesSlot(service, input.inventory))
    yield `its tasks have the slots ${slots.join(", ")}, and new ones count from 1, so they would not find their data in ${data}: docker service scale ${shellWord(Spec.Name)}=${highest}`
  if (portsOf(service).some((port) => port.Protocol === "sctp" && !isHostPort(port)))
    yield "Drydock's routing mesh does not forward SCTP"
  const mounts = input.surveys.flatMap((survey) => containersOf(survey, move)).flatMap(({ Mounts }) => Mounts ?? [])
  const paths = new Set(mounts.filter(({ Name = "" }) => isAnonymous(Name)).map(({ Destination }) => Destination))
  // The spec shows some anonymous volumes even if the host cannot be reached.
  for (const { isVolume, mount } of move.hosts.length > 0 ? usesOf(Spec) : [])
    if (isVolume && !mount.Source) paths.add(mount.Target ?? "")
  if (paths.size > 0 && !input.discardAnonymousVolumes)
    yield `Swarm deletes the anonymous volume at ${[...paths].join(", ")} with the task, even if you go back. If nothing there matters: --discard-anonymous-volumes`
}

const anonymousVolumesCommand = `docker ps --no-trunc -f label=${serviceIdLabel} --format '{{.Mounts}} {{.Names}}' | grep -E '[0-9a-f]{64}'`

export const isAnonymous = (volume: string): boolean => /^[0-9a-f]{64}$/.test(volume)

const containersOf = ({ containers }: HostSurvey, { id }: ServiceMove): HostSurvey["containers"] =>
  containers.filter(({ Labels }) => Labels?.[serviceIdLabel] === id)

/**
 * Refuses a service with data or a port on its host, unless the scheduler has no choice but to place it there again.
 */
function* placementRefusals(
  service: Service,
  { hosts, name, getsHomes }: ServiceMove,
  { inventory, anyHost }: CheckInput,
): Sentences {
  if (hosts.length === 0) return
  const { Spec } = service
  const eligible = eligibleNodes(service, inventory.nodes).map(({ Description }) => Description.Hostname)
  const port = portsOf(service).find((one) => isHostPort(one) && one.PublishedPort)
  const tie = anyHost.includes(name) ? undefined : (localSources(service)[0] ?? (port && `port ${port.PublishedPort}`))
  const closed = hosts.find((host) => !eligible.includes(host))
  if (closed !== undefined && (tie !== undefined || Spec.Mode?.Global))
    yield `it runs on ${closed}, which takes no new tasks: make that node active`
  if (closed !== undefined || tie === undefined || Spec.Mode?.Global || eligible.length === 1) return
  if (getsHomes || slotHosts(service, inventory)?.length === eligible.length) return
  const [only = "", ...more] = new Set(hosts)
  const pin =
    more.length === 0 ? ` (docker service update --constraint-add ${shellWord(`node.hostname==${only}`)} ${name})` : ""
  yield `it has ${tie} on ${[only, ...more].join(", ")}, and its tasks could start elsewhere. Pin it${pin}, or if any host will do: --any-host ${name}`
}

function* swarmWarnings({ inventory: { services }, plan, surveys, hasLogin }: CheckInput): Sentences {
  for (const { host, others = [] } of surveys)
    for (const name of others.filter(({ Mounts }) => Mounts?.some(isEngineSocket)).map(containerName))
      yield `the container ${name} on ${host.name} is not a task, and will not see the swarm through the engine's socket. If it needs to: make it a service`
  const manual = plan.hosts.filter(({ daemon, engine }) => !daemon || !engine).map(({ name }) => name)
  if (manual.length > 0)
    yield `${manual.join(", ")}: not reachable (see --ssh and --node), so you will be asked to run commands there. Their published ports are down between the old tasks and the new ones. Run 'drydock daemon --check' there, and look for anonymous volumes, which are DELETED with their tasks: ${anonymousVolumesCommand}`
  const ports = services.flatMap(portsOf)
  if (ports.length > 0)
    yield "published ports are briefly down for clients on 127.0.0.1 or IPv6 while the old tasks stop"
  if (!ports.every(isHostPort))
    yield "the handover of ports is measured for host mode, not yet for Swarm's routing mesh: watch the first stack (--until)"
  const images = new Set(services.map(({ Spec }) => Spec.TaskTemplate.ContainerSpec?.Image ?? ""))
  const anonymous = [...images]
    .filter((image) => !plan.withRegistryAuth || !hasLogin(image))
    .map((image) => image.split("@")[0])
  if (anonymous.length > 0)
    yield `no registry credentials are copied for ${anonymous.join(", ")}: the swarm does not reveal them. For private images: docker login, and --with-registry-auth`
  const unpinned = [...images].filter((image) => !image.includes("@"))
  if (unpinned.length > 0) yield `without a digest, a newer image may be pulled for ${unpinned.join(", ")}`
}

function* memoryWarnings({ plan, surveys }: CheckInput): Sentences {
  const mebibytes = (bytes: number): string => `${Math.round(bytes / 2 ** 20)} MiB`
  for (const survey of surveys)
    for (const { stacks, services } of plan.groups) {
      const needed = services
        .filter(({ order }) => order === "start-first")
        .flatMap((move) =>
          containersOf(survey, move).map(({ memory_bytes }) => memory_bytes * (hasStandIn(move) ? 2 : 1)),
        )
        .reduce((sum, bytes) => sum + bytes, 0)
      const free = survey.report?.freeMemory_bytes ?? needed
      if (needed > free)
        yield `${survey.host.name} has ${mebibytes(free)} of memory free, and the new tasks of ${stacks.join(", ")} need about ${mebibytes(needed)} beside the old ones: see --stop-first`
    }
}

function* serviceWarnings(service: Service, move: ServiceMove, { surveys, inventory }: CheckInput): Sentences {
  const { Spec } = service
  if (new Set(move.hosts).size > 1 && !move.keepsSlots && usesSlot(service, inventory))
    yield "it uses its slot number, and slots may start on other hosts. They count from 1, without gaps"
  const ports = portsOf(service)
  if (move.usesApi)
    yield "it uses the Docker API, and sees only the swarm that it runs in. If it changes services, scale it to 0 until the move is over"
  if (ports.some((port) => isHostPort(port) && !port.PublishedPort)) yield "its host ports get different numbers"
  if (ports.some(({ Protocol }) => Protocol === "udp"))
    yield "UDP clients that never pause may have to send from a new port afterwards"
  if (move.order !== "start-first") return
  if (move.hosts.length === 1 && ports.length === 0 && Spec.UpdateConfig?.Order !== "start-first")
    yield `its only task runs twice for a while. If it must not: --stop-first ${move.name}`
  const isChecked = surveys
    .flatMap((survey) => containersOf(survey, move))
    .some(({ Status }) => Status.includes("health"))
  if (ports.length > 0 && !isChecked && !Spec.TaskTemplate.ContainerSpec?.Healthcheck?.Test)
    yield "it has no health check, so it may get requests before it is ready: see --settle"
}
