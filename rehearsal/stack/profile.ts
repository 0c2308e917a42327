import type { WidenedPort } from "../../compose/decoder.ts"
import { descope, type Project, type SourceFile, type StackSpecs } from "../../compose/index.ts"
import { repositoryOf } from "../../core/image-name.ts"
import { minutes, nanosToMillis } from "../../core/instant.ts"
import type { ContainerSpec } from "../../core/model/container-spec.ts"
import { commandOf } from "../../core/model/container-texts.ts"
import { isJobMode, modeOf, replicasOf, type ServiceSpec } from "../../core/model/index.ts"
import { constraintsOf } from "../../scheduler/placement/constraint.ts"
import { isOnlyOn } from "../../sim/assumptions/constraints.ts"
import type { ImageBehaviour } from "../../sim/docker/engine/images/image-behaviour.ts"
import { unmountedFolder } from "../../sim/docker/images/data-folder.ts"
import type { KnownImage } from "../../sim/docker/images/facts.ts"
import { type Calls, guessCalls, networksOf } from "./calls.ts"
import { knownOf, mayRunClient, runsClient, runsServer } from "./known-images.ts"
import { type Listener, listenerOf } from "./listener.ts"
import {
  isApplication,
  isClient,
  isClusterMember,
  isConsole,
  isDaemon,
  isOneShot,
  isOneShotCommand,
  isSingleton,
  isStore,
  loopsForever,
  mayPause,
  preparesLast,
  runsOnce,
  staysUp,
} from "./roles.ts"
import { noSource, type ServiceSource } from "./source.ts"
import { localVolumesOf, mayUseOtherFolder, type WritableMount, withoutSideMounts, writableMounts } from "./storage.ts"

/** A stack, and what is declared or guessed about its programs. */
export interface DescribedStack {
  readonly specs: StackSpecs
  readonly calls: Calls
  /** What the compose file says about each service, by name. Absent for a stack that is read from a swarm. */
  readonly sources?: ReadonlyMap<string, ServiceSource>
  /** The project, if docker compose runs the files on one host. */
  readonly project?: Project | undefined
  /** The folder against which the stack's relative paths are resolved. */
  readonly workingDir?: string
  /** The mounted paths that `drydock deploy` copies to the nodes. Undefined for other targets. */
  readonly shippedPaths?: ReadonlyArray<string> | undefined
  /**
   * The services that the user has declared safe to run several times at once, whatever they mount. `stateful` lists
   * those declared unsafe.
   */
  readonly stateless?: ReadonlyArray<string>
  readonly stateful?: ReadonlyArray<string>
  /** Keys whose values are made up, since their variables are not set: "services.web.deploy.replicas". */
  readonly madeUp?: ReadonlySet<string>
}

export interface RehearsedStack extends DescribedStack {
  /** The stack's files, of which later ones override earlier ones. Empty if the stack was read from a swarm. */
  readonly files: ReadonlyArray<SourceFile>
  /** Whether the files were read by the rules of the Compose Specification, not those of `docker stack`. */
  readonly isSpecFormat?: boolean
  /** The warnings from loading the files. */
  readonly warnings?: ReadonlyArray<string>
  /** Ports that a swarm publishes on all addresses, although the file names one. */
  readonly widenedPorts?: ReadonlyArray<WidenedPort>
  /** Whether a variable had a value when the files were loaded. */
  readonly isSet?: (variable: string) => boolean
  /** Returns a variable's value if only `.env` sets it, and the target does not read that file. */
  readonly unreadValue?: (variable: string) => string | undefined
}

/** What a service is, as far as its spec and its image's name show. */
export interface ServiceProfile {
  /** The service's name in the stack file. */
  readonly name: string
  readonly spec: ServiceSpec
  readonly container: ContainerSpec
  readonly known: KnownImage
  readonly source: ServiceSource
  /** The restart condition: "none", "on-failure" or "any". Without a policy, it is the target's default. */
  readonly restarts: string
  /** The service's mode. "job" also covers an ordinary service whose program is meant to exit. */
  readonly mode: "replicated" | "global" | "job"
  readonly replicas: number
  /** Whether `replicas` is made up, because it comes from a variable that is not set. */
  readonly areReplicasMadeUp: boolean
  /**
   * Whether the service is surely meant to run all the time: it has ports, a route or a health check, others have its
   * address, or it runs a well-known server. False for a client job or a setup step, which may have inherited those
   * keys.
   */
  readonly isServer: boolean
  /** Whether the service may be meant to exit: it has at most one task, and nothing says that it runs all the time. */
  readonly mayEnd: boolean
  /** Whether the service `mayEnd`, and also has the restart condition `on-failure`, as jobs do. */
  readonly mayBeJob: boolean
  /**
   * Whether the service gets requests: it publishes ports, a proxy finds it by its labels, or another service calls it.
   */
  readonly isCalled: boolean
  /**
   * Whether users are known to wait for the service's responses: it has a route or a web server's port, or it gets
   * requests and has several replicas or a name like a part of an application.
   */
  readonly servesUsers: boolean
  /** The services that this service calls. */
  readonly calls: ReadonlyArray<string>
  /** The service's writable mounts that hold data. */
  readonly data: ReadonlyArray<WritableMount>
  /** The named volumes that the service reads or writes, and of which each node has its own copy. */
  readonly localVolumes: ReadonlyArray<string>
  /**
   * Whether two of the service's tasks may run at once: not if it is "stateful". "unknown" means that nothing in the
   * file speaks against it.
   */
  readonly state: "stateful" | "stateless" | "unknown"
  /** Whether the user has listed the service under `stateless`. */
  readonly isSaidStateless: boolean
  /** The folder in which the service's image keeps data, if nothing is mounted there. */
  readonly unmountedData: string | undefined
  /** Whether the service has a health check, from the file or its image, or the file explicitly disables it. */
  readonly hasHealthcheck: boolean
  /** Whether the file has no health check for the service, and it is unknown whether its image has one. */
  readonly mayHaveHealthcheck: boolean
  /** Whether the service publishes a port in host mode, so that two of its tasks cannot run on one node. */
  readonly hasHostPort: boolean
  readonly hasHostNetwork: boolean
  readonly hasReservations: boolean
  readonly isOnManagers: boolean
  readonly listener: Listener
}

/**
 * Whether a service is a job, or acts as one because its restart delay is 5 minutes or more. Its tasks exit normally,
 * so the gaps between them are no outage.
 */
export const isJob = (spec: ServiceSpec): boolean =>
  isJobMode(modeOf(spec)) || nanosToMillis(spec.TaskTemplate.RestartPolicy?.Delay ?? 0) >= minutes(5)

/** Labels by which proxies find their backends. */
export const routeLabel = /^(traefik\.((http|tcp|udp)\.(routers|services)|frontend|port$)|caddy(_\d+)?(\.|$))/i

export function profilesOf(
  { specs, calls, stateless = [], stateful = [], madeUp, sources, project }: DescribedStack,
  images: ReadonlyArray<ImageBehaviour> = [],
): ReadonlyArray<ServiceProfile> {
  const called = new Set([...calls.values()].flat())
  const addressed = new Set([...guessCalls(specs, new Map()).values()].flat())
  return specs.services.map((spec): ServiceProfile => {
    const name = descope(specs.namespace, spec.Name)
    const { ContainerSpec: container = {}, RestartPolicy, Networks = [], Resources } = spec.TaskTemplate
    const known = knownOf(container)
    const source = sources?.get(name) ?? noSource
    const told = images.filter(({ repository }) => repository === repositoryOf(container.Image ?? ""))
    const declared =
      known.state || !runsServer(container) ? [] : told.flatMap(({ settings }) => Object.keys(settings?.Volumes ?? {}))
    const folders = known.data === undefined ? declared : [known.data]
    const mounts = writableMounts(container, specs.namespace)
    const ports = spec.EndpointSpec?.Ports ?? []
    const labels = Object.keys({ ...container.Labels, ...spec.Labels })
    const [probe] = container.Healthcheck?.Test ?? []
    const isExposed = ports.length > 0 || labels.some((key) => routeLabel.test(key))
    const restarts = RestartPolicy?.Condition ?? (project ? "none" : "any")
    const isNeverRestarted = RestartPolicy?.Condition === "none" || project?.services.get(name)?.restart === "no"
    // Under `on-failure`, a client that waits, retries or runs as a script is still a job. A data mount suggests a
    // server.
    const isClientToEnd = restarts === "on-failure" && !loopsForever(container) && !mounts.some(({ isData }) => isData)
    const isClientJob =
      !addressed.has(name) &&
      ports.length === 0 &&
      (isClientToEnd ? runsClient(container) || mayRunClient(container) : runsClient(container) && !staysUp(container))
    // Jobs often inherit ports and health checks from the application that they prepare, so those do not make them
    // servers.
    const prepares =
      isClientJob ||
      (source.isAwaited === true && !(known.ports && runsServer(container))) ||
      (restarts !== "any" && !addressed.has(name) && (runsOnce(name) || preparesLast(container)))
    const isChecked = (probe ?? "NONE") !== "NONE" && RestartPolicy?.Condition !== "none"
    const isServer =
      !prepares &&
      (isExposed || addressed.has(name) || isChecked || (known.state !== undefined && runsServer(container)))
    const ends =
      prepares ||
      (isOneShot(name, container) && !staysUp(container)) ||
      (restarts !== "any" && !called.has(name) && isClient(name, container)) ||
      (isNeverRestarted && replicasOf(spec) <= 1) ||
      (restarts !== "any" && isOneShotCommand(commandOf(container)))
    const mayEnd =
      modeOf(spec) === "replicated" &&
      replicasOf(spec) <= 1 &&
      !(isServer || called.has(name) || isDaemon(name, container) || isConsole(name, container))
    const hasHealthcheck =
      probe !== undefined || known.hasCheck === true || told.some(({ healthcheck }) => healthcheck?.Test?.length)
    const isStateless = stateless.includes(name)
    const hasState =
      stateful.includes(name) ||
      mounts.length > 0 ||
      folders.length > 0 ||
      isClusterMember(name, container) ||
      (known.state ?? "none") !== "none" ||
      (replicasOf(spec) <= 1 &&
        known.state === undefined &&
        (isSingleton(name, container) || isStore(name, container) || isConsole(name, container)))
    return {
      name,
      spec,
      container,
      known,
      source,
      restarts,
      isServer,
      mode:
        isJob(spec) || (!isServer && (ends || labels.includes("swarm.cronjob.schedule")))
          ? "job"
          : modeOf(spec) === "global"
            ? "global"
            : "replicated",
      replicas: replicasOf(spec),
      areReplicasMadeUp: madeUp?.has(`services.${name}.deploy.replicas`) === true,
      mayEnd,
      mayBeJob: mayEnd && RestartPolicy?.Condition === "on-failure",
      isCalled: isExposed || called.has(name),
      servesUsers:
        !mayPause(name, container) &&
        (labels.some((key) => routeLabel.test(key)) ||
          ports.some(({ TargetPort, PublishedPort }) =>
            [TargetPort, PublishedPort].some((port) => port === 80 || port === 443),
          ) ||
          ((isExposed || called.has(name)) && (replicasOf(spec) > 1 || isApplication(name, container)))),
      calls: calls.get(name) ?? [],
      data: isStateless || known.state === "none" ? [] : mounts.filter(({ isData }) => isData),
      localVolumes: localVolumesOf(container, specs.namespace),
      state: hasState && !isStateless ? "stateful" : isStateless || known.state === "none" ? "stateless" : "unknown",
      isSaidStateless: isStateless,
      unmountedData:
        isStateless || isClientJob || isOneShot(name, container) || mayUseOtherFolder(container)
          ? undefined
          : unmountedFolder(withoutSideMounts(container, folders), folders),
      hasHealthcheck,
      mayHaveHealthcheck: !hasHealthcheck && known.hasCheck !== false && !told.some(({ healthcheck }) => healthcheck),
      hasHostPort: ports.some(({ PublishMode, PublishedPort }) => PublishMode === "host" && PublishedPort),
      hasHostNetwork: source.networkMode === "host" || Networks.some(({ Target }) => Target === "host"),
      hasReservations: Object.values(Resources?.Reservations ?? {}).some(Boolean),
      isOnManagers: isOnlyOn("manager", spec),
      listener: listenerOf(container, source, told.find((image) => image.ports)?.ports),
    }
  })
}

/**
 * Whether a further task of a service may find no capacity: it needs a host port or reserved resources, or has a limit per
 * node.
 */
export const needsCapacity = ({ spec, hasHostPort, hasReservations }: ServiceProfile): boolean =>
  hasHostPort || hasReservations || Boolean(spec.TaskTemplate.Placement?.MaxReplicas)

/** Whether a constraint on this key may pin a service to one node: the key is the host name or a label. */
export const isBinding = (key: string): boolean => /^(node\.hostname$|\w+\.labels\.)/i.test(key)

/** The constraints that may leave a service only one node, as the file has them. */
export function bindingOf({ spec: { TaskTemplate } }: ServiceProfile): ReadonlyArray<string> {
  const texts = TaskTemplate.Placement?.Constraints ?? []
  return constraintsOf(TaskTemplate).flatMap(({ key, equal }, at) => (equal && isBinding(key) && texts[at]) || [])
}

export const startsFirst = ({ spec }: ServiceProfile): boolean => spec.UpdateConfig?.Order === "start-first"

/** Whether all of a service's networks are internal. False if it has a `network_mode`. */
export const isPrivate = ({ spec, source }: ServiceProfile): boolean =>
  source.networkMode === undefined && networksOf(spec).every((network) => source.internalNetworks.includes(network))

/** Whether a service shares its localhost with another container or the host. */
export const sharesNetwork = (service: ServiceProfile, stack: ReadonlyArray<ServiceProfile>): boolean =>
  service.hasHostNetwork ||
  /^(service|container):/.test(service.source.networkMode ?? "") ||
  stack.some(({ source }) => source.networkMode === `service:${service.name}`)
