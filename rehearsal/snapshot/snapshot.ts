import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import { parse, stringify } from "yaml"
import type { NetworkSummary } from "../../client/types.ts"
import { withoutNulls } from "../../client/without-nulls.ts"
import { descope, namespaceLabel, type StackSpecs } from "../../compose/index.ts"
import { schemaOf } from "../../core/go/json/schema.ts"
import { texts } from "../../core/go/json/types.ts"
import { withoutRoutes } from "../../core/model/host-addresses.ts"
import { NetworkCreate } from "../../core/model/network.ts"
import { Availability, type Node, Role } from "../../core/model/node.ts"
import { type Service, ServiceSpec } from "../../core/model/service.ts"
import type { Task } from "../../core/model/task.ts"
import { drydockVersion } from "../../core/version.ts"
import { orchestratorOf } from "./orchestrator.ts"
import { harmlessLabels, ownLabels, withoutSecrets } from "./without-secrets.ts"
import { withoutShipments } from "./without-shipments.ts"

/**
 * A swarm as its API describes it, without what may be secret: no contents of secrets and configs, and of commands, environment, labels and drivers' options only
 * what is known to be harmless.
 */
export const Snapshot = Schema.Struct({
  /** Absent before 0.15.0: see `orchestratorOf`. */
  orchestrator: Schema.optionalKey(Schema.Literals(["drydock", "swarm"])),
  nodes: Schema.Array(
    Schema.Struct({
      name: Schema.String,
      role: schemaOf(Role),
      availability: Schema.optionalKey(schemaOf(Availability)),
      NanoCPUs: Schema.optionalKey(Schema.Number),
      MemoryBytes: Schema.optionalKey(Schema.Number),
      /** The engine's labels. */
      labels: Schema.optionalKey(schemaOf(texts)),
      nodeLabels: Schema.optionalKey(schemaOf(texts)),
    }),
  ),
  networks: Schema.Array(schemaOf(NetworkCreate)),
  secrets: Schema.Array(Schema.String),
  configs: Schema.Array(Schema.String),
  /** The services, which refer to networks by name instead of ID. */
  services: Schema.Array(schemaOf(ServiceSpec)),
  /** The nodes on which each service runs, and which therefore have its volumes. */
  places: Schema.optionalKey(Schema.Record(Schema.String, Schema.Array(Schema.String))),
})
export interface Snapshot extends Schema.Schema.Type<typeof Snapshot> {}

type Named = { readonly Spec: { readonly Name: string; readonly Data?: string } }
/** A network as GET /networks lists it. */
type ListedNetwork = Partial<NetworkSummary> & Pick<NetworkSummary, "Id" | "Name">

/** The API's lists of a swarm's objects. */
export interface SwarmLists {
  readonly nodes: ReadonlyArray<Node>
  readonly networks: ReadonlyArray<ListedNetwork>
  readonly secrets: ReadonlyArray<Named>
  readonly configs: ReadonlyArray<Named>
  readonly services: ReadonlyArray<Pick<Service, "ID" | "Spec">>
  readonly tasks?: ReadonlyArray<Pick<Task, "ServiceID" | "NodeID" | "Status">>
}

/** Makes a snapshot from a swarm's lists. Throws if they are not in the form of Docker's API. */
export function snapshotOf(lists: SwarmLists): Snapshot {
  return Schema.decodeUnknownSync(Snapshot)(withoutNulls(described(lists)))
}

/** The DNS names of these services. */
export const hostsIn = (services: ReadonlyArray<ServiceSpec>): ReadonlySet<string> =>
  new Set(
    services.flatMap(({ Name, Labels, TaskTemplate }) => [
      Name,
      descope(Labels?.[namespaceLabel] ?? "", Name),
      ...(TaskTemplate.Networks ?? []).flatMap(({ Aliases }) => Aliases ?? []),
    ]),
  )

function described({ nodes, networks, secrets, configs, services, tasks = [] }: SwarmLists): Snapshot {
  const own = networks.filter(({ Scope, Ingress }) => Scope === "swarm" && !Ingress)
  const names = new Map(networks.map(({ Id, Name }) => [Id, Name]))
  const hosts = hostsIn(services.map(({ Spec }) => Spec))
  const running = new Set(
    tasks.flatMap(({ ServiceID, NodeID, Status }) => (Status.State === "running" ? `${ServiceID} ${NodeID}` : [])),
  )
  const places = services
    .filter(({ Spec }) => Spec.TaskTemplate.ContainerSpec?.Mounts?.length)
    .map(({ ID, Spec }) => [
      Spec.Name,
      nodes.flatMap((node) => (running.has(`${ID} ${node.ID}`) ? node.Description.Hostname : [])),
    ])
  return {
    orchestrator: orchestratorOf({
      nodes: nodes.map(({ Description }) => ({ labels: Description.Engine.Labels ?? {} })),
    }),
    nodes: nodes.map(({ Spec, Description: { Hostname, Resources, Engine } }) => ({
      name: Hostname,
      role: Spec.Role,
      ...(Spec.Availability !== "active" && { availability: Spec.Availability }),
      NanoCPUs: Resources.NanoCPUs,
      MemoryBytes: Resources.MemoryBytes,
      ...(Engine.Labels && { labels: harmlessLabels(withoutRoutes(Engine.Labels)) }),
      ...(Object.keys(Spec.Labels ?? {}).length > 0 && { nodeLabels: harmlessLabels(Spec.Labels ?? {}) }),
    })),
    networks: own.map(({ Name, Driver, Internal, Attachable, Labels }) => ({
      Name,
      ...(Driver !== undefined && { Driver }),
      ...(Internal && { Internal }),
      ...(Attachable && { Attachable }),
      ...(Labels && { Labels: ownLabels(Labels) }),
    })),
    secrets: secrets.map(({ Spec }) => Spec.Name),
    configs: configs.map(({ Spec }) => Spec.Name),
    services: services.map(({ Spec }) => withoutSecrets(Spec, names, hosts)),
    ...(places.length > 0 && { places: Object.fromEntries(places) }),
  }
}

/** A snapshot as YAML, with a comment at the top that lists what was left out. */
export const snapshotText = (snapshot: Snapshot, missing: ReadonlyArray<string> = []): string =>
  [
    ...(missing.length === 0 ? [] : ["# Left out where it may be secret:", ...missing.map((one) => `#   ${one}`), ""]),
    stringify(withoutNulls({ drydock: drydockVersion, ...snapshot }), { lineWidth: 0, aliasDuplicateObjects: false }),
  ].join("\n")

/** Reads what `snapshotText` has written in any release, or returns why the text is no snapshot. */
export function readSnapshot(text: string): Result.Result<Snapshot, string> {
  try {
    const json: unknown = parse(text, { logLevel: "error" })
    return Result.mapError(Schema.decodeUnknownResult(Snapshot)(json), (error) => `${error}${otherRelease(json)}`)
  } catch (error) {
    return Result.fail(error instanceof Error ? error.message : String(error))
  }
}

function otherRelease(json: unknown): string {
  const writer = typeof json === "object" && json !== null && "drydock" in json ? json.drydock : undefined
  if (typeof writer !== "string" || !/^[\w.+-]{1,40}$/.test(writer) || writer === drydockVersion) return ""
  return ` (drydock ${writer} wrote it, and this is ${drydockVersion}: write it again with 'drydock snapshot')`
}

/** A placeholder for a secret or config, whose contents are unknown. */
const placeholder = (Name: string) => ({ Name, Data: Buffer.from(Name).toString("base64") })

/**
 * The services and other objects of a snapshot that run beside `stack`. A deployed stack that has mostly the same
 * services is left out, whatever its name, because the file takes its place.
 */
export function othersIn(snapshot: Snapshot, stack: StackSpecs | undefined): StackSpecs {
  const names = new Set(stack?.services.map(({ Name }) => descope(stack.namespace, Name)))
  const namespaceOf = ({ Labels }: ServiceSpec): string => Labels?.[namespaceLabel] ?? ""
  const isReplaced = (namespace: string): boolean => {
    const services = snapshot.services.filter((spec) => namespaceOf(spec) === namespace)
    const same = services.filter(({ Name }) => names.has(descope(namespace, Name)))
    return namespace !== "" && same.length * 2 > services.length
  }
  const replaced = new Set(snapshot.services.map(namespaceOf).filter(isReplaced))
  return {
    namespace: "",
    networks: snapshot.networks.map((body) => ({ name: body.Name, body })),
    externalNetworks: [],
    secrets: snapshot.secrets.map(placeholder),
    configs: snapshot.configs.map(placeholder),
    services: snapshot.services.filter((spec) => !replaced.has(namespaceOf(spec))).map(withoutShipments),
  }
}

/** The services of a stack as they run on the swarm. None if the stack runs there twice, because a guess could pick the wrong one. */
export function ownServices(snapshot: Snapshot, stack: StackSpecs): ReadonlyArray<ServiceSpec> {
  const others = new Set(othersIn(snapshot, stack).services.map(({ Name }) => Name))
  const own = snapshot.services.filter((spec) => !others.has(spec.Name))
  return new Set(own.map(({ Labels }) => Labels?.[namespaceLabel])).size > 1 ? [] : own
}

/** The nodes on which each service of a stack runs in the swarm. */
export const placesIn = (snapshot: Snapshot, stack: StackSpecs): ReadonlyMap<string, ReadonlyArray<string>> =>
  new Map(
    ownServices(snapshot, stack).map(({ Name, Labels }) => [
      descope(Labels?.[namespaceLabel] ?? "", Name),
      snapshot.places?.[Name] ?? [],
    ]),
  )
