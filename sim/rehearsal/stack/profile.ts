import { descope, type StackSpecs } from "../../../compose/index.ts"
import { minutes, nanosToMillis } from "../../../core/instant.ts"
import type { ContainerSpec } from "../../../core/model/container-spec.ts"
import { isJobMode, modeOf, replicasOf, type ServiceSpec } from "../../../core/model/index.ts"
import { localVolumes } from "../../../scheduler/explain/volumes.ts"
import type { ImageBehaviour } from "../../machine/engine/image-behaviour.ts"
import { repositoryOf } from "../../machine/engine/image-name.ts"
import { type HealthcheckEntry, healthcheckFor, runsServer } from "./healthcheck.ts"

/** What a service is, as far as its spec and its image's name tell. */
export interface ServiceProfile {
  /** As the stack file names it. */
  readonly name: string
  readonly image: string
  readonly mode: ReturnType<typeof modeOf>
  readonly replicas: number
  /** Somebody sends requests to it: it publishes ports, a proxy finds it by its labels, or another service calls it. */
  readonly isCalled: boolean
  /** A health check that is sure to fit it, if one is known. */
  readonly healthcheck: HealthcheckEntry | undefined
  /** Volumes whose data stays on their node. */
  readonly volumes: ReadonlyArray<string>
  /** It keeps data of its own: two of it are not one service twice as strong. */
  readonly isStateful: boolean
  /** The folder in which its image keeps data, when nothing is mounted there. */
  readonly unmountedData: string | undefined
  /** Or its file says that there shall be none. */
  readonly hasHealthcheck: boolean
  /** Services that it calls. */
  readonly calls: ReadonlyArray<string>
  /** So often a task is started again; 0: always. */
  readonly attempts_max: number
  /** It takes a port of its host: two of its tasks cannot run on one node. */
  readonly hasHostPort: boolean
}

/** Databases and brokers, and where their images keep data. */
const dataFolders: ReadonlyMap<string, string> = new Map([
  ["postgres", "/var/lib/postgresql/data"],
  ["postgis/postgis", "/var/lib/postgresql/data"],
  ["timescale/timescaledb", "/var/lib/postgresql/data"],
  ["mysql", "/var/lib/mysql"],
  ["mariadb", "/var/lib/mysql"],
  ["mongo", "/data/db"],
  ["influxdb", "/var/lib/influxdb"],
  ["elasticsearch", "/usr/share/elasticsearch/data"],
  ["wordpress", "/var/www/html"],
  ["grafana/grafana", "/var/lib/grafana"],
  ["prom/prometheus", "/prometheus"],
])

/** Their data is often worth nothing after a restart, but two of them are still two. */
const caches = new Set(["redis", "valkey/valkey", "memcached", "rabbitmq", "nats", "zookeeper"])

/**
 * A job, or a service that is one in all but name, since its tasks are started again after so long: it ends in good order, and nobody misses it in
 * between.
 */
export const isJob = (spec: ServiceSpec): boolean =>
  isJobMode(modeOf(spec)) || nanosToMillis(spec.TaskTemplate.RestartPolicy?.Delay ?? 0) >= minutes(5)

/** Images, whoever made them, whose containers each have data or a queue of their own. */
const stateful =
  /(^|[/_-])(postgres|postgresql|pgvector|mysql|mariadb|percona|mongo|mongodb|couchdb|cassandra|scylla|neo4j|clickhouse|influxdb|elasticsearch|opensearch|solr|redis|valkey|dragonfly|rabbitmq|kafka|zookeeper|etcd|consul|vault|minio|mosquitto|activemq|prometheus|alertmanager|loki|registry|jenkins|gitea|portainer|portainer-ce)$/

/** Labels by which proxies find what they send requests to. */
const proxied = /^(traefik\.(http|tcp|udp)\.|caddy(_|\.|$))/

/** Where a database keeps its data on its host, when that is a folder which other hosts hardly share. */
export function boundData(spec: ContainerSpec): string | undefined {
  const folder = runsServer(spec) ? dataFolders.get(repositoryOf(spec.Image ?? "")) : undefined
  const mount = (spec.Mounts ?? []).find(({ Type, Target }) => Type === "bind" && Target === folder)
  return /^\/(mnt|media|net)\/|nfs|gluster|ceph|efs|share/i.test(mount?.Source ?? "") ? undefined : mount?.Source
}

export function profilesOf(
  stack: StackSpecs,
  calls: ReadonlyMap<string, ReadonlyArray<string>>,
  images: ReadonlyArray<ImageBehaviour> = [],
): ReadonlyArray<ServiceProfile> {
  const called = new Set([...calls.values()].flat())
  const checked = new Set(
    images.flatMap(({ repository, healthcheck }) => (healthcheck?.Test?.length ? [repository] : [])),
  )
  const declared = new Map(images.map(({ repository, settings }) => [repository, Object.keys(settings?.Volumes ?? {})]))
  return stack.services.map((spec) => {
    const name = descope(stack.namespace, spec.Name)
    const { ContainerSpec = {} } = spec.TaskTemplate
    const { Image = "" } = ContainerSpec
    const repository = repositoryOf(Image)
    const volumes = localVolumes(spec.TaskTemplate)
    const server = runsServer(ContainerSpec) ? repository : ""
    const known = dataFolders.get(server)
    const folders = known !== undefined ? [known] : caches.has(server) ? [] : (declared.get(server) ?? [])
    const [folder] = folders
    const isMounted = (ContainerSpec.Mounts ?? []).some(({ Target = "" }) =>
      folders.some((path) => path.startsWith(Target.replace(/\/$/, ""))),
    )
    const ports = spec.EndpointSpec?.Ports ?? []
    const probe = ContainerSpec.Healthcheck?.Test ?? []
    return {
      name,
      image: Image,
      mode: isJob(spec) ? "replicated-job" : modeOf(spec),
      replicas: replicasOf(spec),
      isCalled: ports.length > 0 || called.has(name) || Object.keys(spec.Labels ?? {}).some((key) => proxied.test(key)),
      healthcheck: healthcheckFor(
        ContainerSpec,
        ports.flatMap(({ TargetPort }) => TargetPort ?? []),
      ),
      volumes,
      isStateful: volumes.length > 0 || folder !== undefined || caches.has(server) || stateful.test(repository),
      unmountedData: folder === undefined || isMounted ? undefined : folder,
      hasHealthcheck: probe.length > 0 || checked.has(repository),
      calls: calls.get(name) ?? [],
      attempts_max: spec.TaskTemplate.RestartPolicy?.MaxAttempts ?? 0,
      hasHostPort: ports.some(({ PublishMode }) => PublishMode === "host"),
    }
  })
}

/**
 * Which services call which: those that the file says it depends on, and those whose names stand in its environment or command as a host.
 */
export function guessCalls(
  stack: StackSpecs,
  dependsOn: ReadonlyMap<string, ReadonlyArray<string>>,
): ReadonlyMap<string, ReadonlyArray<string>> {
  const named = servicesNamed(stack, ({ Env = [], Command = [], Args = [] }) => [
    ...Env.map((pair) => pair.slice(pair.indexOf("=") + 1)),
    ...Command,
    ...Args,
  ])
  return new Map([...named].map(([name, others]) => [name, [...new Set([...(dependsOn.get(name) ?? []), ...others])]]))
}

/** Which services' containers run commands that ask others, such as a script that waits for a database. */
export const programCalls = (stack: StackSpecs): ReadonlyMap<string, ReadonlyArray<string>> =>
  servicesNamed(stack, ({ Command = [], Args = [], Healthcheck }) => [
    ...Command,
    ...Args,
    ...(Healthcheck?.Test ?? []),
  ])

/** By service, the others whose names stand in these words of it as a host. */
function servicesNamed(
  stack: StackSpecs,
  wordsOf: (spec: ContainerSpec) => ReadonlyArray<string>,
): ReadonlyMap<string, ReadonlyArray<string>> {
  const services = stack.services.map(({ Name, TaskTemplate: { ContainerSpec = {}, Networks = [] } }) => ({
    name: descope(stack.namespace, Name),
    text: wordsOf(ContainerSpec).join("\n"),
    networks: new Map(Networks.map(({ Target, Aliases = [] }) => [Target, Aliases])),
  }))
  const patterns = new Map<string, RegExp>()
  const isNamed = (host: string, text: string): boolean => {
    const pattern = patterns.get(host) ?? hostPattern(host)
    patterns.set(host, pattern)
    return pattern.test(text)
  }
  return new Map(
    services.map(({ name, text, networks }) => {
      const others = services.filter(
        (other) =>
          other.name !== name &&
          text !== "" &&
          [...other.networks].some(
            ([id, aliases]) => networks.has(id) && [other.name, ...aliases].some((host) => isNamed(host, text)),
          ),
      )
      return [name, others.map((other) => other.name)]
    }),
  )
}

/** The name as a whole value, with a port, or after "//" or "@" as in a URL. */
const hostPattern = (name: string): RegExp => {
  const word = name.replace(/[.*+?^${}()|[\]\\]/g, "\\$&")
  return new RegExp(`(^|[\\n,;= ]|//|@)${word}(:\\d|[/\\n,; ]|$)`)
}
